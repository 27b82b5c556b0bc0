"""What an operator does with a VM on an ordinary day."""

from __future__ import annotations

import json

import pytest

from tests.lab.harness.basics import wait
from tests.lab.harness.life import RESTORES, end_head_start
from tests.lab.harness.machines import Machines

pytestmark = pytest.mark.lab("default")
FOLDER = "/var/tmp/exports"
GONE = {"vm_state": "absent", "vm_delete_disks": True}


@pytest.fixture
def machines(lab):
    return Machines(lab.inventory)


def write(machines, vm, word):
    """Leave a note on a guest's disk."""
    machines.await_ssh(vm)
    machines.run(vm, f"echo {word} > /data/note && sync")


def note(site, vm):
    """Return the note of a guest, which may be booting and have no address."""
    return Machines(site.path).inside(vm, "cat /data/note")


def former(machines):
    """Return the IDs of the backups of removed VMs."""
    found = json.loads(machines.run("alpha", "cairn-backup forget --json"))["vms"]
    return {vm["name"]: [one["id"] for one in vm["backups"]] for vm in found}


def test_a_vm_is_stopped_and_started(play, site, machines):
    write(machines, "web2", "kept")
    play("vm/power", vms="web2", power="stopped")
    assert "web2" not in machines.where()
    play("vm/power", vms="web2", power="running")
    assert note(site, "web2") == "kept"


def test_a_rollback_loses_only_later_writes(play, site, machines):
    write(machines, "db1", "before")
    assert "were not frozen" not in play("vm/snapshot", vms="db1", snapshot="monday")
    write(machines, "db1", "after")
    assert "monday" in play("vm/snapshots", vms="db1")
    play("vm/rollback", vm="db1", snapshot="monday")
    assert note(site, "db1") == "before"
    play("vm/remove_snapshot", vm="db1", snapshot="monday")
    assert "monday" not in machines.run("alpha", "rbd snap ls vms/db1.disk0").split()


def test_copies_have_the_data_of_their_moment(backups, play, site, machines):
    """A restored VM, a renamed clone and an imported one; they are removed together, to save runs of site.yml."""
    hosts = site.tree["vms"]["hosts"]
    write(machines, "web1", "saved")
    play("vm/backup", vms="web1")
    write(machines, "web1", "cloned")
    play("vm/clone", vm="web1", new_name="twin")
    site.adopt()
    write(machines, "web1", "later")
    play("vm/restore", vm="web1", new_name="again", connected=False)
    site.adopt()
    hosts["sibling"] = hosts.pop("twin")
    play("vm/rename", vm="twin", new_name="sibling")
    assert (note(site, "again"), note(site, "sibling")) == ("saved", "cloned")
    end_head_start(site)
    play("vm/backup", vms="sibling")
    play("vm/export", vm="sibling", to=f"beta:{FOLDER}")
    # The imported VM keeps the MAC address, so the other one has to go.
    hosts["sibling"] |= GONE
    play("vm/import", vm="arrived", source=f"beta:{FOLDER}/sibling.ova", network="lan", bus="virtio")
    site.adopt()
    assert note(site, "arrived") == "cloned"
    # Ceph's trash only takes a disk that is complete.
    wait(lambda: [one for one in machines.run("alpha", RESTORES.format("listomapkeys")).split() if "again" in one], 300)
    hosts["again"] |= GONE
    hosts["arrived"] |= GONE
    play("site", "--tags", "vm")
    for vm in ("again", "sibling", "arrived"):
        del hosts[vm]
    assert set(machines.where()) == {"web1", "web2", "db1"}
    # It would keep the repository open for five more minutes.
    for node in machines.nodes:
        machines.run(node, "systemctl stop cairn-restore.service")
    play("vm/delete_backups", of="sibling", ids=",".join(former(machines)["sibling"]))
    assert "sibling" not in former(machines)
