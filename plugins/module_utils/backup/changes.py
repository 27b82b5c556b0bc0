# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What has changed on a disk since its last backup, according to Ceph.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.backup import chunks
from ansible_collections.cairn.hci.plugins.module_utils.rbd.read import Pools
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object
from ansible_collections.cairn.hci.plugins.module_utils.snapshot.records import open_image


def has_map(image: Any, rbd: Any) -> bool:
    """Whether Ceph knows for sure which objects an open image or snapshot has, and which have changed."""
    if not image.features() & rbd.RBD_FEATURE_FAST_DIFF:
        return False
    return not image.flags() & (rbd.RBD_FLAG_OBJECT_MAP_INVALID | rbd.RBD_FLAG_FAST_DIFF_INVALID)


def same_disk(old: Object | None, disk: Object) -> bool:
    """Whether a folder of the last backup had this very disk: another one may have the same name and numbers."""
    return old is not None and all(old.get(key) == disk[key] for key in ("folder", "id"))


def changed_chunks(pools: Pools, disk: Object, snapshot: str, old: Object | None, number: int) -> Object:
    """Return a disk's entry in the manifest: `disk` with its size, the ID of its snapshot, and its chunks.

    `old` is the entry in the last backup. All chunks get the new number, and so are read, unless the difference to
    that backup is beyond doubt; `full` says which.
    """
    with open_image(pools, disk["image"], snapshot=snapshot, read_only=True) as image:
        size, there = image.size(), {entry["name"]: entry["id"] for entry in image.list_snaps()}
        disk = disk | {"id": image.id(), "size": size, "snapshot": there[snapshot]}
        if not has_map(image, pools.rbd):
            whole = [(0, chunks.count(size), number)]
            return disk | {"full": True, "chunks": whole}
        since = None
        if old is not None and same_disk(old, disk):
            since = next((name for name, identity in there.items() if identity == old["snapshot"]), None)
        if since is not None:
            image.set_snap(since)
            since = since if has_map(image, pools.rbd) else None
            image.set_snap(snapshot)
        numbers = chunks.from_runs(old["chunks"] if old and since else [], size)
        enter_changes(image, since, numbers, number, cloned=has_parent(image, pools.rbd))
    return disk | {"full": since is None, "chunks": chunks.to_runs(numbers)}


def enter_changes(image: Any, since: str | None, numbers: chunks.Numbers, number: int, *, cloned: bool) -> None:
    """Give a number to the chunks of an open snapshot that have changed since another one; None: that have data."""
    size, old_data = image.size(), chunks.areas(numbers)

    def enter(at: int, length: int, exists: bool) -> None:
        # In a clone, what is missing may come from its parent.
        chunks.mark_changed(numbers, size, (at, length, exists or cloned), number)

    image.diff_iterate(0, size, since, enter, include_parent=since is None, whole_object=True)
    # A rollback also rolls back the map, which then misses what had changed before (tried with Ceph 18.2.7). So each
    # object that had data is asked, too.
    for at, length in old_data:
        image.diff_iterate(at, min(length, size - at), since, enter, include_parent=False)


def has_parent(image: Any, rbd: Any) -> bool:
    """Whether an open image is a clone."""
    try:
        image.parent_info()
    except rbd.ImageNotFound:
        return False
    return True
