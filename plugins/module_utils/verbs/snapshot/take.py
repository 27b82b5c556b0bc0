# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take and remove snapshots of whole VMs.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
import re
from collections.abc import Sequence
from concurrent.futures import Future, ThreadPoolExecutor, wait
from contextlib import ExitStack
from datetime import UTC, datetime
from functools import partial
from typing import Any

from ...base.formats import versioned
from ...base.resource import Object, ResourceError
from ...cluster.operations import work
from ...cluster.operations.claims import claim, confirm
from ...cluster.operations.conflicts import Operation
from ...cluster.volumes.creation import require_node
from ...cluster.volumes.memory import forget
from ...engines.libvirt.connection import explained
from ...engines.libvirt.pull import end_backup, is_backed_up
from ...engines.pools.names import DEFINITION, RECORD, split
from ...engines.pools.pool import Volume
from ...engines.pools.storage import Storage
from .find import FoundVm, VmFinder, cluster_settings
from .memory import Saving, discard_files, refuse_paused, saving
from .records import find_image, list_snapshots
from .still import NotStill, Stillness, release_now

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


def check_pools_of(finder: VmFinder, vm: FoundVm) -> None:
    """Raise ResourceError unless this node can take a snapshot of a VM."""
    check_disks_of(vm)
    for pool, name in map(split, vm.images):
        if not finder.storage.can(pool).snapshots:
            raise finder.storage[pool].unsupported(f"take a snapshot of {name}")
    finder.require_here(vm)


def is_held_by_backup(storage: Storage, vm: FoundVm) -> bool:
    """Whether a backup reads a VM whose snapshots QEMU keeps in its files. QEMU refuses to change them meanwhile."""
    if vm.domain is None or all(storage.can(split(path)[0]).format == "raw" for path in vm.images):
        return False
    with explained(f"domain {vm.name}"):
        return is_backed_up(vm.domain)


def pass_backup(storage: Storage, vm: FoundVm) -> None:
    """End such a backup, which then begins again."""
    if is_held_by_backup(storage, vm):
        with explained(f"domain {vm.name}"):
            end_backup(vm.domain)


def check_name(name: str) -> None:
    """Raise ResourceError for a name that RBD, or its notation, can't have."""
    if not re.fullmatch(r"[A-Za-z0-9][A-Za-z0-9_.:+-]{0,99}", name):
        raise ResourceError(
            f"Snapshot {name!r}: a name has letters, digits and any of _.:+- and begins with a letter or digit."
        )


def take(
    finder: VmFinder, vm: FoundVm, name: str, *, kind: str = "manual", memory: bool = False, **notes: str
) -> Object:
    """Take a snapshot of all disks of a VM at one moment; return its record, as `list_snapshots` does.

    `kind`: manual, hourly, daily, weekly, monthly, backup or rollback. `notes`: `by`, `reason`. Claim, then find `vm`.
    With `memory`, that of a VM that isn't off is saved in the same pause.
    """
    check_pools_of(finder, vm)
    check_name(name)
    pass_backup(storage := finder.storage, vm)
    record: Object = {"vm": vm.name, "kind": kind, "by": "", "reason": "", **notes, "disks": list(vm.images)}
    with ExitStack() as stack:
        images = {path: stack.enter_context(storage.volume(path, domain=vm.guest)) for path in vm.images}
        first = images[vm.images[0]]
        if any(name in image.snapshots() for image in images.values()):
            raise ResourceError(f"{vm.name} already has a snapshot {name}; choose another name.")
        confirm(vm.name)
        undo = partial(remove_parts, storage, vm.images, name, vm.guest)
        note = note_of(vm.name, name, vm.images, memory=memory and vm.node is not None)
        stack.enter_context(work.doing(finder.store, [note], undo))
        saver = stack.enter_context(saving(finder, vm)) if note.details.get("memory") else None
        record |= {"memory": {"pool": saver.pool.name}} if saver else {}
        stillness = Stillness(finder, vm, saver.seconds) if saver else Stillness(finder, vm)
        try:
            record = attempt(stillness, images, name, record, saver)
        except NotStill:
            # The freeze has ended too early, so the second attempt pauses the VM.
            undo()
            confirm(vm.name)
            record = attempt(stillness, images, name, record, saver)
        if saver:
            record |= {"memory": saver.keep(name), "why": ""}
            confirm(vm.name)
        first.await_owner()
        first.set_note(RECORD + name, json.dumps(versioned("snapshot", record)))
        identity = first.snapshots().get(name, 0)
        # If this process stood still, the snapshot may have been taken for an interrupted one.
        confirm(vm.name)
    return record | {"name": name, "id": identity, "complete": True}


