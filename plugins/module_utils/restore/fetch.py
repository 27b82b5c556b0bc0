# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""RBD images that are made from a backup: usable at once, complete later.

An import of RBD (`rbd migration prepare --import-only`) fetches what a guest reads, and copies the rest in the
background. Any node can copy, and continues where another one stopped.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
import re
import time
from contextlib import closing, suppress
from datetime import datetime, timedelta
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.backup.records import (
    FETCHED,
    current_time,
    iso_time,
    write_backup,
)
from ansible_collections.cairn.hci.plugins.module_utils.backup.settings import read_settings
from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import (
    Cluster,
    read_omap,
    write_entry,
)
from ansible_collections.cairn.hci.plugins.module_utils.command import say
from ansible_collections.cairn.hci.plugins.module_utils.pools.names import split
from ansible_collections.cairn.hci.plugins.module_utils.rbd.header import decode_migration
from ansible_collections.cairn.hci.plugins.module_utils.rbd.read import Pools, watchers
from ansible_collections.cairn.hci.plugins.module_utils.rbd.trash import move_to_trash
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.restore.address import (
    CONNECTION,
    secret_word,
    source,
)
from ansible_collections.cairn.hci.plugins.module_utils.snapshot.records import open_image
from ansible_collections.cairn.hci.plugins.module_utils.store.ceph_lock import exclusive
from ansible_collections.cairn.hci.plugins.module_utils.store.interface import Taken

# The metadata of an image: the ID of the backup that it was made from.
ORIGIN = "cairn.backup"
# Seconds to wait for the job that copies, and between two looks at what others are copying.
PATIENCE, PAUSE = 60, 15
# The VM boots first: a copy would slow that down, and lose its lock on the disk when the VM starts.
HEAD_START = timedelta(minutes=5)
# Ceph's numbers of the states of an import.
PREPARING, PREPARED, EXECUTING, EXECUTED = range(1, 5)


def records(ioctx: Any) -> dict[str, Object]:
    """Return the images that are being fetched, by `pool/name`.

    Each has `vm` (whose backup it is), `backup`, `folder`, `bytes`, `at` and `problem`.
    """
    return {path: json.loads(text) for path, text in read_omap(ioctx, FETCHED).items()}


def write_record(ioctx: Any, path: str, record: Object | None) -> None:
    """Write or remove the record of an image."""
    write_entry(ioctx, FETCHED, path, record)


def fetching(pools: Pools, pool: str) -> dict[str, Object]:
    """Return the records with `done`, in percent. `pool` is that of the VMs."""
    return {path: record | {"done": progress(pools, path)} for path, record in records(pools[pool]).items()}


def progress(pools: Pools, path: str) -> int:
    """Return how much of an image is copied, in percent."""
    state, words = import_state(pools, path)
    if state == EXECUTING:
        found = re.match(r"(\d+)%", words)
        return int(found[1]) if found else 0
    return 0 if state == PREPARED else 100


def import_state(pools: Pools, path: str) -> tuple[int | None, str]:
    """Return the state of an import and its description; None if the image is complete, or doesn't exist."""
    pool, name = split(path)
    number = pools.images(pool).get(name) if pool in pools.names else None
    found = read_omap(pools[pool], f"rbd_header.{number}", "migration") if number else {}
    return decode_migration(found["migration"]) if found else (None, "")


def prepare_image(pools: Pools, home: str | None, path: str, record: Object) -> None:
    """Make an image from a disk of a backup.

    `home` is the VMs' pool, which has the record; without it, the image is never completed.
    """
    pool, name = split(path)
    # Otherwise, the job that copies could take the record for that of an image that is gone.
    with pools.explained(path), exclusive(pools[home or pool], f"restore/{path}", PATIENCE):
        discard_half(pools, path)
        # First, so that nothing that is prepared is ever forgotten.
        if home:
            write_record(pools[home], path, record)
        spec = source(secret_word(pools[home or pool]), record["backup"], record["folder"])
        pools.rbd.RBD().migration_prepare_import(spec, pools[pool], name)
        with pools.rbd.Image(pools[pool], name) as image:
            image.metadata_set(ORIGIN, record["backup"])


