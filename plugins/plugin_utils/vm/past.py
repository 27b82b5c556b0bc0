# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What each VM has had so far, according to its definition or else its record. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Sequence

from ...module_utils.base.resource import Object
from ...module_utils.base.units import natural
from ...module_utils.cluster.operations.records import Record
from ...module_utils.cluster.operations.work import Job, notes_in
from ...module_utils.engines.pools.names import HELD, MEMORY, split
from ..cluster.inventory import Inventory, answers, homes


def records(inventory: Inventory) -> dict[str, Record]:
    """The records of all VMs."""
    return next(filter(None, (facts.get("vm_records") for facts in answers(inventory))), {})


def half_changed(inventory: Inventory) -> dict[str, str]:
    """The VMs whose volumes may have other names, each with the job: a renaming, or one that waits for a person."""
    notes = (note for vm, record in inventory.once(records).items() for note in notes_in(vm, record))
    return {note.vm: note.job for note in notes if note.job == Job.RENAME or note.needs_person}


def registered(inventory: Inventory) -> set[str]:
    """The highly available VMs, whether they run or not."""
    return {name for facts in answers(inventory) for name in facts.get("vm_macs") or ()}


def defined(inventory: Inventory) -> set[str]:
    """The VMs that have a definition, in the store or on a node."""
    return inventory.once(registered) | {name for name, there in homes(inventory).items() if there}


def stored(inventory: Inventory) -> dict[str, set[str]]:
    """The names of each VM's volumes in all pools that answer, such as disk0 and nvram."""
    found: dict[str, set[str]] = {}
    for path in inventory.volumes:
        vm, _dot, name = split(path)[1].removesuffix(HELD).rpartition(".")
        if name != MEMORY:
            found.setdefault(vm, set()).add(name)
    return found


def attached(inventory: Inventory) -> dict[str, list[str]]:
    """The names of the volumes that each VM has had last. The definition of a bound VM is lost with its node."""
    paths = {
        name: [path for domain in there.values() for path in domain["volumes"]]
        for name, there in homes(inventory).items()
        if any("volumes" in domain for domain in there.values())
    }
    paths |= next(filter(None, (facts.get("vm_volumes") for facts in answers(inventory))), {})
    noted = {name: record["disks"] for name, record in inventory.once(records).items() if "disks" in record}
    images = {vm: [split(path)[1] for path in own] for vm, own in paths.items()}
    return noted | {
        vm: [one.removeprefix(f"{vm}.") for one in own if one.startswith(f"{vm}.")] for vm, own in images.items()
    }


def had(vm: str, declared: Sequence[str], inventory: Inventory) -> list[str]:
    """The volumes that a VM has had last. If nothing says so, the pools do: no VM is defined before its first disk."""
    if (found := inventory.once(attached).get(vm)) is not None:
        return found
    first = declared[:1] if vm in inventory.once(registered) else []
    return sorted({*first, *inventory.once(stored).get(vm, ())}, key=natural)


def detached(vm: str, inventory: Inventory) -> set[str]:
    """The volumes that a VM has given up. Another one that it lacks has been made by an interrupted run."""
    own = inventory.once(attached).get(vm)
    apart = inventory.once(stored).get(vm, set()).difference(own) if own else set()
    record = inventory.once(records).get(vm, {})
    return apart.intersection(record["detached"]) if "detached" in record else apart


def record_change(vm: str, disks: Sequence[str], addresses: Sequence[str], inventory: Inventory) -> list[Object]:
    """The options of the module vm_record for a VM that has just these now; nothing if its record says so."""
    record = inventory.once(records).get(vm, {})
    # The second cluster sends disks before this inventory has them.
    there = () if vm in inventory.away else inventory.once(stored).get(vm, ())
    earlier = {*record.get("disks", ()), *record.get("detached", ()), *there} - {*disks, "seed"}
    wanted = {"disks": list(disks), "detached": sorted(earlier), "addresses": list(addresses)}
    return [] if wanted.items() <= record.items() else [{"name": vm, **wanted}]
