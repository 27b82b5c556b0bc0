# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Claims: whoever changes a VM or holds it still says so first, and waits for those that it can't work beside.

A claim is an entry in the store, which its holder renews. To take one, a process writes its entry and then reads all.
Of two that do so at once, at least one sees the other, and steps back.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import os
import time
import uuid
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import ExitStack, contextmanager, suppress
from contextvars import ContextVar
from dataclasses import asdict, dataclass, fields, replace
from functools import partial
from threading import Event, Thread

from ...base.resource import ResourceError, tell, warn
from ...engines.store.interface import Store, StoreSilent
from ...engines.store.opener import open_store
from . import work
from .conflicts import Meeting, Operation, blocks, covers, meeting

TABLE = "cairn.claims"
# The claims that were taken from their holders, and for how long that is remembered.
LOST, LOST_SECONDS = "cairn.claims.lost", 7 * 86400.0
RENEW_SECONDS = 2.0
# A claim that was not renewed for so long has ended with its process or node.
LEASE_SECONDS = 20.0
# Nobody can renew while Ceph stands still. So whoever finds an old claim first watches it for so long.
GRACE_SECONDS = 3 * RENEW_SECONDS
LOOK_SECONDS = 0.25
# Begins what a caller is told.
WAITS_FOR = "Waits for "
# How long people's operations wait, and how long Ceph may be silent meanwhile.
WAIT_SECONDS, SILENCE_SECONDS = 6 * 3600.0, 60.0
# How long a timer waits before it postpones its work: enough for another's snapshot.
TIMER_SECONDS = 5.0
# How long an operation waits until interrupted work is finished or undone.
SETTLE_SECONDS = 120.0


class Busy(ResourceError):
    """Another operation has the VM. `reason` says which, as in "the migration of web1 (node2)"."""

    code = "busy"

    def __init__(self, message: str, reason: str) -> None:
        """Keep the reason."""
        super().__init__(message)
        self.reason = reason


class Unfinished(Busy):
    """Work on the VM was interrupted, and is not settled."""

    code = "unfinished"

    def __init__(self, note: work.Note) -> None:
        """Keep the note."""
        super().__init__(note.sentence(), note.title)
        self.note = note


@dataclass(frozen=True)
class Entry:
    """A claim as others see it. The times are those of its node."""

    id: str
    vms: dict[str, str]  # the operation on each
    by: str
    node: str
    process: int
    since: float
    renewed: float = 0.0
    waits: str = ""  # for what; empty while it has the VMs

    def describe(self, vm: str) -> str:
        """Name the operation on one of its VMs."""
        return f"the {self.vms[vm]} of {vm} ({f'{self.by}, ' if self.by else ''}on {self.node})"

    def blocked(self, other: Entry) -> list[str]:
        """Return the VMs on which this keeps another claim from beginning. A process is never in its own way."""
        if (self.node, self.process) == (other.node, other.process):
            return []
        return [vm for vm in sorted(self.vms.keys() & other.vms.keys()) if blocks(self.vms[vm], other.vms[vm])]

    def is_old(self) -> bool:
        """Whether its lease has run out, by this node's clock."""
        return abs(time.time() - self.renewed) > LEASE_SECONDS

    def is_orphan(self) -> bool:
        """Whether its process ran on this node, and has ended."""
        return self.node == os.uname().nodename and not os.path.exists(f"/proc/{self.process}")


def read_entries(store: Store) -> list[Entry]:
    """Return all entries, the oldest first."""
    known = {field.name for field in fields(Entry)}
    found = (Entry(**{key: one[key] for key in known & one.keys()}) for one in store.read(TABLE).values())
    return sorted(found, key=lambda one: (one.since, one.id))


def under_way(store: Store) -> list[Entry]:
    """Return the operations that have VMs or wait for them, the oldest first."""
    return [one for one in read_entries(store) if not (one.is_old() or one.is_orphan())]


