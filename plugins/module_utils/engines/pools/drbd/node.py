# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make this node's copies follow the table: create, connect, grow and delete them, and note what DRBD has done.

A copy is only ever deleted because its entry says so, never because the table lacks one.

Private to the collection.
"""

from __future__ import annotations

import os
import signal
import time
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import replace
from functools import partial

from ....base.basics import say
from ....base.command import CommandFailed
from ....base.resource import Object, ResourceError
from ...store.interface import StoreSilent
from ..pool import PoolSilent, VolumeMissing
from . import custody, drbd, handler, moving, resyncing, rules, table
from .copy import LocalCopy, openers, own_node
from .disks import Disks
from .table import NEW, READY, REMOVED, Contents, Entry
from .verifying import Verifier

# Between two attempts to connect copies that have refused each other.
RECONNECT_SECONDS = 5.0
# Between two attempts to attach a disk. Each success starts a resync, so the pause doubles until one of those ends.
FIRST_ATTACH_SECONDS = 5.0
LAST_ATTACH_SECONDS = 600.0
# Between two looks at the pools' room, and for volumes that a killed process has left primary.
SWEEP_SECONDS = 30.0
# For so long, a round waits for a process that is acquiring a volume.
TURN_SECONDS = 0.2


class Node:
    """One object lasts as long as the service."""

    def __init__(self) -> None:
        """Touch nothing yet."""
        self.name = own_node()
        self.verifier = Verifier(self.name)
        # When each thing that is repeated at a pace may happen again, and what was last said about each subject.
        self._again: dict[object, float] = {}
        self._said: dict[str, str] = {}
        # By the ID of a volume: how long it waits if its disk fails again.
        self._pauses: dict[str, float] = {}
        # Whether the last round has found something to do.
        self.is_busy = True
        # The VMs that could not have started here when it began.
        self.refused: set[str] = set()

    def is_due(self, what: object, seconds: float) -> bool:
        """Whether something may happen now. If so, it may not again for `seconds`."""
        if due := time.monotonic() >= self._again.get(what, 0):
            self._again[what] = time.monotonic() + seconds
        return due

    def attempt(self, subject: str, work: Callable[[], None]) -> None:
        """Do something whose failure must not hold up the rest. The same error is only logged once."""
        try:
            work()
        except StoreSilent:
            raise
        except VolumeMissing:
            pass  # The next round deletes it.
        except (ResourceError, OSError) as error:
            if self._said.get(subject) != str(error):
                say(f"{subject}: {error}", problem=True)
            self._said[subject] = str(error)
        else:
            self._said.pop(subject, None)

    def round(self, pools: Mapping[str, Object]) -> Contents:
        """Take the next step for each copy, and return the table as it was. `pools` are their settings."""
        # Before the table: two primaries are allowed only after the record has said so.
        links, contents, states = drbd.links(), table.read(), drbd.states()
        own = [one for one in contents.entries.values() if self.name in one.made and one.pool in pools]
        # What a VM may be waiting for comes first, and nothing is made before there is room for it.
        own.sort(key=lambda one: (one.stage == NEW, self.name in one.record.pair and not one.made[self.name]))
        disks = {name: Disks(name) for name in pools}
        sweep = self.is_due("sweep", SWEEP_SECONDS)
        opened = openers() if sweep else {}
        handler.forget_split_brains(number for number, state in states.items() if state.connected)
        self.is_busy = False
        self.refused = {one.vm for one in own if one.vm and self.is_refused(one, states.get(one.number, drbd.State()))}
        for entry in own:
            copy, link = LocalCopy(entry, pools[entry.pool]["peers"]), links.get(entry.number)
            state = states.get(entry.number, drbd.State())
            idle = sweep and state.primary and copy.device not in opened
            if state.disk == state.peer_disk == rules.UP_TO_DATE:
                self._pauses.pop(entry.identity, None)
            if idle or not self.is_settled(copy, state, link):
                self.is_busy = True
                self.attempt(entry.path, partial(self.follow, copy, disks[entry.pool], link))
        for name in pools:
            if sweep or not contents.rooms.get((name, self.name)):
                self.is_busy = True
                self.attempt(name, partial(self.report, disks[name], contents))
        self.attempt("resyncs", partial(resyncing.pace, links))
        self.attempt("verification", partial(self.verifier.step, own, pools))
        self.is_busy |= bool(self.verifier.progress)
        return contents

    def is_refused(self, entry: Entry, state: drbd.State) -> bool:
        """Whether a VM might not be allowed to start on a copy. That starts no program."""
        view = rules.View(entry.path, self.name, "", state.primary, state.peer_primary, state.disk, state.peer_disk)
        return bool(rules.refusal(entry.record, view))

    def is_settled(self, copy: LocalCopy, state: drbd.State, link: drbd.Link | None) -> bool:
        """Whether there is nothing to do for a copy, as usual. That starts no program."""
        entry, record = copy.entry, copy.entry.record
        return (
            entry.stage == READY
            and self.name in record.pair
            and entry.made[self.name] >= entry.reserved
            and state.disk == rules.UP_TO_DATE
            and not state.frozen
            and not moving.is_asked(copy)
            and link is not None
            and link == self.link_of(copy)
            and rules.tended(record, copy.view_of(state, link)) is None
        )

    def report(self, disks: Disks, contents: Contents) -> None:
        """Tell the other nodes of this one's room, sectors and resyncs. A pool that can't be read has no room."""
        own = [one for one in contents.entries.values() if self.name in one.made]
        key, fetching = (disks.pool, self.name), resyncing.fetching()
        behind = sum(fetching.get(one.number, 0) for one in own if one.pool == disks.pool)
        figures = {table.ROOM: 0, table.SECTOR: disks.sector(), table.BEHIND: behind}

        def note(now: Contents) -> None:
            for kind, figure in figures.items():
                now.figures()[kind][key] = figure

        try:
            figures[table.ROOM] = disks.status({one.identity for one in own}).free
        finally:
            if any(contents.figures()[kind].get(key) != figure for kind, figure in figures.items()):
                table.amend(note)

    def follow(self, copy: LocalCopy, disks: Disks, link: drbd.Link | None) -> None:
        """Take the next steps for one copy."""
        entry, record = copy.entry, copy.entry.record
        if entry.stage == REMOVED or self.name not in record.pair:
            self.leave(copy, disks)
            return
        if self.has_lost(copy):
            self.abandon(copy)
            return
        if entry.stage == READY:
            self.tend(copy)
            if copy.entry.record.pair != record.pair:
                return  # The next round begins with the new pair.
        self.keep_disk(copy, disks)
        self.keep_link(copy, link)
        if entry.stage == NEW and record.owner == self.name:
            self.skip_first_sync(copy)

    def tend(self, copy: LocalCopy) -> None:
        """Bring the record up to date, and give up what a killed process has left."""
        with suppress(PoolSilent), copy.turn(TURN_SECONDS):
            custody.tend(copy)
            copy.give_up()
            moving.carry_out(copy)

    def has_lost(self, copy: LocalCopy) -> bool:
        """Whether this node is primary, although its peer has gone on without it, as when a migration loses its link.

        That migration could only fail at its switch, when the source has given the VM up. So it must fail now.
        """

        def is_out(entry: Entry | None) -> bool:
            state, record = drbd.state(copy.number), (entry or copy.entry).record
            passed = state.peer_primary if state.connected else self.name not in record.current
            return state.primary and passed and self.name not in (record.owner, record.beside)

        return is_out(copy.entry) and is_out(table.reread(copy.entry))

    def abandon(self, copy: LocalCopy) -> None:
        """End the use of a copy that will never be allowed to write, so that it can catch up.

        A process can't end while its requests are frozen. They are only let go once it has been killed, because DRBD
        reports a write as done that has reached this disk alone.
        """
        with copy.turn(TURN_SECONDS):
            if not self.has_lost(copy):
                return
            copy.drop()
            copy.hide()
            users = openers().get(copy.device, set())
            for process in users:
                with suppress(ProcessLookupError):
                    os.kill(process, signal.SIGKILL)
            if users:
                say(f"{copy.entry.path}: {copy.entry.record.owner} has it now, so what used it here was killed.")
            try:
                copy.demote()
            except CommandFailed:
                if drbd.state(copy.number).frozen:
                    copy.disconnect()
                    drbd.fail_requests(copy.number)

    def keep_disk(self, copy: LocalCopy, disks: Disks) -> None:
        """Make sure that the copy exists, is large enough, and is attached."""
        entry, state = copy.entry, drbd.state(copy.number)
        made = entry.made[self.name]
        if state.disk != drbd.DISKLESS and made:
            if made < entry.reserved:
                disks.grow(copy)
                self.note_size(copy, made)
            return
        if not state.primary and state != drbd.State():
            # A secondary without its disk is of no use, and would let a stale peer call itself up to date.
            drbd.down(copy.number)
        if not self.is_due((entry.identity, made), FIRST_ATTACH_SECONDS):
            return
        if made and not disks.has(copy):
            self.note_loss(copy)
        alone = entry.record.current == (self.name,) or state.peer_disk == rules.OUTDATED
        if not copy.entry.made[self.name]:
            disks.make(copy)
            self.note_size(copy, 0)
        elif state.primary and not state.connected and not alone:
            return  # Only the peer can tell what the disk has missed.
        drbd.attach(copy.number, *disks.activate(copy))
        pause = self._pauses.get(entry.identity, FIRST_ATTACH_SECONDS)
        self._again[entry.identity, copy.entry.made[self.name]] = time.monotonic() + pause
        self._pauses[entry.identity] = min(2 * pause, LAST_ATTACH_SECONDS)

    def note_size(self, copy: LocalCopy, before: int) -> None:
        """Note that the copy has the size that its entry had asked for, unless it must be made anew meanwhile."""
        made = {self.name: copy.entry.reserved}
        copy.entry = table.change(
            copy.entry, lambda now: replace(now, made=now.made | made) if now.made.get(self.name) == before else None
        )

    def note_loss(self, copy: LocalCopy) -> None:
        """Note that the copy is gone, such as with a disk that was replaced."""

        def lost(now: Entry) -> Entry:
            record = now.record if now.stage == NEW else rules.emptied(now.record, self.name)
            return replace(now, record=record, made=now.made | {self.name: 0})

        say(f"{copy.entry.path}: this node has lost its copy, and makes a new one.", problem=True)
        copy.entry = table.change(copy.entry, lost)

    def keep_link(self, copy: LocalCopy, link: drbd.Link | None) -> None:
        """Make sure that the copy is connected to its peer, or looks for it."""
        record, state = copy.entry.record, drbd.state(copy.number)
        wanted = self.link_of(copy)
        if state.connection != drbd.STANDALONE and link and replace(link, two_primaries=False) == wanted:
            if link.two_primaries and not record.beside and not (state.primary and state.peer_primary):
                drbd.allow_two_primaries(link, False)
        elif link or (wanted and self.is_due((copy.entry.identity, wanted), RECONNECT_SECONDS)):
            self.reconnect(copy)

    def reconnect(self, copy: LocalCopy) -> None:
        """Connect a copy to the peer that its record has now. A change of the pair must not come between the two."""
        with copy.turn(TURN_SECONDS):
            entry = table.reread(copy.entry)
            if entry is None or entry.record.pair != copy.entry.record.pair or not entry.made[self.name]:
                return
            copy.disconnect()
            # A primary without a disk only accepts the data that it had before.
            state, wanted = drbd.state(copy.number), self.link_of(copy)
            if wanted and (state.disk != drbd.DISKLESS or state.primary):
                drbd.connect(copy.number, wanted, entry.secret)

    def link_of(self, copy: LocalCopy) -> drbd.Link | None:
        """Return the connection that a copy needs; None if its peer has left the cluster."""
        ends = [copy.peers.get(node) for node in (self.name, copy.entry.record.other(self.name))]
        own, peer = (address and drbd.endpoint(address, copy.number) for address in ends)
        return drbd.Link(own, peer) if own and peer else None

    def skip_first_sync(self, copy: LocalCopy) -> None:
        """Make a new volume ready. Both copies read as zeros, so nothing needs to be copied."""
        state = drbd.state(copy.number)
        if (state.connection, state.disk, state.peer_disk) == (drbd.CONNECTED, drbd.INCONSISTENT, drbd.INCONSISTENT):
            drbd.setup("new-current-uuid", copy.number, "--clear-bitmap=yes")
            state = drbd.state(copy.number)
        if state.disk == state.peer_disk == rules.UP_TO_DATE:
            table.change(copy.entry, lambda now: replace(now, stage=READY))

    def leave(self, copy: LocalCopy, disks: Disks) -> None:
        """Stop a copy that is no longer wanted here, and delete it unless it may still be of use."""

        def is_unwanted(entry: Entry | None) -> bool:
            kept = () if entry is None or entry.stage == REMOVED else (*entry.record.pair, entry.record.former)
            return entry is not None and self.name not in kept

        def forget(contents: Contents) -> None:
            now = contents.entries.get(copy.number)
            if now and now.identity == copy.entry.identity and is_unwanted(now):
                made = {node: size for node, size in now.made.items() if node != self.name}
                contents.put(replace(now, made=made))
                if not made:
                    del contents.entries[copy.number]

        if copy.number in drbd.states():
            with copy.turn(TURN_SECONDS):
                drbd.down(copy.number)
                copy.drop()
                copy.hide()
        if is_unwanted(copy.entry):
            handler.forget_split_brains([copy.number])
            disks.delete(copy)
            table.amend(forget)


def stop_secondaries() -> None:
    """Before the node shuts down, leave all peers in order. Their writes would otherwise wait for a timeout."""
    for number, state in drbd.states().items():
        if not state.primary:
            with suppress(ResourceError):
                drbd.down(number)
