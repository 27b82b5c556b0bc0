# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Compare the two copies of each volume from time to time, to find what a disk or a network has silently changed.

DRBD marks the blocks that differ, and sides.py reports them. Nothing can tell which copy is right, so a person chooses.
It goes in parts, because a volume can't grow while DRBD compares it.

Private to the collection.
"""

from __future__ import annotations

import time
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace

from ....base.resource import Object
from . import drbd, table
from .rules import UP_TO_DATE
from .table import READY, Entry

DEFAULT_DAYS = 30
DAY_SECONDS = 86400
PART_BYTES = 1 << 30
SECTOR_BYTES = 512


def is_due(entry: Entry, settings: Object, now: float) -> bool:
    """Whether a volume of a VM has not been compared for as long as its pool allows. Pure."""
    days = settings.get("verify_days", DEFAULT_DAYS)
    return bool(days and entry.stage == READY and entry.vm and now - entry.verified >= days * DAY_SECONDS)


def is_calm(entry: Entry, state: drbd.State) -> bool:
    """Whether both copies are current and connected, and neither grows nor moves. Pure."""
    whole = entry.record.is_whole and state.disk == state.peer_disk == UP_TO_DATE
    return whole and entry.reserved == entry.size and not (entry.record.beside or entry.successor)


@dataclass
class Progress:
    """How far the comparison of a volume has come."""

    done: int = 0
    asked: int = 0  # the end of the part that DRBD is working on


class Verifier:
    """Compares the volumes that this node owns, one at a time. A restart of the service begins that one anew."""

    def __init__(self, node: str) -> None:
        """Touch nothing yet."""
        self.node = node
        self.progress: dict[str, Progress] = {}

    def step(self, entries: Iterable[Entry], pools: Mapping[str, Object]) -> None:
        """Note the part that has ended, and begin the next. Call it whenever a state of DRBD has changed."""
        states, now = drbd.states(), time.time()
        own = [one for one in entries if one.record.owner == self.node and one.pool in pools]
        due = [one for one in own if is_due(one, pools[one.pool], now)]
        self.progress = {one.identity: self.progress.get(one.identity, Progress()) for one in due}
        calm = [one for one in due if is_calm(one, states.get(one.number, drbd.State()))]
        for entry in due:
            if entry not in calm:  # Its part may have been cut short.
                self.progress[entry.identity].asked = self.progress[entry.identity].done
        # A resync is more urgent, and a peer may be comparing one of its own volumes with this node.
        if calm and all(state.connection == drbd.CONNECTED for state in states.values() if state.connected):
            self.go_on(min(calm, key=lambda one: (one.verified, one.number)))

    def go_on(self, entry: Entry) -> None:
        """Begin the next part of a volume, or note that there is none."""
        progress = self.progress[entry.identity]
        progress.done = progress.asked
        if progress.done >= entry.size:
            table.change(entry, lambda now: replace(now, verified=time.time()))
            return
        end = min(entry.size, progress.done + PART_BYTES)
        drbd.setup("verify", entry.number, f"--start={progress.done // SECTOR_BYTES}", f"--stop={end // SECTOR_BYTES}")
        progress.asked = end
