# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What has changed on a disk since its last backup, according to Ceph.

The object maps of two snapshots give the difference in a few requests, however large the disk is. But a rollback also
rolls back the map, which then misses the chunks that it has reverted. After one of ours, the OSDs are asked about each
chunk. One that is made with `rbd` leaves no trace. It does harm if it goes to a snapshot from before the last backup,
and then to the chunks that have changed since that snapshot. So the manifest notes these snapshots as `older`, and the
OSDs are always asked about these chunks.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from functools import partial
from typing import Any

from ....base.basics import read_only_image
from ....base.resource import Object, ResourceError
from ...ceph.connection import librados, read_omap
from .. import chunks
from ..changes import Reader
from ..names import ROLLED_BACK, split
from .read import Pools


def has_map(image: Any, rbd: Any) -> bool:
    """Whether Ceph knows for sure which objects an open image or snapshot has, and which have changed."""
    if not image.features() & rbd.RBD_FEATURE_FAST_DIFF:
        return False
    return not image.flags() & (rbd.RBD_FLAG_OBJECT_MAP_INVALID | rbd.RBD_FLAG_FAST_DIFF_INVALID)


def same_disk(old: Object | None, disk: Object) -> bool:
    """Whether a folder of the last backup had this very disk: another one may have the same name and numbers."""
    return old is not None and all(old.get(key) == disk[key] for key in ("folder", "id"))


class CephChanges:
    """The snapshots of backups in any pool of Ceph."""

    def __init__(self, pools: Pools) -> None:
        """Use connected pools."""
        self.pools = pools

    def changed_chunks(self, disk: Object, snapshot: str, old: Object | None, number: int) -> Object:
        """Return a disk's entry in the manifest. It has the IDs of the image and of the snapshot."""
        rbd, (pool, name) = self.pools.rbd, split(disk["image"])
        with (
            self.pools.explained(disk["image"]),
            read_only_image(rbd, self.pools[pool], name, snapshot=snapshot) as image,
        ):
            return manifest_entry(rbd, image, disk | {"snapshot": snapshot}, old, number)

    @contextmanager
    def reader(self, disk: Object, snapshot: str) -> Iterator[Reader]:
        """Open a snapshot."""
        pool, name = split(disk["image"])
        with self.pools.rbd.Image(self.pools[pool], name, snapshot=snapshot, read_only=True) as image:
            yield partial(self.read, image, disk)

    def read(self, image: Any, disk: Object, pieces: Iterable[tuple[int, int]]) -> bytes:
        """Return a part of a disk's open snapshot. Raise ResourceError if somebody has removed that.

        Ceph would then return zeros or newer data, not an error. A job that stood still for a minute loses its lock,
        and the node that takes over removes its snapshot.
        """
        try:
            data = b"".join(image.read(at, length) for at, length in pieces)
            there = read_omap(self.pools[disk["pool"]], f"rbd_header.{disk['id']}", f"snapshot_{disk['snapshot']:016x}")
        except (self.pools.rbd.Error, librados().Error) as error:
            raise ResourceError(str(error)) from error
        if not there:
            raise ResourceError("its snapshot was removed meanwhile")
        return data


def manifest_entry(rbd: Any, image: Any, disk: Object, old: Object | None, number: int) -> Object:
    """Return the entry of an open snapshot. `disk` has that snapshot's name, and the entry has its ID instead."""
    snapshot = disk["snapshot"]
    size, there = image.size(), {entry["name"]: entry["id"] for entry in image.list_snaps()}
    disk = disk | {"id": image.id(), "size": size, "snapshot": there[snapshot]}
    disk["rolled_back"] = dict(image.metadata_list()).get(ROLLED_BACK)
    older = [identity for identity in there.values() if identity < disk["snapshot"]]
    fresh = {"full": True, "older": {str(identity): number for identity in older}}
    if not has_map(image, rbd):
        return disk | fresh | {"chunks": [(0, chunks.count(size), number)]}
    since = None
    if old is not None and same_disk(old, disk):
        since = next((name for name, identity in there.items() if identity == old["snapshot"]), None)
    if since is not None:
        image.set_snap(since)
        since = since if has_map(image, rbd) else None
        image.set_snap(snapshot)
    difference = Difference(image, number, cloned=has_parent(image, rbd))
    if old is None or since is None:
        return disk | fresh | {"chunks": chunks.to_runs(difference.whole())}
    numbers = difference.since(since, old, first_in_doubt(old, disk, number))
    if disk["full"]:
        numbers = chunks.inherit(difference.whole(), numbers)
    firsts = {str(identity): first_after(identity, old, number) for identity in older}
    return disk | {"older": firsts, "chunks": chunks.to_runs(numbers)}


def first_in_doubt(old: Object, disk: Object, number: int) -> int:
    """Return the lowest number of the chunks that a rollback may have reverted since the last backup."""
    if "older" not in old or old.get("rolled_back") != disk["rolled_back"]:
        return 1
    return int(min(old["older"].values(), default=number))


def first_after(identity: int, old: Object, number: int) -> int:
    """Return the number of the first backup after a snapshot; 1 if it is unknown, as in the manifests of 1.0.0."""
    return number if identity >= old["snapshot"] else int(old.get("older", {}).get(str(identity), 1))


class Difference:
    """Gives a backup's number to chunks of an open snapshot."""

    def __init__(self, image: Any, number: int, *, cloned: bool) -> None:
        """In a disk that is `cloned`, what is missing may come from its parent."""
        self.image, self.number, self.cloned = image, number, cloned
        self.size = image.size()

    def enter(self, numbers: chunks.Numbers, part: tuple[int, int], since: str | None, **options: bool) -> None:
        """Enter what Ceph reports about a part of the disk: from where, and how many bytes."""

        def note(at: int, length: int, exists: bool) -> None:
            chunks.mark_changed(numbers, self.size, (at, length, exists or self.cloned), self.number)

        self.image.diff_iterate(part[0], min(part[1], self.size - part[0]), since, note, **options)

    def whole(self) -> chunks.Numbers:
        """Return the numbers if all chunks with data are new."""
        numbers = chunks.from_runs([], self.size)
        self.enter(numbers, (0, self.size), None, include_parent=True, whole_object=True)
        return numbers

    def since(self, snapshot: str, old: Object, first: int) -> chunks.Numbers:
        """Return the numbers after the changes since the last backup, which has this snapshot and this entry.

        The map isn't trusted for chunks with the number `first` or a higher one.
        """
        numbers = chunks.from_runs(old["chunks"], self.size)
        self.enter(numbers, (0, self.size), snapshot, include_parent=False, whole_object=True)
        for part in chunks.areas(numbers, range(first, self.number)):
            self.enter(numbers, part, snapshot, include_parent=False)
        return numbers


def has_parent(image: Any, rbd: Any) -> bool:
    """Whether an open image is a clone."""
    try:
        image.parent_info()
    except rbd.ImageNotFound:
        return False
    return True
