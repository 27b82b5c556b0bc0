# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether VMs fit, and where. Preflight, the console, balancing and the sleep of nodes all count this way. Pure.

Private to the collection.
"""

from __future__ import annotations

from bisect import bisect_left, insort
from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from math import inf
from typing import TypeVar

from .model import HasSize, Needs, NodeSize, VmGroup

Vms = TypeVar("Vms", bound=Needs)


class Rooms:
    """What nodes have left beside their VMs, and which places of vm_apart those occupy."""

    def __init__(self, nodes: Iterable[NodeSize], groups: Iterable[VmGroup] = ()) -> None:
        """Start with VMs on their nodes."""
        self.nodes = {node.name: node for node in nodes}
        self.memory = {name: node.memory for name, node in self.nodes.items()}
        self.vcpus = {name: node.vcpus for name, node in self.nodes.items()}
        # For each place of a label, the node of each group that is there.
        self.occupants = defaultdict[tuple[str, str], list[str]](list)
        for group in groups:
            self.take(group, group.node)

    def take(self, group: Needs, node: str) -> None:
        """Take what VMs need of a node, whether it has that or not."""
        self.memory[node] -= group.memory
        self.vcpus[node] -= group.vcpus
        for label in group.apart:
            self.occupants[label.place(self.nodes[node])].append(node)

    def give_back(self, group: Needs, node: str) -> None:
        """Undo that."""
        self.memory[node] += group.memory
        self.vcpus[node] += group.vcpus
        for label in group.apart:
            self.occupants[label.place(self.nodes[node])].remove(node)

    def left(self) -> list[NodeSize]:
        """Return the nodes, each with what it has left."""
        return [replace(node, memory=self.memory[name], vcpus=self.vcpus[name]) for name, node in self.nodes.items()]

    def holds(self, needed: HasSize, node: str) -> bool:
        """Whether a node has room for something more."""
        return needed.memory <= self.memory[node] and needed.vcpus <= self.vcpus[node]

    def rivals(self, group: VmGroup, node: str) -> int:
        """Return the most groups in any place of vm_apart that VMs would enter if they went to a node."""
        most, home = 0, self.nodes.get(group.node)
        for label in group.apart:
            place = label.place(self.nodes[node])
            if home is None or place != label.place(home):
                most = max(most, len(self.occupants[place]))
        return most

    def places(
        self, groups: Iterable[Vms], lost: frozenset[str] = frozenset(), *, spread: bool = True
    ) -> Iterator[tuple[Vms, str | None]]:
        """Yield each group with the node that it would get without the `lost` ones, if any. Nothing is taken.

        With `spread`, that is the one with the most free memory; otherwise where it fits most tightly. Of two with the
        same room, the first is chosen. Only strict labels count.
        """
        sign, entered = -1 if spread else 1, set[tuple[str, str]]()
        # In the order of their free memory, so that a VM is seldom compared with more than one.
        free = sorted(
            (sign * memory, sign * self.vcpus[name], number, name)
            for number, (name, memory) in enumerate(self.memory.items())
            if name not in lost
        )
        for group in groups:
            memory, vcpus, among, chosen = group.memory, group.vcpus, group.among, None
            edge = bisect_left(free, (-memory, inf) if spread else (memory,))
            for at in range(edge) if spread else range(edge, len(free)):
                free_memory, free_vcpus, number, name = free[at]
                if vcpus > sign * free_vcpus or (among is not None and name not in among):
                    continue
                if not group.apart or self._enter(group, name, lost, entered):
                    del free[at]
                    insort(free, (free_memory - sign * memory, free_vcpus - sign * vcpus, number, name))
                    chosen = name
                    break
            yield group, chosen

    def _enter(self, group: Needs, node: str, lost: frozenset[str], entered: set[tuple[str, str]]) -> bool:
        """Add the places of strict labels on a node to those `entered`, if all are free. Return whether they were."""
        places = [label.place(self.nodes[node]) for label in group.apart if label.strict]
        for place in places:
            if place in entered or not lost.issuperset(self.occupants.get(place, ())):
                return False
        entered.update(places)
        return True


def hardest_first(groups: Sequence[VmGroup], nodes: Iterable[NodeSize]) -> list[VmGroup]:
    """Return the VMs with the fewest of these nodes first, and then the largest."""
    there = frozenset(node.name for node in nodes)
    counts = {among: len(there if among is None else among & there) for among in {one.among for one in groups}}
    return sorted(groups, key=lambda one: (counts[one.among], -one.memory, -one.vcpus, one.names[0]))


def homeless(groups: Sequence[VmGroup], nodes: Sequence[NodeSize]) -> list[str]:
    """Return the VMs that don't fit on empty nodes, after the better of two ways to fill them."""
    order, rooms = hardest_first(groups, nodes), Rooms(nodes)
    answers = []
    for spread in (True, False):
        answers.append([name for one, node in rooms.places(order, spread=spread) if not node for name in one.names])
        if not answers[-1]:
            break
    return min(answers, key=len)
