# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The disks of a VM while those of a backup replace them. The old ones have other names until all new ones exist.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from contextlib import suppress

from ...base.resource import ResourceError
from ...cluster.operations import work
from ...cluster.volumes import creation
from ...engines.pools.names import HELD
from ...engines.pools.storage import Storage
from ...engines.store.interface import Store
from ..snapshot.rollback import let_start
from . import fetch


def begin(store: Store, vm: str, paths: list[str]) -> work.Note:
    """Note that disks are replaced, in place of an interrupted rollback or restore. `earlier` are the disks of that."""
    left = [note for note in work.notes(store, [vm]) if note.needs_person]
    earlier = sorted({path for note in left for path in (*note.details["volumes"], *note.details.get("earlier", ()))})
    note = work.Note(vm, work.Job.RESTORE, work.Hold.UNTIL_REPEATED, {"volumes": paths, "earlier": earlier})
    work.begin(store, note)
    work.end(store, *left)
    return note


def give_back(storage: Storage, store: Store, note: work.Note) -> None:
    """Return its old disks to a VM whose backup can't be used, unless earlier work has left them in doubt."""
    if note.details["earlier"]:
        return
    for path in note.details["volumes"]:
        with suppress(ResourceError):
            if storage.exists(path):
                fetch.abandon(storage, path)
            fetch.write_record(store, path, None)
    let_start(storage, note.details["volumes"])
    if not any(storage.exists(path + HELD) for path in note.details["volumes"]):
        work.end(store, note)


def finish(storage: Storage, store: Store, note: work.Note) -> None:
    """Let a VM start whose new disks all exist."""
    settle(storage, store, work.advance(store, note, work.Hold.START))
    work.end(store, note)


def settle(storage: Storage, store: Store, note: work.Note) -> None:
    """Move the old disks to the trash. Of a VM that had none, delete the new ones unless all exist."""
    paths = note.details["volumes"]
    if "earlier" not in note.details:
        creation.settle(storage, note)
        for path in paths:
            if not storage.exists(path):
                fetch.write_record(store, path, None)
        return
    creation.require_node(storage, note, paths)
    for path in paths:
        if storage.exists(path + HELD):
            fetch.discard(storage, path + HELD)
    # Those that the backup doesn't have stay as they are.
    let_start(storage, note.details["earlier"])
