# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes and running VMs as the planner sees them, and the failures that they survive. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass

from ansible_collections.cairn.hci.plugins.module_utils.balance.rooms import ApartLabel, NodeSize, Rooms


@dataclass(frozen=True)
class VmGroup:
    """Running VMs that stay together; usually a single one. `load` is the number of CPUs that they keep busy.

    They can start on the nodes `among`, or on all. They are not migrated to the nodes in `avoid`.
    """

    names: tuple[str, ...]
    node: str
    memory: int
    vcpus: int
    load: float = 0.0
    among: frozenset[str] | None = None
    avoid: frozenset[str] = frozenset()
    apart: tuple[ApartLabel, ...] = ()

    def runs_on(self, node: str) -> bool:
        """Whether the VMs can start on a node."""
        return self.among is None or node in self.among

    def may_stay_down(self, lost: frozenset[str]) -> bool:
        """Whether rules may keep the VMs from restarting after the loss of these nodes."""
        limited = self.among is not None and self.among <= lost
        return self.node in lost and (limited or any(label.strict for label in self.apart))


def domains_to_survive(nodes: Sequence[NodeSize]) -> dict[str, frozenset[str]]:
    """Return the failure domains of several nodes whose loss ha_survive covers, with these nodes."""
    counts = Counter(node.domain for node in nodes if node.fails_with_domain)
    return {one: frozenset(node.name for node in nodes if node.domain == one) for one in counts if counts[one] > 1}


def failures(nodes: Sequence[NodeSize], groups: Sequence[VmGroup]) -> list[frozenset[str]]:
    """Return the losses to prepare for: each node, and each failure domain without which there is enough memory.

    No plan can make up for missing memory, and trying is slow. Like preflight, ha_survive needs none for VMs that their
    rules keep down.
    """
    found, needed = [frozenset([node.name]) for node in nodes], sum(group.memory for group in groups)
    covered = domains_to_survive(nodes)
    for domain, count in Counter(node.domain for node in nodes).items():
        down = sum(group.memory for group in groups if group.may_stay_down(covered[domain])) if domain in covered else 0
        if count > 1 and needed - down <= sum(node.memory for node in nodes if node.domain != domain):
            found.append(frozenset(node.name for node in nodes if node.domain == domain))
    return found


class Failover:
    """Restarts the VMs of lost nodes: the largest first, each on the node with the most free memory.

    Running VMs don't make way, so a cluster that is filled evenly may have no room for a large one. Pacemaker works
    much like this, but may differ where room is tight.
    """

    def __init__(self, nodes: Sequence[NodeSize], groups: Sequence[VmGroup], at: Sequence[str]) -> None:
        """`at` has the node of each group."""
        self.nodes = {node.name: node for node in nodes}
        self.on: dict[str, list[VmGroup]] = {name: [] for name in self.nodes}
        self.taken: dict[tuple[str, str], str] = {}
        for group, node in zip(groups, at, strict=True):
            self.on[node].append(group)
            for label in group.apart:
                self.taken[label.place(self.nodes[node])] = node
        self.domains = {node.name: node.domain for node in nodes}
        self.free = sorted(
            (node.name, node.memory - sum(one.memory for one in on), node.vcpus - sum(one.vcpus for one in on))
            for node, on in zip(nodes, self.on.values(), strict=True)
        )

    def stranded(self, lost: frozenset[str]) -> int:
        """Return the number of VMs for which the other nodes have no room."""
        rooms = Rooms([entry for entry in self.free if entry[0] not in lost], self.domains, spread=True)
        rooms.taken = {place for place, node in self.taken.items() if node not in lost}
        groups = [group for node in sorted(lost) for group in self.on[node]]
        groups.sort(key=lambda group: (-group.memory, -group.vcpus))
        return sum(len(one.names) for one in groups if not rooms.take(one.memory, one.vcpus, one.among, one.apart))

    def is_ample(self, lost: frozenset[str]) -> bool:
        """Whether the VMs of lost nodes would find room in any order, even if each were as large as the largest."""
        groups = [group for node in lost for group in self.on[node]]
        strict = [label for group in groups for label in group.apart if label.strict]
        # These VMs would close nodes to each other.
        if len(set(strict)) < len(strict):
            return False
        memory, vcpus = max([1, *(one.memory for one in groups)]), max([1, *(one.vcpus for one in groups)])
        free = (entry for entry in self.free if entry[0] not in lost)
        slots = {name: max(min(left // memory, cpus // vcpus), 0) for name, left, cpus in free}

        def admits(name: str, group: VmGroup) -> bool:
            places = (label.place(self.nodes[name]) for label in group.apart)
            return group.runs_on(name) and all(self.taken[place] in lost for place in places if place in self.taken)

        return all(sum(slots[name] for name in slots if admits(name, group)) >= len(groups) for group in groups)
