# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The size of a VHDX image, and whether it is whole (Microsoft's [MS-VHDX], 2.2 to 2.6). Pure.

Private to the collection.
"""

from __future__ import annotations

import struct
from uuid import UUID

from ...base.resource import ResourceError
from .truncation import TRUNCATED, ReadAt, bounded, table_at

KIB, MIB = 1024, 1024**2
BLOCKS = UUID("2dc27766-f623-4200-9d64-115e9bfd4a08").bytes_le
METADATA = UUID("8b7ca206-4790-4b9a-b8fe-575f050f886e").bytes_le
PARAMETERS = UUID("caa16737-fa36-4d43-b3b6-33f0aa44e76b").bytes_le
SIZE = UUID("2fa54224-cd1b-4876-b211-5dbed83bf4b8").bytes_le
SECTOR_SIZE = UUID("8141bf1d-a96f-4709-ba47-f233a8faab5f").bytes_le
HAS_PARENT, PRESENT = 2, 6


def entries(table: bytes, start: int, code: str) -> dict[bytes, tuple[int, int]]:
    """The offset and length of each entry in a table, by its GUID."""
    return {name: (at, length) for name, at, length in struct.iter_unpack(code, table[start : start + 2047 * 32])}


def vhdx_size(read: ReadAt, length: int) -> int:
    """Return the size of the disk. Raise ResourceError if QEMU can't read all of it."""
    read = bounded("vhdx", read, length)
    headers = [struct.unpack("<4s4xQ32x16s", read(at * KIB, 64)) for at in (64, 128)]
    # The newer header counts.
    if any(max(headers, key=lambda header: (header[0] == b"head", header[1]))[2]):
        raise ResourceError("is a VHDX image that is in use or wasn't closed; shut the machine down, and copy it again")
    try:
        regions = entries(read(192 * KIB, 64 * KIB), 16, "<16sQI4x")
        start, (table, table_length) = regions[METADATA][0], regions[BLOCKS]
        items = entries(read(start, 64 * KIB), 32, "<16sII8x")
        block, flags = table_at(read, start + items[PARAMETERS][0], 2, "<I")
        size = table_at(read, start + items[SIZE][0], 1, "<Q")[0]
        sector = table_at(read, start + items[SECTOR_SIZE][0], 1, "<I")[0]
    except KeyError as error:
        raise ResourceError("is a damaged vhdx image") from error
    if flags & HAS_PARENT:
        raise ResourceError("is a VHDX image that needs another file; merge its checkpoints first")
    if sector != 512:
        raise ResourceError(f"has sectors of {sector} bytes, but disks here have 512; copy its files to such a disk")
    starts = (one // MIB * MIB for one in table_at(read, table, table_length // 8, "<Q") if one & 7 == PRESENT)
    # The last block of the disk may be shorter.
    if (last := max(starts, default=0)) and last + (size % (block or 1) or block) > length:
        raise ResourceError(TRUNCATED)
    return size
