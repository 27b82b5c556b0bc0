# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Write a disk as a stream-optimized VMDK image (VMware's "Virtual Disk Format 5.0"), in one pass.

Those of qemu-img have bytes after the end of the stream, so VMware finds other checksums than those of the manifest.

Private to the collection.
"""

from __future__ import annotations

import struct
import zlib
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor

from .format import SECTOR

GRAIN = 64 * 1024
GRAIN_SECTORS = GRAIN // SECTOR
# Entries of a grain table, and the bytes of the disk that they cover.
ENTRIES = 512
SPAN = ENTRIES * GRAIN
# Sectors before the first grain.
OVERHEAD = 128
AT_END = 2**64 - 1
GRAIN_TABLE, GRAIN_DIRECTORY, FOOTER = 1, 2, 3
DESCRIPTION = """\
# Disk DescriptorFile
version=1
CID={identity:08x}
parentCID=ffffffff
createType="streamOptimized"

# Extent description
RW {sectors} SPARSE "{name}"

# The Disk Data Base
#DDB

ddb.adapterType = "lsilogic"
ddb.geometry.cylinders = "{cylinders}"
ddb.geometry.heads = "255"
ddb.geometry.sectors = "63"
ddb.virtualHWVersion = "13"
"""


def padded(data: bytes) -> bytes:
    """Fill the last sector with zeros."""
    return data + bytes(-len(data) % SECTOR)


def extent_header(sectors: int, directory: int) -> bytes:
    """Return the header, or the footer, which knows where the grain directory is."""
    flags = 1 | 1 << 16 | 1 << 17  # Line ends can be checked, grains are compressed, and there are markers.
    places = struct.pack("<QQQQIQQQ", sectors, GRAIN_SECTORS, 1, OVERHEAD - 1, ENTRIES, 0, directory, OVERHEAD)
    return padded(b"KDMV" + struct.pack("<II", 3, flags) + places + b"\0\n \r\n" + struct.pack("<H", 1))


def marker(sectors: int, kind: int) -> bytes:
    """Return the sector before a table, or at the end of the stream."""
    return padded(struct.pack("<QII", sectors, 0, kind))


def vmdk_parts(name: str, size: int, read: Callable[[int, int], bytes], used: Callable[[int], bool]) -> Iterator[bytes]:
    """Yield the file. `read(at, length)` returns a part of the disk, `used(at)` whether the SPAN there has data."""
    sectors = -(-size // GRAIN) * GRAIN_SECTORS
    identity = zlib.crc32(name.encode())
    text = DESCRIPTION.format(identity=identity, sectors=sectors, name=name, cylinders=sectors // 16065)
    yield extent_header(sectors, AT_END) + text.encode().ljust((OVERHEAD - 1) * SECTOR, b"\0")
    place, directory = OVERHEAD, []
    with ThreadPoolExecutor(4) as threads:
        for start in range(0, size, SPAN):
            table = []
            for grain in threads.map(packed, *grains(start, min(SPAN, size - start), read)) if used(start) else ():
                table.append(place if grain else 0)
                place += len(grain) // SECTOR
                yield grain
            directory.append(place + 1 if any(table) else 0)
            if any(table):
                data = padded(struct.pack(f"<{ENTRIES}I", *table, *[0] * (ENTRIES - len(table))))
                place += 1 + len(data) // SECTOR
                yield marker(len(data) // SECTOR, GRAIN_TABLE) + data
    data = padded(struct.pack(f"<{len(directory)}I", *directory))
    yield marker(len(data) // SECTOR, GRAIN_DIRECTORY) + data
    yield marker(1, FOOTER) + extent_header(sectors, place + 1) + marker(0, 0)


def grains(start: int, length: int, read: Callable[[int, int], bytes]) -> tuple[list[int], list[bytes]]:
    """Return the sectors and the contents of the grains in a part of the disk."""
    data = read(start, length)
    places = range(0, length, GRAIN)
    return [(start + at) // SECTOR for at in places], [data[at : at + GRAIN] for at in places]


def packed(sector: int, data: bytes) -> bytes:
    """Return a grain with its marker; nothing if it is zero."""
    if not data.strip(b"\0"):
        return b""
    small = zlib.compress(data.ljust(GRAIN, b"\0"))
    return padded(struct.pack("<QI", sector, len(small)) + small)
