# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The new volumes of a VM, from a clone, a backup or an import: all of them, or none.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import os
from collections.abc import Collection, Iterable, Iterator
from contextlib import contextmanager, nullcontext
from functools import partial

from ...engines.pools.names import UNFINISHED, split
from ...engines.pools.pool import Elsewhere
from ...engines.pools.storage import Storage
from ...engines.store.opener import open_store
from ..operations import work


def require_node(storage: Storage, note: work.Note, paths: Collection[str]) -> None:
    """Raise Elsewhere unless this node sees the same volumes as the one that has begun the work."""
    is_same = all(storage.can(split(path)[0]).shared for path in paths) and not storage.lacks(paths)
    if note.node != os.uname().nodename and not is_same:
        raise Elsewhere(f"This node lacks the disks to settle {note.title}.")


def discard(storage: Storage, path: str) -> None:
    """Delete a volume that no VM has used, or what there is of it."""
    pool, name = split(path)
    for one in sorted({name, name + UNFINISHED} & storage.volumes(pool).keys()):
        if storage[pool].is_filling(one):
            storage[pool].filling.abandon(one)
        else:
            storage[pool].release(one)
            storage[pool].remove(one)


def is_complete(storage: Storage, note: work.Note) -> bool:
    """Whether all new volumes exist."""
    require_node(storage, note, note.details["volumes"])
    return all(map(storage.exists, note.details["volumes"]))


def settle(storage: Storage, note: work.Note) -> None:
    """Delete the new volumes, unless all are there. Then their maker counts them as done, and a VM may get them."""
    if not is_complete(storage, note):
        for path in note.details["volumes"]:
            discard(storage, path)


@contextmanager
def creating(storage: Storage, vm: str, job: work.Job, paths: Iterable[str]) -> Iterator[None]:
    """Have a note while the volumes of a claimed VM are created. Those that exist already are never deleted."""
    volumes = [path for path in paths if not storage.exists(path)]
    with open_store() if volumes else nullcontext() as store:
        note = work.Note(vm, job, work.Hold.START, {"volumes": volumes})
        with work.doing(store, [note], partial(settle, storage, note)) if store else nullcontext():
            yield
