# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read an XVA, the export of XCP-ng and XenServer, in one pass, as it comes from a file or a pool.

It is a tar archive: ova.xml, then a folder for each disk with numbered pieces, each followed by its checksum. XAPI's
ocaml/xapi/stream_vdi.ml defines the format. Errors are the rest of a sentence that begins with the archive's name.

Private to the collection.
"""

from __future__ import annotations

import gzip
import hashlib
import importlib
import io
import re
import tarfile
import zlib
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from types import ModuleType
from typing import IO, Any

from ...base.resource import Object, ResourceError
from .format import used_parts
from .packed import GZIP
from .parts import BLOCK, LONGEST_TEXT, plain
from .xva_machine import Description

DESCRIPTION = "ova.xml"
# A frame, or the note that pzstd puts before each.
ZSTD = (b"\x28\xb5\x2f\xfd", b"\x50\x2a\x4d\x18")
# What is unpacked at once. Four bytes can stand for 128 KiB, so these can become 32 MiB.
ZSTD_INPUT_BYTES = 1024
PIECE = re.compile(r"(.+)/([0-9]{1,12})")
CHECKSUMS: dict[str, Callable[[bytes], str]] = {
    ".xxhash": lambda data: library("xxhash").xxh64_hexdigest(data),
    ".checksum": lambda data: hashlib.sha1(data, usedforsecurity=False).hexdigest(),
}
AGAIN = "copy or export it again"


def library(name: str) -> ModuleType:
    """Import a library that only XVAs need. The controller reads them, too."""
    try:
        return importlib.import_module(name)
    except ImportError as error:
        raise ResourceError(
            f"needs the Python library {name}, which this machine lacks; install python3-{name}, or run "
            f"'pip install {name}'"
        ) from error


class Zstd(io.RawIOBase):
    """The content of a compressed file. The library's own reader would accept a file that ends too early."""

    def __init__(self, file: IO[bytes]) -> None:
        """Read from the present position of `file`."""
        self.file, self.zstandard = file, library("zstandard")
        self.decompressor = self.zstandard.ZstdDecompressor()
        self.frame, self.unpacked = self.decompressor.decompressobj(), io.BytesIO()

    def readable(self) -> bool:
        """It is."""
        return True

    def readinto(self, buffer: Any, /) -> int:
        """Unpack at least one byte, unless the file has ended. Raise EOFError or ValueError for a damaged one."""
        while not (count := self.unpacked.readinto(buffer)):
            if not (packed := self.frame.unused_data or self.file.read(ZSTD_INPUT_BYTES)):
                if not self.frame.eof:
                    raise EOFError("the compressed data ends too early")
                break
            if self.frame.eof:
                self.frame = self.decompressor.decompressobj()
            try:
                self.unpacked = io.BytesIO(self.frame.decompress(packed))
            except self.zstandard.ZstdError as error:
                raise ValueError(error) from error
        return count


@dataclass
class Disk:
    """How far a disk has come."""

    size: int
    at: int = 0
    number: int = -1
    stride: int = BLOCK

    def place(self, number: int, length: int) -> int:
        """Return the offset of the next piece.

        A missing number stands for zeros, as long as the first piece. An empty piece only keeps the connection alive:
        it takes a number but no room, so that the number alone doesn't tell the offset.
        """
        if number == 0 and length:
            self.stride = length
        offset = self.at + (number - self.number - 1) * self.stride
        self.at, self.number = offset + length, number
        return offset


