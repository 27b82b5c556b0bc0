# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Moves images to the trash, without the snapshots of backups: Ceph deletes no image that has a snapshot.

A backup's snapshot only tells the next backup what has changed. All others have states of the disk that somebody may
want back, and stay.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
from contextlib import suppress
from datetime import datetime
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.pools.names import BACKUP, BACKUP_NAME, DEFINITION, HELD, RECORD
from ansible_collections.cairn.hci.plugins.module_utils.rbd.read import Pools, clones_of


def move_to_trash(pools: Pools, pool: str, name: str, delay: int = 0) -> None:
    """Move an image to the trash, where it can't be deleted for `delay` seconds. May raise the binding's errors."""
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
