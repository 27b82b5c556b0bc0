# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds values that YAML or INI has turned into something else, such as 0100 into 64, or a password 1.10 into 1.1.

They are refused, not read again: a cluster may already run with what was read, and only its owner knows what is right.

Private to the collection.
"""

from __future__ import annotations

import ast
import datetime
import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from typing import Any, NamedTuple

from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.utils.display import Display

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object
from ..internals import places
from ..internals.places import Place, place_of

# Texts that only name something else in the inventory, and work as long as they are misread alike.
LABELS = {
    *("ha_failure_domain", "vm_apart", "vm_together", "vm_image", "vm_cdroms"),
    *("image", "name", "pool", "network", "groups", "router", "shares", "title"),
}
# Where octal numbers are the custom.
MODES = {"permissions", "mode", "umask"}
# Their values are numbers, in whichever spelling.
TUNABLES = ("ceph_config", "base_sysctl")
_YAML_WORD = re.compile(r"(?:[&!]\S+\s+)*(\d{4}-\d\d?-\d\d?\s+\d[\d:.]*|[^\s,\]}]+)")
_INI_WORD = re.compile(r"""[^\s,:=\[\]{}"']+""")
_OTHER_BASE = re.compile(r"[-+]?0[\d_]+|.*:.*")


class Finding(NamedTuple):
    """A sentence. If it is not `certain` that the value does harm, it is a warning."""

    text: str
    certain: bool


class Literals:
    """Compares values with their text in the inventory's files."""

    def __init__(self, loader: DataLoader) -> None:
        """Take the loader, which can open encrypted files."""
        self.loader = loader
        self.files: dict[str, list[str]] = {}
        if not places.is_known():
            Display().warning(places.why_unknown("find numbers that YAML misreads, such as 0100"))

    def line(self, origin: Place) -> str:
        """The line that a value comes from; empty if it is unknown."""
        if origin.path not in self.files:
            self.files[origin.path] = []
            with suppress(AnsibleError, OSError):
                text = self.loader.get_text_file_contents(origin.path).removeprefix("\ufeff")
                self.files[origin.path] = text.splitlines()
        return "".join(self.files[origin.path][origin.line - 1 : origin.line])

    def written(self, key: str, value: Any) -> tuple[str, str] | None:
        """The text of a number or date, and its place; None if they are unknown."""
        origin = place_of(value)
        if not (origin.path and origin.line):
            return None
        line = self.line(origin)
        if origin.column:
            found = _YAML_WORD.match(line, origin.column - 1)
            text = found[1] if found and found[1][0] in "+-.0123456789" else None
        else:
            text = _in_ini(line, key, value)
        return (text, f"{origin.path}, line {origin.line}") if text else None

    def comment(self, name: str, spec: Object, written: Any) -> Iterator[Finding]:
        """Find a comment that has become part of a text, as it does below [GROUP:vars] of an INI file."""
        origin = place_of(written) if isinstance(written, str) and re.search(r"\s[#;]", written) else Place()
        if not (origin.path and origin.line) or origin.column:
            return
        if self.line(origin).partition("=")[2].strip() == written:
            text = (
                f"{name}: in an INI file ({origin.path}, line {origin.line}), the comment after a text is part of "
                "it; move the comment to a line of its own, or put the whole value in quotes."
            )
            # A password may be meant like that, and an SSH key ends with a comment.
            yield Finding(mistake(name, text), not (spec.get("no_log") or name in LABELS or name.endswith("ssh_keys")))

    def check(self, path: str, key: str, spec: Object, value: Any) -> Iterator[Finding]:
        """Check a value against its option. In `spec`, `values` is the option of all keys that are free."""
        if isinstance(value, Mapping):
            for name, item in value.items():
                inner = (spec.get("options") or {}).get(name) or spec.get("values") or {"type": "raw"}
                yield from self.scalar(f"{path}.{name}", "name", {"type": "str"}, name)
                yield from self.check(f"{path}.{name}", str(name), inner, item)
        elif isinstance(value, list):
            inner = spec | {"type": spec.get("elements", "raw")}
            for number, item in enumerate(value):
                yield from self.check(f"{path}[{number}]", key, inner, item)
        else:
            yield from self.scalar(path, key, spec, value)

    def scalar(self, path: str, key: str, spec: Object, value: Any) -> Iterator[Finding]:
        """Check a single value. No sentence shows one that may be secret."""
        kind = spec.get("type", "str")
        if isinstance(value, bool):
            if kind == "str" and not spec.get("choices"):
                text = "is read as true or false, as are yes, no, on and off, but must be a text; put it in quotes."
                yield Finding(mistake(path, f"{path} {text}"), key not in LABELS)
            return
        found = self.written(key, value) if isinstance(value, (int, float, datetime.date)) else None
        if not found or not _differs(found[0], value, kind) or (kind == "raw" and _is_customary(path, key)):
            return
        text, place = found
        if kind in ("int", "float"):
            remedy = f"write {value} if you mean that, or else the decimal number without a leading zero"
            yield Finding(mistake(path, f"{path}: {text} ({place}) is read as {value}; {remedy}."), ":" not in text)
            return
        hidden = kind == "raw" or spec.get("no_log")
        what = f"its value ({place}) is read as a number" if hidden else f"{text} ({place}) is read as {value}"
        used = " If it is in use already, it is in use as it was read." if spec.get("no_log") else ""
        yield Finding(
            mistake(path, f"{path}: {what}, not as it is written; put it in quotes.{used}"),
            kind != "raw" and key not in LABELS,
        )


def _differs(text: str, value: Any, kind: str) -> bool:
    """Whether an option of this type gets something else than its text says."""
    if kind in ("int", "float"):
        return bool(_OTHER_BASE.fullmatch(text)) and text.lstrip("+0") != str(value).lstrip("0")
    if kind == "raw" and isinstance(value, datetime.date):
        return False
    return kind in ("str", "path", "raw") and text != str(value)


def _is_customary(path: str, key: str) -> bool:
    """Whether a value that is passed on is meant as a number."""
    return key in MODES or path.startswith(TUNABLES)


def _in_ini(line: str, key: str, value: Any) -> str | None:
    """The word in a line of an INI file that Ansible has read as `value`; preferably the one after its key."""
    after = re.findall(rf"""\b{re.escape(key)}\\?["']?\s*[=:]\s*["']?({_INI_WORD.pattern})""", line)
    for words in (after, _INI_WORD.findall(line)):
        same = [word for word in words if _is_literal(word, value)]
        if same:
            return str(value) if str(value) in same else same[0]
    return None


def _is_literal(word: str, value: Any) -> bool:
    """Whether a word is a spelling of the number."""
    with suppress(ValueError, SyntaxError):
        return word[0] in "+-.0123456789" and bool(ast.literal_eval(word) == value)
    return False
