# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Options in the configuration database of a Ceph cluster.

Private to the collection.
"""

from __future__ import annotations

import re

from ...base.resource import Change, Object
from ...base.units import parse_size
from .connection import CephResource

BOOLEANS = {"yes": "true", "on": "true", "no": "false", "off": "false"}
OPTIONS: Object = {
    "name": {"type": "str", "required": True},
    "options": {"type": "dict", "required": True},
}
SECRET = re.compile(r"(password|passwd|secret|secret_key|token)$", re.IGNORECASE)


def option_text(value: object) -> str:
    """Return an option's value as Ceph spells it: sizes such as 4GiB in bytes, booleans as true and false."""
    word = str(value).strip()
    if re.fullmatch(r"\d+(\.\d+)?\s*[KMGTP]iB", word):
        return str(parse_size(word))
    lower = word.lower()
    return BOOLEANS.get(lower, lower if lower in ("true", "false") else word)


def same_value(one: str, other: str) -> bool:
    """Whether two values mean the same, as 1 and 1.000000 do."""
    if one == other:
        return True
    try:
        return float(one) == float(other)
    except ValueError:
        return False


def sections(dump: list[Object]) -> dict[str, Object]:
    """Group the output of `config dump` by section; a mask is part of the section's name (osd/class:hdd)."""
    found: dict[str, Object] = {}
    for entry in dump:
        name = "/".join(filter(None, (entry["section"], entry["mask"])))
        options = found.setdefault(name, {"name": name, "options": {}})["options"]
        options[entry["name"]] = entry["value"]
    return found


class CephConfig(CephResource):
    """One object per section; `options` holds the options that are set, by name."""

    plural = "sections"

    def hide(self, options: Object) -> None:
        """Mask the values of options whose names look like those of passwords."""
        self.hidden |= {str(value) for name, value in options.items() if value and SECRET.search(name)}

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the sections; options left at their defaults are not included."""
        found = sections(self.cluster.command({"prefix": "config dump"}))
        for section in found.values():
            self.hide(section["options"])
        if wanted is None:
            return found
        return {item["name"]: found[item["name"]] for item in wanted if item["name"] in found}

    def normalise(self, wanted: Object, current: Object | None) -> Object:
        """Spell values the way Ceph does."""
        self.hide(wanted["options"])
        options = {name: None if value is None else option_text(value) for name, value in wanted["options"].items()}
        return wanted | {"options": options}

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Return one change per option that differs; null unsets an option."""
        have = (current or {"options": {}})["options"]
        changes = []
        for name, value in wanted["options"].items():
            before = have.get(name)
            if value is None and before is not None:
                changes.append(Change(name, before, None, "unset"))
            elif value is not None and (before is None or not same_value(option_text(before), value)):
                changes.append(Change(name, before, value))
        return changes

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Set and unset options; the monitors reject unknown ones and values of the wrong type."""
        for change in changes:
            command: Object = {"who": wanted["name"], "name": change.field}
            if change.action == "unset":
                self.cluster.command({"prefix": "config rm", **command})
            else:
                # Until the first manager runs, the monitors don't know the options of its modules.
                force = change.field.startswith("mgr/")
                self.cluster.command({"prefix": "config set", "value": change.after, "force": force, **command})
