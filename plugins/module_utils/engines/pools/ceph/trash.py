# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The trash of a pool of Ceph.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
from contextlib import suppress
from datetime import UTC, datetime
from typing import Any

from ....base.basics import read_only_image
from ...ceph.connection import read_omap
from ..image_plan import describe_watcher
from ..names import BACKUP, BACKUP_NAME, DEFINITION, HELD, RECORD
from ..pool import Pool
from ..trash import CAME_BACK, Clone, Needs, Trash, Trashed
from .header import METADATA, number_in
from .read import Pools, clones_of, extents_of, librbd, watchers

# The feature of an image that only the second cluster can write to.
NON_PRIMARY = 1 << 10


class CephTrash(Trash):
    """RBD's own trash."""

    def __init__(self, pool: Pool, pools: Pools) -> None:
        """Use connected pools."""
        super().__init__(pool)
        self.pools, self.rbd, self.ioctx = pools, pools.rbd, pools[pool.name]

    def entries(self) -> list[Trashed]:
        """Return what people have moved there."""
        with self.pools.explained(self.pool.name):
            return trash_of(self.ioctx, self.pool.name)

    def has(self, identity: str) -> bool:
        """One whose restore was interrupted is in both places, and counts as restored."""
        with self.pools.explained(self.pool.name):
            is_listed = f"id_{identity}" in read_omap(self.ioctx, "rbd_trash", f"id_{identity}")
        return is_listed and identity not in self.pool.volumes().values()

    def clones(self, identity: str) -> list[Clone]:
        """Ask the image, if it still has a header."""
        with (
            self.pools.explained(f"{self.pool.name}/{identity}"),
            suppress(self.rbd.ImageNotFound),
            read_only_image(self.rbd, self.ioctx, None, image_id=identity) as image,
        ):
            return [Clone(f"{one['pool']}/{one['image']}", one["id"]) for one in image.list_children2()]
        return []

    def shared(self, identity: str) -> int:
        """Count the objects that only its parent has."""
        sizes: dict[bool, int] = {}
        with (
            self.pools.explained(f"{self.pool.name}/{identity}"),
            read_only_image(self.rbd, self.ioctx, None, image_id=identity) as image,
        ):
            for with_parent in (True, False) if self.pools.parent(image) else ():
                sizes[with_parent] = sum(length for _at, length in extents_of(image, with_parent=with_parent))
        return max(sizes.get(True, 0) - sizes.get(False, 0), 0)

    def flatten(self, identity: str) -> None:
        """The QEMU that has its lock does the work, if there is one."""
        with (
            self.pools.explained(f"{self.pool.name}/{identity}"),
            self.rbd.Image(self.ioctx, image_id=identity) as image,
        ):
            if self.pools.parent(image):
                self.pools.await_owner(self.pool.name, image)
                image.flatten()

    def size(self, identity: str) -> int:
        """Read the header."""
        with self.pools.explained(self.pool.name):
            return number_in(read_omap(self.ioctx, f"rbd_header.{identity}", "size").get("size", b""))

    def came_back(self, identity: str) -> bool:
        """Read the header."""
        with self.pools.explained(f"{self.pool.name}/{identity}"):
            return read_omap(self.ioctx, f"rbd_header.{identity}").get(METADATA + CAME_BACK) == identity.encode()

    def needs(self, identity: str) -> Needs:
        """An image whose deletion was interrupted has no header any more."""
        with (
            self.pools.explained(f"{self.pool.name}/{identity}"),
            suppress(self.rbd.ImageNotFound),
            read_only_image(self.rbd, self.ioctx, None, image_id=identity) as image,
        ):
            users, is_copy = list(map(describe_watcher, watchers(image))), bool(image.features() & NON_PRIMARY)
            clones = sorted(
                f"{one['pool']}/{one['image']}" + (" (in the trash)" if one["trash"] else "")
                for one in image.list_children2()
            )
            return Needs(users, clones, is_copy)
        return Needs()

    def restore(self, identity: str, name: str) -> None:
        """Restore an image."""
        with self.pools.explained(f"{self.pool.name}/{name}"):
            with self.rbd.Image(self.ioctx, image_id=identity) as image:
                image.metadata_set(CAME_BACK, identity)
            self.rbd.RBD().trash_restore(self.ioctx, identity, name)

    def purge(self, identity: str) -> None:
        """Delete an image with its snapshots."""
        with self.pools.explained(f"{self.pool.name}/{identity}"):
            with suppress(self.rbd.ImageNotFound), self.rbd.Image(self.ioctx, image_id=identity) as image:
                remove_snapshots(image)
            self.rbd.RBD().trash_remove(self.ioctx, identity)


