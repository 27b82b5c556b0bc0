# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The failures that a cluster should survive, and where its VMs would restart after one. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence

from .model import Needs, NodeSize, Size, VmGroup
from .rooms import Rooms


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

    def __init__(self, nodes: Iterable[NodeSize], groups: Sequence[VmGroup], at: Sequence[str] | None = None) -> None:
        """`at` has the node of each group, if that is not its own."""
        self.rooms = Rooms(sorted(nodes, key=lambda node: node.name))
        self.on: dict[str, list[VmGroup]] = {name: [] for name in self.rooms.nodes}
        for group, node in zip(groups, at or [group.node for group in groups], strict=True):
            self.on[node].append(group)
            self.rooms.take(group, node)

    def restarts(self, lost: frozenset[str]) -> Iterator[tuple[VmGroup, str | None]]:
        """Yield the VMs of lost nodes, each with its new node; None if the others have no room."""
        groups = [group for node in sorted(lost) for group in self.on[node]]
        groups.sort(key=lambda group: (-group.memory, -group.vcpus))
        return self.rooms.places(groups, lost)

    def stranded(self, lost: frozenset[str]) -> int:
        """Return the number of VMs for which the other nodes have no room."""
        return sum(len(group.names) for group, node in self.restarts(lost) if not node)

    def is_ample(self, lost: frozenset[str]) -> bool:
        """Whether the VMs of lost nodes would find room in any order, even if each were as large as the largest."""
        rooms, groups = self.rooms, [group for node in lost for group in self.on[node]]
        strict = [label for group in groups for label in group.apart if label.strict]
        # These VMs would close nodes to each other.
        if len(set(strict)) < len(strict):
            return False
        memory, vcpus = max([1, *(one.memory for one in groups)]), max([1, *(one.vcpus for one in groups)])
        others = (name for name in rooms.nodes if name not in lost)
        slots = {name: max(min(rooms.memory[name] // memory, rooms.vcpus[name] // vcpus), 0) for name in others}

        def admits(name: str, group: VmGroup) -> bool:
            places = (label.place(rooms.nodes[name]) for label in group.apart)
            return group.runs_on(name) and all(lost.issuperset(rooms.occupants.get(one, ())) for one in places)

        return all(sum(slots[name] for name in slots if admits(name, group)) >= len(groups) for group in groups)


class PairFailover:
    """The same for VMs with a pair of nodes, which can only restart on the second one."""

    def __init__(self, nodes: Iterable[NodeSize]) -> None:
        """Start without VMs."""
        self.rooms = Rooms(nodes)
        # Memory and vcpus by node, and then by the lost one.
        self.coming: dict[str, dict[str, tuple[int, float]]] = {name: {} for name in self.rooms.nodes}

    def take(self, group: Needs, first: str, seconds: Iterable[str]) -> None:
        """Take the room of VMs on their node, and for their failover."""
        self.rooms.take(group, first)
        for second in seconds:
            memory, vcpus = self.coming[second].get(first, (0, 0))
            self.coming[second][first] = memory + group.memory, vcpus + group.vcpus

    def left(self, node: str, lost: str) -> Size:
        """Return what a node would have left after the loss of another one. It is negative if room is missing."""
        memory, vcpus = self.coming[node].get(lost, (0, 0))
        return Size(self.rooms.memory[node] - memory, self.rooms.vcpus[node] - vcpus)
