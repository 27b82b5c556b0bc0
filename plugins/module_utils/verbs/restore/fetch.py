# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Volumes that are made from a backup: usable at once, complete later.

The pool fetches what a guest reads, and the rest is copied in the background. Any node can copy, and continues where
another one stopped.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import time
from contextlib import closing, suppress
from datetime import datetime, timedelta

from ...base.command import say
from ...base.resource import Object, ResourceError
from ...engines.pools.names import split
from ...engines.pools.storage import Storage
from ...engines.store.interface import Store, Taken
from ..backup.records import FETCHED, ORIGIN, current_time, iso_time, write_backup
from ..backup.settings import read_settings
from .address import CONNECTION, secret_word, source

# Seconds to wait for the job that copies, and between two looks at what others are copying.
PATIENCE, PAUSE = 60, 15
# The VM boots first: a copy would slow that down, and lose its lock on the disk when the VM starts.
HEAD_START = timedelta(minutes=5)


def records(store: Store) -> dict[str, Object]:
    """Return the images that are being fetched, by `pool/name`.

    Each has `vm` (whose backup it is), `backup`, `folder`, `bytes`, `at` and `problem`.
    """
    return store.read(FETCHED)


def write_record(store: Store, path: str, record: Object | None) -> None:
    """Write or remove the record of an image."""
    if record is None:
        store.write(FETCHED, {}, [path])
    else:
        store.write(FETCHED, {path: record})


def fetching(storage: Storage, store: Store) -> dict[str, Object]:
    """Return the records with `done`, in percent."""
    return {
        path: record | {"done": storage[pool].filling.percent(name)}
        for path, record in records(store).items()
        for pool, name in [split(path)]
    }


def prepare_image(storage: Storage, home: str | None, path: str, record: Object, notes: Object | None = None) -> None:
    """Make an image from a disk of a backup, with further `notes`.

    `home` is the VMs' pool, whose store has the record; without it, the image is never completed.
    """
    pool, name = split(path)
    store, filling = storage.store(home or pool), storage[pool].filling
    # Otherwise, the job that copies could take the record for that of an image that is gone.
    with store.lock(f"restore/{path}", PATIENCE):
        filling.discard_half(name)
        # First, so that nothing that is prepared is ever forgotten.
        if home:
            write_record(store, path, record)
        url = source(secret_word(store), record["backup"], record["folder"])
        filling.begin(name, url, {ORIGIN: record["backup"]} | (notes or {}))


def made_from(storage: Storage, path: str) -> str | None:
    """Return the backup that an image was made from."""
    with storage.volume(path, read_only=True) as volume:
        return volume.notes().get(ORIGIN)


def check_copied(storage: Storage, path: str) -> None:
    """Raise ResourceError if an image is still being copied."""
    pool, name = split(path)
    if pool in storage.names and storage[pool].is_filling(name):
        raise ResourceError(
            f"Image {path} is still being copied from a backup; wait until that is done: 'rbd status {path}'."
        )


def check_unused(storage: Storage, path: str) -> None:
    """Raise ResourceError if an image can't be moved to the trash now."""
    check_copied(storage, path)
    with storage.volume(path, read_only=True) as volume:
        if users := volume.users():
            raise ResourceError(f"Image {path} is in use by {users[0]}; stop the VM first.")


def discard(storage: Storage, path: str) -> None:
    """Move an image to the trash, where it stays until somebody purges it."""
    pool, name = split(path)
    storage[pool].trash(name)


def abandon(storage: Storage, path: str) -> None:
    """Delete an image that was prepared for a while only."""
    pool, name = split(path)
    if storage[pool].can.instant_restore:
        storage[pool].filling.abandon(name)
    else:
        storage[pool].remove(name)


def copy(storage: Storage, store: Store, path: str) -> None:
    """Copy what is still missing in an image. Then it no longer needs the backup."""
    pool, name = split(path)
    storage[pool].filling.finish(name)
    write_record(store, path, None)


def copy_all(storage: Storage, store: Store) -> list[str]:
    """Copy all images that no other node is copying; return the problems."""
    problems, there = [], records(store)
    for path, record in there.items():
        if abs(current_time() - datetime.fromisoformat(record["at"])) < HEAD_START:
            continue
        with suppress(Taken), store.lock(f"restore/{path}"):
            try:
                copy(storage, store, path)
            except ResourceError as error:
                problems.append(str(error))
                write_record(store, path, record | {"problem": str(error)})
    if there:
        # Where all faults of backups are.
        left = [record["problem"] for record in records(store).values() if record["problem"]]
        write_backup(store, "/restore", {"at": iso_time(current_time()), "problem": next(iter(left), "")})
    return problems


def main(_arguments: list[str]) -> int:
    """Copy until everything is there."""
    pool = read_settings().pool
    # Otherwise, each image has its own cache.
    with closing(Storage(CONNECTION).open(cache=False)) as storage:
        store = storage.store(pool)
        problems = copy_all(storage, store)
        # Others are copying the rest. If one of them fails, its lock is free a minute later.
        while not problems and records(store):
            time.sleep(PAUSE)
            problems = copy_all(storage, store)
    for problem in problems:
        say(problem, problem=True)
    return bool(problems)
