"""Look into the guests of the lab `default`."""

from __future__ import annotations

import json
import subprocess

from ansible_collections.cairn.hci.plugins.module_utils.base.units import parse_size

from tests.lab.harness import ROOT
from tests.lab.harness.cluster import INSTALL_IN_TINY
from tests.lab.harness.machines import Machines

SECTOR = 512
# Seconds between two records. With one a second, three emulated guests and their OSDs take a third of a core.
CALM_PERIOD = 10
# The cloud-init seed is read-only.
DISKS = 'for disk in /sys/block/[sv]d*; do [ "$(cat $disk/ro)" = 1 ] || cat $disk/size; done'


def calm_down(inventory):
    """Let the tiny guests write seldom, also after their next boot."""
    machines = Machines(inventory)
    machines.await_ssh(*machines.guests)
    for vm in machines.guests:
        machines.run(vm, INSTALL_IN_TINY.format(arguments=CALM_PERIOD))


def expect_as_declared(inventory, vm):
    """Check that a guest has its name, and the disks of the inventory."""
    machines = Machines(inventory)
    machines.await_ssh(vm)
    assert machines.ask(vm, "hostname") == vm
    own = machines.variables[vm]
    given = [parse_size(disk["size"]) for disk in own.get("vm_disks", [])]
    # A VM without vm_disks has one disk, as large as its image.
    image = ROOT / "build/lab" / own["vm_images"][own["vm_image"]]["path"].rpartition("/")[2]
    shown = json.loads(subprocess.check_output(["qemu-img", "info", "--output=json", image]))
    sizes = [int(sectors) * SECTOR for sectors in machines.run(vm, DISKS).split()]
    assert sorted(sizes) == sorted(given or [shown["virtual-size"]])
