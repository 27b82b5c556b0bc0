# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The copies of the manager's repository on the nodes: git bundles, whose names begin with the time of their change.

manager/cairn/server/inventory/copies.py writes them.

Private to the collection.
"""

from __future__ import annotations

import re
from dataclasses import dataclass
from pathlib import Path

from ...module_utils.base.command import CommandFailed, run
from ...module_utils.base.resource import NotInstalled, ResourceError
from . import laptop
from .login import Login

FOLDER = "/var/lib/cairn-inventory"
BUNDLE = re.compile(r"^\d+-\d+-[0-9a-f]+\.bundle$", re.MULTILINE)


@dataclass(frozen=True, order=True)
class Bundle:
    """The newest bundle of a node. Newer ones are greater."""

    name: str
    address: str


def newest_copy(login: Login) -> Bundle:
    """Return a node's newest copy, without a name if it has none. Raise ResourceError if it doesn't let us in."""
    listed = login.shell(f"ls {FOLDER}").stdout.decode(errors="replace")
    return Bundle(max(BUNDLE.findall(listed), default=""), login.address)


def git(folder: Path, *words: str) -> str:
    """Run git in a folder."""
    try:
        return run("git", "-C", str(folder), "-c", "transfer.fsckObjects=true", *words).strip()
    except NotInstalled:
        raise ResourceError("This machine has no git; install it.") from None


def check_out(login: Login, copy: Bundle, folder: Path) -> str:
    """Bring a folder up to a copy, without losing anything that is there. Return who committed what, and when."""
    bundle = laptop.scratch(copy.name)
    bundle.write_bytes(login.shell(f"cat {FOLDER}/{copy.name}").stdout)
    folder.mkdir(parents=True, exist_ok=True)
    git(folder, "init", "--quiet", "--initial-branch=main")
    try:
        git(folder, "fetch", "--quiet", str(bundle), "main")
    except CommandFailed:
        raise ResourceError(f"{login.address}: {FOLDER}/{copy.name} is damaged; remove it.") from None
    try:
        git(folder, "merge", "--quiet", "--ff-only", "FETCH_HEAD")
    except CommandFailed:
        raise ResourceError(f"{folder} has another inventory; choose a new folder with -e inventory=FOLDER.") from None
    return git(folder, "log", "-1", "--date=iso", '--format=%cd by %an: "%s"', "FETCH_HEAD")
