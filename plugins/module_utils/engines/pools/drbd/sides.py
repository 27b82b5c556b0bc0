# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What one node knows about its copies: which of them need attention, and what a person needs to choose between two.

Private to the collection.
"""

from __future__ import annotations

import secrets
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass, replace

from ....base.command import CommandFailed, wait
from ....base.resource import ResourceError
from ..pool import Condition, Trouble
from . import drbd, handler, rules, table
from .copy import LocalCopy
from .disks import Disks
from .moving import SERVICE_SECONDS
from .rules import CONSISTENT, OUTDATED, UP_TO_DATE
from .table import Entry
from .verifying import is_calm

USABLE = (UP_TO_DATE, CONSISTENT, OUTDATED)


def trouble(entry: Entry, node: str, state: drbd.State, unsynced: int, *, split: bool) -> Trouble | None:
    """Return what is wrong with a volume, as a node of its pair sees it. Pure."""
    record, peer = entry.record, entry.record.other(node)
    in_sync = state.disk == state.peer_disk == UP_TO_DATE
    if not record.current and not (state.primary or state.peer_primary):
        return Trouble(entry.vm, Condition.LOST, "")
    if split:
        return Trouble(entry.vm, Condition.SPLIT, "")
    if in_sync:
        return Trouble(entry.vm, Condition.DIFFERENT, "", unsynced) if unsynced else None
    # Whether it is ahead would take a program to find out, and it nearly always is.
    alone = rules.View(entry.path, node, "", False, False, state.disk, state.peer_disk, ahead=True)
    if not (state.connected or state.primary) and state.disk != drbd.DISKLESS and rules.refusal(record, alone):
        return Trouble(entry.vm, Condition.STRANDED, node)
    behind = node if node not in record.current or (state.connected and state.disk != UP_TO_DATE) else peer
    if state.connected and {state.disk, state.peer_disk} == {UP_TO_DATE, drbd.INCONSISTENT}:
        return Trouble(entry.vm, Condition.RESYNC, node if state.disk != UP_TO_DATE else peer, unsynced)
    return Trouble(entry.vm, Condition.SINGLE, node if state.disk == drbd.DISKLESS else behind)


def troubles(entries: Iterable[Entry], node: str) -> list[Trouble]:
    """Return what is wrong with these volumes, of which this node has copies. Those in the trash don't count."""
    states, unsynced, split = drbd.states(), drbd.unsynced(), handler.split_brains()
    found = (
        trouble(one, node, states.get(one.number, drbd.State()), unsynced.get(one.number, 0), split=one.number in split)
        for one in entries
        if one.vm
    )
    return [one for one in found if one]


@dataclass(frozen=True)
class Side:
    """One copy of a volume."""

    volume: str
    current: bool  # by the record
    last_used: bool  # this node is the owner
    in_use: bool
    disk: str
    generation: str  # DRBD's current UUID
    changed: int  # the bytes that may differ from the other copy
    disputed: bool  # keeping this copy would discard the other, which is not just behind

    @property
    def usable(self) -> bool:
        """Whether it has the data of one moment."""
        return self.disk in USABLE


def side(copy: LocalCopy) -> Side:
    """Describe this node's copy. That of a former node is not attached, so its metadata is read."""
    entry, record, state = copy.entry, copy.entry.record, drbd.state(copy.number)
    disk, generation, unsynced = state.disk, "", drbd.unsynced().get(copy.number, 0)
    if copy.node == record.former and disk == drbd.DISKLESS:
        generation, disk = drbd.stored_generation(copy.number, Disks(entry.pool).activate(copy)[1])
    elif disk != drbd.DISKLESS:
        generation = drbd.generation(copy.number)
    if copy.node in record.pair:
        found = trouble(entry, copy.node, state, unsynced, split=copy.number in handler.split_brains())
        conflict = found is not None and found.condition in (Condition.SPLIT, Condition.DIFFERENT)
        disputed = conflict or bool(rules.refusal(record, copy.view()))
    else:
        disputed = True
    owned = record.owner == copy.node
    return Side(entry.path, copy.node in record.current, owned, state.primary, disk, generation, unsynced, disputed)


def _mend(copy: LocalCopy) -> None:
    """Send only the blocks that a comparison has marked. A primary does that after it has been without its peer."""
    copy.disconnect()
    # If they met again before DRBD has let it go on alone, neither would count as the newer one.
    if not wait(lambda: not drbd.state(copy.number).frozen, SERVICE_SECONDS):
        raise ResourceError(f"{copy.entry.path} was not mended on {copy.node}; see 'journalctl -u cairn-mirrored'.")


def keep(copy: LocalCopy) -> None:
    """Make this node's copy the only current one. The other node deletes its own, and makes a new one."""

    def choose(now: Entry) -> Entry:
        record = rules.chosen(now.record, copy.view())
        # With another secret, the old copy can't connect any more. DRBD might take it for the newer one.
        blank = {record.other(copy.node): 0}
        return replace(now, record=record, made=now.made | blank, secret=secrets.token_hex(24), successor={})

    with copy.turn():
        rules.chosen(copy.entry.record, copy.view())
        state = drbd.state(copy.number)
        if state.primary and is_calm(copy.entry, state):
            _mend(copy)
            return
        # A former node has no resource, and drbdsetup fails for that.
        if state.connection != drbd.STANDALONE:
            copy.disconnect()
        copy.entry = table.change(copy.entry, choose)
    handler.forget_split_brains([copy.number])
    if not wait(lambda: drbd.state(copy.number).disk in USABLE, SERVICE_SECONDS):
        raise ResourceError(f"{copy.entry.path} is not attached on {copy.node}; see 'journalctl -u cairn-mirrored'.")
    with copy.turn():
        # Nothing else makes DRBD trust a copy that was once known to be behind.
        if drbd.state(copy.number).disk == OUTDATED:
            drbd.setup("primary", copy.number, "--force=yes")
            with suppress(CommandFailed):  # udev may have it open; the service makes up for it.
                copy.demote()
