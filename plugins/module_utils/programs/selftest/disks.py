# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which guests get a disk outside Ceph, and on which nodes. Pure.

Each is a copy of the image, which its node makes before any guest starts. In a cluster without Ceph, all guests need
one. Otherwise, only the guest of each pool does, and the others are clones in Ceph.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import TypedDict

from ...base.resource import Object

MAIN = "main"
NEED_MAIN = {"migration", "snapshots", "backup", "failover"}
NEED_ONE_PER_NODE = {"networks", "migration"}


class Disk(TypedDict):
    """The disk of a guest. `node` makes it, and the guest starts there."""

    pool: str
    node: str
    pair: list[str]  # in a mirrored pool, that node and the second one


def pool_guest(plan: Object, pool: str) -> str:
    """Return the guest that tries a pool."""
    return f"{plan['run']}-pool{sorted(plan['pools']).index(pool)}"


def node_guest(plan: Object, node: str, turn: int = 0) -> str:
    """Return the guest that tries a node. Without Ceph, it keeps its name and its disk for all turns."""
    return f"{plan['run']}-{0 if plan['main_pool'] else turn}n{plan['members'].index(node)}"


def disk_on(plan: Object, pool: str, node: str, second: str = "") -> Disk | None:
    """Return a disk on a node; None if its pool has no second one. By default, that is the next that takes guests."""
    nodes = plan["pools"][pool]["nodes"]
    if not plan["pools"][pool]["paired"]:
        return Disk(pool=pool, node=node, pair=[])
    others = [*nodes[nodes.index(node) + 1 :], *nodes[: nodes.index(node)]]
    others.sort(key=lambda other: (other != second, other not in plan["nodes"]))
    return Disk(pool=pool, node=node, pair=[node, others[0]]) if others else None


def disk_near(plan: Object, pool: str) -> Disk | None:
    """Return a disk on the speaker, if possible, with its second copy on the node whose power may be cut."""
    able = [node for node in plan["nodes"] if node in plan["pools"][pool]["nodes"]]
    node = plan["speaker"] if plan["speaker"] in able else next(iter(able), "")
    return disk_on(plan, pool, node, plan["cut_power"]) if node else None


def _wanted(plan: Object) -> Iterator[tuple[str, Disk | None]]:
    parts, main = set(plan["parts"]), plan["main_pool"]
    if "pools" in parts:
        yield from ((pool_guest(plan, pool), disk_near(plan, pool)) for pool in plan["pools"])
    if main and parts & NEED_MAIN:
        yield f"{plan['run']}-{MAIN}", disk_near(plan, main)
    for node in plan["nodes"] if main and parts & NEED_ONE_PER_NODE else ():
        own = [disk_on(plan, pool, node) for pool in (main, *plan["pools"]) if node in plan["pools"][pool]["nodes"]]
        yield node_guest(plan, node), next(filter(None, own), None)


def assign_disks(plan: Object) -> dict[str, Disk]:
    """Return the disk of each guest that needs one, and can have it."""
    return {guest: disk for guest, disk in _wanted(plan) if disk}


def reach(plan: Object, disk: Disk) -> list[str]:
    """Return the nodes to which a guest with this disk can migrate, and its own."""
    return [node for node in plan["nodes"] if node in (disk["pair"] or plan["pools"][disk["pool"]]["nodes"])]
