"""The tiny guest shuts down when asked, and goes on with its records."""

from __future__ import annotations

import json
import time

import pytest

from tests.lab.harness.basics import wait
from tests.lab.harness.machines import BOOT_SECONDS, Machines

pytestmark = pytest.mark.lab("default")
VM = "web2"


def records(machines, after=0):
    """Wait until the guest has more records than `after`; return what its command `records` says."""
    found = {}

    def few():
        found.update(json.loads(machines.ask(VM, "records") or "{}"))
        return [] if found.get("last", 0) > after else [f"{VM} writes no records"]

    wait(few, BOOT_SECONDS)
    return found


@pytest.mark.parametrize("mode", ["acpi", "agent"])
def test_it_shuts_down_when_asked_and_its_records_go_on(lab, mode, record_property):
    machines = Machines(lab.inventory)
    before, boot = records(machines), machines.boot(VM)
    machines.inside(VM, "true")
    # Unlike `virsh shutdown`, this leaves the VM running, so that the cluster sees no failure.
    machines.run(machines.where()[VM], f"virsh reboot --mode {mode} {VM}")
    start = time.monotonic()
    wait(lambda: [f"{VM} has not restarted"] if machines.boot(VM) in {boot, ""} else [], BOOT_SECONDS)
    record_property("shutdown and boot", f"{time.monotonic() - start:.1f} s")

    assert "recovery complete" not in machines.run(VM, "dmesg"), "/data was not unmounted"
    assert int(machines.run(VM, "grep MemAvailable /proc/meminfo").split()[1]) > 16 * 1024
    after = records(machines, records(machines)["last"])
    assert after["whole"]
    assert after["run"] != before["run"]
    assert machines.run(VM, f"sed -n {before['last']}p /data/witness").split()[1] == before["run"]
