# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Elements of Pacemaker's CIB, as a resource. All changes go into one patch, which touches only the named elements.

Private to the collection.
"""

from __future__ import annotations

from xml.etree import ElementTree as ET

from ...base.command import wait
from ...base.resource import Change, NotInstalled, Object, Resource, ResourceError
from . import cli
from .cib import cluster_ids, merge, name_of, same_element


def by_id(cib: ET.Element) -> dict[str, tuple[str, ET.Element]]:
    """Return the elements of a CIB's configuration, with their sections, by `name_of`."""
    found = {}
    for section in cib.find("configuration") or ():
        for element in section:
            found[name_of(section.tag, element)] = section.tag, element
    return found


def element_text(element: ET.Element) -> str:
    """Return an element as canonical XML, which can be compared by eye."""
    return ET.canonicalize(ET.tostring(element, "unicode"), strip_text=True)


class CibElements(Resource):
    """Elements by ID; nodes by nodes/NAME."""

    plural = "elements"

    def expand(self, items: list[Object]) -> list[Object]:
        """With `purge`, also remove elements that the collection created and the task no longer lists."""
        if not self.params["purge"]:
            return items
        try:
            self.open()
            there = cluster_ids(cli.query())
        except NotInstalled:
            return items
        # The ID of an element that belongs to a node is the node's name, or ends with it.
        kept = tuple(f"-{name}" for name in self.params["keep"])
        gone = {one for one in there - {item["name"] for item in items} if not f"-{one}".endswith(kept)}
        return [*items, *({"name": name, "state": "absent"} for name in sorted(gone))]

    def open(self) -> None:
        """Wait until the cluster is ready."""
        cli.wait_ready(self.params["timeout"])

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the elements, with one query."""
        found = by_id(cli.query())
        names = [item["name"] for item in wanted or [] if item["name"] in found]
        return {name: {"name": name, "section": found[name][0], "xml": element_text(found[name][1])} for name in names}

    def normalise(self, wanted: Object, current: Object | None) -> Object:
        """Return the element as it will be after merging it into the existing one."""
        if wanted["state"] == "absent":
            return wanted
        element = self.element(wanted)
        if current is not None:
            # Not the whole CIB, which would be copied for each element.
            tag = current["section"]
            alone = ET.fromstring(f"<cib><configuration><{tag}>{current['xml']}</{tag}></configuration></cib>")
            element = by_id(merge(alone, [(wanted["section"], element)], ()))[wanted["name"]][1]
            if same_element(element, by_id(alone)[wanted["name"]][1]):
                return wanted | {"xml": current["xml"]}
        return wanted | {"xml": element_text(element)}

    @staticmethod
    def element(item: Object) -> ET.Element:
        """Parse the option xml. Raise ResourceError if it is malformed, or has another ID."""
        try:
            element = ET.fromstring(item["xml"] or "")
        except ET.ParseError as error:
            raise ResourceError(f"{item['name']}: xml is malformed ({error}).") from error
        if item["name"] != name_of(item["section"], element):
            raise ResourceError(f"{item['name']}: xml has another ID, {element.get('id')}.")
        return element

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """Change all elements in one patch of the current CIB."""
        put = [(item["section"], self.element(item)) for _current, item, _changes in work if item["state"] != "absent"]
        self.await_members(
            {str(one.get("uname")) for section, one in put if (section, one.get("type")) == ("nodes", "member")}
        )
        cib = cli.query()
        gone = [item["name"] for _current, item, _changes in work if item["state"] == "absent"]
        cli.patch(cib, merge(cib, put, gone))

    def await_members(self, names: set[str]) -> None:
        """Wait until Pacemaker has an entry for each of these nodes. Raise ResourceError if one does not join.

        It creates the entry when a node joins. With one of ours, it would fence a node that is not there yet, and one
        that joins at the same moment would have two entries, and be fenced for ever.
        """

        def missing() -> set[str]:
            return names - {str(node.get("uname")) for node in cli.query().iterfind("configuration/nodes/node")}

        if not wait(lambda: not missing(), self.params["timeout"]):
            who = ", ".join(sorted(missing()))
            raise ResourceError(f"{who} has not joined the cluster; see 'systemctl status pacemaker' on it.")
