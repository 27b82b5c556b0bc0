# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which cluster has a VM that moves between two. Each has one record of it, and only changes that conditionally.

The source's record decides: the target may run the VM once that says GIVEN, and the source until then. So neither
cluster ever asks the other before a failover. docs/design.md has the table of all stages.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
import time
from collections.abc import Callable
from contextlib import suppress
from dataclasses import asdict, dataclass, field, replace
from enum import StrEnum
from typing import cast

from ...base.formats import understood, versioned
from ...base.resource import Object, ResourceError
from ...engines.store.interface import Outdated, Store

TABLE = "cairn.relocations"
# Before the name of a VM. One that has come and goes again has both records.
OUT, IN = "out/", "in/"
STALE = "This ticket for {} is not that of its latest move; begin again with playbooks/vm/send.yml, without a ticket."


class Stage(StrEnum):
    """How far a move is."""

    # In the source.
    OFFERED = "offered"  # it is still the source's; a start there ends the move
    GIVEN = "given"  # it is the target's, which has all its data
    LEFT = "left"  # the target has confirmed that, so the old disks can go
    KEPT = "kept"  # the move has ended without it
    # In the target.
    ARRIVING = "arriving"  # its disks may be incomplete
    TAKEN = "taken"  # it may run, but Pacemaker may not know it yet
    ARRIVED = "arrived"
    DROPPED = "dropped"  # it has never run here, and never will on these disks


@dataclass(frozen=True)
class Move:
    """One attempt to move a VM, as one of the clusters knows it."""

    vm: str
    stage: str
    source: str  # the ID of that cluster
    number: int  # a later offer has a higher one
    origin: str  # the node that it leaves
    target: str = ""  # the node on which it arrives
    copy: str = ""  # names the volumes that the target has made for it
    details: Object = field(default_factory=dict)

    def is_of_offer(self, other: Move) -> bool:
        """Whether both are about the same offer."""
        return (self.vm, self.source, self.number) == (other.vm, other.source, other.number)

    def is_of_copy(self, other: Move) -> bool:
        """Whether both are about the same offer, and the same copy of the VM."""
        return self.is_of_offer(other) and self.copy == other.copy


def read(store: Store, key: str) -> Move | None:
    """Return a record."""
    found = store.read(TABLE, [key]).get(key)
    return Move(**understood("relocation", found, f"The record of the move {key}")) if found else None


def amend(store: Store, key: str, change: Callable[[Move | None], Move | None]) -> Move | None:
    """Replace a record with what `change` makes of it, unless somebody else was quicker. Return the new one."""
    while True:
        revision = store.revision(TABLE)
        before = read(store, key)
        after = change(before)
        with suppress(Outdated):
            if after is None and before is not None:
                store.put(TABLE, {}, [key], if_revision=revision)
            elif after is not None and after != before:
                store.put(TABLE, {key: json.dumps(versioned("relocation", asdict(after)))}, if_revision=revision)
            return after


def known(move: Move | None, ticket: Move) -> Move:
    """Return a record. Raise ResourceError unless it belongs to a ticket."""
    if move is None or not move.is_of_offer(ticket) or move.copy not in ("", ticket.copy):
        raise ResourceError(STALE.format(ticket.vm))
    return move


def summary(store: Store) -> dict[str, Object]:
    """Return the stage and the nodes of each VM that is on its way here, or has been given away."""
    found = {}
    # An arrival counts before the departure that it undoes.
    for key, one in sorted(store.read(TABLE).items(), reverse=True):
        # A dropped copy counts until its volumes are gone.
        if one["stage"] not in (Stage.OFFERED, Stage.KEPT, Stage.ARRIVED, Stage.DROPPED) or "volumes" in one["details"]:
            found[key.partition("/")[2]] = {name: one[name] for name in ("stage", "origin", "target")}
    return found


def refuse_start(store: Store, vm: str) -> str:
    """Return why a VM must not start in this cluster; empty if it may. A start would outdate its copy, so that ends."""
    arrival = read(store, IN + vm)
    if arrival and (arrival.stage == Stage.ARRIVING or (arrival.stage == Stage.DROPPED and arrival.details)):
        return f"{vm} has not arrived from the cluster of {arrival.origin}; finish or cancel its move"
    if (move := keep(store, vm)) and move.stage != Stage.KEPT:
        return f"{vm} has moved to the cluster of {move.target}; repeat the command that moved it, to finish"
    return ""


# -- the source


