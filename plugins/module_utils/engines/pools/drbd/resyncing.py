# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Let a node fetch only a few volumes at a time. DRBD slows a resync down for its own guest, but for no other.

Only the node that fetches decides, so two nodes never wait for each other.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Mapping

from . import drbd

AT_ONCE = 3


def fetching() -> dict[int, int]:
    """Return the bytes that each copy of this node still has to fetch, also if it waits for its turn."""
    unsynced = drbd.unsynced()
    return {number: unsynced.get(number, 0) for number, state in drbd.states().items() if state.is_fetching}


def pace(links: Mapping[int, drbd.Link]) -> None:
    """Let the copies that lack least go first, so that a few changed blocks don't wait for a whole new disk."""
    lacking = fetching()
    waiting = sorted(lacking, key=lambda number: (lacking[number], number))[AT_ONCE:]
    for number, state in drbd.states().items():
        if state.paused != (number in waiting):
            drbd.setup("resume-sync" if state.paused else "pause-sync", number)
        # A connection lasts for as long as its nodes run, also through an upgrade.
        if state.connected and number in links and links[number].buffers < drbd.BUFFERS:
            drbd.raise_buffers(links[number])
