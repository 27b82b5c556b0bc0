# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which VMs are new, and that they get no disks of a removed one unasked. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Container

from ...module_utils.base.problem import mistake
from ...module_utils.verbs.identities import ABSENT, NEW, PRESENT
from ...module_utils.verbs.snapshot.passports import SEED
from ...module_utils.verbs.trash.contents import vm_of
from ..cluster.inventory import Inventory, Machine, answers, or_none
from ..cluster.plan_types import IdentityParts
from ..common.schema import Problems, some
from .disks import is_copied, known_images, out_of_reach
from .hardware import Hardware
from .origin import BACKUP, origin

REUSE = "vm_reuse_disks"


def _undefined(inventory: Inventory) -> dict[str, list[str]]:
    """The VMs of this cluster that are known to have no definition, each with the volumes that have its name."""
    hardware = Hardware(inventory)
    known = {*hardware.defined, *inventory.away, *out_of_reach(inventory)}
    known |= {name for facts in answers(inventory) for name in facts.get("vm_macs") or ()}
    found: dict[str, list[str]] = {vm.name: [] for vm in inventory.ordinary_vms() if vm.name not in known}
    for path in known_images(inventory) if found else ():
        name = path.partition("/")[2]
        if (vm := vm_of(name)) in found and name != f"{vm}.{SEED}":
            found[vm].append(path)
    return found if hardware.certain else {}


def check(inventory: Inventory, problems: Problems) -> None:
    """Refuse a new VM whose name some disks have. One that has lost its definition still has its record."""
    told = [facts["vm_records"] for facts in answers(inventory) if facts.get("vm_records") is not None]
    if not (told and inventory.answered()):
        return
    identified = {name for name, record in told[0].items() if "identity" in record or "disks" in record}
    bad = problems.hosts()
    for name, disks in inventory.once(_undefined).items():
        if disks and name not in identified and name not in bad and not inventory.vms[name].get(REUSE):
            text = (
                f"{REUSE}: the cluster still has {some(sorted(disks))} of an earlier {name}; set {REUSE}: true to "
                "bring that VM back. For a new one, move these disks to the trash, or choose another name."
            )
            problems.add(name, mistake(REUSE, text))


def _returns_from_backup(vm: Machine, inventory: Inventory) -> bool:
    """Whether a VM is about to be restored under its own name. Only its backup knows its identity."""
    source = or_none(origin, vm) if is_copied(vm, inventory) else None
    return source is not None and (source.kind, source.vm) == (BACKUP, vm.name)


def parts(inventory: Inventory, planned: Container[str]) -> IdentityParts:
    """The options of vm_identity for the `planned` VMs, and for those that are removed."""
    new = {name for name, disks in inventory.once(_undefined).items() if not disks}
    ours = [vm for vm in inventory.ordinary_vms() if vm.name in planned and vm.name not in inventory.away]
    absent = [name for name, vm in inventory.vms.items() if vm.get("vm_state") == "absent"]
    return {
        "identities": [
            {"name": vm.name, "state": NEW if vm.name in new else PRESENT}
            for vm in ours
            if not _returns_from_backup(vm, inventory)
        ],
        "identities_absent": [{"name": name, "state": ABSENT} for name in absent if name not in inventory.storage_vms],
    }
