# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evens out the VMs that have their disks on a pair of nodes. Pure.

Such a VM migrates only to its second node, and fails over only to that one. So each node must keep free what its
busiest partner would leave to it, and to get to a third node, a VM first needs a copy there.

A plan replaces at most one node of each VM, in up to three steps: it migrates to the node that it keeps, gets a copy
on the new one, and migrates there. As in planner.py, no step depends on that of another VM: a node only takes what it
could take if nothing left it.

Private to the collection.
"""

from __future__ import annotations

import random
from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from math import exp, inf, sqrt
from typing import Any, NamedTuple

from ..capacity.model import NodeSize, VmGroup
from ..capacity.rooms import Rooms
from .imbalance import Imbalance, Usage
from .planner import NOTICEABLE, TOLERANCE

# What it counts that the nodes keep more memory free than they would if each had its second copies spread evenly.
UNEVEN_PARTNERS = 0.25
# The points for a node that has no room for a failover, and for each percent that it lacks. They outweigh all else.
NO_ROOM, LACKING = 100, 10
# A copy takes as long as many migrations, and its VM has only one meanwhile. It must gain so many times as much.
COPY_PRICE = 4
# How often each possible step is tried on average, and the most tries in all.
TRIES, MOST_TRIES = 400, 80_000
# The loss that the search accepts at its start and at its end, in terms of the share of a node that a VM takes.
HOT, COLD = 0.3, 0.003


class Pair(NamedTuple):
    """The node that runs a VM, and the one with its second copy."""

    first: str
    second: str


class Space(NamedTuple):
    """The bytes of a node's mirrored pool."""

    size: int
    free: int


# By pool and node.
Spaces = Mapping[str, Mapping[str, Space]]


class MirroredPools:
    """What the nodes report of their mirrored pools: the `spaces`, and the bytes of each VM's `disks` by pool."""

    def __init__(self, reports: Mapping[str, Mapping[str, Any] | None], fixed: Iterable[str] = ()) -> None:
        """Take the fact `pools` of each node; one whose pool doesn't answer gets no copy. `fixed` VMs keep theirs."""
        self.fixed = frozenset(fixed)
        self.spaces: dict[str, dict[str, Space]] = {}
        self.disks = defaultdict[str, Counter[str]](Counter)
        volumes: dict[tuple[str, str], int] = {}
        for node, own in reports.items():
            for pool, report in (own or {}).items():
                if "pairs" in report:
                    self.spaces.setdefault(pool, {})[node] = Space(report["size"], report["free"])
                    volumes |= {(pool, name): size for name, size in report["volumes"].items()}
        for (pool, name), size in volumes.items():
            self.disks[name.rpartition(".")[0]][pool] += size

    def paired(self, group: VmGroup, second: str, able: Iterable[str]) -> PairedGroup:
        """Return VMs with their disks. The nodes that are `able` to run them and have their pools can get a copy."""
        disks = sum((self.disks[name] for name in group.names), Counter[str]())
        free = all(self.disks[name] and name not in self.fixed for name in group.names)
        nodes = frozenset(able if free else ()).intersection(*(self.spaces[pool] for pool in disks))
        return PairedGroup(group, second, tuple(sorted(disks.items())), nodes)


@dataclass(frozen=True)
class PairedGroup:
    """VMs with the node of their second copies, their bytes by pool, and the nodes that are `able` to get a copy."""

    group: VmGroup
    second: str
    disks: tuple[tuple[str, int], ...] = ()
    able: frozenset[str] = frozenset()

    @property
    def pair(self) -> Pair:
        """Both nodes."""
        return Pair(self.group.node, self.second)

    def way(self, pair: Pair) -> list[str]:
        """Return the nodes to which the VMs migrate, one after the other, to be on a pair."""
        kept = [] if self.group.node in pair or pair.first == self.second else [self.second]
        return kept + ([] if pair.first == self.group.node else [pair.first])


