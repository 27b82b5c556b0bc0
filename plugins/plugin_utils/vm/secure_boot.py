# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The VMs that get Microsoft's certificates of 2023 for Secure Boot. Pure.

They change what the TPM measures, so a VM that has ever booted only gets them on request.

Private to the collection.
"""

from __future__ import annotations

from ...module_utils.base.resource import Object
from ..cluster.inventory import Inventory, Machine, first_pool
from ..cluster.plan_types import SecureBootPlan
from . import guest
from .disks import known_images
from .hardware import Hardware


def plan(inventory: Inventory, hardware: Hardware, images: dict[str, Object | None]) -> SecureBootPlan | None:
    """The images to change, and a node that has the certificates; None if there is nothing to do or to say.

    `images` has where the variables of each VM with Secure Boot are; None for a file on its node.
    """
    vms = [inventory.vms[name] for name in images]
    chosen = {vm.name: images[vm.name] for vm in vms if vm.get("vm_secure_boot_update") or _is_new(vm, hardware)}
    if not chosen:
        return None
    # Debian 12 has no package with them.
    able = [name for name, node in inventory.nodes.items() if (node.facts or {}).get("version") != "12"]
    node = min(able, key=lambda name: name in inventory.witnesses, default=None)
    why = "its UEFI variables are a file on its node" if node else "that needs a node with Debian 13"
    return {
        "node": node,
        "images": [{"pool": one["pool"], "name": one["image"]} for one in chosen.values() if one and node],
        "notes": [
            f"{name} doesn't get Microsoft's certificates of 2023, because {why}; see docs/handbook/vms/guests.md."
            for name, one in chosen.items()
            if not (one and node)
        ],
    }


def _is_new(vm: Machine, hardware: Hardware) -> bool:
    """Whether a VM's variables are those of the template, also if an interrupted run has made its disks."""
    inventory = hardware.inventory
    fresh = f"{first_pool(inventory)}/{vm.name}.{guest.NVRAM}" not in known_images(inventory)
    undefined = hardware.certain and vm.name not in hardware.defined
    return undefined and not vm.get("vm_from") and (fresh or vm.name in hardware.noted)