def interrupted(store: Store, vms: Collection[str] | None = None) -> list[work.Note]:
    """Return the notes of the work on these VMs (None: all) that nobody is doing any more."""
    if not (before := work.notes(store, vms)):
        return []
    at_work = {(vm, one.node, one.process) for one in under_way(store) if not one.waits for vm in one.vms}
    # Work that has ended in between has lost its claim, too.
    still = {(note.vm, note.key, note.since) for note in work.notes(store, {note.vm for note in before})}
    lasting = (one for one in before if (one.vm, one.key, one.since) in still)
    return [one for one in lasting if (one.vm, one.node, one.process) not in at_work]


def in_the_way(vm: str, operation: Operation) -> str:
    """Return what an operation would have to wait for now; empty if there is nothing, or if Ceph is silent."""
    own = Entry("", {vm: operation}, "", os.uname().nodename, os.getpid(), time.time())
    with suppress(StoreSilent), open_store() as store:
        other = obstacle(own, under_way(store), queues=False) if store else None
        return other.describe(vm) if other else ""
    return ""


def obstacle(own: Entry, others: list[Entry], *, queues: bool) -> Entry | None:
    """Return whom a claim waits for: a holder or, if it `queues`, an older one that is about to become one. Pure.

    It passes those that still wait themselves. Otherwise, a rollback behind a backup would hold up a drain for hours.
    """

    def holder(of: Entry) -> Entry | None:
        return next((one for one in others if not one.waits and one.blocked(of)), None)

    older = (one for one in others if queues and (one.since, one.id) < (own.since, own.id) and one.blocked(own))
    return holder(own) or next((one for one in older if not holder(one)), None)


def is_deadlock(own: Entry, others: list[Entry]) -> bool:
    """Whether a claim waits, through older ones that wait, for what its own process has. Pure.

    That takes processes that have a claim and ask for a wider one. Only the youngest of the circle gets a yes.
    """
    older = [one for one in others if one.waits and (one.since, one.id) < (own.since, own.id)]
    reached: set[tuple[str, int]] = set()
    waiting = [own]
    while waiting:
        waiter = waiting.pop()
        holders = {(one.node, one.process) for one in others if not one.waits and one.blocked(waiter)} - reached
        reached |= holders
        waiting += [one for one in older if (one.node, one.process) in holders]
    return (own.node, own.process) in reached


