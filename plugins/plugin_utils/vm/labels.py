# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The tags, notes, groups and protection of VMs. None of them changes a VM itself. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object
from ...module_utils.cluster.operations.labels import REMOVED, labels_in, refusal
from ..cluster.inventory import Inventory, Machine
from ..common.schema import Problems
from . import past, relocation

VARIABLES = frozenset({"vm_tags", "vm_notes", "vm_protected"})
TAG_LENGTH = 64
NOTES_LENGTH = 8192
TAG = re.compile(rf"\w[\w.+=:/-]{{0,{TAG_LENGTH - 1}}}")
# These would control a terminal.
CONTROLS = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]")
# They say nothing about a VM.
COMMON_GROUPS = ("all", "ungrouped", "vms")


def groups_by_host(groups: Mapping[str, Iterable[str]]) -> dict[str, list[str]]:
    """Return the groups of each host."""
    found: dict[str, list[str]] = {}
    for group in groups.keys() - set(COMMON_GROUPS):
        for host in groups[group]:
            found.setdefault(str(host), []).append(str(group))
    return found


def labels_of(variables: Mapping[str, Any], groups: Iterable[str]) -> Object:
    """Return the labels of a VM as its record has them."""
    return {
        "tags": sorted(set(variables.get("vm_tags") or ())),
        "groups": sorted(set(groups).difference(COMMON_GROUPS)),
        "protected": bool(variables.get("vm_protected")),
    }


def changes(vms: Iterable[Machine], inventory: Inventory) -> list[Object]:
    """Return the options of the step vm_labels for the VMs whose records say something else."""
    noted = inventory.once(past.records)
    wanted = {vm.name: labels_of(vm.vars, inventory.groups.get(vm.name, ())) for vm in vms}
    return [{"name": name, **one} for name, one in wanted.items() if one != labels_in(noted.get(name, {}))]


def check(inventory: Inventory, problems: Problems) -> None:
    """Check tags and notes, and that no protected VM is removed."""
    for vm in inventory.vms.values():
        problems.extend(vm.name, _check_texts(vm))
        if vm.get("vm_state") == "absent" and _is_protected(vm, inventory) and _is_there(vm, inventory):
            problems.add(vm.name, mistake("vm_state", f"vm_state is absent, but {refusal('the VM', REMOVED)}"))


def _check_texts(vm: Machine) -> Iterator[str]:
    for tag in (tag for tag in vm.get("vm_tags") or () if not TAG.fullmatch(tag)):
        rule = f"use up to {TAG_LENGTH} letters, digits and _.+-=:/, and begin with a letter or a digit"
        yield mistake("vm_tags", f"vm_tags: {tag[: TAG_LENGTH + 1]!r} is not a tag; {rule}.")
    notes = vm.get("vm_notes") or ""
    if len(notes) > NOTES_LENGTH:
        text = f"vm_notes has {len(notes):,} characters, and the limit is {NOTES_LENGTH:,}; shorten it."
        yield mistake("vm_notes", text)
    if found := CONTROLS.search(notes.replace("\r\n", "\n")):
        yield mistake("vm_notes", f"vm_notes has the control character {found[0]!r}; remove it.")


def _is_protected(vm: Machine, inventory: Inventory) -> bool:
    """The record counts, too: whoever replaces a VM's lines with `vm_state: absent` has not lifted its protection."""
    return bool(vm.get("vm_protected") or inventory.once(past.records).get(vm.name, {}).get("protected"))


def _is_there(vm: Machine, inventory: Inventory) -> bool:
    """Whether a removal would do anything. A VM that has moved to another cluster is protected there."""
    erases = vm.get("vm_delete_disks") and vm.name in inventory.once(past.stored)
    return bool(erases or vm.name in inventory.once(past.defined)) and vm.name not in relocation.recorded(inventory)