def attempt(stillness: Stillness, images: dict[str, Volume], name: str, record: Object, saver: Saving | None) -> Object:
    """Take the snapshot of each open image while the VM stands still, and return the complete record."""
    first, record = images[record["disks"][0]], record | {"at": utc_time(), "clean": False, "why": "", "taken": False}
    # If this process dies, the record shows whose the snapshots are.
    first.set_note(DEFINITION + name, stillness.vm.text)
    first.set_note(RECORD + name, json.dumps(versioned("snapshot", record)))
    # The VM goes on first. Then the threads end: a late snapshot would stay, or find its image closed.
    with ExitStack() as stack:
        threads = stack.enter_context(ThreadPoolExecutor(len(images)))
        stack.enter_context(stillness)
        at = utc_time()
        snap_all(images, name, threads)
        if saver:
            saver.save()
    return record | {"at": at, "clean": stillness.clean, "why": stillness.why, "taken": True}


def note_of(vm: str, name: str, paths: Sequence[str], *, memory: bool = False) -> work.Note:
    """Return the note for taking or removing a snapshot. With `memory`, a node may have a file of that."""
    # After a save, nobody may change the disks before the guest is resumed.
    hold = work.Hold.OPERATIONS if memory else work.Hold.NOTHING
    return work.Note(vm, work.Job.SNAPSHOT, hold, {"volumes": list(paths), "memory": memory}, name)


def settle(finder: VmFinder, note: work.Note) -> None:
    """Let the guest go on, and remove a snapshot that not all disks have."""
    storage = finder.storage
    if (vm := finder.find([note.vm]).get(note.vm)) is not None:
        release_now(vm)
    else:
        require_node(storage, note, note.details["volumes"])
    if note.details.get("memory"):
        discard_files(finder, note.vm)
    there = list_snapshots(storage, [note.vm]).get(note.vm, [])
    guest = guest_of(storage, note.vm, finder)
    if not any(one["name"] == note.subject and one["complete"] for one in there):
        paths = [actual for path in note.details["volumes"] if (actual := find_image(storage, path))]
        remove_parts(storage, paths, note.subject, guest)


def utc_time() -> str:
    """Return the time, in UTC."""
    return datetime.now(UTC).isoformat(timespec="seconds")


def snap_all(images: dict[str, Volume], name: str, threads: ThreadPoolExecutor) -> None:
    """Take a snapshot of each open image, all at the same time. Raise ResourceError if one fails or takes too long."""
    futures: dict[Future[None], str] = {
        threads.submit(image.take_snapshot, name): path for path, image in images.items()
    }
    done, late = wait(futures, SECONDS)
    if late:
        raise ResourceError(f"Image {futures[late.pop()]}: no snapshot within {SECONDS} s; see 'ceph status'.")
    for future in done:
        future.result()


def remove_snapshots(storage: Storage, vm: str, names: list[str], finder: VmFinder | None = None) -> list[str]:
    """Remove snapshots of a VM by their records; return those that existed.

    Raise ResourceError for one that has clones, before anything is removed.
    """
    with claim({vm: Operation.SNAPSHOT}):
        found = [one for one in list_snapshots(storage, [vm]).get(vm, []) if one["name"] in names]
        pools = {split(path)[0] for one in found for path in one["disks"]}
        guest = guest_of(storage, vm, finder) if pools & storage.capabilities.keys() else None
        # A disk may have been deleted since.
        there = {one["name"]: [path for path in one["disks"] if find_image(storage, path)] for one in found}
        for name, paths in there.items():
            for path in paths:
                check_clones(storage, path, name)
        for name, paths in there.items():
            note, store = note_of(vm, name, paths), finder.store if finder else storage.store(home_of(storage))
            work.begin(store, note)
            remove_parts(storage, paths, name, guest)
            work.end(store, note)
    return [one["name"] for one in found]


def home_of(storage: Storage) -> str:
    """Return the pool whose store has the VMs' records."""
    return cluster_settings(storage.connection.homes())[0]


def guest_of(storage: Storage, name: str, finder: VmFinder | None) -> Any:
    """Return the domain that runs a VM, ready to change snapshots. Raise Elsewhere if another node has its disks."""
    finder = finder or VmFinder(storage, *cluster_settings(storage.connection.homes()))
    if (vm := finder.find([name]).get(name)) is None:
        return None
    finder.require_here(vm)
    pass_backup(storage, vm)
    return vm.guest


def check_clones(storage: Storage, path: str, name: str) -> None:
    """Raise ResourceError if a snapshot of an image has clones."""
    with storage.volume(path, read_only=True) as image:
        if name in image.snapshots() and (clones := image.clones(name)):
            raise ResourceError(
                f"Image {path}: its snapshot {name} has the clones {', '.join(clones)}: remove or flatten them first."
            )


def remove_parts(storage: Storage, paths: Sequence[str], name: str, guest: Any = None) -> None:
    """Remove a snapshot from each disk that has it, and its record last, so that an interruption leaves no trace."""
    record: Object = {}
    for path in paths[:1]:
        with storage.volume(path, read_only=True) as image:
            record = json.loads(image.note(RECORD + name) or "{}")
    if "memory" in record and not record["taken"]:
        refuse_paused(record["vm"], guest)
    for path in reversed(paths):
        with storage.volume(path, domain=guest) as image:
            if name in image.snapshots():
                image.remove_snapshot(name)
            if path == paths[0]:
                if "memory" in record:
                    forget(storage, record["vm"], name, record["memory"])
                for key in (DEFINITION, RECORD):
                    image.remove_note(key + name)
