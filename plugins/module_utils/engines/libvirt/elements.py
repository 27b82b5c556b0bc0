# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Edit the children of an XML element; all setters for a domain's XML use this. Pure.

Private to the collection.
"""

from __future__ import annotations

from xml.etree import ElementTree as ET


def child(parent: ET.Element, tag: str, **attributes: str) -> ET.Element:
    """The child with this name and these attributes; created if missing."""
    found = parent.find(tag)
    if found is None:
        found = ET.SubElement(parent, tag)
    found.attrib.update(attributes)
    return found


def drop_children(parent: ET.Element, *tags: str) -> None:
    """Remove all children with these names."""
    for found in [element for element in parent if element.tag in tags]:
        parent.remove(found)


def put_text(parent: ET.Element, tag: str, value: object) -> None:
    """Set the child's text; an empty value or 0 removes it."""
    if value:
        child(parent, tag).text = str(value)
    else:
        drop_children(parent, tag)


def put_attribute(parent: ET.Element, tag: str, attribute: str, value: object) -> None:
    """Set an attribute of the child; an empty value or 0 removes it, and the child if that leaves it empty."""
    if value:
        child(parent, tag, **{attribute: str(value)})
        return
    found = parent.find(tag)
    if found is not None:
        found.attrib.pop(attribute, None)
        if not found.attrib and not len(found):
            parent.remove(found)


def devices_of(root: ET.Element) -> ET.Element:
    """The `<devices>`."""
    return child(root, "devices")