class PairImbalance(Imbalance):
    """The imbalance with three more parts: of the pools, of the memory that nodes keep free, and the excess of that.

    It also knows which nodes have no room for a failover.
    """

    def __init__(
        self, nodes: Sequence[NodeSize], groups: Sequence[VmGroup], paired: Sequence[PairedGroup], spaces: Spaces
    ) -> None:
        """`groups` are all VMs, also the `paired` ones."""
        self.nodes = {node.name: node for node in nodes}
        self.reserve = Usage({name: name for name in self.nodes}, {node.name: node.memory for node in nodes})
        self.pools: dict[str, Usage] = {}
        for pool, by_node in spaces.items():
            if own := {name: space for name, space in by_node.items() if name in self.nodes}:
                self.pools[pool] = Usage({name: name for name in own}, {name: one.size for name, one in own.items()})
                for name, space in own.items():
                    self.pools[pool].add(name, space.size - space.free)
        # The memory and the vcpus that each node would take over from each other one.
        self.takes = {name: (Counter[str](), defaultdict[str, float](int)) for name in self.nodes}
        self.most_vcpus = dict.fromkeys(self.nodes, 0.0)
        for one in paired:
            self._take_over(one.group, one.pair, 1)
        shared = sum(one.group.memory for one in paired if one.second in self.nodes) / max(len(nodes) - 1, 1)
        self.least_reserve = 100 * shared / max(1, *(node.memory for node in nodes))
        super().__init__(nodes, groups)

    def _take_over(self, group: VmGroup, pair: Pair, sign: int) -> None:
        if pair.second in self.takes:
            memory, vcpus = self.takes[pair.second]
            memory[pair.first] += sign * group.memory
            vcpus[pair.first] += sign * group.vcpus
            self.reserve.used[pair.second] = max(memory.values()) * self.reserve.percent_of_one[pair.second]
            self.most_vcpus[pair.second] = max(vcpus.values())

    def _update(self) -> float:
        value = super()._update()
        for part in (self.reserve, *self.pools.values()):
            part.update()
            value += sqrt(part.variance)
        return value + UNEVEN_PARTNERS * (self.reserve.mean * len(self.nodes) - self.least_reserve)

    def percentages(self, node: str) -> dict[str, float]:
        """Add the memory that a node must keep free, and the disk space of its fullest pool."""
        disk = {"disk": max((part.used.get(node, 0) for part in self.pools.values()), default=0)} if self.pools else {}
        return super().percentages(node) | {"reserve": self.reserve.used[node]} | disk

    def shift(self, one: PairedGroup, before: Pair, after: Pair) -> None:
        """Give VMs another pair, and leave `value` as it is."""
        if before.first != after.first:
            self._add(one.group, before.first, -1)
            self._add(one.group, after.first, 1)
        self._take_over(one.group, before, -1)
        self._take_over(one.group, after, 1)
        for pool, size in one.disks:
            for pair, sign in ((before, -1), (after, 1)):
                for node in pair:
                    if pool in self.pools and node in self.pools[pool].used:
                        self.pools[pool].add(node, sign * size)

    def lacking(self) -> list[float]:
        """Return the percent of memory or vcpus that a node would lack after the worst loss, for those that would."""
        memory, vcpus, reserve = self.memory.used, self.vcpus.used, self.reserve.used
        needs = (
            max(memory[name] + reserve[name], vcpus[name] + most * self.vcpus.percent_of_one[name])
            for name, most in self.most_vcpus.items()
        )
        return [need - 100 for need in needs if need > 100 + NOTICEABLE]

    def rate(self, tolerance: float) -> float:
        """Compute `value`, and return how bad the state is."""
        self.value, lacking = self._update(), self.lacking()
        return max(self.value, tolerance) + NO_ROOM * len(lacking) + LACKING * sum(lacking)


