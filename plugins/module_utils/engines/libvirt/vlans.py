# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The VLANs of a NIC: one whose packets the guest sees untagged, and those that it sees tagged. Pure.

Private to the collection.
"""

from __future__ import annotations

import xml.etree.ElementTree as ET
from collections.abc import Sequence

from ...base.resource import Object, ResourceError
from .elements import child, drop_children

# The VLAN of a bridge's untagged packets. libvirt takes a port out of it as soon as the port has any VLAN.
DEFAULT, LAST = 1, 4094


def to_dict(nic: ET.Element) -> Object:
    """The options `vlan` and `vlans`. The first is None for a trunk on which the guest sees no untagged packets."""
    tags = [(int(tag.get("id", "0")), tag.get("nativeMode")) for tag in nic.iterfind("vlan/tag")]
    if len(tags) < 2 and nic.find("vlan[@trunk='yes']") is None and not any(mode for _number, mode in tags):
        return {"vlan": tags[0][0] if tags else 0, "vlans": []}
    untagged = next((number for number, mode in tags if mode == "untagged"), None)
    tagged = sorted(number for number, _mode in tags if number != untagged)
    return {"vlan": 0 if untagged == DEFAULT and tagged else untagged, "vlans": tagged}


def put_vlans(nic: ET.Element, untagged: int | None, tagged: Sequence[int]) -> None:
    """Set both."""
    drop_children(nic, "vlan")
    if tagged:
        trunk = child(nic, "vlan", trunk="yes")
        if untagged is not None:
            ET.SubElement(trunk, "tag", id=str(untagged or DEFAULT), nativeMode="untagged")
        for number in tagged:
            ET.SubElement(trunk, "tag", id=str(number))
    elif untagged:
        child(child(nic, "vlan"), "tag", id=str(untagged))


def normalised(item: Object, now: Object) -> Object:
    """The VLANs that an item of `nics` asks for, as `to_dict` will return them. Raise ResourceError for invalid ones.

    `vlan` without `vlans` asks for that VLAN alone.
    """
    if "vlan" not in item and item.get("vlans") in (None, now.get("vlans")):
        return {}
    untagged, tagged = item.get("vlan", now.get("vlan", 0)), sorted(set(item.get("vlans", ())))
    if untagged is not None and not 0 <= untagged <= LAST:
        raise ResourceError(f"VLAN {untagged} is out of range; use 1 to {LAST}, or 0 for none.")
    if wrong := [number for number in tagged if not 1 <= number <= LAST]:
        raise ResourceError(f"VLAN {wrong[0]} is out of range; use 1 to {LAST}.")
    if untagged is not None and (untagged or DEFAULT) in tagged:
        raise ResourceError(
            f"VLAN {untagged or DEFAULT} is the untagged one; remove it from vlans, or set another vlan."
        )
    if not tagged:
        return {"vlan": untagged or 0, "vlans": []}
    return {"vlans": tagged} | ({} if untagged is None else {"vlan": 0 if untagged == DEFAULT else untagged})
