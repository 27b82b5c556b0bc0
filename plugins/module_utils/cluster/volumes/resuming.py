# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Start a guest from the memory that a rollback has left waiting for it: at most once, and only on those disks.

The memory waits in the note of the rollback, which holds back all other work on the disks. Whoever starts the VM takes
it out of there first, in one step. So no later start finds it, whatever becomes of this one.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from contextlib import suppress
from dataclasses import replace
from importlib import import_module
from typing import Any

from ...base.resource import Object, ResourceError
from ...engines.store.interface import Store
from ...engines.store.opener import open_store
from ..operations import work

# In the details of the note: the memory while it waits, and why the guest doesn't have it; empty once it does.
WAITING, LOST = "memory", "memory_lost"
NOT_STARTED = "it was not started"
UNDER_WAY = "its start was interrupted, or took longer than ha_start_timeout"


def waiting(snapshot: Object) -> Object:
    """Return the details for the note of a rollback whose disks are all those of a snapshot with memory."""
    return {WAITING: snapshot["memory"] | {"snapshot": snapshot["name"]}, LOST: NOT_STARTED}


def _take(store: Store, note: work.Note) -> Object | None:
    """Take the memory out of a note; return None if somebody else has been first."""
    found: list[Object | None] = [None]

    def edit(now: work.Note) -> work.Note:
        found[0] = now.details.get(WAITING)
        return replace(now, details=now.details | {WAITING: None, LOST: UNDER_WAY}) if found[0] else now

    try:
        work.amend(store, note, edit)
    except work.Overtaken:
        return None
    return found[0]


def resume(connection: Any, vm: str) -> bool:
    """Start a VM that has its disks on the node of a libvirt connection, if memory waits for it.

    Return False if the caller must boot it instead. Raise ResourceError if the store doesn't answer; then nobody may
    boot it, because the memory would go on waiting.
    """
    with open_store() as store:
        note = work.find(store, vm, work.Job.ROLLBACK) if store else None
        if not (store and note and note.details.get(WAITING) and (kept := _take(store, note))):
            return False
        why = ""
        try:
            # Nearly every start ends above, and so needn't import the pools.
            import_module(f"{__package__}.memory").restore(connection, vm, kept, lambda: work.reread(store, note))
        except ResourceError as error:
            why = str(error)
        with suppress(ResourceError):
            work.amend(store, note, lambda now: replace(now, details=now.details | {LOST: why}))
    return not why
