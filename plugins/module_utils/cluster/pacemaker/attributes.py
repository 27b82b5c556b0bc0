# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The permanent attributes of nodes in a CIB. Pure.

Private to the collection.
"""

from __future__ import annotations

from xml.etree.ElementTree import Element, SubElement

from .cib import STANDBY


def attributes(cib: Element, node: str) -> dict[str, str]:
    """Return a node's permanent attributes."""
    found = {}
    for entry in cib.iterfind("configuration/nodes/node"):
        if entry.get("uname") == node:
            for pair in entry.iterfind("instance_attributes/nvpair"):
                found[pair.get("name", "")] = pair.get("value", "")
    return found


def set_attribute(cib: Element, node: str, name: str, value: str | None) -> None:
    """Set a permanent attribute of a node in the same place as Pacemaker's own tools; None removes it."""
    for entry in cib.iterfind("configuration/nodes/node"):
        if entry.get("uname") != node:
            continue
        groups, own = entry.findall("instance_attributes"), f"nodes-{entry.get('id')}"
        for group in groups:
            for pair in [one for one in group if one.get("name") == name]:
                group.remove(pair)
        if value is not None:
            there = [group for group in groups if group.get("id") == own]
            group = there[0] if there else SubElement(entry, "instance_attributes", id=own)
            SubElement(group, "nvpair", id=f"{own}-{name}", name=name, value=value)


def in_standby(cib: Element, name: str) -> bool:
    """Whether a node is in standby until somebody ends that."""
    return attributes(cib, name).get(STANDBY) in {"on", "true", "yes", "1"}
