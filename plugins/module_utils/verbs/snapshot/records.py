# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The records of snapshots: which snapshots VMs have, and what they hold.

A snapshot of a VM is a snapshot of the same name on each of its disks. The notes of the first disk have a record of
it. Snapshots without a record belong to others, and are never touched.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
from collections.abc import Iterable

from ...base.formats import understood
from ...base.resource import Object, ResourceError
from ...engines.pools.names import HELD, RECORD, split
from ...engines.pools.storage import Storage


def list_snapshots(
    storage: Storage, vms: Iterable[str] | None = None, *, space: bool = False
) -> dict[str, list[Object]]:
    """Return the snapshots of these VMs (None: of all), oldest first, by VM.

    Each has `name`, `at` (ISO time), `kind`, `by`, `reason`, `clean` (false: the disks are as after a power cut), `why`
    (not), `disks` (`pool/image`), `id` (of the first disk's snapshot; they only ever grow), `taken` (false: it is
    being taken, or that was interrupted) and `complete` (whether every disk still has it). With `space`, `held` is the
    number of bytes that only it and older ones need. One with `memory` has that, too; see cluster/volumes/memory.py.
    """
    wanted = None if vms is None else set(vms)
    found: dict[str, list[Object]] = {}
    for pool, images in storage.homes():
        for image, notes in storage[pool].notes_of(images, RECORD).items():
            # A clone inherits the records of its parent.
            path = f"{pool}/{image.removesuffix(HELD)}"
            records = [one for one in records_in(notes) if one["disks"][0] == path]
            own = [
                understood("snapshot", one, f"The snapshot {one['name']} of {one['vm']}")
                for one in records
                if wanted is None or one["vm"] in wanted
            ]
            if own:
                found.setdefault(own[0]["vm"], []).extend(with_disks(storage, own, space=space))
    return {vm: sorted(there, key=lambda one: int(one["id"])) for vm, there in found.items()}


def records_in(notes: dict[str, str]) -> list[Object]:
    """Return the records in the notes of a volume."""
    records = {key.removeprefix(RECORD): json.loads(text) for key, text in notes.items()}
    return [{"taken": True} | one | {"name": name} for name, one in records.items() if one.get("disks")]


def with_disks(storage: Storage, records: list[Object], *, space: bool) -> list[Object]:
    """Add to the records of one VM what its disks say."""
    there: dict[str, dict[str, int]] = {}
    held: dict[str, int] = {}
    for path in {disk for one in records for disk in one["disks"]}:
        there[path] = {}
        if (actual := find_image(storage, path)) is None:
            continue
        with storage.volume(actual, read_only=True) as image:
            there[path] = image.snapshots()
            if space:
                for snapshot, size in image.held().items():
                    held[snapshot] = held.get(snapshot, 0) + size
    return [
        one
        | {
            "id": there[one["disks"][0]].get(one["name"], 0),
            "complete": one["taken"] and all(one["name"] in there[disk] for disk in one["disks"]),
        }
        | ({"held": held.get(one["name"], 0) + one.get("memory", {}).get("size", 0)} if space else {})
        for one in records
    ]


def find_image(storage: Storage, path: str) -> str | None:
    """Return an image as it is called now: it has a suffix while it is rolled back. None if it does not exist."""
    pool, name = split(path)
    names = storage.volumes(pool)
    return next((f"{pool}/{one}" for one in (name, name + HELD) if one in names), None)


def refuse_unfinished(storage: Storage, paths: Iterable[str]) -> None:
    """Raise ResourceError for an image that is still being copied from a backup or another system.

    Nobody has shown that its snapshots have what is still missing, and a backup of zeros would look good. What copies
    it knows it by its name: under another one, it would never be complete, and retention would delete its backup.
    """
    for path in paths:
        pool, name = split(path)
        if pool in storage.names and storage[pool].is_filling(name):
            raise ResourceError(f"Image {path} is still being copied; wait until that is done: 'rbd status {path}'.")
