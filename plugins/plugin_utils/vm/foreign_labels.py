# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The tags and notes of a machine from another system, which may allow more in them than we do. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from ...module_utils.base.resource import Object
from .labels import CONTROLS, NOTES_LENGTH, TAG, TAG_LENGTH


def _tag(old: str) -> str:
    """Return a tag as it can be here, such as Web-Server for Web Server; empty if nothing is left of it."""
    words = re.findall(r"\w[\w.+=:/-]*", old)
    return old if TAG.fullmatch(old) else "-".join(words)[:TAG_LENGTH]


def _notes(machine: Mapping[str, Any]) -> str:
    return CONTROLS.sub("", re.sub(r"\r\n?", "\n", machine.get("description") or "")).strip()


def variables(machine: Mapping[str, Any]) -> Object:
    """Return vm_tags, vm_notes and vm_protected, as far as a machine has them."""
    tags = list(dict.fromkeys(filter(None, map(_tag, machine.get("tags") or ()))))
    found = {"vm_tags": tags, "vm_notes": _notes(machine)[:NOTES_LENGTH], "vm_protected": machine.get("protected")}
    return {name: value for name, value in found.items() if value}


def differences(machine: Mapping[str, Any], declared: Mapping[str, Any]) -> Iterator[str]:
    """Name what doesn't arrive as it was. The inventory counts for a VM that is `declared` there."""
    if declared:
        if lacking := sorted(name for name in variables(machine) if name not in declared):
            yield f"It is in the inventory already, so it doesn't get {', '.join(lacking)} from the old machine."
        return
    for old in (old for old in machine.get("tags") or () if _tag(old) != old):
        yield f"Its tag {old[: 2 * TAG_LENGTH]!r} {f'becomes {_tag(old)}' if _tag(old) else 'is not carried over'}."
    if len(_notes(machine)) > NOTES_LENGTH:
        yield f"Only the first {NOTES_LENGTH:,} characters of its notes are carried over."
