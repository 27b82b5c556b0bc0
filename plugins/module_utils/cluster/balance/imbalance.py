# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How unevenly the nodes are used, and what a migration would change. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from math import sqrt

from ..capacity.model import NodeSize, VmGroup


class Usage:
    """The percentage of one thing, such as memory, that is in use in each place: a node or a failure domain."""

    def __init__(self, places: dict[str, str], sizes: Mapping[str, float]) -> None:
        """`places` has the place of each node, and `sizes` what each node has. Nothing is in use yet."""
        self.places = places
        totals = dict.fromkeys(places.values(), 0.0)
        for node, size in sizes.items():
            totals[places[node]] += size
        self.percent_of_one = {place: 100 / total if total else 0.0 for place, total in totals.items()}
        self.used = dict.fromkeys(totals, 0.0)
        self.mean = self.variance = 0.0

    def add(self, node: str, amount: float) -> None:
        """Use more on a node; call `update` afterwards."""
        place = self.places[node]
        self.used[place] += amount * self.percent_of_one[place]

    def update(self) -> None:
        """Compute mean and variance."""
        mean = self.mean = sum(self.used.values()) / len(self.used)
        self.variance = sum([(one - mean) ** 2 for one in self.used.values()]) / len(self.used)

    def adding(self, node: str, amount: float) -> float:
        """Return what the standard deviation would be if a node used this much more."""
        place, count = self.places[node], len(self.used)
        more = amount * self.percent_of_one[place]
        return sqrt(abs(self.variance + more * (2 * (self.used[place] - self.mean) + more - more / count) / count))

    def slopes(self, amount: float) -> list[float]:
        """Return for each node how fast the standard deviation grows if it uses this much more."""
        factor = amount / (len(self.used) * sqrt(self.variance)) if self.variance else 0.0
        return [(self.used[place] - self.mean) * self.percent_of_one[place] * factor for place in self.places.values()]

    def parabola(self, source: str, target: str) -> tuple[float, float, float]:
        """Return a, b and c such that the variance is a + bx + cx² after an amount x has moved between two nodes."""
        giver, taker, count = self.places[source], self.places[target], len(self.used)
        if giver == taker:
            return self.variance, 0.0, 0.0
        less, more = self.percent_of_one[giver], self.percent_of_one[taker]
        linear = (self.used[taker] - self.mean) * more - (self.used[giver] - self.mean) * less
        return self.variance, 2 * linear / count, (less**2 + more**2) / count - ((more - less) / count) ** 2

    def lowest(self, source: str, target: str, most: float) -> float:
        """Return the lowest standard deviation that moving up to this amount between two nodes can lead to."""
        a, b, c = self.parabola(source, target)
        amount = min(-b / (2 * c), most) if b < 0 < c else 0.0
        return sqrt(max(a + amount * (b + amount * c), 0.0))


class Imbalance:
    """The sum of four standard deviations, in percentage points.

    They are those of the nodes' memory, vcpus and load, and of the memory of the failure domains.
    """

    def __init__(self, nodes: Sequence[NodeSize], groups: Sequence[VmGroup]) -> None:
        """Start with the VMs where they are."""
        own = {node.name: node.name for node in nodes}
        domains = {node.name: node.domain for node in nodes}
        if len(set(domains.values())) == len(nodes):
            # Memory would count twice.
            domains = dict.fromkeys(own, "")
        memory = {node.name: node.memory for node in nodes}
        self.memory, self.domains = Usage(own, memory), Usage(domains, memory)
        self.vcpus = Usage(own, {node.name: node.vcpus for node in nodes})
        self.load = Usage(own, {node.name: node.cpus for node in nodes})
        self.parts = (self.memory, self.vcpus, self.load, self.domains)
        for node in nodes:
            self.load.add(node.name, node.load)
        for group in groups:
            self._add(group, group.node, 1)
        self.value = self._update()

    def _amounts(self, group: VmGroup) -> Iterator[tuple[Usage, float]]:
        return zip(self.parts, (group.memory, group.vcpus, group.load, group.memory), strict=True)

    def _add(self, group: VmGroup, node: str, sign: int) -> None:
        for part, amount in self._amounts(group):
            part.add(node, sign * amount)

    def _update(self) -> float:
        for part in self.parts:
            part.update()
        return sum(sqrt(part.variance) for part in self.parts)

    def percentages(self, node: str) -> dict[str, float]:
        """Return how much of each thing a node uses."""
        return {"memory": self.memory.used[node], "vcpus": self.vcpus.used[node], "load": self.load.used[node]}

    def move(self, group: VmGroup, source: str, target: str) -> None:
        """Move VMs from one node to another."""
        self._add(group, source, -1)
        self._add(group, target, 1)
        self.value = self._update()

    def add(self, group: VmGroup, node: str) -> None:
        """Start VMs on a node."""
        self._add(group, node, 1)
        self.value = self._update()

    def adding(self, group: VmGroup, node: str) -> float:
        """Return what the imbalance would be if VMs started on a node."""
        return sum(part.adding(node, amount) for part, amount in self._amounts(group))

    def ranking(self, memory: float, vcpus: float, load: float) -> list[str]:
        """Return the nodes, first the one that a VM of this size should leave most."""
        slopes = [part.slopes(amount) for part, amount in zip(self.parts, (memory, vcpus, load, memory), strict=True)]
        ranked = sorted(zip(map(sum, zip(*slopes, strict=True)), self.memory.places, strict=True), reverse=True)
        return [node for _slope, node in ranked]

    def gain_limit(self, source: str, target: str, largest: VmGroup) -> float:
        """Return what no migration between two nodes can beat, if no VMs exceed `largest` in anything."""
        return self.value - sum(part.lowest(source, target, amount) for part, amount in self._amounts(largest))

    def gains(self, source: str, target: str, sizes: list[tuple[float, float, float, int]]) -> list[float]:
        """Return the gain per migration for groups of VMs, each given as memory, vcpus, load and number of VMs.

        The planner spends most of its time here, so there is no loop over the parts.
        """
        (m0, m1, m2), (v0, v1, v2), (l0, l1, l2), (d0, d1, d2) = (part.parabola(source, target) for part in self.parts)
        now = self.value
        # Rounding errors can make a variance negative.
        return [
            (
                now
                - sqrt(abs(m0 + memory * (m1 + memory * m2)))
                - sqrt(abs(v0 + vcpus * (v1 + vcpus * v2)))
                - sqrt(abs(l0 + load * (l1 + load * l2)))
                - sqrt(abs(d0 + memory * (d1 + memory * d2)))
            )
            / count
            for memory, vcpus, load, count in sizes
        ]