class Claim:
    """One attempt to get VMs, and then their possession."""

    def __init__(self, store: Store, entry: Entry) -> None:
        """Nothing is written yet."""
        self.store, self.entry = store, entry
        # Since when each entry has been seen unchanged, and when the store last answered.
        self._seen: dict[tuple[str, float], float] = {}
        self._answered = time.monotonic()
        self._ended: list[Entry] = []
        self._alive: list[Entry] = []
        # A time just before it got the VMs.
        self.granted = entry.since

    def _write(self, waits: str = "") -> None:
        self.entry = replace(self.entry, renewed=time.time(), waits=waits)
        self.store.write(TABLE, {self.entry.id: asdict(self.entry)})

    def _others(self) -> list[Entry]:
        """Return the other entries, without those whose holder is gone."""
        found, now = [one for one in read_entries(self.store) if one.id != self.entry.id], time.monotonic()
        seen = self._seen if now - self._answered < RENEW_SECONDS else {}
        self._seen = {(one.id, one.renewed): seen.get((one.id, one.renewed), now) for one in found}
        self._answered = now

        def has_ended(one: Entry) -> bool:
            limit = GRACE_SECONDS if one.is_old() else LEASE_SECONDS
            # libvirt goes on with a copy, and the service that follows it comes back.
            goes_on = Operation.MIGRATE in one.vms.values() and one.vms != self.entry.vms
            return (one.is_orphan() and not goes_on) or now - self._seen[one.id, one.renewed] > limit

        self._ended = [one for one in found if has_ended(one)]
        self._alive = [one for one in found if one not in self._ended]
        return self._alive

    def _tidy(self) -> None:
        """Remove the entries of holders that are gone. One that comes back learns that, even after this has ended."""
        gone = [one for one in self._ended if one.blocked(self.entry) or one.is_orphan()]
        now, own = time.time(), self.entry
        lost = {
            one.id: {"at": now, "vm": vms[0], "reason": own.describe(vms[0])}
            for one in gone
            if not (one.waits or one.is_orphan()) and (vms := one.blocked(own))
        }
        if lost:
            old = [key for key, one in self.store.read(LOST).items() if now - one["at"] > LOST_SECONDS]
            self.store.write(LOST, lost, old)
        if gone:
            self.store.write(TABLE, {}, [one.id for one in gone])

    def attempt(self, *, queues: bool) -> Entry | None:
        """Take the VMs, or else return who is in the way."""

        def look() -> Entry | None:
            others = self._others()
            # Whoever goes on with the work of a killed process has its place.
            follows = any(one.is_orphan() and not one.waits and one.vms == self.entry.vms for one in self._ended)
            return obstacle(self.entry, others, queues=queues and not follows)

        other = look() if self.entry.waits else None
        if other is None:
            self._write()
            other = look()
        if other is None:
            self._tidy()
            self.granted = self.entry.renewed
            return None
        waits = other.describe(other.blocked(self.entry)[0])
        if waits != self.entry.waits or abs(time.time() - self.entry.renewed) > RENEW_SECONDS:
            self._write(waits)
        return other

    def take(self, seconds: float, waiting: Callable[[str], None], *, queues: bool, patient: bool) -> None:
        """Wait for the VMs. Raise Busy if that takes more than `seconds`, or if the operation is refused.

        Unless it is `patient`, it only outwaits a silence of the store if it knows that somebody has a VM.
        """
        begin, reason = time.monotonic(), ""
        while True:
            try:
                other = self.attempt(queues=queues)
            except StoreSilent:
                if not (patient or reason) or time.monotonic() - self._answered > min(seconds, SILENCE_SECONDS):
                    raise
                waiting(reason or "an answer from Ceph")
            else:
                if other is None:
                    return
                reason, waited = self.entry.waits, time.monotonic() - begin
                # Whether an old claim has ended shows in a moment. One that lasts comes from a node with a wrong clock.
                if not other.is_old() or waited > seconds + LEASE_SECONDS:
                    self._give_up(other, late=waited >= seconds or is_deadlock(self.entry, self._alive))
                waiting(reason)
            time.sleep(LOOK_SECONDS)

    def await_settled(self, seconds: float, waiting: Callable[[str], None]) -> bool:
        """Return True if no interrupted work is in the way. Otherwise, give the VMs up until it is settled.

        Raise Unfinished if that takes a person or more than `seconds`, or has failed before this began to wait.
        """
        deadline, had = time.monotonic() + min(seconds, SETTLE_SECONDS), True
        while note := work.obstacle(self.store, self.entry.vms):
            if note.needs_person or (had and note.problem) or time.monotonic() >= deadline:
                raise Unfinished(note)
            if had:
                self.release()
                had = False
            waiting(note.title)
            time.sleep(LOOK_SECONDS)
        return had

    def _give_up(self, other: Entry, *, late: bool) -> None:
        """Raise Busy if the operation is refused, or may wait no longer."""
        vm, reason = other.blocked(self.entry)[0], self.entry.waits
        own = f"The {self.entry.vms[vm]} of {vm}"
        if not other.waits and meeting(other.vms[vm], self.entry.vms[vm]) == Meeting.REFUSED:
            raise Busy(f"{own} is refused, because of {reason}.", reason)
        if late:
            raise Busy(f"{own} has to wait for {reason}; try again after that.", reason)

    def renew(self, done: Event) -> None:
        """Keep the claim until it is `done`."""
        while not done.wait(RENEW_SECONDS):
            with suppress(StoreSilent):
                self._write()

    def confirm(self) -> None:
        """Raise Busy if another operation has taken a VM, because this process stood still or was cut off."""
        self._write()
        own, deadline = self.entry, time.monotonic() + RENEW_SECONDS
        while True:
            holders = (one for one in self._others() if not one.waits)
            rivals = {vm: one.describe(vm) for one in holders for vm in one.blocked(own) if vm in own.blocked(one)}
            lost = {one["vm"]: one["reason"] for one in self.store.read(LOST, [own.id]).values()}
            if not (rivals or lost):
                return
            # One that has only just tried steps back.
            if lost or time.monotonic() > deadline:
                vm, reason = min((lost or rivals).items())
                raise Busy(f"The {own.vms[vm]} of {vm} was held up, and gave way to {reason}; try again.", reason)
            time.sleep(LOOK_SECONDS)

    def release(self) -> None:
        """Remove the entry. If the store is silent, its lease runs out."""
        with suppress(StoreSilent):
            self.store.write(TABLE, {}, [self.entry.id])