class PairPlanner:
    """A plan in the making. Groups of VMs are known by their position in `paired`."""

    def __init__(
        self, nodes: Sequence[NodeSize], groups: Sequence[VmGroup], paired: Sequence[PairedGroup], spaces: Spaces
    ) -> None:
        """Start without a change."""
        self.nodes, self.paired = {node.name: node for node in nodes}, paired
        self.imbalance = PairImbalance(nodes, groups, paired, spaces)
        self.pairs = [one.pair for one in paired]
        self.migrations = self.copies = 0
        self.rooms = Rooms(nodes, groups)
        self.free = defaultdict[str, Counter[str]](Counter)
        for pool, by_node in spaces.items():
            self.free[pool].update({name: space.free for name, space in by_node.items()})

    def book(self, one: PairedGroup, pair: Pair, sign: int) -> None:
        """Take the room that VMs need to get to a pair, or return it."""
        for node in one.way(pair):
            (self.rooms.take if sign > 0 else self.rooms.give_back)(one.group, node)
            self.migrations += sign * len(one.group.names)
        for node in pair:
            if node not in one.pair:
                self.copies += sign * len(one.group.names)
                for pool, size in one.disks:
                    self.free[pool][node] -= sign * size

    def change(self, number: int, pair: Pair) -> Pair:
        """Plan a pair for a group, and return the one that was planned until now."""
        one, before = self.paired[number], self.pairs[number]
        self.book(one, before, -1)
        self.book(one, pair, 1)
        self.imbalance.shift(one, before, pair)
        self.pairs[number] = pair
        return before

    def fits(self, number: int) -> bool:
        """Whether the nodes can take what is planned for a group."""
        one, pair = self.paired[number], self.pairs[number]
        if any(self.free[pool][node] < 0 for node in pair if node not in one.pair for pool, _size in one.disks):
            return False
        return all(self.holds(one.group, node) for node in one.way(pair))

    def holds(self, group: VmGroup, node: str) -> bool:
        """Whether a node has the room that VMs have taken there, and no other VM that they must run apart from."""
        return min(self.rooms.memory[node], self.rooms.vcpus[node]) >= 0 and self.rooms.rivals(group, node) < 2

    def partners(self, one: PairedGroup, kept: str) -> list[str]:
        """Return the nodes that could get a copy. If the two are in different failure domains, they stay so."""
        own = self.nodes[kept].domain
        together = all(name in self.nodes and self.nodes[name].domain == own for name in one.pair)
        able = (node for name, node in self.nodes.items() if name in one.able and name not in one.pair)
        return [node.name for node in able if together or node.domain != own]

    def choices(self, one: PairedGroup) -> Iterator[Pair]:
        """Yield the pairs that a group may have afterwards, first the one that it has."""
        group, keepers = one.group, [one.group.node]
        yield one.pair
        if one.second in self.nodes and group.runs_on(one.second) and one.second not in group.avoid:
            yield Pair(one.second, group.node)
            keepers.append(one.second)
        for kept in keepers:
            for node in self.partners(one, kept):
                yield Pair(kept, node)
                if node not in group.avoid:
                    yield Pair(node, kept)

    def replace_second(self, number: int) -> str | None:
        """Plan the best other node for the second copies of a group, and return it; None if none has room."""
        one, rated = self.paired[number], {}
        apart = self.partners(one, one.group.node)
        for node in sorted(one.able.intersection(self.nodes).difference(one.pair)):
            self.change(number, Pair(one.group.node, node))
            if self.fits(number):
                rated[node] = (node not in apart, self.imbalance.rate(0))
        best = min(rated, key=rated.__getitem__, default=None)
        self.change(number, Pair(one.group.node, best or one.second))
        return best

    def search(self, tolerance: float, most: float) -> list[Pair]:
        """Return the best pairs that simulated annealing finds with at most so many migrations and copies in all.

        One step seldom helps by itself here: a node's reserve only shrinks when all its busiest partners give way.
        """
        choices = {number: own for number, one in enumerate(self.paired) if len(own := list(self.choices(one))) > 1}
        numbers, price = list(choices), max(tolerance / len(self.paired), NOTICEABLE)
        # With a seed, so that the same cluster gets the same plan.
        dice = random.Random(0)

        def cost() -> float:
            return self.imbalance.rate(tolerance) + price * (self.migrations + COPY_PRICE * self.copies)

        now = lowest = cost()
        best = list(self.pairs)
        tries = min(TRIES * sum(map(len, choices.values())), MOST_TRIES) if now > tolerance else 0
        step = 100 * sum(one.group.memory for one in self.paired) / len(self.paired) / self.typical_memory()
        for attempt in range(tries):
            number = dice.choice(numbers)
            undo = [(number, self.change(number, dice.choice(choices[number])))]
            while self.migrations + self.copies > most:
                other = dice.choice([one for one in numbers if self.pairs[one] != choices[one][0]])
                undo.insert(0, (other, self.change(other, choices[other][0])))
            then = cost() if self.fits(number) else inf
            heat = step * HOT * (COLD / HOT) ** (attempt / tries)
            if then <= now or dice.random() < exp((now - then) / heat):
                now = then
                if now < lowest - NOTICEABLE:
                    lowest, best = now, list(self.pairs)
            else:
                for one, pair in undo:
                    self.change(one, pair)
        return best

    def typical_memory(self) -> float:
        """Return the memory of an average node."""
        return max(sum(node.memory for node in self.nodes.values()) / len(self.nodes), 1)


def balancing_pairs(
    planner: PairPlanner, tolerance: float = TOLERANCE, most: int | None = None
) -> dict[PairedGroup, Pair]:
    """Return the VMs that should get another pair, or change sides in theirs."""
    found = planner.search(tolerance, inf if most is None else most) if planner.paired else []
    return {one: pair for one, pair in zip(planner.paired, found, strict=True) if pair != one.pair}
