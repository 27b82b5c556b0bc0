# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The elements and numbers of an OVF description. Pure.

Elements are found by their names without namespace, because these differ between versions and products.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from xml.etree import ElementTree as ET

from ...base.resource import ResourceError
from .parts import in_utf8

# An element's attributes, and perhaps the texts of its children, by name.
Fields = dict[str, str]
WORDS = {"byte": 0, "kilobyte": 10, "megabyte": 20, "gigabyte": 30, "terabyte": 40}
SHORT = {"b": 0, "kb": 10, "mb": 20, "gb": 30, "tb": 40, "kib": 10, "mib": 20, "gib": 30, "tib": 40}


def read_envelope(data: bytes) -> ET.Element:
    """Return the root; all elements and attributes are without namespace. Raise ResourceError for other files."""
    # The declaration stays when an editor saves a file in the other encoding.
    data = re.sub(rb"""^(<\?xml[^>]{,99}encoding=["'])(?i:utf-?16)""", rb"\1utf-8", in_utf8(data))
    if b"\0" in data:
        raise ResourceError("is not an OVF description in UTF-8")
    if b"<!DOCTYPE" in data or b"<!ENTITY" in data:
        raise ResourceError("is not an OVF description: it has a DTD")
    try:
        root = ET.fromstring(data)
    except (ET.ParseError, LookupError, ValueError) as error:
        raise ResourceError(f"is not an OVF description: {error}") from error
    for element in root.iter():
        element.attrib = {name.rpartition("}")[2]: value for name, value in element.attrib.items()}
        element.tag = element.tag.rpartition("}")[2]
        # OVF 0.9 and oVirt write <Section xsi:type="ovf:DiskSection_Type">.
        if element.tag in {"Section", "Content"} and element.get("type"):
            element.tag = element.attrib["type"].rpartition(":")[2].removesuffix("_Type")
    if root.tag != "Envelope":
        raise ResourceError(f"is not an OVF description: it begins with <{root.tag}>")
    return root


def attributes(element: ET.Element, name: str) -> Iterator[Fields]:
    """The attributes of all descendants with this name."""
    return (one.attrib for one in element.iter(name))


def fields_of(element: ET.Element) -> Fields:
    """The attributes of an element, and the texts of its children."""
    found = element.attrib | {field.tag: (field.text or "").strip() for field in element}
    return found | {"InstanceID": found.get("InstanceID") or found.get("InstanceId", "")}


def is_on(text: str | None) -> bool:
    """Whether a text says yes."""
    return (text or "").strip().lower() in {"true", "1"}


def is_off(text: str | None) -> bool:
    """Whether a text says no. A missing one says neither."""
    return (text or "").strip().lower() in {"false", "0"}


def position(text: str | None) -> int:
    """A number to sort by; 0 for what isn't one."""
    return int(text) if text and re.fullmatch(r"[0-9]{1,19}", text) else 0


def factor(unit: str) -> int:
    """The bytes in a unit such as `byte * 2^20`, `MegaBytes` or `GB`. Raise ResourceError for others."""
    text = re.sub(r"\s", "", unit).lower()
    match = re.fullmatch(r"([a-z]*?)s?(?:\*(2|10)\^(\d{1,2}))?", text)
    word = WORDS.get(match[1]) if match else None
    if word is None and text in SHORT:
        return int(2 ** SHORT[text])
    if match is None or word is None:
        raise ResourceError(f"has a size in the unknown unit {unit!r}")
    return int(2**word * (int(match[2]) ** int(match[3]) if match[2] else 1))


def number(text: str | None, what: str) -> int:
    """A positive number. Raise ResourceError for anything else."""
    if text is None:
        raise ResourceError(f"doesn't state the {what}; export it again")
    if not re.fullmatch(r"\s*\d{1,19}\s*", text) or not int(text):
        raise ResourceError(f"has {text!r} as {what}, which is not a positive number")
    return int(text)
