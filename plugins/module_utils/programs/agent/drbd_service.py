# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""cairn-mirrored.service, which looks after this node's copies of mirrored volumes.

cairn-mirrored serve  Make the copies follow the store, and answer DRBD when it has lost a peer.
cairn-mirrored leave  Disconnect them in order if the node is shutting down.
cairn-mirrored down   Take them all down, when the node is erased. Their data stays.

While it is stopped, the volumes go on working; but one that loses its peer then waits for the service.
"""

from __future__ import annotations

import os
import sys
import time
import traceback
from collections.abc import Callable, Iterable
from contextlib import suppress
from threading import Event, Thread

from ...base import command, library
from ...base.basics import say
from ...base.resource import NotInstalled, Object, ResourceError
from ...cluster.ha.copies import follow_copies
from ...cluster.ha.orders import retry_starts
from ...engines.pools.drbd import disks, drbd, handler, pairing, table
from ...engines.pools.drbd.node import SWEEP_SECONDS, Node, stop_secondaries
from ...engines.pools.drbd.pool import KIND
from ...engines.pools.storage import declared

# Between two looks for a waiting handler, and for a change; between two rounds while something is left to do.
HANDLER_SECONDS = 0.1
LOOK_SECONDS = 0.5
BUSY_SECONDS = 3.0
# Between two looks at the table of the VMs while no record changes, and after a failure.
CONSTRAINTS_SECONDS = 60.0
CONSTRAINTS_RETRY_SECONDS = 10.0
RETRY_SECONDS = 1.0


def pools() -> dict[str, Object]:
    """Return the settings of this node's mirrored pools."""
    return {name: settings for name, settings in declared().items() if settings["kind"] == KIND}


def repeat(work: Callable[[], None]) -> None:
    """Do something again and again. An error is logged when it is new."""
    said = ""
    while True:
        try:
            work()
            said = ""
        except ResourceError as error:
            if str(error) != said:
                say(error, problem=True)
            said = str(error)
            time.sleep(RETRY_SECONDS)


def beside(work: Callable[[], None]) -> None:
    """Repeat something in a thread. If that crashes, systemd starts all of the service again."""

    def run() -> None:
        try:
            repeat(work)
        finally:
            traceback.print_exc()
            os._exit(1)

    Thread(target=run, daemon=True).start()


def answer_handlers() -> None:
    """Guests wait for this, so it waits neither for LVM nor for Pacemaker."""
    if handler.waiting():
        handler.answer(pools())
        time.sleep(LOOK_SECONDS if handler.waiting() else 0)
    time.sleep(HANDLER_SECONDS)


class Service:
    """The rounds, and Pacemaker's constraints after them."""

    def __init__(self) -> None:
        """Touch nothing yet."""
        self.node, self.changed, self.followed = Node(), Event(), False
        self.noted: dict[str, object] = {}
        # The VMs that could not start here a moment ago, and now can.
        self.startable: set[str] = set()

    def follow_records(self) -> None:
        """Bring the table of the VMs up to date when a record has changed, or a copy has become usable."""
        self.changed.wait(CONSTRAINTS_SECONDS if self.followed else CONSTRAINTS_RETRY_SECONDS)
        self.changed.clear()
        self.followed = False
        with suppress(NotInstalled):
            follow_copies()
            if vms := set(self.startable):
                # Otherwise, a VM whose second node boots a few minutes late would stay off until its failures expire.
                retry_starts(vms, self.node.name)
                self.startable -= vms
        self.followed = True

    def follow_table(self) -> None:
        """Run a round whenever the table or DRBD has changed, for as long as the store answers."""
        seen: object = None
        due = 0.0
        with table.opened() as store:
            while library.is_current():
                now = store.revision(table.TABLE), drbd.states(), pools()
                if now == seen and time.monotonic() < due:
                    time.sleep(LOOK_SECONDS)
                    continue
                self.round()
                seen, due = now, time.monotonic() + (BUSY_SECONDS if self.node.is_busy else SWEEP_SECONDS)
                time.sleep(HANDLER_SECONDS)
        raise SystemExit(0)

    def round(self) -> None:
        """Take the next step for each copy, and note what Pacemaker must learn."""
        refused = self.node.refused
        try:
            self.note(self.node.round(pools()).entries.values())
        finally:
            if startable := refused - self.node.refused:
                self.startable |= startable
                self.changed.set()

    def note(self, entries: Iterable[table.Entry]) -> None:
        """Have the labels and the constraints follow, if this node's volumes or their nodes have changed."""
        own = [one for one in entries if one.made.get(self.node.name) and one.stage == table.READY]
        noted: dict[str, object] = {one.identity: (one.path, pairing.copies_of([one])) for one in own}
        if noted != self.noted:
            self.changed.set()
        for entry in own:
            if noted[entry.identity] != self.noted.get(entry.identity):
                disks.label(entry)
        self.noted = noted

    def run(self) -> None:
        """Serve until there is a newer library."""
        for folder in (handler.QUESTIONS, handler.SPLIT):
            folder.mkdir(parents=True, exist_ok=True)
        drbd.load(handler.PROGRAM)
        beside(answer_handlers)
        beside(self.follow_records)
        repeat(self.follow_table)


def main() -> int:
    """Entry point."""
    try:
        if sys.argv[1:] == ["serve"]:
            Service().run()
        elif sys.argv[1:] == ["down"]:
            for number in drbd.states():
                drbd.down(number)
        elif sys.argv[1:] != ["leave"]:
            say("Usage: cairn-mirrored serve | leave | down", problem=True)
            return 2
        elif command.run("systemctl", "is-system-running", expected=command.ANY).strip() == "stopping":
            stop_secondaries()
    except ResourceError as error:
        say(error, problem=True)
        return 1
    return 0
