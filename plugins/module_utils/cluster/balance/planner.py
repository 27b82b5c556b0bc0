# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses few migrations that even out the nodes. Pure.

The planner keeps adding the migration that gains most. Then it takes them back, a few at a time, to see whether they
are still needed, or whether others are better by now. In a small cluster, where single VMs matter, it also tries
migrations that lose at first, and only pay off together with others.

No migration depends on another: a node only takes what it could take if none of its VMs left. So they can run in any
order, and any of them can fail.

Private to the collection.
"""

from __future__ import annotations

import random
from collections.abc import Iterable, Iterator, Sequence
from itertools import islice, product
from math import inf

from ..capacity.failover import Failover, failures
from ..capacity.model import NOWHERE, NodeSize, VmGroup
from ..capacity.rooms import Rooms
from .imbalance import Imbalance

# The default imbalance that is left alone, in percentage points.
TOLERANCE = 5.0
# Roughly the number of migrations that a pass may consider. In a small cluster, that covers all at each step.
EFFORT = 3_000_000
# How many migrations are reconsidered together in each pass. Large clusters only get the first passes.
PASSES = (1, 1, 2, 3, 4) * 5 + (1,)
# The most migrations to try although they lose at first. Large clusters get fewer, or none.
DETOURS = 1000
# More than the rounding errors.
NOTICEABLE = 1e-5


def largest(groups: Sequence[VmGroup]) -> VmGroup:
    """Return an imaginary VM with the most memory, vcpus and load of any of these."""
    memory, vcpus, load = map(max, zip(*((group.memory, group.vcpus, group.load) for group in groups), strict=True))
    return VmGroup((), NOWHERE, memory, vcpus, load)


class Planner:
    """A plan in the making. Groups of VMs are known by their position in the list."""

    def __init__(self, nodes: Sequence[NodeSize], groups: Sequence[VmGroup], tolerance: float, most: float) -> None:
        """Start without migrations."""
        self.nodes, self.groups = {node.name: node for node in nodes}, groups
        self.tolerance, self.most, self.migrations = tolerance, most, 0
        count = max(len(groups), 1)
        self.least_gain = max(tolerance / count, NOTICEABLE)
        self.imbalance = Imbalance(nodes, groups)
        self.moves: dict[int, str] = {}
        self.barred: int | None = None
        # Python computes faster with floats alone.
        self.sizes = [(float(group.memory), float(group.vcpus), group.load, len(group.names)) for group in groups]
        self.average = [sum(size[part] for size in self.sizes) / count for part in range(3)]
        self.movable: dict[str, list[int]] = {name: [] for name in self.nodes}
        self.rooms = Rooms(nodes, groups)
        for number, group in enumerate(groups):
            self.movable[group.node].append(number)
        self.largest = {node: largest([groups[number] for number in own]) for node, own in self.movable.items() if own}
        # On each node, VMs with this much memory or more would take room that a failover needs.
        self.too_large = dict.fromkeys(self.nodes, inf)
        failover = self.failover()
        self.stranded = {lost: failover.stranded(lost) for lost in failures(nodes, groups)}
        # Positions in the ranking, from the top for the source and from the bottom for the target.
        self.pairs = sorted(product(range(len(nodes)), repeat=2), key=sum)
        self.width = max(EFFORT * len(nodes) // count**2, 3)

    def failover(self) -> Failover:
        """Return the cluster after the migrations."""
        at = [self.moves.get(number, group.node) for number, group in enumerate(self.groups)]
        return Failover(self.nodes.values(), self.groups, at)

    def is_safe(self) -> bool:
        """Whether no failure would leave more VMs without room than before."""
        failover = self.failover()
        for lost, before in self.stranded.items():
            if failover.stranded(lost) > before:
                # It is the likeliest one next time, so it comes first.
                self.stranded = {lost: before} | self.stranded
                return False
        return True

    def allows(self, group: VmGroup, target: str) -> bool:
        """Whether VMs may move to a node."""
        if not self.rooms.holds(group, target) or self.migrations + len(group.names) > self.most:
            return False
        if group.memory >= self.too_large[target] or target in group.avoid or not group.runs_on(target):
            return False
        return not (group.apart and self.rooms.rivals(group, target))

    def add(self, number: int, target: str) -> None:
        """Add a migration."""
        group = self.groups[number]
        self.moves[number] = target
        self.movable[group.node].remove(number)
        self.rooms.take(group, target)
        self.imbalance.move(group, group.node, target)
        self.migrations += len(group.names)

    def take_back(self, number: int) -> str:
        """Remove a migration, and return its target."""
        group, target = self.groups[number], self.moves.pop(number)
        self.movable[group.node].append(number)
        self.rooms.give_back(group, target)
        self.imbalance.move(group, target, group.node)
        self.migrations -= len(group.names)
        return target

    def routes(self) -> Iterator[tuple[str, str]]:
        """Yield pairs of source and target, the most promising first."""
        ranked = self.imbalance.ranking(*self.average)
        for top, bottom in self.pairs:
            source, target = ranked[top], ranked[-1 - bottom]
            if source != target and self.movable[source]:
                yield source, target

    def best(self, routes: Iterable[tuple[str, str]], least: float) -> tuple[int, str] | None:
        """Return the best migration on these routes that gains more than `least`."""
        found = None
        for source, target in routes:
            if self.imbalance.gain_limit(source, target, self.largest[source]) < least - NOTICEABLE:
                continue
            numbers = self.movable[source]
            gains = self.imbalance.gains(source, target, [self.sizes[number] for number in numbers])
            if max(gains) > least:
                for gain, number in zip(gains, numbers, strict=True):
                    if gain > least and number != self.barred and self.allows(self.groups[number], target):
                        least, found = gain, (number, target)
        return found

    def steps(self) -> Iterator[int]:
        """Add one migration after the other, and yield its VMs."""
        futile: set[tuple[str, str]] = set()
        while self.imbalance.value > self.tolerance and self.migrations < self.most:
            routes = list(islice((route for route in self.routes() if route not in futile), self.width))
            if not routes:
                return
            if found := self.best(routes, self.least_gain):
                self.add(*found)
                yield found[0]
            else:
                futile.update(routes)

    def extend(self) -> None:
        """Add migrations as long as they help. Failovers are slow to check, so it is done less often while all pass."""
        steps, stride = self.steps(), 1
        while added := list(islice(steps, stride)):
            if self.is_safe():
                stride *= 2
                continue
            targets = [self.take_back(number) for number in added]
            if len(added) == 1:
                self.too_large[targets[0]] = self.groups[added[0]].memory
            steps, stride = self.steps(), max(len(added) // 2, 1)

    def cost(self) -> tuple[float, float]:
        """Return what makes one plan worse than another. Within the tolerance, fewer migrations come first."""
        return max(self.imbalance.value, self.tolerance) + self.migrations * self.least_gain, self.imbalance.value

    def restore(self, moves: dict[int, str]) -> None:
        """Return to an earlier plan."""
        for number in [number for number, target in self.moves.items() if moves.get(number) != target]:
            self.take_back(number)
        for number in [number for number in moves if number not in self.moves]:
            self.add(number, moves[number])

    def reconsider(self, numbers: list[int]) -> None:
        """Replace some migrations with better or fewer ones, if there are any."""
        moves, cost = dict(self.moves), self.cost()
        numbers = [number for number in numbers if number in moves]
        for number in numbers:
            self.take_back(number)
        # Without one of them, so that the same steps don't lead to the same plan.
        self.barred = numbers[0] if len(numbers) > 1 else None
        self.descend()
        self.barred = None
        if self.cost() >= cost and self.moves != moves:
            self.restore(moves)

    def descend(self) -> None:
        """Add migrations as long as they help, without a look at failovers."""
        while self.imbalance.value > self.tolerance and self.migrations < self.most:
            found = self.best(islice(self.routes(), self.width), self.least_gain)
            if not found:
                break
            self.add(*found)

    def detour(self, dice: random.Random) -> None:
        """Replace a few migrations with a random one and those that suit it, if that makes a better plan."""
        moves, cost = dict(self.moves), self.cost()
        for number in dice.sample(list(moves), min(dice.randint(1, max(PASSES)), len(moves))):
            self.take_back(number)
        number = dice.randrange(len(self.groups))
        group = self.groups[number]
        targets = [node for node in self.nodes if node != group.node and self.allows(group, node)]
        if targets and number not in self.moves:
            self.add(number, dice.choice(targets))
        self.descend()
        if self.cost()[0] > cost[0] - NOTICEABLE or not self.is_safe():
            self.restore(moves)

    def improve(self, together: int, dice: random.Random) -> None:
        """Reconsider all migrations, a few together."""
        moves, numbers = dict(self.moves), dice.sample(list(self.moves), len(self.moves))
        for start in range(0, len(numbers), together):
            self.reconsider(numbers[start : start + together])
        if self.moves != moves:
            if not self.is_safe():
                self.restore(moves)
            self.extend()


def balancing_moves(
    nodes: Sequence[NodeSize], groups: Sequence[VmGroup], tolerance: float = TOLERANCE, most: int | None = None
) -> dict[VmGroup, str]:
    """Return the VMs to migrate, at most `most`, with their targets. `tolerance` is the imbalance that may remain."""
    if not groups:
        return {}
    planner = Planner(nodes, groups, tolerance, inf if most is None else most)
    planner.extend()
    # With a seed, so that the same cluster gets the same plan.
    dice = random.Random(0)
    for together in PASSES[: max(planner.width // len(nodes), 1)]:
        planner.improve(together, dice)
    for _detour in range(min(planner.width // len(nodes), len(groups) ** 2, DETOURS)):
        planner.detour(dice)
    return {groups[number]: target for number, target in planner.moves.items()}
