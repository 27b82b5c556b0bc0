# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The values of XAPI, the management of XCP-ng and XenServer: XML-RPC, as an XVA has it. Pure.

Private to the collection.
"""

from __future__ import annotations

from xml.etree import ElementTree as ET

from .ovf_xml import is_on, position


class Value:
    """A <value>. What it lacks, or has in another shape, is empty: each release and tool writes other fields."""

    def __init__(self, element: ET.Element | None) -> None:
        """None is a missing value."""
        self.element = ET.Element("value") if element is None else element

    @classmethod
    def parse(cls, data: bytes) -> Value:
        """Return the outermost value of a document. Raise ValueError if it has none."""
        if b"\0" in data or b"<!DOCTYPE" in data:
            raise ValueError("it is not plain XML in UTF-8")
        try:
            found = next(ET.fromstring(data).iter("value"), None)
        except (ET.ParseError, LookupError) as error:
            raise ValueError(str(error)) from error
        if found is None:
            raise ValueError("it has no values")
        return cls(found)

    def fields(self) -> dict[str, Value]:
        """The members of a struct."""
        return {one.findtext("name", ""): Value(one.find("value")) for one in self.element.iterfind("struct/member")}

    def __getitem__(self, name: str) -> Value:
        """One member of a struct."""
        members = self.element.iterfind("struct/member")
        return Value(next((one.find("value") for one in members if one.findtext("name") == name), None))

    def entries(self) -> list[Value]:
        """The values in an array."""
        return [Value(one) for one in self.element.iterfind("array/data/value")]

    @property
    def text(self) -> str:
        """A scalar, with or without an element for its type."""
        return (next(iter(self.element), self.element).text or "").strip()

    @property
    def on(self) -> bool:
        """Whether it says yes."""
        return is_on(self.text)

    @property
    def number(self) -> int:
        """A number; 0 for a negative one, and for what isn't one."""
        return position(self.text)
