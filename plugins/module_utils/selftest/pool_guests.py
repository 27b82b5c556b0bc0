# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs a guest on each pool outside Ceph, one after the other. Its disk stays until the nodes tidy up.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import partial

from ansible_collections.cairn.hci.plugins.module_utils.libvirt.cpu import failing_moves
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object
from ansible_collections.cairn.hci.plugins.module_utils.selftest.guests import Guests, Place
from ansible_collections.cairn.hci.plugins.module_utils.selftest.migration import broken_paths, move_guest, tour
from ansible_collections.cairn.hci.plugins.module_utils.selftest.results import HELD, skipped
from ansible_collections.cairn.hci.plugins.module_utils.selftest.snapshots import timed

CHECK = "pool_guests"


def assign_disks(plan: Object) -> dict[str, dict[str, str]]:
    """Return the guests whose disks each node makes, by pool. The speaker comes first, as it has the image. Pure."""
    found: dict[str, dict[str, str]] = {}
    for number, (pool, one) in enumerate(plan["pools"].items()):
        if able := [node for node in plan["nodes"] if node in one["nodes"]]:
            maker = next((node for node in (plan["speaker"], *found) if node in able), able[0])
            found.setdefault(maker, {})[pool] = f"{plan['run']}-pool{number}"
    return found


def places(plan: Object) -> list[Place]:
    """Return the guests that have got their disks, each on the node that has made it. Pure."""
    found = [Place(name, node, pool=pool) for node, own in plan["disks"].items() for pool, name in own.items()]
    return [one for one in found if one.pool in plan.get("filled", ())]


def try_guest(guests: Guests, place: Place, earlier: Sequence[Object]) -> str:
    """Let a guest write, and migrate it once if it can. Return the figures."""
    plan = guests.plan
    guests.prepare([place], disks=False)
    guests.start([place])
    agent = guests.agent(place.name)
    others = [node for node in tour(plan["nodes"], agent.node) if node != agent.node]
    for to in [node for node in others if node in plan["pools"][place.pool]["nodes"]] if plan["ha"] else ():
        if (agent.node, to) not in broken_paths(earlier) and not failing_moves({place.name: (agent.node, to)}):
            return f"from {agent.node} to {to} in {move_guest(guests, agent, to)}"
    return f"{agent.records().last} records on {agent.node}, from where it can't migrate"


def check_pools(guests: Guests, earlier: Sequence[Object]) -> Iterator[Object]:
    """Yield the result of each pool."""
    assigned = {pool for own in guests.plan["disks"].values() for pool in own}
    for pool in sorted(guests.plan["pools"].keys() - assigned):
        yield skipped(CHECK, pool, "node_unusable", "None of its nodes takes a guest now.")
    for place in places(guests.plan):
        yield timed(CHECK, partial(try_guest, guests, place, earlier), place.pool)
        guests.remove([place.name])


def movable(plan: Object, earlier: Sequence[Object]) -> list[Place]:
    """Return the guests that take part in the power cut, on its node: those that have held on a shared pool. Pure."""
    good = {one["subject"] for one in earlier if one["check"] == CHECK and one["state"] == HELD}
    found = [one for one in places(plan) if one.pool in good and plan["pools"][one.pool]["shared"]]
    return [one._replace(node=plan["cut_power"]) for one in found]
