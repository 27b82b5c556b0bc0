# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The memory that belongs to a snapshot. It is a snapshot of the same name of the volume VM.cairn-memory.

The record of the snapshot has its `pool`, `size` and `sha256`. libvirt runs the definition that is inside, so nothing
is restored that has another checksum.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Iterator
from contextlib import closing, suppress
from typing import Any

from ...base.resource import Object, ResourceError
from ...base.units import MIB
from ...engines.libvirt import saved
from ...engines.libvirt.connection import binding, explained
from ...engines.libvirt.release import RESUME, write_note
from ...engines.pools.names import MEMORY
from ...engines.pools.pool import Pool, VolumeMissing
from ...engines.pools.storage import Storage
from ...engines.store.opener import options_here

BLOCK = 4 * MIB
TIMEOUT_SECONDS = 30


def keep(pool: Pool, vm: str, snapshot: str, file: saved.SavedMemory) -> Object:
    """Copy a file into the pool, and return what the record says about it."""
    name, size, digest, at = f"{vm}.{MEMORY}", file.size(), hashlib.sha256(), 0
    room = -(-size // BLOCK) * BLOCK
    if name not in pool.volumes():
        pool.create(name, room)
    with pool.open(name) as volume:
        # The disks that had its record may have been replaced.
        if snapshot in volume.snapshots():
            volume.remove_snapshot(snapshot)
        volume.grow(room)
        for block in file.read(BLOCK):
            volume.write(at, block)
            digest.update(block)
            at += len(block)
        if at != size:
            raise ResourceError(f"The memory of {vm} has {size} bytes, but its node has sent {at}; try again.")
        volume.flush()
        volume.take_snapshot(snapshot)
    return {"pool": pool.name, "size": size, "sha256": digest.hexdigest()}


def is_kept(storage: Storage, vm: str, snapshot: str, kept: Object) -> bool:
    """Whether the memory of a snapshot is still there."""
    if not storage.exists(path := f"{kept['pool']}/{vm}.{MEMORY}"):
        return False
    with storage.volume(path, read_only=True) as volume:
        return snapshot in volume.snapshots()


def forget(storage: Storage, vm: str, snapshot: str, kept: Object) -> None:
    """Remove the memory of a snapshot, and the volume with the last one."""
    if not storage.exists(path := f"{kept['pool']}/{vm}.{MEMORY}"):
        return
    # One whose creation was interrupted can't be opened.
    with suppress(VolumeMissing), storage.volume(path) as volume:
        if snapshot in volume.snapshots():
            volume.remove_snapshot(snapshot)
        if volume.snapshots():
            return
    storage[kept["pool"]].remove(f"{vm}.{MEMORY}")


def blocks(storage: Storage, vm: str, kept: Object) -> Iterator[bytes]:
    """Yield the memory of `kept["snapshot"]`. Raise ResourceError at the end if it is not what was saved."""
    path, digest = f"{kept['pool']}/{vm}.{MEMORY}", hashlib.sha256()
    with storage.volume(path, snapshot=kept["snapshot"], read_only=True) as volume:
        for at in range(0, kept["size"], BLOCK):
            digest.update(block := volume.read(at, min(BLOCK, kept["size"] - at)))
            yield block
    if digest.hexdigest() != kept["sha256"]:
        raise ResourceError(f"Image {path}@{kept['snapshot']} is not what was saved.")


def restore(connection: Any, vm: str, kept: Object, check: Callable[[], object]) -> None:
    """Start a guest from its memory, on the node of a connection. `check` comes right before that."""
    with (
        closing(Storage(options_here(TIMEOUT_SECONDS)).open(cache=False)) as storage,
        explained(f"domain {vm}"),
        saved.saved_memory(connection, vm, kept["size"]) as file,
    ):
        file.write(blocks(storage, vm, kept))
        check()
        file.restore()
    # It was saved with the note of its pause.
    with suppress(binding().libvirtError):
        write_note(connection.lookupByName(vm), RESUME, None)
