# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The logical volumes of this node's copies, in the thin pool of a mirrored pool: one for data, one for metadata.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator
from contextlib import contextmanager, suppress
from dataclasses import replace
from pathlib import Path

from ....base.config_file import write_atomically
from ...disk import block_device
from ..local import thin
from ..lvm import names
from ..lvm.group import Group, locked
from ..pool import PoolSilent, Status
from . import drbd
from .copy import DATA, METADATA, LocalCopy
from .table import Entry

# The part of a thin pool that is promised to nobody. It hands out whole chunks, and takes them back with a delay.
RESERVE = 0.01
# Has a file for each copy, with its volume as it was last known. It is for people who have lost the store.
LABELS = Path("/var/lib/cairn/mirrored")


def label(entry: Entry) -> None:
    """Write down whose data a copy has. A full system disk must not stop the service."""
    current = " ".join(entry.record.current)
    text = f"{names.group_of(entry.pool)}/{DATA}{entry.identity} is {entry.path}, current on {current}\n"
    with suppress(OSError):
        LABELS.mkdir(parents=True, exist_ok=True)
        write_atomically(LABELS / entry.identity, text.encode(), 0o644)


class Disks:
    """The volume group of one pool."""

    def __init__(self, pool: str) -> None:
        """Touch nothing yet."""
        self.pool, self.group = pool, Group(names.group_of(pool))
        self._listing: Collection[str] | PoolSilent | None = None

    @contextmanager
    def changing(self) -> Iterator[Group]:
        """Yield the group, for changes of its metadata."""
        with locked(self.group.name) as lock:
            yield self.group.under(lock)

    def status(self, known: Collection[str] = ()) -> Status:
        """Return the bytes that the pool may promise. Each logical volume takes its size, unless its ID is `known`."""
        found = thin.room(self.group, self.pool)
        own = {thin.THIN, *(prefix + identity for identity in known for prefix in (DATA, METADATA))}
        size = int(found.size * (1 - RESERVE))
        taken = sum(one.size for name, one in self.group.logicals().items() if name not in own)
        return replace(found, size=size, free=max(0, size - taken))

    def sector(self) -> int:
        """Return the bytes of the smallest write that the pool's devices take; 0 if it is not active."""
        return block_device.sector_size(str(self.group.device(f"{thin.THIN}_tdata")))

    def has(self, copy: LocalCopy) -> bool:
        """Whether a copy exists. Raise PoolSilent if that can't be known. This object asks LVM only once."""
        if self._listing is None:
            try:
                self._listing = self.group.logicals().keys()
            except PoolSilent as error:
                self._listing = error
        if isinstance(self._listing, PoolSilent):
            raise PoolSilent(self._listing.sentence)
        return copy.data in self._listing and copy.metadata in self._listing

    @staticmethod
    def sizes(copy: LocalCopy) -> dict[str, int]:
        """Return the logical volumes of a copy. The metadata comes first, because it must be enough for the data."""
        return {copy.metadata: drbd.metadata_for(copy.entry.reserved), copy.data: copy.entry.reserved}

    def make(self, copy: LocalCopy) -> None:
        """Make a blank copy, in place of what there is."""
        self.delete(copy)
        with self.changing() as group:
            for name, size in self.sizes(copy).items():
                options = ("--virtualsize", f"{size}b", "--wipesignatures", "n")
                group.run("lvcreate", "--name", name, *options, "--thin", group.path(thin.THIN))
        drbd.format_metadata(copy.number, self.activate(copy)[1])

    def grow(self, copy: LocalCopy) -> None:
        """Give a copy the size that is reserved for it."""
        with self.changing() as group:
            there = group.logicals()
            for name, size in self.sizes(copy).items():
                if name not in there or there[name].size < size:
                    group.run("lvextend", "--size", f"{size}b", group.path(name))

    def activate(self, copy: LocalCopy) -> tuple[Path, Path]:
        """Return the devices of a copy's data and metadata."""
        with self.changing() as group:
            return group.activate(copy.data), group.activate(copy.metadata)

    def delete(self, copy: LocalCopy) -> None:
        """Delete what there is of a copy."""
        with self.changing() as group:
            if doomed := sorted(self.sizes(copy).keys() & group.logicals().keys()):
                group.run("lvremove", *map(group.path, doomed))
        (LABELS / copy.entry.identity).unlink(missing_ok=True)