def remove_snapshots(image: Any) -> None:
    """Remove the snapshots of an open image, because Ceph deletes none that has any."""
    for name in [one["name"] for one in image.list_snaps() if not one.get("namespace")]:
        if image.is_protected_snap(name):
            image.unprotect_snap(name)
        image.remove_snap(name)


def trash_keys(ioctx: Any) -> dict[str, bytes]:
    """Return Ceph's record of each image in the trash by its ID, in one read (src/cls/rbd/cls_rbd.cc)."""
    return {key.removeprefix("id_"): value for key, value in read_omap(ioctx, "rbd_trash", "id_").items()}


def trash_of(ioctx: Any, pool: str) -> list[Trashed]:
    """Return what people have moved to the trash, the newest first. Ceph also keeps images there for its own ends."""
    rbd, found = librbd(), []
    for number in trash_keys(ioctx):
        with suppress(rbd.ImageNotFound):
            entry = rbd.RBD().trash_get(ioctx, number)
            if entry["source"] == "USER":
                at, until = _iso(entry["deletion_time"]), _iso(entry["deferment_end_time"])
                size = number_in(read_omap(ioctx, f"rbd_header.{number}", "size").get("size", b""))
                name, until = entry["name"].removesuffix(HELD), until if until > at else ""
                found.append(Trashed(pool=pool, name=name, id=number, size=size, at=at, kept_until=until))
    return sorted(found, key=lambda one: (one["at"], one["id"]), reverse=True)


def _iso(time: datetime) -> str:
    """The binding's times are in UTC, but only newer releases say so."""
    return time.replace(tzinfo=UTC).isoformat(timespec="seconds")


def move_to_trash(pools: Pools, pool: str, name: str, delay: int = 0) -> None:
    """Move an image to the trash, where it can't be deleted for `delay` seconds. May raise the binding's errors.

    Ceph deletes no image that has a snapshot. That of a backup only tells the next backup what has changed, so it goes.
    All others have states of the disk that somebody may want back, and stay.
    """
    with pools.rbd.Image(pools[pool], name) as image:
        notes = dict(image.metadata_list())
        for snapshot in [one["name"] for one in image.list_snaps() if not one.get("namespace")]:
            record = json.loads(notes.get(RECORD + snapshot, "{}"))
            if not (record.get("kind") == BACKUP if record else is_backup_name(snapshot)):
                continue
            # Without the record, nothing would ever remove it from the disks that stay.
            first, *others = record.get("disks") or [""]
            for path in others if first == f"{pool}/{name.removesuffix(HELD)}" else []:
                drop_from(pools, path, snapshot)
            if drop(pools, image, snapshot):
                for key in {DEFINITION + snapshot, RECORD + snapshot} & notes.keys():
                    image.metadata_remove(key)
    pools.rbd.RBD().trash_move(pools[pool], name, delay)


def is_backup_name(snapshot: str) -> bool:
    """Whether a snapshot has exactly such a name as backups give. Its record may be in the trash already."""
    try:
        return datetime.strptime(f"{snapshot}Z", f"{BACKUP_NAME}%z").strftime(BACKUP_NAME) == snapshot
    except ValueError:
        return False


def drop_from(pools: Pools, path: str, snapshot: str) -> None:
    """Remove a snapshot from another image, if that can be done: it may be gone, or go at this moment."""
    pool, _slash, name = path.partition("/")
    if pool in pools.names:
        with suppress(pools.rbd.Error), pools.rbd.Image(pools[pool], name) as image:
            drop(pools, image, snapshot)


def drop(pools: Pools, image: Any, snapshot: str) -> bool:
    """Remove a snapshot of an open image, unless somebody has protected or cloned it. Return whether it is gone."""
    with suppress(pools.rbd.ImageNotFound):
        if image.is_protected_snap(snapshot) or clones_of(image, [snapshot])[snapshot]:
            return False
        image.remove_snap(snapshot)
    return True
