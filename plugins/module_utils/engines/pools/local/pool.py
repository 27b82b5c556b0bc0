# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A pool on a node's own disks: thin LVM. Its volumes are always active, its snapshots only while they are read.

Private to the collection.
"""

from __future__ import annotations

import time
from collections.abc import Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path

from ....base.resource import Object, ResourceError
from ..capabilities import CAPABILITIES
from ..lvm import names
from ..lvm.group import Group, Logical, locked
from ..lvm.pool import LvmPool, LvmVolume, each, new_identity, whole_extents
from ..pool import SCARCE_METADATA, Status
from . import thin

KIND = "local"
# A snapshot's logical volume is called +snapshot.VOLUME'S ID.OWN ID, so that a rename is one step. A tag has its name.
SNAPSHOT, NAME_TAG = names.OWN + "snapshot.", "cairn.name="


class LocalPool(LvmPool):
    """The thin pool of this node."""

    def __init__(self, name: str, _settings: Object) -> None:
        """LVM finds the devices by itself, whatever they are called since the last boot."""
        super().__init__(name, CAPABILITIES[KIND], Group(names.group_of(name)))

    def metadata_lock(self) -> AbstractContextManager[int]:
        """Keep this node's other processes out."""
        return locked(self.group.name)

    def volume(self, name: str, snapshot: str | None, read_only: bool) -> LocalVolume:
        """Return a thin volume."""
        return LocalVolume(self, name, snapshot, read_only)

    def status(self) -> Status:
        """Return its room."""
        return thin.room(self.group, self.name)

    def create(self, name: str, size: int) -> None:
        """Create a thin volume."""
        with self.changing() as group:
            self.check_free(name)
            options = ("--virtualsize", f"{whole_extents(size)}b", "--addtag", new_identity(), "--wipesignatures", "n")
            group.run("lvcreate", "--name", names.logical_name(name), *options, "--thin", group.path(thin.THIN))

    def make_room_for_snapshot(self, group: Group) -> None:
        """Raise ResourceError if the writes after a snapshot could fill the metadata, which would stop all VMs."""
        thin.grow_metadata(group)
        if (used := self.status().metadata) >= SCARCE_METADATA:
            raise ResourceError(
                f"The pool {self.name} takes no more snapshots, because {used:.0%} of its metadata is in use; delete "
                "some, or add a device and run site.yml."
            )

    def settled(self, group: Group, name: str) -> Logical:
        """Return the logical volume of a volume, after finishing or undoing a rollback that was interrupted."""
        plain, found = names.logical_name(name), self.logicals()
        if (spare := plain + names.OWN) in found and plain in found:
            group.run("lvremove", group.path(spare))
        elif spare in found:
            group.run("lvrename", group.path(spare), plain)
        return self.find(name)

    def snapshots_of(self, name: str) -> dict[str, Logical]:
        """Return the logical volumes of a volume's snapshots, by the names of those."""
        prefix = f"{SNAPSHOT}{self.find(name).identity}."
        found = [one for one in self.logicals().values() if one.name.startswith(prefix)]
        return {names.tagged(one.tags, NAME_TAG): one for one in found}

    def snapshot_of(self, name: str, snapshot: str) -> Logical:
        """Return the logical volume of a snapshot."""
        if (found := self.snapshots_of(name).get(snapshot)) is None:
            raise ResourceError(f"{self.name}/{name} has no snapshot {snapshot}.")
        return found

    def rename(self, name: str, to: str) -> None:
        """Rename a volume that nobody uses."""
        with self.changing() as group:
            one = self.settled(group, name)
            self.check_free(to)
            if group.is_open(one.name):
                raise self.in_use(name)
            group.run("lvrename", group.path(one.name), names.logical_name(to))

    def remove(self, name: str) -> None:
        """Delete a volume, after its snapshots, which nothing else would find."""
        with self.changing() as group:
            doomed = [self.settled(group, name), *self.snapshots_of(name).values()]
            if any(group.is_open(one.name) for one in doomed):
                raise self.in_use(name)
            for one in reversed(doomed):
                group.run("lvremove", group.path(one.name))

    def is_acquired(self, name: str) -> bool:
        """Whether a volume is active."""
        return self.group.device(names.logical_name(name)).exists()

    def acquire(self, name: str, *, incoming: bool = False) -> None:
        """Activate a volume, if the boot has not."""
        if not self.is_acquired(name):
            with self.changing() as group:
                group.activate(self.settled(group, name).name)

    @contextmanager
    def attached(self, name: str, snapshot: str | None) -> Iterator[Path]:
        """Yield the device of a volume or snapshot."""
        if snapshot is None:
            self.acquire(name)
            yield self.group.device(names.logical_name(name))
            return
        with self.changing() as group:
            logical = self.snapshot_of(name, snapshot).name
            # While it is open, another reader that ends won't deactivate it.
            reader = group.activate(logical).open("rb")
        try:
            with reader:
                yield self.group.device(logical)
        finally:
            with self.changing() as group:
                group.deactivate(logical)


