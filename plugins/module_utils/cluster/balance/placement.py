# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses the nodes of new VMs, by the same measure and rules as the migrations that even out a cluster. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple

from ..capacity.failover import Failover, failures
from ..capacity.model import NodeSize, VmGroup
from ..capacity.rooms import Rooms
from .imbalance import Imbalance
from .planner import EFFORT


class ChosenNode(NamedTuple):
    """Where VMs should start; `why` continues a sentence that names the node."""

    node: str
    why: str


class Placer:
    """Adds VMs to a cluster, one group after the other."""

    def __init__(self, nodes: Sequence[NodeSize], groups: Sequence[VmGroup], checks: int) -> None:
        """Failovers are slow to check, so that is done for no more than `checks` choices."""
        self.nodes, self.groups, self.checks = nodes, list(groups), checks
        self.rooms, self.imbalance = Rooms(nodes, groups), Imbalance(nodes, groups)
        self.losses = failures(nodes, groups)

    def stranded(self, *more: VmGroup) -> int:
        """Return the number of VMs without room, summed over all failures."""
        return sum(map(Failover(self.nodes, [*self.groups, *more]).stranded, self.losses))

    def obstacle(self, group: VmGroup, node: str) -> str | None:
        """Return what keeps VMs off a node."""
        if not group.runs_on(node):
            return "vm_nodes, vm_together or its networks"
        if not self.rooms.holds(group, node):
            return "a lack of room"
        return "vm_apart" if self.rooms.rivals(group, node) else None

    def safest(self, group: VmGroup, ranked: list[str]) -> str:
        """Return the first of these nodes where the VMs take no room that a failover needs, or else the least."""
        now, found = self.stranded() if self.checks else 0, {}
        for node in ranked[: self.checks]:
            self.checks -= 1
            found[node] = self.stranded(replace(group, node=node))
            if found[node] <= now:
                break
        return min(found, key=found.__getitem__, default=ranked[0])

    def add(self, group: VmGroup, preferred: Mapping[str, int]) -> ChosenNode | None:
        """Choose a node, and take room there; None if no node keeps all rules."""
        imbalance = self.imbalance
        values = {node.name: round(imbalance.adding(group, node.name), 4) for node in self.nodes}
        obstacles = {node.name: self.obstacle(group, node.name) for node in self.nodes}
        ranked = sorted(values, key=values.__getitem__)
        able = [node for node in ranked if not obstacles[node]]
        if not able:
            return None
        rank = max(preferred.get(node, 0) for node in able)
        node = self.safest(group, [node for node in able if preferred.get(node, 0) == rank])
        self.groups.append(replace(group, node=node))
        self.rooms.take(group, node)
        imbalance.add(group, node)
        why = "the first in vm_prefer that can take it" if rank else "which keeps the cluster most even"
        if not rank and values[node] > values[ranked[0]]:
            obstacle = obstacles[ranked[0]] or "the room that a failover needs"
            why = f"the best that is left, as {ranked[0]} is ruled out by {obstacle}"
        memory, vcpus, load = (round(part.used[node]) for part in (imbalance.memory, imbalance.vcpus, imbalance.load))
        return ChosenNode(node, f"{why} (memory {memory} %, vcpus {vcpus} %, load {load} %)")


def choose_nodes(
    nodes: Sequence[NodeSize], running: Sequence[VmGroup], new: Mapping[VmGroup, Mapping[str, int]]
) -> dict[VmGroup, ChosenNode]:
    """Return the nodes of those new VMs that have one. `new` has the scores of the nodes that they prefer."""
    # First those that are hard to place.
    ordered = sorted(new, key=lambda group: (len(group.among or nodes), -group.memory, -group.vcpus, group.names))
    for checks in (0, EFFORT // 10 // (len(running) + len(new) + len(nodes) ** 2)):
        placer = Placer(nodes, running, checks)
        before = placer.stranded()
        found = {group: chosen for group in ordered if (chosen := placer.add(group, new[group]))}
        if placer.stranded() <= before:
            break
    return found
