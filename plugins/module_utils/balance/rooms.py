# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether VMs fit, and where. Preflight, the console, balancing and the sleep of nodes all count this way. Pure.

Private to the collection.
"""

from __future__ import annotations

from bisect import bisect_left, insort
from collections.abc import Container, Iterable, Mapping, Sequence
from dataclasses import dataclass
from math import inf


@dataclass(frozen=True)
class NodeSize:
    """A node that can take VMs. `memory` and `vcpus` are what it has for them.

    `load` is the number of its `cpus` that VMs outside the plan keep busy. `fails_with_domain` is ha_survive: domain.
    """

    name: str
    memory: int
    vcpus: int
    cpus: int
    domain: str
    load: float = 0.0
    fails_with_domain: bool = False


@dataclass(frozen=True)
class ApartLabel:
    """A label of vm_apart."""

    name: str
    by_domain: bool = False
    strict: bool = False

    def at(self, node: str, domain: str) -> tuple[str, str]:
        """Return what a VM on a node in this failure domain occupies, so that no other VM with the label can."""
        return self.name, domain if self.by_domain else node

    def place(self, node: NodeSize) -> tuple[str, str]:
        """Return the same for a node that knows its domain."""
        return self.at(node.name, node.domain)


class Rooms:
    """Nodes in the order of their free memory, so that a VM is seldom compared with more than one."""

    def __init__(self, nodes: Iterable[tuple[str, int, float]], domains: Mapping[str, str], *, spread: bool) -> None:
        """Take name, free memory and free vcpus of each node. Of two with the same room, the first is chosen.

        With `spread`, a VM goes to the node with the most free memory; otherwise where it fits most tightly.
        """
        self.domains, self.sign = domains, -1 if spread else 1
        self.free = sorted(
            (self.sign * memory, self.sign * vcpus, number, name) for number, (name, memory, vcpus) in enumerate(nodes)
        )
        # The places of labels that VMs occupy.
        self.taken: set[tuple[str, str]] = set()

    def take(
        self, memory: int, vcpus: int, among: Container[str] | None, apart: Sequence[ApartLabel] = ()
    ) -> str | None:
        """Reserve room on one of the nodes `among`, or on any, where no strict label is broken. Return that node."""
        free, sign = self.free, self.sign
        if sign < 0:
            large_enough = range(bisect_left(free, (-memory, inf)))
        else:
            large_enough = range(bisect_left(free, (memory,)), len(free))
        for at in large_enough:
            free_memory, free_vcpus, number, name = free[at]
            if vcpus > sign * free_vcpus or (among is not None and name not in among):
                continue
            if apart:
                places = [label.at(name, self.domains.get(name, name)) for label in apart if label.strict]
                if not self.taken.isdisjoint(places):
                    continue
                self.taken.update(places)
            del free[at]
            insort(free, (free_memory - sign * memory, free_vcpus - sign * vcpus, number, name))
            return name
        return None
