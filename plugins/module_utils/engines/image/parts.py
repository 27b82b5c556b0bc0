# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files of an appliance, where they are: in an OVA, or beside an OVF description.

Private to the collection.
"""

from __future__ import annotations

import codecs
import os
import posixpath
import tarfile
import unicodedata
from collections.abc import Container, Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import unquote

from ...base.resource import ResourceError

BLOCK = 1024 * 1024
# A description of a hundred disks takes 100 KiB.
LONGEST_TEXT = 4 * BLOCK
MOST_PARTS = 10_000


@dataclass(frozen=True)
class Part:
    """A file, or a part of one."""

    path: str
    offset: int
    length: int

    def read(self, at: int, count: int) -> bytes:
        """Return at most `count` bytes."""
        with open(self.path, "rb") as file:
            file.seek(self.offset + at)
            return file.read(max(0, min(count, self.length - at)))

    def blocks(self) -> Iterator[bytes]:
        """Yield the content."""
        return (self.read(at, BLOCK) for at in range(0, self.length, BLOCK))

    def text(self) -> bytes:
        """Return the whole content. Raise ResourceError if it is too long for a text."""
        if self.length > LONGEST_TEXT:
            raise ResourceError(f"has a description or manifest of {self.length} bytes, and the limit is 4 MiB")
        return self.read(0, self.length)


def in_utf8(data: bytes) -> bytes:
    """A text without a byte order mark and padding. PowerShell and Notepad write UTF-16."""
    if data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)):
        data = data.decode("utf-16", "replace").encode()
    return data.removeprefix(codecs.BOM_UTF8).rstrip(b"\0")


def plain(name: str) -> str:
    """A file's name in one spelling: umlauts have two."""
    return posixpath.normpath(unicodedata.normalize("NFC", name))


def leaves(name: str) -> bool:
    """Whether a plain name leads out of its folder."""
    return name.startswith("/") or name.split("/", maxsplit=1)[0] == ".."


def packed_parts(path: str) -> dict[str, Part]:
    """Return the files in an OVA by name. Raise ResourceError for what doesn't belong in one."""
    found: dict[str, Part] = {}
    length = os.path.getsize(path)
    try:
        with tarfile.open(path, "r:") as archive:
            for count, entry in enumerate(archive):
                name = plain(entry.name)
                if count >= MOST_PARTS:
                    raise ResourceError(f"has more than {MOST_PARTS} files, so it is not an OVA")
                # tar on macOS adds a file with the attributes of each.
                if entry.isdir() or posixpath.basename(name).startswith("._"):
                    continue
                if leaves(name) or not entry.isreg() or entry.issparse():
                    raise ResourceError(f"has {entry.name!r}, but an OVA has only plain files; unpack it with tar")
                if entry.offset_data + entry.size > length:
                    raise ResourceError(f"is truncated: {entry.name!r} is incomplete; copy the file again")
                if name in found:
                    raise ResourceError(f"has {entry.name!r} twice; export it again")
                found[name] = Part(path, entry.offset_data, entry.size)
    except tarfile.TarError as error:
        raise ResourceError(f"is a damaged OVA: {error}") from error
    return found


def parts_beside(folder: str, references: Iterable[str] = ()) -> dict[str, Part]:
    """Return the files in a folder, and in those below it that are referred to. Links could lead anywhere."""
    top, found = Path(folder).resolve(), {}
    below = {posixpath.dirname(plain(text)) for one in references for text in (one, unquote(one)) if "\0" not in text}
    for name in {"", *below}:
        if leaves(name) or not os.path.isdir(top / name) or (top / name).resolve() != top / name:
            continue
        with os.scandir(os.path.join(folder, name)) as entries:
            for entry in entries:
                if entry.is_file(follow_symlinks=False) and not entry.name.startswith("._"):
                    found[plain(posixpath.join(name, entry.name))] = Part(entry.path, 0, entry.stat().st_size)
    return found


def find_part(parts: Container[str], folder: str, reference: str) -> str | None:
    """Return the name of the file that a text in `folder` refers to: as it is, or as a URL."""
    names = (plain(posixpath.join(folder, text)) for text in (reference, unquote(reference)))
    return next((name for name in names if name in parts), None)
