# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a guest on each pool outside Ceph, one after the other. Its disk stays until the nodes tidy up.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import partial

from ...base.resource import Object
from ...engines.libvirt.cpu import failing_moves
from .disks import Disk, pool_guest, reach
from .guests import Guests, Place
from .migration import broken_paths, move_guest, tour
from .results import HELD, failures, skipped
from .snapshots import timed

CHECK = "pool_guests"


def try_guest(guests: Guests, name: str, disk: Disk, earlier: Sequence[Object]) -> str:
    """Let a guest write, and migrate it once if it can. Return the figures."""
    guests.prepare([place := Place(name, disk["node"])], disks=False)
    guests.start([place])
    agent = guests.agent(name)
    others = [node for node in tour(reach(guests.plan, disk), agent.node) if node != agent.node]
    for to in others if guests.plan["ha"] else ():
        if (agent.node, to) not in broken_paths(earlier) and not failing_moves({name: (agent.node, to)}):
            return f"from {agent.node} to {to} in {move_guest(guests, agent, to)}"
    return f"{agent.records().last} records on {agent.node}, from where it can't migrate"


def check_pools(guests: Guests, earlier: Sequence[Object]) -> Iterator[Object]:
    """Yield the result of each pool, unless it has failed already when its guest's disk was made."""
    for pool in guests.plan["pools"]:
        if disk := guests.disk(name := pool_guest(guests.plan, pool)):
            yield timed(CHECK, partial(try_guest, guests, name, disk, earlier), pool)
            guests.remove([name])
        elif not any(one["subject"] == pool for one in failures(earlier, CHECK)):
            yield skipped(CHECK, pool, "node_unusable", "Too few of its nodes take a guest now.")


def movable(plan: Object, earlier: Sequence[Object]) -> dict[str, Place]:
    """Return the guests that lose power beside the main one, by pool: all that have held, and can fail over. Pure."""
    node, found = plan["cut_power"], {}
    for pool in (one["subject"] for one in earlier if one["check"] == CHECK and one["state"] == HELD):
        name = pool_guest(plan, pool)
        if pool != plan["main_pool"] and (plan["pools"][pool]["shared"] or node in plan["disks"][name]["pair"]):
            found[pool] = Place(name, node)
    return found
