# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the kernel has the sysctl settings that the roles have written.

Private to the collection.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

# Of files with the same name, the one in the last folder counts. Then the last name wins (sysctl.d(5)).
FOLDERS = ("usr/lib/sysctl.d", "usr/local/lib/sysctl.d", "run/sysctl.d", "etc/sysctl.d")
SETTING = re.compile(r"^[ \t]*-?([^#;=\s]+)[ \t]*=(.*)$", re.MULTILINE)


def _settings(file: Path) -> Iterator[tuple[str, str]]:
    """The settings of a file, by their paths below /proc/sys."""
    with suppress(OSError):
        for name, value in SETTING.findall(file.read_text(encoding="utf-8", errors="replace")):
            dotted = re.match(r"[^/]*\.", name)
            yield name.translate(str.maketrans("./", "/.")) if dotted else name, value


def _meaning(path: str, value: str) -> object:
    """A value regardless of its notation, because the kernel prints it in its own."""
    if path.endswith("_reserved_ports"):
        ranges = re.findall(r"(\d{1,5})(?:-(\d{1,5}))?", value)
        return {port for first, last in ranges for port in range(int(first), int(last or first) + 1)}
    return [_number(word) for word in value.split()]


def _number(word: str) -> int | str:
    """A word as the kernel reads numbers; itself if it is none."""
    try:
        return int(word, 8 if re.fullmatch(r"0\d+", word) else 0)
    except ValueError:
        return word


def unapplied(root: Path = Path("/")) -> list[str]:
    """The names of our settings that have other values in the kernel, although systemd-sysctl would set them.

    It wouldn't if a later file of the administrator has them, too, or if they are read-only, as in a container.
    """
    files = {file.name: file for folder in FOLDERS for file in (root / folder).glob("*.conf")}
    last = {path: (name, value) for name in sorted(files) for path, value in _settings(files[name])}
    found = []
    for path, (name, value) in sorted(last.items()):
        kernel = root / "proc/sys" / path.lstrip("/")
        # Some can only be written.
        with suppress(OSError):
            if "cairn" in name and os.access(kernel, os.W_OK):
                now = kernel.read_text(encoding="utf-8", errors="replace")
                found += [] if _meaning(path, now) == _meaning(path, value) else [path.replace("/", ".")]
    return found