def offer(store: Store, new: Move) -> Move:
    """Begin a move. An earlier offer ends, but one that has been given stays, and is returned."""

    def change(now: Move | None) -> Move:
        if now and now.stage in (Stage.GIVEN, Stage.LEFT):
            return now
        return replace(new, number=max(time.time_ns() // 1000, now.number + 1 if now else 0))

    return amend(store, OUT + new.vm, change) or new


def keep(store: Store, vm: str, only: Move | None = None) -> Move | None:
    """End an offer, or `only` a certain one, unless the VM has been given. Return the record."""

    def change(now: Move | None) -> Move | None:
        ends = now and now.stage == Stage.OFFERED and (only is None or now.is_of_offer(only))
        return replace(now, stage=Stage.KEPT, details={}) if now and ends else now

    return amend(store, OUT + vm, change)


def give(store: Store, ticket: Move) -> bool:
    """Decide for the target, which has all of a guest that this node has given up. Return False if it is too late."""

    def change(now: Move | None) -> Move | None:
        if now is None or now.stage != Stage.OFFERED or not now.is_of_offer(ticket):
            return now
        return replace(ticket, stage=Stage.GIVEN, details={"variables": now.details["variables"]})

    move = amend(store, OUT + ticket.vm, change)
    return move is not None and move.is_of_copy(ticket) and move.stage in (Stage.GIVEN, Stage.LEFT)


def conclude(store: Store, ticket: Move) -> Move:
    """Take the target's last word: it has the VM (ARRIVED), or gives it back (DROPPED)."""

    def change(now: Move | None) -> Move:
        move = known(now, ticket)
        if ticket.stage == Stage.ARRIVED and move.stage in (Stage.GIVEN, Stage.LEFT):
            return replace(move, stage=Stage.LEFT)
        if ticket.stage == Stage.DROPPED and move.stage != Stage.LEFT:
            return replace(move, stage=Stage.KEPT, details={})
        raise ResourceError(STALE.format(ticket.vm))

    return amend(store, OUT + ticket.vm, change) or ticket


def forget(store: Store, vm: str) -> None:
    """Free the name of a VM that has left."""
    amend(store, OUT + vm, lambda now: None if now and now.stage == Stage.LEFT else now)


# -- the target


def check_offer(now: Move | None, ticket: Move) -> None:
    """Raise ResourceError unless an offer may replace the target's record."""
    if now and now.source == ticket.source and now.number >= ticket.number:
        raise ResourceError(STALE.format(ticket.vm))
    if now and (now.stage == Stage.TAKEN or (now.stage == Stage.ARRIVING and now.source != ticket.source)):
        raise ResourceError(f"{now.vm} is arriving from the cluster of {now.origin}; finish or cancel that move first.")


def expect(store: Store, new: Move) -> None:
    """Note a copy, before its volumes are made."""

    def change(now: Move | None) -> Move:
        check_offer(now, new)
        if now and now.stage != Stage.ARRIVED and now.details:
            raise ResourceError(f"Another run is receiving {new.vm}; wait for it.")
        return new

    amend(store, IN + new.vm, change)


def announce(store: Store, vm: str, copy: str, port: int) -> Move:
    """Note where the source can connect. That is possible once for each copy."""

    def change(now: Move | None) -> Move:
        if now is None or (now.stage, now.copy) != (Stage.ARRIVING, copy) or "port" in now.details:
            raise ResourceError(f"{vm} is not expected any more.")
        return replace(now, details=now.details | {"port": port})

    return cast("Move", amend(store, IN + vm, change))


def drop(store: Store, vm: str, ticket: Move | None = None) -> Move | None:
    """Give up a copy that has not been taken; with a `ticket`, only one of that offer or an earlier one."""

    def change(now: Move | None) -> Move | None:
        if now is None or now.stage != Stage.ARRIVING:
            return now
        ends = ticket is None or (now.source == ticket.source and now.number <= ticket.number)
        return replace(now, stage=Stage.DROPPED) if ends else now

    return amend(store, IN + vm, change)


def take(store: Store, ticket: Move) -> tuple[Move, bool]:
    """Accept a VM that has been GIVEN, unless its copy was dropped. Also return whether this call has done that."""
    stages: list[str] = []

    def change(now: Move | None) -> Move:
        if now is None or not now.is_of_copy(ticket):
            raise ResourceError(
                f"This cluster has no copy of {ticket.vm} for this ticket; use the inventory of {ticket.target}."
            )
        stages.append(now.stage)
        return replace(now, stage=Stage.TAKEN) if now.stage == Stage.ARRIVING else now

    return amend(store, IN + ticket.vm, change) or ticket, stages[-1] == Stage.ARRIVING


def close(store: Store, move: Move) -> Move:
    """Note that all is done for a copy that was taken or dropped."""
    done = replace(move, details={})
    if move.stage != Stage.DROPPED:
        done = replace(move, stage=Stage.ARRIVED, details={"declared": move.details["declared"]})
    amend(store, IN + move.vm, lambda now: done if now and now.is_of_copy(move) else now)
    return done
