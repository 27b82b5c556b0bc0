# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Looks after the VMs that wait for room, and after the rules. Two nodes do that, beside their own work."""

from __future__ import annotations

import time
from contextlib import suppress
from threading import Event
from xml.etree.ElementTree import ParseError

from ...base.resource import ResourceError
from ...cluster.ha import stored
from ...cluster.ha.settling import settle
from ...cluster.ha.table import Table
from ...engines.store.interface import Store
from .machine import Machine

# Seconds between two passes: after a change, while VMs wait, and otherwise. Pacemaker tells of no change.
CHANGED_SECONDS = 2.0
WAITING_SECONDS = 5.0
CALM_SECONDS = 30.0
# It rests for so many times as long as it has worked.
REST = 4


class Keeper:
    """It has a thread of its own, because it reads the whole table."""

    def __init__(self, machine: Machine) -> None:
        """Nothing is due until the service has read the table."""
        self.machine, self.changed = machine, Event()
        self.is_due, self.revision = False, -1
        self.table: Table | None = None
        self.passed, self.settled = -CALM_SECONDS, -1

    def notice(self, own: Table) -> None:
        """Take note of what the service has read."""
        self.is_due = own.active and self.machine.node in own.keepers()
        if own.revision != self.revision:
            self.revision = own.revision
            self.changed.set()

    def round(self, store: Store) -> None:
        """Make a pass, if it is time."""
        table = self.table = stored.read(store, self.table)
        is_new, waits = table.revision != self.settled, bool(table.waiting())
        pause = (0 if waits else CHANGED_SECONDS) if is_new else WAITING_SECONDS if waits else CALM_SECONDS
        if self.machine.clock() >= self.passed + pause:
            members = self.machine.members()
            stored.amend(store, lambda now: settle(now, members, self.machine.now()))
            self.passed, self.settled = self.machine.clock(), table.revision

    def serve(self) -> None:
        """Work for ever."""
        while True:
            self.changed.wait()
            self.changed.clear()
            with suppress(ResourceError, ParseError):
                if self.is_due:
                    with stored.opened() as store:
                        while self.is_due:
                            begin = time.monotonic()
                            self.round(store)
                            time.sleep(min(REST * (time.monotonic() - begin), CHANGED_SECONDS))
                            self.changed.wait(CHANGED_SECONDS)
                            self.changed.clear()
            if self.is_due:
                time.sleep(CHANGED_SECONDS)
                self.changed.set()
