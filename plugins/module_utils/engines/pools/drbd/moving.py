# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give the volumes of a VM another second node.

Any node can ask for it in the table. The service of the node that stays in the pair carries it out, because it must
end the old connection first. So a move that was asked for is completed for all volumes, whatever becomes of the caller.

Private to the collection.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Sequence
from dataclasses import replace

from ....base.command import wait
from ....base.resource import ResourceError
from ..pool import VolumeBusy
from . import custody, pairing, table
from .copy import LocalCopy
from .rules import CHOOSE, StaleCopy
from .table import Contents, Entry

# For so long, a node's service may take to do its part.
SERVICE_SECONDS = 120.0
PAUSE_SECONDS = 1.0


def volumes_of(contents: Contents, vm: str) -> list[Entry]:
    """Return the volumes of a VM in all mirrored pools. Pure."""
    pools = sorted({one.pool for one in contents.entries.values()})
    return [one for pool in pools for one in pairing.volumes_of(contents, pool, vm)]


def _exchange(entry: Entry, pair: Collection[str]) -> dict[str, str]:
    """Return the node that leaves, with the one that takes its place."""
    record = entry.record
    if len(kept := [node for node in record.pair if node in pair]) != 1:
        raise ResourceError(
            f"{entry.path} is on {' and '.join(record.pair)}; keep one of them, and move one copy at a time."
        )
    old = record.other(kept[0])
    if kept[0] not in record.current:
        raise StaleCopy(
            f"{entry.path} has no current copy on {kept[0]}, so it can't give up that on {old}; wait until {kept[0]} "
            f"has caught up. If {old} is lost for good, run {CHOOSE}."
        )
    if record.beside or (record.writing and record.owner == old):
        raise VolumeBusy(
            f"{entry.path} is or was last in use on {old}; migrate its VM to {kept[0]}, or start it there."
        )
    return {old: next(node for node in pair if node != kept[0])}


def ask(contents: Contents, vm: str, pair: Sequence[str]) -> None:
    """Ask for all volumes of a VM to get this pair, and reserve their room. Raise ResourceError. Pure."""
    for entry in volumes_of(contents, vm):
        contents.put(replace(entry, successor={}, refused=""))
    volumes = [one for one in volumes_of(contents, vm) if set(one.record.pair) != set(pair)]
    exchanges, needs = [_exchange(one, pair) for one in volumes], Counter[tuple[str, str]]()
    for entry, exchange in zip(volumes, exchanges, strict=True):
        pairing.check_sectors(contents, entry.pool, pair, vm)
        for node in set(exchange.values()) - entry.made.keys():
            needs[entry.pool, node] += table.cost(entry.reserved)
    for (pool, node), need in needs.items():
        pairing.check_room(contents, pool, [node], need, f"A copy of {vm}")
    for entry, exchange in zip(volumes, exchanges, strict=True):
        contents.put(replace(entry, successor=exchange))


def _conclude(contents: Contents, vm: str, pair: Sequence[str]) -> list[str]:
    """Withdraw what has not been carried out, and return why it hasn't."""
    reasons = []
    for entry in volumes_of(contents, vm):
        contents.put(replace(entry, successor={}, refused=""))
        if set(entry.record.pair) != set(pair):
            kept = " and ".join(node for node in entry.record.pair if node in pair)
            silent = (
                f"{entry.path} was not moved, because {kept} has not begun; see 'journalctl -u cairn-mirrored' there."
            )
            reasons.append(entry.refused or silent)
    return reasons


def begin(vm: str, pair: Sequence[str]) -> None:
    """Change the pair of a VM. The new node then makes its copies by itself."""

    def is_answered() -> bool:
        return not any(one.successor for one in volumes_of(table.read(), vm))

    with table.opened():
        table.amend(lambda contents: ask(contents, vm, pair))
        wait(is_answered, SERVICE_SECONDS, pause=PAUSE_SECONDS)
        if reasons := table.amend(lambda contents: _conclude(contents, vm, pair)):
            raise ResourceError("\n".join(reasons))


def is_asked(copy: LocalCopy) -> bool:
    """Whether this node is to give up its peer."""
    return copy.entry.record.other(copy.node) in copy.entry.successor


def carry_out(copy: LocalCopy) -> None:
    """Give up the peer for its successor, or note why that must not be done. Call it in the copy's `turn`."""
    if not is_asked(copy):
        return
    asked = copy.entry.successor
    try:
        custody.move(copy, asked[copy.entry.record.other(copy.node)])
    except (StaleCopy, VolumeBusy) as error:
        refused = str(error)
        copy.entry = table.change(
            copy.entry, lambda now: replace(now, successor={}, refused=refused) if now.successor == asked else None
        )
