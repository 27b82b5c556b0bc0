# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where a node keeps module_utils as a library, and how its version is named.

Private to the collection.
"""

from __future__ import annotations

import hashlib
import os
from collections.abc import Iterator
from pathlib import Path

# Has a folder for each version, named by its digest. Such a folder is complete as soon as it exists.
VERSIONS = Path("/usr/local/lib/cairn/library")
# The link to the version with which programs start.
CURRENT = VERSIONS / "current"
# Where module_utils is in such a folder.
INSIDE = "ansible_collections/cairn/hci/plugins/module_utils"
PYTHON = "/usr/bin/python3"
# The module_utils of this process.
FOLDER = Path(__file__).parents[1]


def sources(folder: Path) -> Iterator[tuple[str, bytes]]:
    """The names and contents of the code in a folder, in order."""
    for name in sorted(str(path.relative_to(folder)) for path in folder.rglob("*.py")):
        yield name, (folder / name).read_bytes()


def digest(folder: Path = FOLDER) -> str:
    """The name of the code in a folder; by default, of this code."""
    found = hashlib.sha256()
    for name, content in sources(folder):
        found.update(b"%s %d\n%s" % (name.encode(), len(content), content))
    return found.hexdigest()[:16]


def compiled(version: Path) -> Path:
    """The file that exists if a version has bytecode for the node's Python. An upgrade of Debian replaces that."""
    return version / f"compiled-for-{os.path.basename(os.path.realpath(PYTHON))}"


def installed() -> str | None:
    """The digest of the code that the link leads to; None if there is none, or if it has to be compiled again."""
    try:
        return digest(CURRENT / INSIDE) if compiled(CURRENT).exists() else None
    except OSError:
        return None


def is_current() -> bool:
    """Whether the link still leads to the version of this process."""
    return Path(__file__).is_relative_to(CURRENT.resolve())
