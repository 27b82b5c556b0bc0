# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What this node's kernel knows of its NFS mounts. Nothing here asks a server, so nothing hangs.

Private to the collection.
"""

from __future__ import annotations

import os
import re
from contextlib import suppress
from pathlib import Path

PROC = Path("/proc")
# Linux's, for a server that has not said its own.
DEFAULT_LEASE_SECONDS = 90


def _statistics(folder: str) -> str:
    entries = re.split(r"^(?=device )", (PROC / "self/mountstats").read_text(errors="replace"), flags=re.MULTILINE)
    return next((one for one in entries if f" mounted on {folder} with fstype nfs4" in one.partition("\n")[0]), "")


def is_mounted(folder: str) -> bool:
    """Whether a share is mounted on a folder."""
    return bool(_statistics(folder))


def lease_seconds(folder: str) -> int:
    """Return how long the server of a mount keeps the locks of a client that has fallen silent."""
    found = re.search(r"\blease_time=([1-9]\d*)", _statistics(folder))
    return int(found[1]) if found else DEFAULT_LEASE_SECONDS


def files_of(process: int, folder: str) -> dict[int, str]:
    """Return the files below a folder that a process has open, by their numbers."""
    found = {}
    with suppress(OSError):
        for number in os.listdir(PROC / f"{process}/fd"):
            with suppress(OSError):
                found[int(number)] = os.readlink(PROC / f"{process}/fd" / number)
    return {number: file for number, file in found.items() if file.startswith(f"{folder}/")}


def open_files(folder: str) -> set[str]:
    """Return the files below a folder that processes of this node have open."""
    return {file for one in filter(str.isdigit, os.listdir(PROC)) for file in files_of(int(one), folder).values()}
