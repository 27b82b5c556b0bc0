# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""In which order a node changes the record of a mirrored volume and its role in DRBD. rules.py has the rules.

On one node, the operations on a volume must exclude each other. Only `fence_peer` must not wait for the others,
because a promotion calls it.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from enum import Enum, auto
from typing import Protocol

from ....base.resource import ResourceError
from ...store.interface import StoreSilent
from . import rules
from .rules import Record, View


class Copy(Protocol):
    """This node's copy of one volume."""

    def change(self, rule: Callable[[Record], Record | None]) -> object:
        """Read the record, call `rule`, and write what it returns; if anybody has written meanwhile, begin again."""

    def view(self) -> View:
        """Ask DRBD, anew at each call."""

    def promote(self) -> None:
        """Make it primary, never by force. Raise ResourceError."""

    def demote(self) -> None:
        """Make it secondary. Raise ResourceError while it is open."""

    def disconnect(self) -> None:
        """End the connection as if the link had failed. Nothing connects again before this operation has ended."""


class Verdict(Enum):
    """What the fence-peer handler does next."""

    GRANTED = auto()  # exit with 4: the peer is outdated
    REFUSED = auto()  # exit with 1: the writes stay frozen until the peer is back, and a promotion fails
    UNDECIDED = auto()  # ask again in a moment


def acquire(copy: Copy, *, incoming: bool = False, take_over: bool = False) -> None:
    """Make the copy writable.

    With `incoming`, the peer still has the VM. `take_over` is for the start of a VM, which is known to run nowhere
    else. Without it, a peer that may be waiting for its link keeps the volume.
    """
    was_primary = copy.view().primary
    if incoming:
        copy.change(lambda record: rules.joined(record, copy.view()))
    else:
        copy.change(lambda record: rules.taken(record, copy.view(), take_over=take_over))
    try:
        copy.promote()
        copy.change(lambda record: rules.confirmed(record, copy.view()))
    except ResourceError:
        if not was_primary:
            with suppress(ResourceError):
                copy.demote()
        raise


def release(copy: Copy) -> None:
    """Give up a copy that nothing has open any more. If the store is silent, `tend` makes up for that."""
    before = copy.view()
    if before.primary:
        copy.demote()
        with suppress(StoreSilent):
            copy.change(lambda record: rules.released(record, before))


def tend(copy: Copy) -> None:
    """Bring the record up to date. Call it whenever DRBD's state has changed, and every few seconds."""
    copy.change(lambda record: rules.tended(record, copy.view()))


def move(copy: Copy, new: str) -> None:
    """Give up the peer's copy for one on the node `new`, which then makes it by itself."""

    def check(record: Record) -> None:
        rules.moved(record, copy.view(), new)

    copy.change(check)
    copy.disconnect()
    copy.change(lambda record: rules.moved(record, copy.view(), new))


def fence_peer(copy: Copy) -> Verdict:
    """Decide whether this node may write without its peer."""
    verdict = Verdict.REFUSED

    def claim(record: Record) -> Record | None:
        nonlocal verdict
        view = copy.view()
        if view.peer:
            verdict = Verdict.REFUSED  # The link is back, and DRBD no longer waits for an answer.
            return None
        if view.node == record.beside:
            verdict = Verdict.UNDECIDED  # The owner either claims the volume, or hands it over.
            return None
        verdict = Verdict.GRANTED
        return rules.claimed(record, view)

    try:
        copy.change(claim)
    except StoreSilent:
        return Verdict.REFUSED if copy.view().peer else Verdict.UNDECIDED
    except (rules.NotOwner, rules.StaleCopy):
        return Verdict.REFUSED
    return verdict
