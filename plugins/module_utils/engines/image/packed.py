# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A disk image that is compressed with gzip, or split into pieces. QEMU reads neither.

Private to the collection.
"""

from __future__ import annotations

import gzip
import io
import os
import shutil
import zlib
from bisect import bisect_right
from collections.abc import Iterator, Sequence
from itertools import accumulate
from pathlib import Path
from typing import Any

from ...base.resource import Object, ResourceError
from ...base.units import human
from .format import HEAD, SECTOR, SPLIT_VMDK, used_parts
from .parts import BLOCK, Part

GZIP = b"\x1f\x8b\x08"
# The share of a file system that stays free. A Ceph monitor stops when its own has only 5% left.
RESERVE = 0.1


class Joined(io.RawIOBase):
    """The pieces of a file, as one."""

    def __init__(self, pieces: Sequence[Part]) -> None:
        """Begin at the first byte."""
        self.pieces, self.at = pieces, 0
        self.starts = [0, *accumulate(piece.length for piece in pieces)]

    def readable(self) -> bool:
        """It is."""
        return True

    def seekable(self) -> bool:
        """It is."""
        return True

    def seek(self, offset: int, whence: int = os.SEEK_SET, /) -> int:
        """Go to a byte."""
        self.at = offset + (0, self.at, self.starts[-1])[whence]
        return self.at

    def readinto(self, buffer: Any, /) -> int:
        """Read, at most to the end of a piece."""
        number = bisect_right(self.starts, self.at) - 1
        if number == len(self.pieces):
            return 0
        data = self.pieces[number].read(self.at - self.starts[number], len(buffer))
        buffer[: len(data)] = data
        self.at += len(data)
        return len(data)


class Content:
    """What is in a file, whether or not it is packed. Nothing is written."""

    def __init__(self, pieces: Sequence[Part]) -> None:
        """Find out whether it is compressed. Descriptions are often wrong about that: browsers unpack downloads."""
        self.pieces = pieces
        joined = io.BufferedReader(Joined(pieces), HEAD)
        self.compressed = joined.read(len(GZIP)) == GZIP
        joined.seek(0)
        self.file = gzip.GzipFile(fileobj=joined, mode="rb") if self.compressed else joined
        self.length = sum(piece.length for piece in pieces)
        # Going back in a compressed file means reading it again, so both ends are kept.
        self.tail = b""
        self.head = b""
        self.head = self.read(0, HEAD)

    def read(self, at: int, count: int) -> bytes:
        """Return at most `count` bytes. Raise ResourceError if gzip finds a fault."""
        if at + count <= len(self.head):
            return self.head[at : at + count]
        if self.tail and at >= (start := self.length - len(self.tail)):
            return self.tail[at - start :][:count]
        try:
            self.file.seek(at)
            return self.file.read(count)
        except (EOFError, gzip.BadGzipFile, zlib.error) as error:
            raise ResourceError(f"is a damaged or truncated gzip file ({error}); copy the file again") from error

    def blocks(self, most: int) -> Iterator[bytes]:
        """Yield the content. Raise ResourceError as soon as it has more than `most` bytes."""
        at = 0
        while data := self.read(at, BLOCK):
            at += len(data)
            if at > most:
                raise ResourceError(f"unpacks to more than the {human(most)} that its size allows; export it again")
            yield data

    def measure(self, most: int) -> None:
        """Read a compressed file to its end, which gives its length and verifies gzip's checksum."""
        if self.compressed:
            length, tail = 0, b""
            for data in self.blocks(most):
                length, tail = length + len(data), tail[-BLOCK:] + data
            self.length, self.tail = length, tail

    def place(self) -> Object:
        """Return where the content is, as options of the module rbd_import."""
        pieces = [{"path": one.path, "offset": one.offset, "length": one.length} for one in self.pieces]
        if len(pieces) == 1 and not self.compressed:
            return pieces[0]
        return pieces[0] | {"length": self.length, "pieces": pieces}


def refuse_full(folder: Path, more: int) -> None:
    """Raise ResourceError if writing `more` bytes would leave too little of a file system."""
    usage = shutil.disk_usage(folder)
    if usage.free - more < usage.total * RESERVE:
        raise ResourceError(
            f"doesn't fit into {folder}, where {human(usage.free)} are free and a tenth of the file system must "
            f"stay so; make room, or mount a larger file system at {folder.parent}"
        )


def is_packed(disk: Object) -> bool:
    """Whether QEMU can't read a disk where it is."""
    return bool(disk.get("pieces")) and disk["format"] != SPLIT_VMDK


def unpack(disk: Object, target: Path) -> None:
    """Write the `length` bytes in the `pieces` of a disk to a sparse file. Raise ResourceError if that fails."""
    try:
        content, at = Content([Part(**piece) for piece in disk["pieces"]]), 0
        # The other formats leave out the zeros themselves, so their need is known.
        refuse_full(target.parent, 0 if disk["format"] == "raw" else disk["length"])
        with open(target, "wb") as file:
            # The footer of a fixed VHD is no part of the disk.
            for data in content.blocks(disk["length"] + SECTOR):
                refuse_full(target.parent, len(data))
                for start, part in used_parts(data, at):
                    file.seek(start)
                    file.write(part)
                at += len(data)
            file.truncate(disk["length"])
            # The VM needs the file also after a power cut.
            os.fsync(file.fileno())
        if at < disk["length"]:
            raise ResourceError(f"has {at} bytes instead of {disk['length']}; copy the file again")
    except ResourceError as error:
        raise ResourceError(f"The disk in {disk['path']} {error}.") from error
    except OSError as error:
        raise ResourceError(f"The disk in {disk['path']} can't be unpacked to {target}: {error.strerror}.") from error
