# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take and remove snapshots of whole VMs.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
import re
from concurrent.futures import Future, ThreadPoolExecutor, wait
from contextlib import ExitStack, suppress
from datetime import UTC, datetime
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.formats import versioned
from ansible_collections.cairn.hci.plugins.module_utils.operations.claims import claim, confirm
from ansible_collections.cairn.hci.plugins.module_utils.operations.pairs import Operation
from ansible_collections.cairn.hci.plugins.module_utils.pools.names import DEFINITION, RECORD, split
from ansible_collections.cairn.hci.plugins.module_utils.rbd.lock import owner_answers
from ansible_collections.cairn.hci.plugins.module_utils.rbd.plan import refuse_clones
from ansible_collections.cairn.hci.plugins.module_utils.rbd.read import Pools, clones_of
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.snapshot.find import FoundVm, VmFinder
from ansible_collections.cairn.hci.plugins.module_utils.snapshot.records import find_image, list_snapshots, open_image
from ansible_collections.cairn.hci.plugins.module_utils.snapshot.still import NotStill, Stillness

# Seconds that a VM may stand still for its snapshots.
SECONDS = 20


def check_disks_of(vm: FoundVm) -> None:
    """Raise ResourceError if not all disks of a VM can have snapshots."""
    if vm.local:
        raise ResourceError(
            f"{vm.name} can't have snapshots, because its disk {vm.local[0]} is not in the cluster; move it there."
        )
    if not vm.images:
        raise ResourceError(f"{vm.name} has no disk, so there is nothing to take a snapshot of.")


def check_name(name: str) -> None:
    """Raise ResourceError for a name that RBD, or its notation, can't have."""
    if not re.fullmatch(r"[A-Za-z0-9][A-Za-z0-9_.:+-]{0,99}", name):
        raise ResourceError(
            f"Snapshot {name!r}: a name has letters, digits and any of _.:+- and begins with a letter or digit."
        )


def take(finder: VmFinder, vm: FoundVm, name: str, *, kind: str = "manual", **notes: str) -> Object:
    """Take a snapshot of all disks of a VM at one moment; return its record, as `list_snapshots` does.

    `kind`: manual, hourly, daily, weekly, monthly, backup or rollback. `notes`: `by`, `reason`. Claim, then find `vm`.
    """
    check_disks_of(vm)
    check_name(name)
    pools, pool = finder.pools, split(vm.images[0])[0]
    record: Object = {"vm": vm.name, "kind": kind, "by": "", "reason": "", **notes, "disks": list(vm.images)}
    with ExitStack() as stack:
        images = {path: stack.enter_context(open_image(pools, path)) for path in vm.images}
        first = images[vm.images[0]]
        if any(entry["name"] == name for image in images.values() for entry in image.list_snaps()):
            raise ResourceError(f"{vm.name} already has a snapshot {name}; choose another name.")
        stillness = Stillness(finder, vm)
        # If a freeze ends too early, the second attempt pauses the VM.
        for last in (False, True):
            confirm(vm.name)
            # If this process dies, the record shows whose the snapshots are.
            record |= {"at": utc_time(), "clean": False, "why": "", "taken": False}
            with pools.explained(vm.images[0]):
                first.metadata_set(DEFINITION + name, vm.text)
                first.metadata_set(RECORD + name, json.dumps(versioned("snapshot", record)))
            try:
                # The VM goes on first. Then the threads end: a late snapshot would stay, or find its image closed.
                with ThreadPoolExecutor(len(images)) as threads, stillness as _still:
                    record["at"] = utc_time()
                    snap_all(pools, images, name, threads, running=vm.node is not None)
                break
            except ResourceError as error:
                with suppress(ResourceError):
                    remove_parts(pools, list(vm.images), name)
                if last or not isinstance(error, NotStill):
                    raise
        record |= {"clean": stillness.clean, "why": stillness.why, "taken": True}
        with pools.explained(vm.images[0]):
            pools.await_owner(pool, first)
            first.metadata_set(RECORD + name, json.dumps(versioned("snapshot", record)))
            identity = next(entry["id"] for entry in first.list_snaps() if entry["name"] == name)
    return record | {"name": name, "id": identity, "complete": True}


def utc_time() -> str:
    """Return the time, in UTC."""
    return datetime.now(UTC).isoformat(timespec="seconds")


def snap_all(pools: Pools, images: dict[str, Any], name: str, threads: ThreadPoolExecutor, *, running: bool) -> None:
    """Take a snapshot of each open image, all at the same time. Raise ResourceError if one fails or takes too long."""

    def snap(path: str) -> None:
        with pools.explained(path):
            # An outage may have begun since it was opened.
            if running and not owner_answers(pools[split(path)[0]], images[path]):
                raise ResourceError(
                    f"Image {path}: its VM is not in touch with Ceph; see 'ceph status', and try again."
                )
            images[path].create_snap(name)

    futures: dict[Future[None], str] = {threads.submit(snap, path): path for path in images}
    done, late = wait(futures, SECONDS)
    if late:
        raise ResourceError(f"Image {futures[late.pop()]}: no snapshot within {SECONDS} s; see 'ceph status'.")
    for future in done:
        future.result()


def remove_snapshots(pools: Pools, vm: str, names: list[str]) -> list[str]:
    """Remove snapshots of a VM by their records; return those that existed.

    Raise ResourceError for one that has clones, before anything is removed.
    """
    with claim({vm: Operation.SNAPSHOT}):
        found = [one for one in list_snapshots(pools, [vm]).get(vm, []) if one["name"] in names]
        # A disk may have been deleted since.
        there = {one["name"]: [path for path in one["disks"] if find_image(pools, path)] for one in found}
        for name, paths in there.items():
            for path in paths:
                check_clones(pools, path, name)
        for name, paths in there.items():
            remove_parts(pools, paths, name)
    return [one["name"] for one in found]


def check_clones(pools: Pools, path: str, name: str) -> None:
    """Raise ResourceError if a snapshot of an image has clones."""
    with open_image(pools, path, read_only=True) as image:
        if any(entry["name"] == name for entry in image.list_snaps()):
            refuse_clones(f"Image {path}", {"children": clones_of(image, [name])}, name)


def remove_parts(pools: Pools, paths: list[str], name: str) -> None:
    """Remove a snapshot from each disk that has it, and its record last, so that an interruption leaves no trace."""
    for path in reversed(paths):
        with open_image(pools, path) as image:
            if any(entry["name"] == name for entry in image.list_snaps()):
                if image.is_protected_snap(name):
                    image.unprotect_snap(name)
                image.remove_snap(name)
            if path == paths[0]:
                for key in (DEFINITION, RECORD):
                    with suppress(KeyError):
                        image.metadata_remove(key + name)
