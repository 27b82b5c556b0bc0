# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The notes of work that has begun on a VM, in its record: the one way to know of an interruption.

An operation with more than one write begins its note before the first, and ends it after the last. It has the VM's
claim meanwhile, so a note that the next holder finds is that of interrupted work. Claims and the start of a VM honour
what the note holds back, and programs/agent/settle.py finishes or undoes the work.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import copy
import os
import time
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import contextmanager, suppress
from dataclasses import asdict, dataclass, field, replace
from enum import StrEnum
from typing import Any

from ...base.resource import Object, ResourceError
from ...engines.store.interface import Store
from . import records
from .conflicts import Operation


class Job(StrEnum):
    """What can be interrupted. Each is named as in "the rollback of web1"."""

    SNAPSHOT = "snapshot"
    BACKUP = "backup"
    ROLLBACK = "rollback"
    RESTORE = "restore"
    RENAME = "renaming"
    MOVE = "disk move"
    CLONE = "cloning"
    IMAGE = "imaging"
    IMPORT = "import"
    REMOVE = "removal"
    TRASH = "change of the trash"


class Hold(StrEnum):
    """What must wait until interrupted work is settled."""

    NOTHING = "nothing"  # the VM is whole, and something is left to tidy up
    OPERATIONS = "operations"  # all that takes a claim; a failover goes on
    START = "start"  # also a failover, because the disks are not whole
    UNTIL_REPEATED = "until repeated"  # the same, and only a person can say which disks the VM should have


# These never wait for anything.
URGENT = (Operation.POWER_OFF, Operation.FAILOVER)
# What a person can do to a VM whose disks are half replaced. A restore replaces those of a rollback, too.
REPETITIONS = {
    Job.ROLLBACK: (Operation.STOP, Operation.ROLLBACK, Operation.RESTORE),
    Job.RESTORE: (Operation.STOP, Operation.RESTORE),
}
# What waits even for a note that holds nothing else back, because it uses or changes names that the note has.
NAMING = {
    Job.MOVE: (Operation.RENAME, Operation.MOVE, Operation.RESTORE, Operation.ROLLBACK, Operation.CLONE),
    Job.SNAPSHOT: (Operation.RENAME, Operation.MOVE),
    Job.IMAGE: (Operation.RENAME, Operation.MOVE),
}


class Overtaken(ResourceError):
    """This process stood still for so long that another one has settled its work."""


@dataclass(frozen=True)
class Note:
    """Work on a VM. `subject` tells apart several of one job, such as snapshots; `details` are the job's own."""

    vm: str
    job: str
    hold: str
    details: Object = field(default_factory=dict)
    subject: str = ""
    node: str = field(default_factory=lambda: os.uname().nodename)
    process: int = field(default_factory=os.getpid)
    since: float = field(default_factory=time.time)
    problem: str = ""  # why the last attempt to settle it has failed

    @property
    def key(self) -> str:
        """Its place in the record. Only a note without a subject takes that of an earlier one."""
        return f"{self.job}/{self.subject}/{self.since}" if self.subject else self.job

    @property
    def title(self) -> str:
        """Name it, for messages."""
        return f"the interrupted {self.job} of {self.vm}"

    @property
    def needs_person(self) -> bool:
        """Whether it is not settled by itself."""
        return self.hold == Hold.UNTIL_REPEATED

    def holds_back(self, operation: str) -> bool:
        """Whether an operation can't begin."""
        if operation == Operation.FAILOVER:
            return self.hold not in (Hold.NOTHING, Hold.OPERATIONS)
        if self.hold == Hold.NOTHING:
            return operation in NAMING.get(Job(self.job), (Operation.RENAME,))
        return operation not in URGENT and not (self.needs_person and operation in REPETITIONS[Job(self.job)])

    def shown(self) -> Object:
        """Return it for a report, without the details: a definition may have a password."""
        return asdict(replace(self, details={}))

    def sentence(self) -> str:
        """Say what has happened, and what is to be done."""
        what = f"The {self.job} of {self.vm} was interrupted"
        if self.needs_person:
            return f"{what}, so its disks don't belong together and it can't start; repeat the {self.job}."
        if self.problem:
            return f"{what}, and can't be finished or undone yet: {self.problem}"
        return f"{what}; cairn-settle.timer finishes or undoes it within a minute, or when {self.node} is back."


