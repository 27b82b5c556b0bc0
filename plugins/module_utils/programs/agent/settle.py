# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finish or undo the work on VMs that was interrupted. cairn-settle.timer runs this on every node.

It also resumes or restarts the VMs of this node that an error has paused.
With --forget, it drops the notes of a VM instead, and changes nothing else: for work that can never be settled.
"""

from __future__ import annotations

import argparse
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import replace
from importlib import import_module

from ...base.command import say
from ...base.resource import ResourceError
from ...cluster.operations import work
from ...cluster.operations.claims import SETTLING, TIMER_SECONDS, Busy, claim, interrupted
from ...cluster.operations.conflicts import Operation
from ...engines.store.interface import Store, StoreSilent
from ...engines.store.opener import open_store
from .processes import halted_bound_vms

BY = "cairn-settle"
# What has the code of the jobs. Nearly every run finds no note, and so needn't import that.
SETTLERS = "ansible_collections.cairn.hci.plugins.module_utils.programs.agent.settlers"
REVIVAL = "ansible_collections.cairn.hci.plugins.module_utils.programs.agent.revival"
# The claim for settling a job, unless it is that of a change.
CLAIMS: dict[str, Operation] = {
    work.Job.SNAPSHOT: Operation.SNAPSHOT,
    work.Job.BACKUP: Operation.BACKUP,
    work.Job.ROLLBACK: Operation.ROLLBACK,
    work.Job.RESTORE: Operation.RESTORE,
    work.Job.RENAME: Operation.RENAME,
    work.Job.MOVE: Operation.MOVE,
}


@contextmanager
def claimed(note: work.Note) -> Iterator[None]:
    """Have the VMs of interrupted work. Raise Busy if its process is alive after all."""
    vms = dict.fromkeys(note.details.get("names", [note.vm]), CLAIMS.get(note.job, Operation.CHANGE))
    token = SETTLING.set(True)
    try:
        with claim(vms, by=BY, seconds=TIMER_SECONDS, waiting=lambda _reason: None):
            yield
    finally:
        SETTLING.reset(token)


def settle_one(store: Store, note: work.Note) -> None:
    """Settle work, unless its process or another node has been first. Note why that fails."""
    with suppress(Busy, work.Overtaken), claimed(note):
        now = work.reread(store, note)
        try:
            if not now.needs_person and import_module(SETTLERS).settle(now):
                work.end(store, now)
                say(f"Settled {now.title}.")
        except (Busy, work.Overtaken):
            raise
        except ResourceError as error:
            problem = str(error)
            say(f"Can't settle {now.title}: {problem}", problem=True)
            work.amend(store, now, lambda stored: replace(stored, problem=problem))


def settle_all(store: Store) -> None:
    """Settle what this node can; first what holds a VM back. A VM that waits for a person stays as it is."""
    notes = interrupted(store)
    waiting = {note.vm for note in notes if note.needs_person}
    for note in sorted(notes, key=lambda note: note.hold == work.Hold.NOTHING):
        if note.vm not in waiting:
            settle_one(store, note)


def forget(store: Store, vm: str) -> None:
    """Drop the notes of a VM that nobody works on."""
    if not (notes := interrupted(store, [vm])):
        raise ResourceError(f"{vm} has no interrupted work; see 'cairn status'.")
    for note in notes:
        with claimed(note):
            work.end(store, note)
        say(f"Forgot {note.title}.")


def main() -> object:
    """Entry point. Return what is wrong, if anything is."""
    parser = argparse.ArgumentParser(prog=BY, description=__doc__)
    parser.add_argument("--forget", metavar="VM")
    vm = parser.parse_args().forget
    try:
        with open_store() as store:
            if store and vm is not None:
                forget(store, vm)
            elif store:
                settle_all(store)
                if names := halted_bound_vms():
                    import_module(REVIVAL).revive_all(names, BY)
    except ResourceError as error:
        # The status names a silent store, and the timer comes again.
        return None if isinstance(error, StoreSilent) and vm is None else str(error)
    return None
