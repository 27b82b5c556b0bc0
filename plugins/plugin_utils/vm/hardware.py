# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which version of the virtual hardware a VM gets when its domain is created. Pure.

That also happens to VMs that aren't new: on another vm_node, as a clone, from a backup, or after a removal that kept
the disks. Their systems expect the hardware that they had.

Private to the collection.
"""

from __future__ import annotations

from contextlib import suppress

from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.engines.libvirt.hardware import PLAIN, PORTABLE, TUNED
from ...module_utils.engines.pools.names import HARDWARE
from ..cluster.inventory import Inventory, Machine, cluster_exists
from ..common.schema import Problems
from .disks import disk_exists, vm_disks
from .origin import origin

DESKTOP_SOCKETS = 2
TOO_MANY_SOCKETS = (
    "While a node has Debian 12, a new VM gets a socket for each vCPU, and desktop editions of Windows use only two. "
    "For such an edition, set vm_hardware: 2, which can't migrate to Debian 13."
)


class Hardware:
    """The versions that the cluster knows: from the definitions of VMs, and from the notes on their disks."""

    def __init__(self, inventory: Inventory) -> None:
        """Collect what the nodes have reported."""
        self.inventory = inventory
        answers = [node.facts for node in inventory.nodes.values() if node.facts]
        self.defined = {one["name"]: one.get("hardware", PLAIN) for facts in answers for one in facts["domains"]}
        # For a new VM, which must be able to migrate while its nodes are upgraded.
        self.newest = PORTABLE if any(facts["version"] == "12" for facts in answers) else TUNED
        self.noted: dict[str, int] = {}
        for facts in answers:
            self.defined |= facts.get("vm_hardware") or {}
            for image, version in (facts.get("image_hardware") or {}).items():
                self.noted[image.partition("/")[2].rpartition(".")[0]] = version
        # While Ceph doesn't answer, every VM looks new.
        self.certain = not cluster_exists(inventory) or any(facts.get("images") is not None for facts in answers)

    def known(self, name: str) -> int | None:
        """The version that a VM has, or had when its disks were made."""
        return self.defined.get(name) or self.noted.get(name)

    def version(self, vm: Machine) -> int:
        """The version for the domain of a VM. Disks without a note are from before there was a second version."""
        if version := vm.get("vm_hardware") or self.known(vm.name):
            return int(version)
        with suppress(ResourceError):
            if source := origin(vm):
                return self.known(source.vm) or PLAIN
        disks = vm_disks(vm, self.inventory)
        old = vm.name in self.inventory.away or any(disk_exists(vm, one, self.inventory) for one in disks)
        return PLAIN if old else self.newest

    def note(self, vm: Machine) -> Object:
        """The option of rbd_image that notes the version on a disk of a VM that is about to be defined."""
        version = self.version(vm)
        new = self.certain and vm.name not in self.defined
        return {"metadata": {HARDWARE: str(version)}} if new and version != PLAIN else {}


def check(inventory: Inventory, problems: Problems) -> None:
    """Warn of each new VM with Windows that gets more sockets than it may use, unless the inventory has chosen that."""
    bad = problems.hosts()
    windows = [vm for vm in inventory.present() if vm.name not in bad and vm.get("vm_os") == "windows"]
    large = [vm for vm in windows if vm.get("vm_vcpus") > DESKTOP_SOCKETS and not vm.get("vm_hardware")]
    if large and inventory.answered():
        hardware = Hardware(inventory)
        for vm in large:
            if not hardware.known(vm.name) and hardware.version(vm) == PORTABLE:
                problems.warn(vm.name, TOO_MANY_SOCKETS)
