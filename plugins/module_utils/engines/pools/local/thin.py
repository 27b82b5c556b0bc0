# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The thin pool of a local pool: its shape, its room, and where its volumes have data.

Private to the collection.
"""

from __future__ import annotations

import re
import tempfile
from collections.abc import Iterator
from contextlib import suppress
from typing import IO
from xml.etree import ElementTree

from ....base.command import CommandFailed
from ....base.units import MIB
from ..lvm.group import Group, run
from ..lvm.members import LEAST_GROWTH
from ..lvm.names import OWN
from ..lvm.pool import EXTENT, whole_extents
from ..pool import PoolSilent, Status

THIN = OWN + "pool"
SECTOR, SMALLEST_CHUNK = 512, 64 << 10
# lvmthin(7): a chunk takes 64 bytes of metadata. As much again is for snapshots.
METADATA_PER_CHUNK = 128
LEAST_METADATA, MOST_METADATA = 16 * MIB, 16_128 * MIB
# The metadata doubles when so much of it is in use. A group keeps the room for it to grow to so many times its size.
GROW_AT = 0.5
HEADROOM = 4
# The steps in which the data of a volume is located.
GRAIN = MIB


def chunk_for(size: int) -> int:
    """Return the chunk of a new pool. It is small, as a first write zeroes all of it, but lets the pool double."""
    chunk = SMALLEST_CHUNK
    while 2 * size // chunk * METADATA_PER_CHUNK > MOST_METADATA:
        chunk *= 2
    return chunk


def metadata_for(size: int, chunk: int) -> int:
    """Return the bytes of metadata that a pool needs."""
    return min(MOST_METADATA, max(LEAST_METADATA, whole_extents(size // chunk * METADATA_PER_CHUNK)))


def kept_free(size: int, chunk: int, metadata: int) -> int:
    """Return the bytes of a group that the data doesn't get. LVM has a spare for repairs, as large as the metadata."""
    return 2 * max(0, min(MOST_METADATA, max(HEADROOM * metadata_for(size, chunk), 2 * metadata)) - metadata)


def growth(size: int, free: int, chunk: int, metadata: int, used: float) -> tuple[int, int]:
    """Return the bytes by which metadata and data should grow, in a group of `size` of which `free` is unused. Pure."""
    wanted = max(metadata_for(size, chunk), min(MOST_METADATA, 2 * metadata) if used >= GROW_AT else 0)
    more = max(0, min(wanted - metadata, free // 2 // EXTENT * EXTENT))
    rest = free - 2 * more - kept_free(size, chunk, metadata + more)
    return more, rest - rest % max(chunk, EXTENT) if rest >= LEAST_GROWTH else 0


def wanted_growth(group: Group) -> tuple[int, int]:
    """Return the same for the thin pool of a group."""
    columns = ("vg_size", "vg_free", "chunk_size", "lv_metadata_size")
    (row,) = group.report("lvs", (*columns, "metadata_percent"), group.path(THIN))
    size, free, chunk, metadata = (int(row[column]) for column in columns)
    return growth(size, free, chunk, metadata, float(row["metadata_percent"] or 0) / 100)


def grow_metadata(group: Group) -> None:
    """Give the metadata the room that it needs, as far as the group has it. Hold the group's lock."""
    if more := wanted_growth(group)[0]:
        group.run("lvextend", "--poolmetadatasize", f"+{more}b", group.path(THIN))


def room(group: Group, pool: str) -> Status:
    """Return the room of a thin pool: none if its metadata is full, which makes it read-only."""
    columns = ("lv_size", "data_percent", "metadata_percent", "lv_health_status")
    (row,) = group.report("lvs", columns, group.path(THIN))
    if not row["data_percent"] or row["lv_health_status"] in {"partial", "failed"}:
        state = row["lv_health_status"] or "inactive"
        raise PoolSilent(f"The pool {pool} is {state} on this node; see 'lvs -a {group.name}'.")
    size = int(row["lv_size"])
    free = 0 if row["lv_health_status"] else int(size * (100 - float(row["data_percent"])) / 100)
    return Status(size, free, metadata=float(row["metadata_percent"]) / 100)


def mapped(dump: IO[bytes], size: int) -> Iterator[tuple[int, int]]:
    """Yield place and length of the parts that have data, from thin_dump's XML for one volume. Pure."""
    grains, chunk, parents = bytearray(-(-size // GRAIN)), 0, list[ElementTree.Element]()
    for event, element in ElementTree.iterparse(dump, ("start", "end")):
        if event == "end":
            parents.pop()
            if parents:
                parents[-1].clear()  # There may be millions.
            continue
        parents.append(element)
        if element.tag == "superblock":
            chunk = int(element.attrib["data_block_size"]) * SECTOR
        elif element.tag.endswith("_mapping"):
            start = int(element.get("origin_block") or element.attrib["origin_begin"]) * chunk
            end = min(size, start + int(element.get("length", 1)) * chunk)
            first, behind = start // GRAIN, -(-end // GRAIN)
            grains[first:behind] = b"\1" * (behind - first)
    for match in re.finditer(b"\1+", grains):
        yield match.start() * GRAIN, min(size, match.end() * GRAIN) - match.start() * GRAIN


def extents(group: Group, logical: str, size: int) -> list[tuple[int, int]]:
    """Return the parts of an active thin volume that have data. Hold the group's lock: a pool has only one snapshot
    of its metadata.
    """
    (row,) = group.report("lvs", ["thin_id"], group.path(logical))
    message = ("dmsetup", "message", f"{group.device(THIN).name}-tpool", "0")
    with suppress(CommandFailed):  # that of an interrupted run
        run(*message, "release_metadata_snap")
    run(*message, "reserve_metadata_snap")
    with tempfile.NamedTemporaryFile(dir="/var/tmp") as dump:
        try:
            options = ("--metadata-snap", "--dev-id", row["thin_id"], "--output", dump.name)
            run("thin_dump", *options, str(group.device(f"{THIN}_tmeta")), harmless=True)
        finally:
            run(*message, "release_metadata_snap")
        return list(mapped(dump, size))
