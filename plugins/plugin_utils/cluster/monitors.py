# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which nodes have a monitor or are members of etcd, and which one acts for the cluster. Pure.

Private to the collection.
"""

from __future__ import annotations

from .inventory import Inventory, Machine, known
from .store import store_of
from .votes import indispensable, spread_votes


def is_remote(node: Machine) -> bool:
    """Whether the node is already a remote node; those have other packages than members."""
    return "pacemaker_remote.service" in (node.ha.get("services") or ())


def monitors(inventory: Inventory) -> list[str]:
    """The nodes with a monitor: ceph_monitors, or the existing ones and the first other nodes, up to three or five.

    If fewer than half of the nodes had a monitor, the larger part of a split network could lack a majority of them. So
    from five nodes on there are five. Of two nodes, only the first has one. If a removed node has left an even number,
    which tolerates no more failures than one less, another one goes, too.

    New ones go to the failure domains with the fewest. Existing ones only move if ha_survive requires it.

    Without Ceph, these nodes are the members of etcd.
    """
    if chosen := inventory.cluster("ceph_monitors"):
        return [name for name in chosen if name not in inventory.absent]
    reports = [store_of(node.facts) for node in inventory.nodes.values() if node.facts]
    there = {name for report in reports for name in (report.voter, *report.voters)}
    there |= {name for name, one in inventory.absent.items() if one["monitor"]}
    away = len(there & inventory.absent.keys())
    size = 5 if len(inventory.nodes) + away > 4 else 3 if len(inventory.nodes) + len(inventory.absent) > 2 else 1
    kept = len(there & inventory.nodes.keys())
    count = max(size - away, kept - (kept + away + 1) % 2)
    chosen = _place_monitors(inventory, [name for name in inventory.nodes if name in there], count)
    return [name for name in inventory.nodes if name in chosen]


def _place_monitors(inventory: Inventory, there: list[str], count: int) -> list[str]:
    """Choose `count` nodes, or three if only that keeps every failure domain from having a majority."""
    domains, voters = inventory.domains, known(inventory, "nodes")
    # Only full members of Pacemaker can fence at the storage.
    full = len(voters.keys() & inventory.nodes.keys()) >= max(inventory.cluster("ha_members_max") or 0, count)
    others = [name for name, node in inventory.nodes.items() if name in voters or not (full or is_remote(node))]
    order = list(dict.fromkeys([*there, *inventory.witnesses, *others]))
    usual = spread_votes(spread_votes(there[:count], order, count, domains), inventory.nodes, count, domains)
    if not inventory.across_domains:
        return usual
    if inventory.absent:
        # Their domains are unknown.
        odd = (len(there) + sum(one["monitor"] for one in inventory.absent.values())) % 2
        return there if odd else usual
    choices = (usual, spread_votes([], order, count, domains), spread_votes([], order, 3, domains))
    return next((one for one in choices if len(one) % 2 and not indispensable(one, domains)), usual)


def choose_speaker(inventory: Inventory, mons: list[str], new: list[str]) -> str:
    """The node that acts for the cluster.

    In check mode, a new monitor knows nothing. VMs get the machine type of its QEMU, which all nodes must have.
    """
    return min(
        mons,
        key=lambda name: (
            name in new,
            name in inventory.witnesses,
            (inventory.nodes[name].facts or {}).get("version", "13"),
        ),
    )
