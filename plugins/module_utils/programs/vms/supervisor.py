# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes the guests of one node follow its records: it starts, watches and stops them, and adopts those that run.

Each round starts from what is, so a step that fails, or a process that is killed, is made up for by the next.
"""

from __future__ import annotations

from collections.abc import Callable, Container, Set
from enum import Enum, auto
from functools import partial

from ...cluster.ha import rules
from ...cluster.ha.table import Record, Table
from ...cluster.ha.view import FAILED, RUNNING
from ..agent.roster import Entry, Guest, Stage
from .machine import SHUT_DOWN, Machine

# Seconds between two attempts to help a guest, such as to resume it after an I/O error.
TEND_SECONDS = 10.0
ENDED = (Stage.FAILED, Stage.OFF)


class Step(Enum):
    """What is due for one VM."""

    NOTHING = auto()
    START = auto()
    ADOPT = auto()  # it runs, and its entry says something else
    TEND = auto()
    STOP = auto()
    ADMIT = auto()  # its source has given it up, but could not start the copy
    END_COPY = auto()  # its source was lost, and may have run on after the copy
    INQUEST = auto()  # it has ended by itself
    FORGET = auto()  # its entry is out of date
    TELL = auto()  # the table has yet to learn how it has ended
    LET_GO = auto()


def next_step(record: Record | None, guest: Guest | None, entry: Entry | None, *, runs: bool, stays: bool) -> Step:
    """Return what is due for a VM whose record this node has, or not. Pure.

    It `runs` if its guest should, and `stays` unless the node is letting go of its VMs.
    """
    if record is None:
        return Step.FORGET if entry else Step.NOTHING
    if guest and guest.is_copy:
        return Step.ADMIT if record.handed else Step.END_COPY
    if guest:
        if not runs or (entry and entry.stage == Stage.STOPPING):
            return Step.STOP
        return Step.TEND if entry and entry == entry_of(record, Stage.RUNNING, entry.since) else Step.ADOPT
    if entry is None:
        return Step.START if runs and stays else Step.LET_GO
    is_news = entry.stage in ENDED and entry.turn == record.turn and runs
    return Step.INQUEST if entry.stage == Stage.RUNNING else Step.TELL if is_news else Step.FORGET


def entry_of(record: Record, stage: Stage, since: float) -> Entry:
    """Return the entry of a VM."""
    terms = record.terms
    return Entry(stage, record.turn, since, terms.priority, terms.shutdown_timeout, terms.tpm)


class Supervisor:
    """The guests of one node. At most one thread works on each."""

    def __init__(self, machine: Machine) -> None:
        """Go on from the entries of an earlier process."""
        self.machine, self.entries = machine, machine.entries()
        self.work: dict[str, Callable[[], bool]] = {}
        self.tended: dict[str, float] = {}
        # When the starts that are under way will count as failed.
        self.deadlines: dict[str, float] = {}
        self.guests: dict[str, Guest] = {}

    def note(self, name: str, entry: Entry | None) -> None:
        """Replace or remove the entry of a VM."""
        self.machine.save(name, entry)
        if entry:
            self.entries[name] = entry
        else:
            self.entries.pop(name, None)

    def look(self) -> None:
        """Find out which work has ended, and then which guests live."""
        self.work = {name: is_done for name, is_done in self.work.items() if not is_done()}
        self.deadlines = {name: end for name, end in self.deadlines.items() if name in self.work}
        for name in [name for name, end in self.deadlines.items() if self.machine.clock() > end]:
            # If the guest comes after all, it is adopted, or ended as a second one.
            del self.work[name], self.deadlines[name]
            self.note(name, self.entries[name]._replace(stage=Stage.FAILED, why="its start has timed out"))
        self.guests = self.machine.guests()

    def steps(self, table: Table, moving: Container[str]) -> dict[str, Step]:
        """Return what is due for the VMs on which nobody works. Those that are `moving` are only tended."""
        own, found = table.node(self.machine.node), {}
        for name in sorted({*table.vms, *self.entries} - self.work.keys()):
            record = table.vms.get(name)
            runs = record is not None and table.runs(record) and not record.evicted
            step = next_step(
                record, self.guests.get(name), self.entries.get(name), runs=runs, stays=not (own.leaving or own.drain)
            )
            if step in (Step.TEND, Step.ADOPT) or not (name in moving or (record and record.copy)):
                found[name] = step
        return found

    def take(self, name: str, step: Step, record: Record | None) -> None:
        """Take a step that needs neither the store nor the permit."""
        machine, guest, entry = self.machine, self.guests.get(name), self.entries.get(name)
        if step == Step.FORGET:
            self.note(name, None)
        elif step == Step.INQUEST and entry:
            self.begin(name, partial(self.inquest, name, entry))
        elif guest is None:
            return
        elif step == Step.ADOPT and record:
            self.note(name, entry_of(record, Stage.RUNNING, entry.since if entry else machine.now()))
        elif step == Step.TEND and entry:
            self.tend(name, guest, entry)
        elif step == Step.STOP and (entry := entry or (record and entry_of(record, Stage.RUNNING, 0))):
            self.stop(name, guest, entry_of(record, Stage(entry.stage), entry.since) if record else entry)
        elif step == Step.ADMIT:
            self.begin(name, partial(machine.admit, name))
        elif step == Step.END_COPY:
            self.begin(name, partial(machine.end, name, guest))

    def without_table(self, moving: Container[str], *, stop_all: bool) -> None:
        """Look after the guests while the store is silent."""
        for name, entry in list(self.entries.items()):
            if name in self.work or (name in moving and (stop_all or name not in self.guests)):
                continue
            if name not in self.guests:
                step = {Stage.RUNNING: Step.INQUEST, Stage.STARTING: Step.FORGET, Stage.STOPPING: Step.FORGET}
                self.take(name, step.get(Stage(entry.stage), Step.NOTHING), None)
            else:
                self.take(name, Step.STOP if stop_all or entry.stage == Stage.STOPPING else Step.TEND, None)

    def begin(self, name: str, work: Callable[[], None]) -> None:
        """Work on a VM beside the rounds."""
        self.work[name] = self.machine.beside(work)

    def start(self, name: str, record: Record, term: str) -> None:
        """Start a guest, if the permit still is that of the `term` in which its record was read."""
        machine, entry = self.machine, entry_of(record, Stage.STARTING, self.machine.now())
        self.note(name, entry)
        if machine.permit() != term:
            self.note(name, None)
            return

        def work() -> None:
            why = machine.start(name, entry)
            if self.entries.get(name) is entry:
                self.note(name, entry._replace(stage=Stage.FAILED if why else Stage.RUNNING, why=why))
                machine.say(f"{name} has not started: {why}" if why else f"{name} runs.")

        self.deadlines[name] = machine.clock() + machine.start_seconds()
        self.begin(name, work)

    def stop(self, name: str, guest: Guest, entry: Entry) -> None:
        """Shut a guest down. Its time counts from the first attempt."""
        if entry.stage != Stage.STOPPING:
            self.machine.say(f"Shutting down {name}.")
            self.note(name, entry := entry._replace(stage=Stage.STOPPING, since=self.machine.now()))

        def work() -> None:
            self.machine.stop(name, guest, entry)
            self.note(name, None)
            self.machine.say(f"{name} has stopped.")

        self.begin(name, work)

    def tend(self, name: str, guest: Guest, entry: Entry) -> None:
        """Help a guest that needs it, now and then."""

        def work() -> None:
            if why := self.machine.tend(name, guest, entry):
                self.machine.say(f"{name} was ended: {why}.")
                self.note(name, entry._replace(stage=Stage.FAILED, why=why))

        if self.machine.clock() >= self.tended.get(name, 0) and self.machine.needs_tending(guest, entry):
            self.tended[name] = self.machine.clock() + TEND_SECONDS
            self.begin(name, work)

    def inquest(self, name: str, entry: Entry) -> None:
        """Find out why a guest has ended."""
        is_off, why = self.machine.inquest(name, entry)
        if is_off or why:
            self.machine.say(f"{name} is off{why and f': {why}'}.")
        stage = Stage.OFF if is_off or why == SHUT_DOWN else Stage.FAILED
        self.note(name, entry._replace(stage=stage, why=why) if is_off or why else None)

    def tell(self, table: Table, steps: dict[str, Step], seen: Table) -> None:
        """Write into the table which VMs have ended, unless their records have changed since they were `seen`."""
        for name, step in steps.items():
            if table.vms.get(name) != seen.vms[name]:
                continue
            entry = self.entries.get(name)
            if step == Step.LET_GO:
                rules.let_go(table, name)
            elif entry and entry.stage == Stage.FAILED:
                rules.failed(table, name, entry.why, self.machine.now())
            elif entry and entry.why == SHUT_DOWN and table.vms[name].terms.guest_shutdown == "restart":
                table.set(name, turn=table.revision + 1)
            else:
                rules.shut_down(table, name)

    def report(self, names: Set[str]) -> dict[str, list[object]]:
        """Return the turn and the state of those of some VMs that have got anywhere."""
        states = {Stage.RUNNING: RUNNING, Stage.FAILED: FAILED}
        entries = ((name, self.entries.get(name)) for name in sorted(names))
        return {name: [one.turn, states[Stage(one.stage)]] for name, one in entries if one and one.stage in states}
