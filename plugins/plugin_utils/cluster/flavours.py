# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Named sizes of VMs. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Container, Mapping
from typing import Any

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object
from ...module_utils.base.units import parse_size
from ..common.schema import Problems, nearest

CHOICE, ALL = "vm_flavour", "vm_flavours"
# The variable that each option of a flavour sets.
VARIABLES = {"vcpus": "vm_vcpus", "memory": "vm_memory"}


def sizes_of(values: Mapping[str, Any], given: Container[str] = ()) -> Object:
    """Return the variables that a VM's flavour sets, without those that are `given`."""
    flavour = (values.get(ALL) or {}).get(values.get(CHOICE)) or {}
    return {name: flavour[key] for key, name in VARIABLES.items() if flavour.get(key) and name not in given}


def decides(values: Mapping[str, Any]) -> bool:
    """Whether a VM with these variables, as they are written, depends on a flavour for its size."""
    return bool(values.get(CHOICE)) and not all(map(values.get, VARIABLES.values()))


def overridden(values: Mapping[str, Any]) -> list[str]:
    """Return the variables that differ from the VM's flavour."""
    return [name for name, its in sizes_of(values).items() if _amount(values.get(name) or its) != _amount(its)]


def _amount(value: int | str) -> int:
    return parse_size(value) if isinstance(value, str) else value


def check(vm: str, values: Mapping[str, Any], problems: Problems) -> None:
    """Report a flavour that doesn't exist, or that the VM's other variables contradict."""
    name, flavours = values.get(CHOICE), values.get(ALL) or {}
    if name and not flavours:
        # It may be a variable of the user's own, from before there were flavours.
        problems.warn(vm, f"{CHOICE} has no effect without {ALL}; declare them, or rename it if it is your own.")
    elif name and name not in flavours:
        problems.add(vm, mistake(CHOICE, f"{CHOICE}: {name} is not in {ALL}; {nearest(name, flavours)}"))
    for other in overridden(values):
        problems.warn(vm, f"{other} {values[other]} overrides the flavour {name}; remove one of the two.")