# The claims that this process has.
HELD: list[Claim] = []
# Whether it is the one that finishes or undoes interrupted work.
SETTLING: ContextVar[bool] = ContextVar("settling", default=False)


def held(vm: str) -> list[Claim]:
    """Return this process's claims on a VM."""
    return [one for one in HELD if one.entry.process == os.getpid() and vm in one.entry.vms]


def is_covered(operation: Operation, vm: str) -> bool:
    """Whether this process may do something to a VM without a further claim."""
    return any(covers(one.entry.vms[vm], operation) for one in held(vm))


def held_since(vm: str) -> float:
    """Return since when this process has a VM; now, if it has no claim."""
    return min((one.granted for one in held(vm)), default=time.time())


def confirm(vm: str) -> None:
    """Raise Busy unless this process still has a VM that it has claimed. Call it before a step that can't be undone."""
    for one in held(vm):
        one.confirm()


def say_what(reason: str) -> None:
    """Tell whoever has asked for the operation what it waits for."""
    tell(WAITS_FOR + reason)


@contextmanager
def claim(
    vms: Mapping[str, Operation],
    *,
    by: str = "",
    seconds: float = WAIT_SECONDS,
    waiting: Callable[[str], None] = say_what,
    needs_store: bool = True,
) -> Iterator[None]:
    """Have VMs, each for an operation: all at once, and only those that this process doesn't have yet.

    While it waits, `waiting` gets the reason several times a second; it may raise an exception to give up. A timer
    passes few `seconds`, and catches Busy. Without `needs_store`, the work goes on unclaimed if Ceph is silent.
    It also waits for interrupted work, unless that is what the caller is SETTLING.
    """
    new: dict[str, str] = {vm: operation for vm, operation in vms.items() if not is_covered(operation, vm)}
    reasons: dict[str, None] = {}

    def note(reason: str) -> None:
        reasons[reason] = None
        waiting(reason)

    with ExitStack() as stack:
        try:
            if new and (store := stack.enter_context(open_store())):
                node, begin = os.uname().nodename, time.monotonic()
                own = Claim(store, Entry(uuid.uuid4().hex, new, by, node, os.getpid(), time.time()))
                stack.callback(own.release)
                # Those in the queue may be waiting for what this process has already.
                take = partial(own.take, seconds, note, queues=not any(map(held, new)), patient=needs_store)
                take()
                while not (SETTLING.get() or own.await_settled(seconds, note)):
                    take()
                stack.enter_context(_kept(own))
                if reasons and waiting is say_what:
                    warn(f"Waited {time.monotonic() - begin:.0f} s for {' and '.join(reasons)}.")
        except StoreSilent as error:
            if needs_store:
                raise
            warn(f"{', '.join(new)}: going on without a claim. {error}")
        yield


@contextmanager
def _kept(own: Claim) -> Iterator[None]:
    """Renew a claim, and let the rest of this process know of it."""
    done = Event()
    thread = Thread(target=own.renew, args=(done,), daemon=True)
    thread.start()
    HELD.append(own)
    try:
        yield
    finally:
        HELD.remove(own)
        done.set()
        thread.join()