class Archive:
    """An XVA that is being read."""

    def __init__(self, stream: io.BufferedIOBase) -> None:
        """Read nothing yet. `stream` is not compressed."""
        self.stream = stream

    def read(self, count: int) -> bytes:
        """Return `count` bytes; fewer at the end."""
        try:
            return self.stream.read(count)
        except (EOFError, ValueError, gzip.BadGzipFile, zlib.error) as error:
            raise ResourceError(f"is damaged or truncated ({error}); {AGAIN}") from error

    def next_file(self) -> tarfile.TarInfo | None:
        """Return the header of the next file; None at the end. TarFile would keep millions of them in memory."""
        while (header := self.read(tarfile.BLOCKSIZE)).strip(b"\0"):
            try:
                entry = tarfile.TarInfo.frombuf(header, "utf-8", "replace")
            except tarfile.HeaderError as error:
                raise ResourceError(f"is damaged or truncated ({error}); {AGAIN}") from error
            entry.name = plain(entry.name)
            if entry.type in {tarfile.XHDTYPE, tarfile.XGLTYPE}:
                self.content(entry)
            elif not entry.isdir():
                return entry
        return None

    def content(self, entry: tarfile.TarInfo) -> bytes:
        """Return the file whose header was read last."""
        if not 0 <= entry.size <= LONGEST_TEXT:
            raise ResourceError(f"has {entry.name!r} with {entry.size} bytes, and the limit is 4 MiB; {AGAIN}")
        padded = entry.size + -entry.size % tarfile.BLOCKSIZE
        if len(data := self.read(padded)) < padded:
            raise ResourceError(f"is truncated: {entry.name!r} is incomplete; {AGAIN}")
        return data[: entry.size]

    def description(self) -> Description:
        """Read the first file."""
        entry = self.next_file()
        if entry is None or entry.name != DESCRIPTION:
            raise ResourceError(f"doesn't begin with {DESCRIPTION}, as an XVA does; {AGAIN}")
        return Description(self.content(entry))

    def pieces(self) -> Iterator[tuple[str, int, bytes]]:
        """Yield folder, number and content of the pieces after the description, each once it is verified."""
        while entry := self.next_file():
            named = PIECE.fullmatch(entry.name)
            if not named or not entry.isreg() or entry.issparse():
                raise ResourceError(f"has {entry.name!r} where a piece of a disk belongs; {AGAIN}")
            data, after = self.content(entry), self.next_file()
            digest = CHECKSUMS.get(after.name.removeprefix(entry.name)) if after else None
            if not after or not digest:
                raise ResourceError(f"is damaged or truncated: {entry.name!r} has no checksum; {AGAIN}")
            if self.content(after).strip().lower() != digest(data).encode():
                raise ResourceError(f"is damaged: {entry.name!r} doesn't match its checksum; {AGAIN}")
            yield named[1], int(named[2]), data
        # The checksum of the compression comes last, and is the only one for the description.
        self.read(LONGEST_TEXT)

    def blocks(self, description: Description, sizes: Mapping[str, int]) -> Iterator[tuple[str, int, bytes]]:
        """Yield UUID, offset and bytes of what isn't zero in the disks with these sizes. They are whole at the end."""
        disks = {uuid: Disk(size) for uuid, size in sizes.items()}
        for folder, number, data in self.pieces():
            uuid = description.disks.get(folder, "")
            # Others are the memory of a suspended VM, or belong to another one.
            if disk := disks.get(uuid):
                if number <= disk.number:
                    raise ResourceError(f"has piece {number} of {folder!r} twice or out of order; {AGAIN}")
                offset = disk.place(number, len(data))
                room = max(0, disk.size - offset)
                # Some tools fill the last piece up.
                if data[room:].strip(b"\0"):
                    raise ResourceError(f"has data beyond the end of the disk {folder!r}; {AGAIN}")
                yield from ((uuid, start, part) for start, part in used_parts(data[:room], offset))
        for uuid, disk in disks.items():
            if disk.number < 0:
                raise ResourceError(f"lacks the disk {uuid}: it is truncated, or has only metadata; {AGAIN}")
            # The last piece is always there, even if it has only zeros.
            if disk.at < disk.size:
                raise ResourceError(f"is truncated: the disk {uuid} has {disk.at} of {disk.size} bytes; {AGAIN}")

    def disks(self, sizes: Mapping[str, int]) -> Iterator[tuple[str, int, bytes]]:
        """The same from the beginning, for disks that were found in an earlier reading."""
        description = self.description()
        found = {uuid: description.records[name]["virtual_size"].number for name, uuid in description.disks.items()}
        if changed := [uuid for uuid, size in sizes.items() if found.get(uuid) != size]:
            raise ResourceError(f"has no disk {changed[0]} of {sizes[changed[0]]} bytes any more; run this again")
        yield from self.blocks(description, sizes)


def unpacked(file: io.BufferedReader) -> io.BufferedIOBase:
    """Return the content of a file that may be compressed."""
    head = file.peek(4)
    if head.startswith(GZIP):
        return gzip.GzipFile(fileobj=file)
    return io.BufferedReader(Zstd(file)) if head.startswith(ZSTD) else file


@contextmanager
def open_xva(path: str) -> Iterator[Archive]:
    """Open a file that may be compressed."""
    with open(path, "rb") as file, unpacked(file) as content:
        yield Archive(content)


def is_xva(path: str) -> bool:
    """Whether a file begins like an XVA. A download may have any name."""
    with open_xva(path) as archive:
        try:
            first = archive.next_file()
        except ResourceError:
            return False
    return first is not None and first.name == DESCRIPTION


def read_xva(path: str, name: str, verify: bool) -> Object:
    """Return the machine in a file. Verifying reads all of it, which also tells how much data each disk has."""
    with open_xva(path) as archive:
        description = archive.description()
        machine = description.machine(description.choose(name))
        disks = {disk["export"]: disk | {"path": path} for disk in machine["disks"]}
        if verify:
            for uuid, _offset, data in archive.blocks(description, {key: one["length"] for key, one in disks.items()}):
                disks[uuid]["data"] = disks[uuid].get("data", 0) + len(data)
    if machine["nics"]:
        machine["notes"].append("An XVA doesn't say whether a network is a VLAN, so its interfaces get no VLAN tags.")
    return machine | {"disks": list(disks.values())}
