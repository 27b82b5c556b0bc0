# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An open RBD image as a volume.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Collection
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any

from ....base.resource import ResourceError
from ..image_plan import describe_watcher, feature_mask
from ..pool import Volume
from .changes import has_map
from .lock import owner_answers
from .read import clones_of, extents_of, watchers

if TYPE_CHECKING:
    from .pool import CephPool


class CephVolume(Volume):
    """An open image. Its notes are its metadata."""

    def __init__(self, pool: CephPool, name: str, image: Any, *, running: bool, read_only: bool) -> None:
        """`image` is the binding's. `running`: a VM runs on it."""
        super().__init__(pool, name)
        self.pools, self.image, self.running, self.read_only = pool.pools, image, running, read_only

    def size(self) -> int:
        """Return its size."""
        with self.pools.explained(self.path):
            return int(self.image.size())

    def grow(self, size: int) -> None:
        """Resize it."""
        with self.pools.explained(self.path):
            if size > self.image.size():
                self.image.resize(size)

    def read(self, at: int, length: int) -> bytes:
        """Return a part."""
        with self.pools.explained(self.path):
            data: bytes = self.image.read(at, length)
        return data

    def write(self, at: int, data: bytes) -> None:
        """Write a part."""
        with self.pools.explained(self.path):
            self.image.write(data, at)

    def flush(self) -> None:
        """Empty librbd's cache."""
        with self.pools.explained(self.path):
            self.image.flush()

    def extents(self) -> list[tuple[int, int]]:
        """Return the objects that it or its parent has."""
        with self.pools.explained(self.path):
            return extents_of(self.image, with_parent=True)

    def shows_holes(self) -> bool:
        """QEMU only asks the object map."""
        with self.pools.explained(self.path):
            return has_map(self.image, self.pools.rbd)

    def users(self) -> list[str]:
        """Describe its watchers."""
        with self.pools.explained(self.path):
            return [describe_watcher(watcher) for watcher in watchers(self.image)]

    def is_used_by_others(self) -> bool:
        """Whoever opens it for writing is one of its watchers."""
        return len(self.users()) > (0 if self.read_only else 1)

    def notes(self) -> dict[str, str]:
        """Return its metadata."""
        with self.pools.explained(self.path):
            return dict(self.image.metadata_list())

    def note(self, key: str) -> str | None:
        """Return one key."""
        with self.pools.explained(self.path), suppress(KeyError):
            return str(self.image.metadata_get(key))
        return None

    def set_note(self, key: str, text: str) -> None:
        """Write one key."""
        with self.pools.explained(self.path):
            self.image.metadata_set(key, text)

    def remove_note(self, key: str) -> None:
        """Remove one key."""
        with self.pools.explained(self.path), suppress(KeyError):
            self.image.metadata_remove(key)

    def await_owner(self) -> None:
        """Wait for the owner of its lock."""
        with self.pools.explained(self.path):
            self.pools.await_owner(self.pool.name, self.image)

    def lock(self) -> None:
        """Take the exclusive lock, and don't hand it over."""
        with self.pools.explained(self.path):
            self.image.lock_acquire(self.pools.rbd.RBD_LOCK_MODE_EXCLUSIVE)

    def origin(self) -> str | None:
        """Return its parent."""
        with self.pools.explained(self.path):
            return self.pools.parent(self.image)

    def is_mirrored(self) -> bool:
        """Whether RBD mirrors it."""
        with self.pools.explained(self.path):
            return bool(self.image.mirror_image_get_info()["state"] == self.pools.rbd.RBD_MIRROR_IMAGE_ENABLED)

    def snapshots(self) -> dict[str, int]:
        """Return its snapshots."""
        with self.pools.explained(self.path):
            return {entry["name"]: entry["id"] for entry in self.image.list_snaps()}

    def take_snapshot(self, name: str) -> None:
        """Take a snapshot, unless that would take the lock from a running VM."""
        with self.pools.explained(self.path):
            # An outage may have begun since it was opened.
            if self.running and not owner_answers(self.pools[self.pool.name], self.image):
                raise ResourceError(
                    f"Image {self.path}: its VM is not in touch with Ceph; see 'ceph status', and try again."
                )
            self.image.create_snap(name)

    def remove_snapshot(self, name: str) -> None:
        """Remove a snapshot, also a protected one."""
        with self.pools.explained(self.path):
            if self.image.is_protected_snap(name):
                self.image.unprotect_snap(name)
            self.image.remove_snap(name)

    def roll_back(self, name: str) -> None:
        """Roll it back."""
        with self.pools.explained(self.path):
            go_back(self.pools.rbd, self.image, name)

    def held(self) -> dict[str, int]:
        """Return what its snapshots hold."""
        with self.pools.explained(self.path):
            return held_by(self.image)

    def clones(self, snapshot: str) -> list[str]:
        """Return the clones of a snapshot, also those in the trash."""
        with self.pools.explained(self.path):
            return clones_of(self.image, [snapshot])[snapshot]

    def protect(self, snapshot: str, *, on: bool = True) -> None:
        """Protect or unprotect a snapshot."""
        with self.pools.explained(self.path):
            (self.image.protect_snap if on else self.image.unprotect_snap)(snapshot)

    def flatten(self) -> None:
        """Flatten it."""
        with self.pools.explained(self.path):
            self.image.flatten()

    def set_features(self, names: Collection[str], *, on: bool) -> None:
        """Change its features."""
        with self.pools.explained(self.path):
            self.image.update_features(feature_mask(sorted(names)), on)


def go_back(rbd: Any, image: Any, snapshot: str) -> None:
    """Roll an open image back.

    That also rolls back Ceph's map of what has changed, which then misses what was written since. A second cluster only
    gets what the map has, and would keep a mixture of both. So the map of a mirrored disk is made again.
    """
    image.rollback_to_snap(snapshot)
    mirrored = image.mirror_image_get_info()["state"] == rbd.RBD_MIRROR_IMAGE_ENABLED
    if mirrored and image.features() & rbd.RBD_FEATURE_OBJECT_MAP:
        image.rebuild_object_map()


def note_change(changed: dict[bool, set[int]], step: int, at: int, size: int, exists: bool) -> None:
    """Add a part of an image to the objects that were written (True) or freed (False)."""
    changed[bool(exists)].update(range(at // step, -(-(at + size) // step)))


def held_by(image: Any) -> dict[str, int]:
    """Return how many bytes each snapshot of an open image holds: what the next newer one no longer shares with it.

    Their sum is what all snapshots of the image take in addition to the disk itself. Counted in whole objects, for
    which the object map is enough.
    """
    # Those of a mirror, or in the trash, can't be opened by name.
    named = [entry for entry in image.list_snaps() if not entry.get("namespace")]
    names = [entry["name"] for entry in sorted(named, key=lambda entry: int(entry["id"]))]
    step = image.stat()["obj_size"]
    there: set[int] = set()
    held: dict[str, int] = {}
    for before, after in zip([None, *names], [*names, None], strict=True):
        image.set_snap(after)
        written: set[int] = set()
        freed: set[int] = set()

        changed = {True: written, False: freed}
        image.diff_iterate(0, image.size(), before, partial(note_change, changed, step), whole_object=True)
        if before is not None:
            held[before] = len(there & (written | freed)) * step
        there = there - freed | written
    return held