def notes_in(vm: str, record: records.Record) -> list[Note]:
    """Return the notes in the record of a VM, the oldest first. Pure."""
    return sorted((Note(vm, **one) for one in record.get("work", {}).values()), key=lambda note: note.since)


def notes(store: Store, vms: Collection[str] | None = None) -> list[Note]:
    """Return the notes of these VMs; None: of all."""
    return [note for vm, record in sorted(records.read(store, vms).items()) for note in notes_in(vm, record)]


def find(store: Store, vm: str, job: Job) -> Note | None:
    """Return the note of a job that a VM can only have once."""
    return next((note for note in notes(store, [vm]) if note.job == job and not note.subject), None)


def obstacle(store: Store, vms: Mapping[str, str]) -> Note | None:
    """Return a note that holds back the operation on one of these VMs; first one that waiting doesn't end."""
    asked = [vm for vm, operation in vms.items() if operation != Operation.POWER_OFF]
    found = [note for note in notes(store, asked) if note.holds_back(vms[note.vm])] if asked else []
    return max(found, key=lambda note: (note.needs_person, bool(note.problem)), default=None)


def put(record: records.Record, note: Note) -> None:
    """Put a note into a record."""
    record.setdefault("work", {})[note.key] = {key: value for key, value in asdict(note).items() if key != "vm"}


def without_details(vm: str, record: records.Record) -> records.Record:
    """Return a record for a report; see `Note.shown`. Pure."""
    shown = copy.deepcopy(record)
    for note in notes_in(vm, record):
        put(shown, replace(note, details={}))
    return shown


def drop(record: records.Record, note: Note) -> None:
    """Take a note out of a record, unless newer work has its place."""
    if record.get("work", {}).get(note.key, {}).get("since") == note.since:
        del record["work"][note.key]
        if not record["work"]:
            del record["work"]


def _write(store: Store, edit: Callable[[records.Record, Note], None], given: Collection[Note]) -> None:
    def edit_all(found: dict[str, records.Record]) -> None:
        for note in given:
            edit(found[note.vm], note)

    if given:
        records.change(store, {note.vm for note in given}, edit_all)


def begin(store: Store, *new: Note) -> None:
    """Write notes at once."""
    _write(store, put, new)


def end(store: Store, *done: Note) -> None:
    """Remove notes at once."""
    _write(store, drop, done)


def count_start(store: Store, vm: str) -> str:
    """Tell the work on a VM that the cluster starts it. Raise ResourceError if its disks are not whole.

    Return the definition that the move of a disk has decided on, if the registry may not have it yet.
    """

    def count(found: dict[str, records.Record]) -> None:
        for note in notes_in(vm, found[vm]):
            if note.holds_back(Operation.FAILOVER):
                raise ResourceError(note.sentence())
            if note.job == Job.MOVE and not note.details["decided"]:
                put(found[vm], replace(note, details=note.details | {"starts": note.details["starts"] + 1}))

    moves = (note for note in notes_in(vm, records.change(store, [vm], count)[vm]) if note.job == Job.MOVE)
    return next((one.details["definition"] for one in moves if one.details["decided"] and one.hold != Hold.NOTHING), "")


def amend(store: Store, note: Note, edit: Callable[[Note], Note]) -> Note:
    """Replace a note, as it is stored now, by what `edit` makes of it, in one step. Raise Overtaken if it is gone."""

    def stored(found: Mapping[str, records.Record]) -> Note:
        for one in notes_in(note.vm, found[note.vm]):
            if (one.key, one.since) == (note.key, note.since):
                return one
        raise Overtaken(f"The {note.job} of {note.vm} was held up, and has been finished or undone; try again.")

    return stored(records.change(store, [note.vm], lambda found: put(found[note.vm], edit(stored(found)))))


def reread(store: Store, note: Note) -> Note:
    """Return a note as it is stored now. Raise Overtaken if it is gone."""
    return amend(store, note, lambda now: now)


def advance(store: Store, note: Note, hold: Hold, **details: Any) -> Note:
    """Note the next stage of the work, before its first write."""
    return amend(store, note, lambda now: replace(now, hold=hold, details=now.details | details))


@contextmanager
def doing(store: Store, own: Collection[Note], undo: Callable[[], None] = lambda: None) -> Iterator[None]:
    """Have notes for work of one stage. If it fails and `undo` fails, too, they stay."""
    begin(store, *own)
    try:
        yield
    except ResourceError:
        with suppress(ResourceError):
            undo()
            end(store, *own)
        raise
    end(store, *own)
