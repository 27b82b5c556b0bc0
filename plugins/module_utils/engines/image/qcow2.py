# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A disk as a qcow2 file that exists only in the answers to those who read it. Pure.

librbd reads qcow2 over HTTP, and unlike a raw file, qcow2 says where a disk has no data. The file has a header, tables,
and then the disk itself, each byte at its own offset after the tables; so nothing has to be stored or looked up.

Private to the collection.
"""

from __future__ import annotations

import struct
from bisect import bisect_right
from collections.abc import Callable, Iterator

# librbd reads whole clusters. Measured: with 1 MiB, a disk is copied twice as fast as with 64 KiB. Guests read as fast.
# Whoever has such a file open remembers where its clusters are, so this must never change.
BITS = 20
CLUSTER = 1 << BITS
# Entries of a table, which has the size of a cluster.
ENTRIES = CLUSTER // 8
# QEMU refuses a file without a table of reference counts, but doesn't read it from a file that it can't write.
REFERENCES_AT = CLUSTER
L1_AT = 2 * CLUSTER


class Chunks:
    """The chunks of a disk that have data; all others are zeros. `runs` has first and number of each run."""

    def __init__(self, size: int, chunk: int, runs: list[tuple[int, int]]) -> None:
        """`size` is that of the disk, `chunk` that of a chunk, both in bytes."""
        self.size, self.chunk = size, chunk
        self.runs = sorted(runs)
        self.starts = [first for first, _count in self.runs]

    def __contains__(self, number: int) -> bool:
        """Whether a chunk has data."""
        place = bisect_right(self.starts, number) - 1
        return place >= 0 and number < sum(self.runs[place])

    def any_in(self, first: int, last: int) -> bool:
        """Whether any chunk from `first` to `last` has data."""
        place = bisect_right(self.starts, last) - 1
        return place >= 0 and first < sum(self.runs[place])

    def data(self) -> int:
        """The bytes that have to be fetched."""
        return min(self.size, sum(count for _first, count in self.runs) * self.chunk)


class Qcow2:
    """The file: its size, and what it has at any offset."""

    def __init__(self, chunks: Chunks, read: Callable[[int, int], bytes]) -> None:
        """`read(at, length)` returns a part of the disk."""
        self.chunks, self.disk = chunks, read
        self.tables = -(-chunks.size // (ENTRIES * CLUSTER))
        self.l2_at = L1_AT + -(-self.tables * 8 // CLUSTER) * CLUSTER
        self.data_at = self.l2_at + self.tables * CLUSTER
        self.size = self.data_at + -(-chunks.size // CLUSTER) * CLUSTER

    def read(self, at: int, length: int) -> bytes:
        """Return the bytes at an offset, as many as there are."""
        return b"".join(self.parts(at, min(at + length, self.size)))

    def parts(self, at: int, end: int) -> Iterator[bytes]:
        """Yield the bytes from `at` to `end`: the tables cluster by cluster, the disk in one piece."""
        while at < min(end, self.data_at):
            number, skip = divmod(at, CLUSTER)
            piece = self.cluster(number * CLUSTER)[skip : skip + end - at]
            at += len(piece)
            yield piece
        if at < end:
            rest = self.disk(at - self.data_at, min(end - self.data_at, self.chunks.size) - (at - self.data_at))
            yield rest.ljust(end - at, b"\0")

    def cluster(self, at: int) -> bytes:
        """Return one cluster of the tables."""
        if at == 0:
            return self.header().ljust(CLUSTER, b"\0")
        if at < L1_AT:
            return bytes(CLUSTER)
        if at < self.l2_at:
            first = (at - L1_AT) // 8
            return self.l1(first, min(first + ENTRIES, self.tables)).ljust(CLUSTER, b"\0")
        return self.l2((at - self.l2_at) // CLUSTER)

    def header(self) -> bytes:
        """Return the header of version 2: see docs/interop/qcow2.rst of QEMU."""
        backing, encryption, snapshots, snapshots_at = 0, 0, 0, 0
        return struct.pack(
            *(">4sIQIIQIIQQIIQ", b"QFI\xfb", 2, backing, 0, BITS, self.chunks.size, encryption),
            *(self.tables, L1_AT, REFERENCES_AT, 1, snapshots, snapshots_at),
        )

    def l1(self, first: int, end: int) -> bytes:
        """Return entries of the first table: where the second ones are, or 0 if they would be empty."""
        span = ENTRIES * CLUSTER
        used = (
            self.chunks.any_in(table * span // self.chunks.chunk, ((table + 1) * span - 1) // self.chunks.chunk)
            for table in range(first, end)
        )
        places = (self.l2_at + table * CLUSTER if there else 0 for table, there in enumerate(used, first))
        return struct.pack(f">{end - first}Q", *places)

    def l2(self, table: int) -> bytes:
        """Return one of the second tables: where the clusters are, or 0 for zeros."""
        first = table * ENTRIES * CLUSTER
        places = range(first, first + ENTRIES * CLUSTER, CLUSTER)
        return struct.pack(
            f">{ENTRIES}Q", *(self.data_at + at if at // self.chunks.chunk in self.chunks else 0 for at in places)
        )