class LocalVolume(LvmVolume):
    """A thin volume."""

    pool: LocalPool

    def logical(self) -> Logical:
        """Return the logical volume of the volume, or of its snapshot."""
        return super().logical() if self.snapshot is None else self.pool.snapshot_of(self.name, self.snapshot)

    def grow(self, size: int) -> None:
        """Make it at least this large."""
        self.check_writable()
        with self.pool.changing() as group:
            if (one := self.pool.settled(group, self.name)).size < size:
                group.run("lvextend", "--size", f"{whole_extents(size)}b", group.path(one.name))

    def extents(self) -> Iterable[tuple[int, int]]:
        """Return the parts for which the thin pool has data."""
        self.flush()
        with self.pool.attached(self.name, self.snapshot), self.pool.changing() as group:
            one = self.logical()
            return thin.extents(group, one.name, one.size)

    def snapshots(self) -> dict[str, int]:
        """Return the ID of each snapshot by name."""
        return {name: int(one.name.rpartition(".")[2]) for name, one in self.pool.snapshots_of(self.name).items()}

    def take_snapshot(self, name: str) -> None:
        """Take a thin snapshot. Its ID follows the clock, so that none is used twice."""
        self.flush()
        with self.pool.changing() as group:
            one, taken = self.pool.settled(group, self.name), self.snapshots()
            if name in taken:
                raise ResourceError(f"{self.path} already has a snapshot {name}; choose another name.")
            self.pool.make_room_for_snapshot(group)
            number = max([time.time_ns() // 10**6, *(number + 1 for number in taken.values())])
            options = ("--name", f"{SNAPSHOT}{one.identity}.{number}", "--addtag", NAME_TAG + name)
            group.run("lvcreate", "--snapshot", "--permission", "r", *options, group.path(one.name))

    def remove_snapshot(self, name: str) -> None:
        """Remove a snapshot."""
        with self.pool.changing() as group:
            group.run("lvremove", group.path(self.pool.snapshot_of(self.name, name).name))

    def roll_back(self, name: str) -> None:
        """Replace the volume with a copy of a snapshot, which stands in for it from the moment that it is gone."""
        self.check_writable()
        self.detach()
        with self.pool.changing() as group:
            one, snapshot = self.pool.settled(group, self.name), self.pool.snapshot_of(self.name, name)
            if group.is_open(one.name):
                raise self.pool.in_use(self.name)
            options = ("--permission", "rw", "--setactivationskip", "n", *each("--addtag", one.tags))
            group.run("lvcreate", "--snapshot", "--name", one.name + names.OWN, *options, group.path(snapshot.name))
            group.run("lvremove", group.path(one.name))
            group.activate(self.pool.settled(group, self.name).name)
