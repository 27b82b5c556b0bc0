# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds what an inventory file defines twice. Ansible would silently use the second.

Private to the collection.
"""

from __future__ import annotations

import re
import shlex
from collections import deque
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

from ..common.schema import PREFIXES, Problems
from .inventory_sources import INI_SECTION, composed, is_ini, pairs

# In the line of a host, a comment needs no space before it.
_CUT = re.compile(r"""(?:[^"'#]|"[^"]*"|'[^']*')*?\s(\w+)=[^\s"'#]*#""")


def check(files: Iterable[str], problems: Problems) -> bool:
    """Check the files, and return whether they have a mistake that may hide a host."""
    found: list[str] = []
    for file in sorted(files):
        found += _in_ini(file, problems) if Path(file).is_file() and is_ini(file) else _in_yaml(file, composed(file))
    problems.extend("", found)
    return bool(found)


def _in_yaml(file: str, root: Any) -> Iterator[str]:
    """Find duplicate keys."""
    nodes, seen = deque([("at the top level", root)]), set()
    while nodes:
        where, node = nodes.popleft()
        if id(node) in seen:
            continue
        seen.add(id(node))
        lines: dict[str, int] = {}
        for key, value in pairs(node):
            line = key.start_mark.line + 1
            if key.value in lines:
                yield _twice(file, key.value, where, lines[key.value], line)
            lines[key.value] = line
            nodes.append((f"under {key.value}", value))


def _twice(file: str, name: str, where: str, first: int, second: int) -> str:
    """The sentence about a duplicate."""
    return f"{file}: {name} is defined twice {where} (lines {first} and {second}); rename or remove one."


def _in_ini(file: str, problems: Problems) -> Iterator[str]:
    """Find hosts that get two values for a variable. Several lines that add to each other are fine."""
    section, kind = "ungrouped", "hosts"
    seen: dict[tuple[str, str, str], tuple[int, str]] = {}
    for number, line in enumerate(map(str.strip, Path(file).read_text("utf-8", "replace").splitlines()), 1):
        if header := INI_SECTION.match(line):
            section, kind = header[1], header[2] or "hosts"
            continue
        if kind == "children" or line.startswith(("#", ";")):
            continue
        if kind == "hosts" and (cut := _CUT.match(line)):
            problems.warn("", f"{file}, line {number}: Ansible ends {cut[1]} and the line at '#'; put it in quotes.")
        host, *words = ["", line] if kind == "vars" else _words(line)
        for key, _equals, value in (word.partition("=") for word in words):
            first, before = seen.setdefault((section, host, key.strip()), (number, value.strip()))
            if before != value.strip() and key.startswith((*PREFIXES, "ansible_host")):
                if host and first != number:
                    yield _twice(file, host, f"under [{section}]", first, number)
                    break
                problems.warn("", _twice(file, key.strip(), f"for {host or section}", first, number))


def _words(line: str) -> list[str]:
    """A host and its variables, as Ansible splits them."""
    try:
        return shlex.split(line, comments=True) or [""]
    except ValueError:
        return [""]
