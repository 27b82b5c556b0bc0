# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which VMs an element of the CIB is about, so that a change of some leaves the others' elements alone. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Set
from xml.etree import ElementTree as ET

from .cib import VM, VM_CONSTRAINTS, Wanted, ident, vm_of

# The prefixes of all IDs in the CIB that belong to VMs.
OURS = (VM, *VM_CONSTRAINTS)
# These follow from where the VMs run, and not from the inventory.
OBSERVED = ident("cpu", "")
PAIR, APART = ident("domain", ""), ident("apart", "")


def members(element: ET.Element) -> list[str]:
    """Return the VMs that one of our elements is about; the first one owns it."""
    own = (
        [element.get("id", "")] if element.tag == "primitive" else [element.get("rsc", ""), element.get("with-rsc", "")]
    )
    return [
        name for one in (*(ref.get("id", "") for ref in element.iter("resource_ref")), *own) if (name := vm_of(one))
    ]


def our_elements(cib: ET.Element) -> Wanted:
    """Return the elements of all VMs, with their sections."""
    sections = ((name, cib.iterfind(f"configuration/{name}/*")) for name in ("resources", "constraints"))
    return [(name, one) for name, found in sections for one in found if one.get("id", "").startswith(OURS)]


def concerned(there: Wanted, wanted: Wanted) -> dict[str, list[str]]:
    """Return the VMs that each element is or will be about, by its ID."""
    found: dict[str, list[str]] = {}
    for _section, element in (*wanted, *there):
        found.setdefault(element.get("id", ""), []).extend(members(element))
    # One VM decides whether all of its label are kept apart in pairs, or as a set.
    groups: dict[str, set[str]] = {}
    for names in (names for key, names in found.items() if key.startswith(PAIR)):
        if not groups.get(names[0], set()).issuperset(names):
            group = set(names).union(*(groups.get(name, ()) for name in names))
            groups |= dict.fromkeys(group, group)
    for key in (key for key in found if groups and key.startswith((PAIR, APART))):
        found[key] += sorted(groups.get(found[key][0], ()))
    return found


def owners(about: dict[str, list[str]], able: Container[str], newer: Set[str]) -> dict[str, str]:
    """Return the VM that answers for each element: the first that is `able` to; none if it concerns a `newer` VM."""
    free = {key: vms for key, vms in about.items() if key.startswith(OBSERVED) or newer.isdisjoint(vms)}
    return {key: owner for key, vms in free.items() if (owner := next((vm for vm in vms if vm in able), None))}


def texts(elements: Iterable[tuple[str, ET.Element]], owned: dict[str, str]) -> dict[str, list[str]]:
    """Return the elements of each VM in a form that can be compared."""
    found: dict[str, list[str]] = {}
    for _section, one in elements:
        if vm := owned.get(one.get("id", "")):
            found.setdefault(vm, []).append(ET.canonicalize(ET.tostring(one, "unicode"), strip_text=True))
    return {vm: sorted(own) for vm, own in found.items()}
