# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Packs files of the controller into an archive. The same files always make the same archive.

Private to the collection.
"""

from __future__ import annotations

import hashlib
import io
import os
import re
import tarfile
from collections.abc import Iterable, Iterator
from pathlib import Path

# Larger files, such as images of VMs, don't belong in git.
MOST = 1 << 20
PRIVATE_KEY = b"PRIVATE KEY-----"
# It has a private key, encrypted with a passphrase that the manager knows.
RECOVERY = "cairn-recovery.vault"


def find(folder: Path, parts: Iterable[str]) -> Iterator[tuple[str, Path]]:
    """Find the files in parts of a folder, except hidden ones and those that Python compiled. Links are followed."""
    for part in parts:
        if (folder / part).is_file():
            yield part, folder / part
        for place, folders, names in os.walk(folder / part, followlinks=True):
            folders[:] = [name for name in folders if not name.startswith((".", "__pycache__"))]
            files = (Path(place, name) for name in names if not name.startswith("."))
            yield from ((str(path.relative_to(folder)), path) for path in files if path.is_file())


def belongs_in_git(path: Path) -> bool:
    """Whether a file is text of a sensible size, and not a private key."""
    if path.stat().st_size > MOST or path.name.startswith(RECOVERY):
        return False
    content = path.read_bytes()
    return b"\0" not in content and PRIVATE_KEY not in content.partition(b"\n")[0]


def mentioned(folder: Path, texts: Iterable[bytes]) -> Iterator[str]:
    """Find the files in a folder that texts mention, such as `keys/alice.pub`."""
    root = folder.resolve()
    for word in sorted({word for text in texts for word in re.findall(rb"[\w./-]+", text)}):
        path = root / word.decode(errors="replace").lstrip("./")
        # Unlike Path.is_file, this takes an SSH key for a name that doesn't exist, not for one that is too long.
        if ".." not in path.parts and os.path.isfile(path):
            yield str(path.relative_to(root))


def git_hash(content: bytes) -> str:
    """The name that git gives to the content of a file."""
    return hashlib.sha1(b"blob %d\0" % len(content) + content, usedforsecurity=False).hexdigest()


def pack(files: dict[str, bytes]) -> bytes:
    """A tar archive without times and owners."""
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w", format=tarfile.GNU_FORMAT) as tar:
        for name, content in sorted(files.items()):
            entry = tarfile.TarInfo(name)
            entry.size = len(content)
            tar.addfile(entry, io.BytesIO(content))
    return archive.getvalue()