def image_exists(pools: Pools, path: str) -> bool:
    """Whether there is an image."""
    pool, name = split(path)
    return name in pools.images(pool)


def made_from(pools: Pools, path: str) -> str | None:
    """Return the backup that an image was made from."""
    with open_image(pools, path, read_only=True) as image:
        return dict(image.metadata_list()).get(ORIGIN)


def check_copied(pools: Pools, path: str) -> None:
    """Raise ResourceError if an image is still being copied."""
    if import_state(pools, path)[0] is not None:
        raise ResourceError(
            f"Image {path} is still being copied from a backup; wait until that is done: 'rbd status {path}'."
        )


def check_unused(pools: Pools, path: str) -> None:
    """Raise ResourceError if an image can't be moved to the trash now."""
    check_copied(pools, path)
    with open_image(pools, path, read_only=True) as image:
        if users := watchers(image):
            raise ResourceError(f"Image {path} is in use at {users[0]['address']}; stop the VM first.")


def discard(pools: Pools, path: str) -> None:
    """Move an image to the trash, where it stays until somebody purges it."""
    pool, name = split(path)
    with pools.explained(path):
        move_to_trash(pools, pool, name)


def discard_half(pools: Pools, path: str) -> None:
    """Remove an image whose preparation was interrupted. Nobody can have used it."""
    pool, name = split(path)
    if import_state(pools, path)[0] == PREPARING:
        pools.rbd.RBD().migration_abort(pools[pool], name)


def abandon(pools: Pools, path: str) -> None:
    """Delete an image that was prepared for a while only."""
    pool, name = split(path)
    with pools.explained(path):
        if import_state(pools, path)[0] is None:
            pools.rbd.RBD().remove(pools[pool], name)
        else:
            pools.rbd.RBD().migration_abort(pools[pool], name)


def copy(pools: Pools, home: str, path: str) -> None:
    """Copy what is still missing in an image. Then it no longer needs the backup."""
    pool, name = split(path)
    api, ioctx = pools.rbd.RBD(), pools[pool]
    state = import_state(pools, path)[0]
    with pools.explained(path):
        if state == PREPARING:
            discard_half(pools, path)
        elif state is not None:
            if state != EXECUTED:
                api.migration_execute(ioctx, name)
            api.migration_commit(ioctx, name)
        write_record(pools[home], path, None)


def copy_all(pools: Pools, home: str) -> list[str]:
    """Copy all images that no other node is copying; return the problems."""
    problems, there = [], records(pools[home])
    for path, record in there.items():
        if abs(current_time() - datetime.fromisoformat(record["at"])) < HEAD_START:
            continue
        with suppress(Taken), exclusive(pools[home], f"restore/{path}"):
            try:
                copy(pools, home, path)
            except ResourceError as error:
                problems.append(str(error))
                write_record(pools[home], path, record | {"problem": str(error)})
    if there:
        # Where all faults of backups are.
        left = [record["problem"] for record in records(pools[home]).values() if record["problem"]]
        write_backup(pools[home], "/restore", {"at": iso_time(current_time()), "problem": next(iter(left), "")})
    return problems


def main(_arguments: list[str]) -> int:
    """Copy until everything is there."""
    pool = read_settings().pool
    with Cluster(CONNECTION) as cluster:
        # Otherwise, each image has its own cache.
        cluster.rados.conf_set("rbd_cache", "false")
        with closing(Pools(cluster)) as pools:
            problems = copy_all(pools, pool)
            # Others are copying the rest. If one of them fails, its lock is free a minute later.
            while not problems and records(pools[pool]):
                time.sleep(PAUSE)
                problems = copy_all(pools, pool)
    for problem in problems:
        say(problem, problem=True)
    return bool(problems)
