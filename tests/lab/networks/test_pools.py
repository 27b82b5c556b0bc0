"""Guests get addresses from the pool of their bridge, and keep them."""

from __future__ import annotations

import json
import subprocess

import pytest
from host import ssh_command

from tests.lab.harness import ROOT
from tests.lab.harness.basics import wait
from tests.lab.harness.machines import BOOT_SECONDS, Machines

pytestmark = pytest.mark.lab("networks")

POOL = ["10.97.0.150", "10.97.0.151"]
TINY = {
    "ansible_user": "root",
    "vm_image": "tiny",
    "vm_wait": 0,
    "vm_power": "running",
    "vm_nics": [{"network": "lan"}],
}


def addresses(site):
    """Return the address of each VM, on which all nodes must agree."""
    machines = Machines(site.path)
    (text,) = {machines.run(node, "cat /etc/cairn/addresses.json") for node in machines.nodes}
    return {vm: record["lan"] for vm, record in json.loads(text).items()}


def expect_guests(site, known):
    """Each guest has its address, and Ansible finds all of them at once."""

    def name_at(address):
        line = [*ssh_command(address), "hostname"]
        return subprocess.run(line, input="", capture_output=True, text=True, check=False).stdout.strip()

    wait(lambda: [f"{vm} is not at {address}" for vm, address in known.items() if name_at(address) != vm], BOOT_SECONDS)
    line = ["ansible", "-i", str(site.path), ",".join(known), "-m", "raw", "-a", "echo I am $(hostname)"]
    done = subprocess.run(line, cwd=ROOT, input="", capture_output=True, text=True, check=False)
    assert all(f"I am {vm}" in done.stdout for vm in known), done.stdout + done.stderr


def test_an_address_follows_a_renamed_vm_and_is_free_after_a_removal(site, play):
    hosts = site.tree["vms"]["hosts"]
    site.tree["nodes"]["vars"]["network_bridges"]["lan"]["pool"] = "-".join(POOL)
    hosts |= {"first": dict(TINY), "second": dict(TINY)}
    play("site", "--tags", "vm")
    known = addresses(site)
    assert sorted(known.values()) == POOL
    expect_guests(site, known)

    hosts |= {"renamed": hosts.pop("first"), "second": {"vm_state": "absent"}}
    play("vm/rename", vm="first", new_name="renamed")
    assert addresses(site) == {"renamed": known["first"], "second": known["second"]}
    play("site", "--tags", "vm")
    assert addresses(site) == {"renamed": known["first"]}

    hosts["third"] = dict(TINY)
    play("site", "--tags", "vm")
    later = {"renamed": known["first"], "third": known["second"]}
    assert addresses(site) == later
    expect_guests(site, later)
