# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The records of snapshots: which snapshots VMs have, and what they hold.

A snapshot of a VM is an RBD snapshot of the same name on each of its disks. The metadata of the first disk's image has
a record of it. RBD snapshots without a record belong to others, and are never touched.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from functools import partial
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.basics import read_only_image
from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import read_omap
from ansible_collections.cairn.hci.plugins.module_utils.formats import understood
from ansible_collections.cairn.hci.plugins.module_utils.pools.names import HELD, RECORD, split
from ansible_collections.cairn.hci.plugins.module_utils.rbd.header import METADATA
from ansible_collections.cairn.hci.plugins.module_utils.rbd.read import Pools
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, ResourceError

# On each disk: when it was last rolled back or promoted. The next backup then doesn't rely on Ceph's map of changes.
ROLLED_BACK = "cairn.rolled_back"


def list_snapshots(pools: Pools, vms: Iterable[str] | None = None, *, space: bool = False) -> dict[str, list[Object]]:
    """Return the snapshots of these VMs (None: of all), oldest first, by VM.

    Each has `name`, `at` (ISO time), `kind`, `by`, `reason`, `clean` (false: the disks are as after a power cut), `why`
    (not), `disks` (`pool/image`), `id` (of the first disk's RBD snapshot; they only ever grow), `taken` (false: it is
    being taken, or that was interrupted) and `complete` (whether every disk still has it). With `space`, `held` is the
    number of bytes that only it and older ones need.
    """
    wanted = None if vms is None else set(vms)
    found: dict[str, list[Object]] = {}
    for pool, images in pools.homes():
        for image, number in images.items():
            # A clone inherits the records of its parent.
            path = f"{pool}/{image.removesuffix(HELD)}"
            records = [one for one in read_records(pools[pool], number) if one["disks"][0] == path]
            own = [
                understood("snapshot", one, f"The snapshot {one['name']} of {one['vm']}")
                for one in records
                if wanted is None or one["vm"] in wanted
            ]
            if own:
                found.setdefault(own[0]["vm"], []).extend(with_disks(pools, own, space=space))
    return {vm: sorted(there, key=lambda one: int(one["id"])) for vm, there in found.items()}


def read_records(ioctx: Any, number: str) -> list[Object]:
    """Return the records in the header of the image with this ID, in one read."""
    values = read_omap(ioctx, f"rbd_header.{number}", METADATA + RECORD)
    records = {key.removeprefix(METADATA + RECORD): json.loads(value) for key, value in values.items()}
    return [{"taken": True} | one | {"name": name} for name, one in records.items() if one.get("disks")]


def with_disks(pools: Pools, records: list[Object], *, space: bool) -> list[Object]:
    """Add to the records of one VM what its disks say."""
    there: dict[str, dict[str, int]] = {}
    held: dict[str, int] = {}
    for path in {disk for one in records for disk in one["disks"]}:
        there[path] = {}
        if (actual := find_image(pools, path)) is None:
            continue
        with open_image(pools, actual, read_only=True) as image:
            there[path] = {entry["name"]: entry["id"] for entry in image.list_snaps()}
            if space:
                for snapshot, size in held_by(image).items():
                    held[snapshot] = held.get(snapshot, 0) + size
    return [
        one
        | {
            "id": there[one["disks"][0]].get(one["name"], 0),
            "complete": one["taken"] and all(one["name"] in there[disk] for disk in one["disks"]),
        }
        | ({"held": held.get(one["name"], 0)} if space else {})
        for one in records
    ]


def find_image(pools: Pools, path: str) -> str | None:
    """Return an image as it is called now: it has a suffix while it is rolled back. None if it does not exist."""
    pool, name = split(path)
    names = pools.images(pool) if pool in pools.names else {}
    return next((f"{pool}/{one}" for one in (name, name + HELD) if one in names), None)


def refuse_unfinished(pools: Pools, paths: Iterable[str]) -> None:
    """Raise ResourceError for an image that is still being copied from a backup or another system.

    Nobody has shown that its snapshots have what is still missing, and a backup of zeros would look good. What copies
    it knows it by its name: under another one, it would never be complete, and retention would delete its backup.
    """
    for path in paths:
        pool, name = split(path)
        number = pools.images(pool).get(name) if pool in pools.names else None
        # To open the image, its source must answer.
        if number and read_omap(pools[pool], f"rbd_header.{number}", "migration"):
            raise ResourceError(f"Image {path} is still being copied; wait until that is done: 'rbd status {path}'.")


@contextmanager
def open_image(pools: Pools, path: str, *, snapshot: str | None = None, read_only: bool = False) -> Iterator[Any]:
    """Open an image, or its snapshot. Errors name it, also those that follow while it is open."""
    pool, name = split(path)
    opened = partial(read_only_image, pools.rbd) if read_only else pools.rbd.Image
    with pools.explained(path), opened(pools[pool], name, snapshot=snapshot) as image:
        if not (read_only or snapshot):
            pools.await_owner(pool, image)
        yield image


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
