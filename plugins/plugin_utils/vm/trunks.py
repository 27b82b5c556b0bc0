# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The tagged VLANs of a VM's interface. Pure.

Private to the collection.
"""

from __future__ import annotations

import re

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.engines.libvirt import vlans

RANGE = re.compile(r"\s*([0-9]{1,4})\s*(?:-\s*([0-9]{1,4})\s*)?")


def numbers_in(texts: list[str], where: str) -> list[int]:
    """Return the VLANs in a list such as [20, 30-39]. Raise ResourceError for anything else."""
    found: set[int] = set()
    for text in texts:
        match = RANGE.fullmatch(str(text))
        first, last = (int(match[1]), int(match[2] or match[1])) if match else (0, 0)
        if not 1 <= first <= last <= vlans.LAST:
            raise ResourceError(
                mistake(where, f"{where}: {text!r} is not a VLAN from 1 to {vlans.LAST}, nor a range such as 30-39.")
            )
        found.update(range(first, last + 1))
    return sorted(found)


def tagged(nic: Object, where: str) -> list[int]:
    """Return the tagged VLANs of an item of vm_nics. A range leaves out the untagged one. Raise ResourceError."""
    written, untagged = nic.get("vlans") or [], nic.get("vlan") or vlans.DEFAULT
    if str(untagged) in map(str, written):
        raise ResourceError(
            mistake(where, f"{where}.vlans: {untagged} is the untagged VLAN; remove it, or set vlan to another one.")
        )
    if written and nic.get("groups"):
        raise ResourceError(
            mistake(where, f"{where}.groups: security groups don't cover tagged packets; remove them, or vlans.")
        )
    return [number for number in numbers_in(written, f"{where}.vlans") if number != untagged]
