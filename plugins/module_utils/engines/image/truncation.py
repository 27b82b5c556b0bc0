# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Detect a sparse disk image whose end is missing. QEMU would read that part as zeros. Pure.

Only the tables are read. qemu-img check misses a truncated VDI image, and the controller may not have qemu-img.

Private to the collection.
"""

from __future__ import annotations

import struct
from collections.abc import Callable

from ...base.resource import ResourceError
from .format import SECTOR
from .vmdk import AT_END

# Returns a part of the image, given its offset and length.
ReadAt = Callable[[int, int], bytes]
TRUNCATED = "is truncated: a part of the disk is missing; copy the file again"
# QEMU's limit for the bytes of a table.
LARGEST_TABLE = 128 * 1024 * 1024
# The parts of an entry in a table of qcow2.
OFFSET, COMPRESSED, ZEROS = (1 << 56) - SECTOR, 1 << 62, 1


def bounded(kind: str, read: ReadAt, length: int) -> ReadAt:
    """Return a reader that raises ResourceError for what is beyond the end of an image, or too large for a table."""

    def within(at: int, count: int) -> bytes:
        if count > LARGEST_TABLE:
            raise ResourceError(f"is a damaged {kind} image")
        if not 0 <= at <= length - count:
            raise ResourceError(TRUNCATED)
        return read(at, count)

    return within


def refuse_missing_end(kind: str, read: ReadAt, length: int) -> None:
    """Raise ResourceError if an image of `length` bytes refers to a table or data beyond its end.

    Tables are read in the order of the file, because going back in a compressed one is slow.
    """
    ends: dict[str, Callable[[ReadAt, int], int]] = {
        "qcow2": qcow2_end,
        "vmdk": vmdk_end,
        "vdi": vdi_end,
        "vpc": vhd_end,
    }
    if kind in ends and ends[kind](bounded(kind, read, length), length) > length:
        raise ResourceError(TRUNCATED)


def table_at(read: ReadAt, at: int, count: int, code: str) -> tuple[int, ...]:
    """Return `count` numbers; `code` is their byte order and type for struct."""
    data = read(at, count * struct.calcsize(code))
    return struct.unpack(f"{code[0]}{count}{code[1]}", data)


def qcow2_end(read: ReadAt, length: int) -> int:
    """Return where the data of a qcow2 image ends, if that is near `length` (QEMU's docs/interop/qcow2.txt)."""
    version, bits, size, count, first, features = struct.unpack(">4xI12xIQ4xIQ24xQ", read(0, 80))
    if not 9 <= bits <= 21:
        raise ResourceError("is a damaged qcow2 image")
    # With subclusters, a bitmap follows each entry.
    cluster, step = 1 << bits, 2 if version == 3 and features & 16 else 1
    split, end = 70 - bits, 0
    tables = {entry & OFFSET: number for number, entry in enumerate(table_at(read, first, count, ">Q"))}
    for at, number in sorted(tables.items()):
        table = table_at(read, at, cluster // 8, ">Q") if at else ()
        # For speed, skip a table whose data is far from the end; a compressed cluster takes at most two.
        if max(map(((1 << min(split, 56)) - 1).__and__, table[::step]), default=0) + 2 * cluster <= length:
            continue
        for index, entry in enumerate(table[::step]):
            if entry & COMPRESSED:
                # The last sector may be incomplete.
                start, sectors = entry % (1 << split), entry % COMPRESSED >> split
                end = max(end, (start // SECTOR + sectors) * SECTOR + 1)
            elif entry & OFFSET and not entry & ZEROS:
                used = cluster if step == 1 else (table[2 * index + 1] % 2**32).bit_length() * cluster // 32
                left = size - (number * len(table) // step + index) * cluster
                end = max(end, (entry & OFFSET) + min(used, left))
    return end


def vmdk_end(read: ReadAt, length: int) -> int:
    """Return where the data of a VMDK image ends (VMware's "Virtual Disk Format 5.0")."""
    flags, sectors, grain, entries, directory = struct.unpack("<8xIQQ16xI8xQ", read(0, 64))
    if directory == AT_END:
        # The footer is written last.
        if read(length - 2 * SECTOR, 4) != b"KDMV":
            raise ResourceError(TRUNCATED)
        return length
    if not grain or not entries:
        raise ResourceError("is a damaged VMDK image")
    tables = set(table_at(read, directory * SECTOR, -(-sectors // (grain * entries)), "<I")) - {0}
    last = max((max(table_at(read, at * SECTOR, entries, "<I")) for at in sorted(tables)), default=0)
    # 1 stands for zeros.
    if last <= 1:
        return 0
    # A compressed grain begins with its place in the disk and its length.
    if flags & 1 << 16:
        return last * SECTOR + 12 + table_at(read, last * SECTOR + 8, 1, "<I")[0]
    # The last grain of the disk may be shorter.
    return int(last + (sectors % grain or grain)) * SECTOR


def vhd_end(read: ReadAt, length: int) -> int:
    """Return where a dynamic VHD image ends. Its last sector is a copy of the first, and is written last."""
    return length if b"conectix" in read(length - SECTOR, 9) else length + 1


def vdi_end(read: ReadAt, _length: int) -> int:
    """Return where the data of a VirtualBox image ends."""
    start, size, block, blocks = struct.unpack("<I20xQI8xI", read(0x158, 48))
    # The last block of the disk may be shorter.
    return int(start + blocks * block - -size % (block or 1))
