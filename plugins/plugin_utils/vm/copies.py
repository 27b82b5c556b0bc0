# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copies of VMs without cloud-init, which boot with the name and the addresses of their original. Pure.

Private to the collection.
"""

from __future__ import annotations

from contextlib import suppress

from ...module_utils.base.resource import ResourceError
from ..cluster.inventory import Inventory, Machine
from .disks import is_copied
from .hardware import Hardware
from .origin import origin

UNPLUGGED = (
    "It starts with its network cables unplugged, because without cloud-init, a copy has the name and the addresses of "
    "its original. Change them on its screen, then set link: true in its vm_nics."
)


def is_twin(vm: Machine, inventory: Inventory) -> bool:
    """Whether a VM is a copy of another one, and nothing in it makes it a new machine."""
    with suppress(ResourceError):
        if (source := origin(vm)) and source.vm != vm.name:
            # A copy may inherit a vm_image from its group, although its disks have no cloud-init.
            return not (vm.get("vm_image") and inventory.vms.get(source.vm, vm).get("vm_image"))
    return False


def may_be_unplugged(vm: Machine, inventory: Inventory) -> bool:
    """Whether a VM is such a copy, with a cable that the inventory doesn't plug in."""
    return is_twin(vm, inventory) and not all(nic.get("link") for nic in vm.get("vm_nics"))


def starts_unplugged(vm: Machine, inventory: Inventory) -> bool:
    """Whether a VM is such a copy, and about to be defined. Afterwards, its interfaces stay as they are."""
    if not may_be_unplugged(vm, inventory) or vm.name in inventory.away:
        return False
    known = inventory.once(Hardware)
    # An interrupted run may have made its disks. But a node that doesn't answer may have its definition.
    return known.certain and vm.name not in known.defined and (inventory.answered() or is_copied(vm, inventory))
