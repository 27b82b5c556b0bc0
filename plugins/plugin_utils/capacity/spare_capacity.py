# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether all VMs could keep running after the loss of any one node: capacity, networks, strict labels. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import cache
from itertools import islice

from ...module_utils.base.problem import mistake
from ...module_utils.base.units import human
from ...module_utils.cluster.capacity.failover import PairFailover
from ...module_utils.cluster.capacity.model import NOWHERE, Affinity, NodeSize, Size, VmGroup, fits, inseparable
from ...module_utils.cluster.capacity.rooms import Rooms, hardest_first, homeless
from ..common.schema import some
from .placement import VmNeeds

# Each further sentence would say the same, and cost another search.
MOST_SENTENCES = 5
ONLY_ITS_PAIR = " A VM with mirrored disks can only run on its pair (vm_pair)."


def _bound(groups: list[VmGroup], bonds: list[Affinity]) -> Iterator[tuple[Affinity, list[VmGroup]]]:
    """Each label of VMs that must run apart, with the groups that have one of them."""
    numbers = {name: number for number, group in enumerate(groups) for name in group.names}
    for bond in (bond for bond in bonds if bond.apart):
        yield bond, [groups[number] for number in sorted({numbers[name] for name in bond.vms if name in numbers})]


def _short_of_places(
    groups: list[VmGroup], bonds: list[Affinity], nodes: Sequence[NodeSize]
) -> Iterator[tuple[Affinity, int]]:
    """Labels with more VMs that must run apart than these nodes have places for, and the number of those."""

    @cache
    def count(limits: frozenset[frozenset[str] | None], by_domain: bool) -> int:
        able = (node for node in nodes if any(among is None or node.name in among for among in limits))
        return len({node.domain if by_domain else node.name for node in able})

    for bond, own in _bound(groups, bonds):
        if len(bond.vms) > (places := count(frozenset(group.among for group in own), bond.by_domain)):
            yield bond, places


def short_seconds(nodes: list[NodeSize], vms: list[VmNeeds], *, only_new: bool) -> Iterator[str]:
    """The nodes without room for the VMs that have their second copies there, if all others stay where they are.

    With `only_new`, those where a new pair is among the causes.
    """
    failover, coming = PairFailover(nodes), defaultdict[tuple[str, ...], list[VmNeeds]](list)
    paired = [vm for vm in vms if vm.pair and not vm.tied]
    for vm in paired:
        failover.take(vm, vm.pair[0], vm.pair[1:])
        coming[vm.pair].append(vm)
    gets_new = {vm.pair[0] for vm in paired if vm.new_pair}
    for (lost, second), own in sorted(coming.items()):
        is_short = not fits(Size(), failover.left(second, lost))
        if is_short and (not only_new or second in gets_new or any(vm.new_pair for vm in own)):
            yield (
                f"If {lost} fails, {second} has no room for all VMs whose second copies it has "
                f"({some(sorted(vm.name for vm in own))}); run playbooks/balance.yml, make VMs smaller or fewer, add a "
                "node, or accept the risk with ha_spare: false."
            )


class SpareCapacity:
    """The VMs that the cluster places, with their strict labels, and what the nodes have for them."""

    def __init__(self, nodes: list[NodeSize], vms: list[VmNeeds], bonds: list[Affinity]) -> None:
        """Group the VMs that must run together, each group with the nodes that can run all of it."""
        self.nodes, self.vms, self.bonds = nodes, vms, bonds
        names = frozenset(node.name for node in nodes)
        # Most VMs can run on the same nodes, and share one set of them.
        able = {among: names & (among or names) for among in {vm.among for vm in vms}}
        self.singles = [
            VmGroup((vm.name,), vm.home or NOWHERE, vm.memory, vm.vcpus, among=able[vm.among]) for vm in vms
        ]
        self.groups = inseparable(self.singles, bonds)
        self.paired = self.whole_groups({vm.name for vm in vms if vm.pair})
        self.tied = self.whole_groups({vm.name for vm in vms if vm.tied})

    def whole_groups(self, names: set[str]) -> set[str]:
        """These VMs, and those that must run together with them."""
        return {name for group in self.groups if not names.isdisjoint(group.names) for name in group.names}

    def contradictions(self) -> Iterator[str]:
        """VMs that must run both together and apart, or together without a common node."""
        for bond, groups in _bound(self.groups, self.bonds):
            for group in groups:
                both = sorted(bond.vms.intersection(group.names))
                if len(both) > 1:
                    yield mistake(
                        "vm_affinity_strict",
                        f"vm_affinity_strict: {some(both)} must run on different nodes (vm_apart {bond.label}) and on "
                        "the same node (vm_together); remove one of the two.",
                        among=tuple(both),
                    )
        for group in self.groups:
            if not group.among and len(group.names) > 1:
                yield mistake(
                    "vm_together",
                    f"vm_together: {some(group.names)} must run on the same node, but no node has all their "
                    f"networks and is in all their vm_nodes{' and pairs' if group.names[0] in self.paired else ''}; "
                    "correct these, or remove vm_affinity_strict.",
                    among=group.names,
                )

    def too_many(self) -> Iterator[str]:
        """The sentences about labels that are short of places."""
        for bond, places in _short_of_places(self.groups, self.bonds, self.nodes):
            kind = "in different failure domains (ha_failure_domain)" if bond.by_domain else "on different nodes"
            yield mistake(
                "vm_apart",
                f"vm_apart {bond.label}: {len(bond.vms)} VMs ({some(sorted(bond.vms))}) must run {kind}, but only "
                f"{places} can run them; use fewer VMs, or remove vm_affinity_strict.",
                among=tuple(sorted(bond.vms)),
            )

    def crowded_out(self, drained: frozenset[str] = frozenset()) -> list[str]:
        """The running VMs that find no room: they can't stay, and the cluster moves no others for them."""
        settled = (single for single, vm in zip(self.singles, self.vms, strict=True) if vm.settled)
        rooms, displaced = Rooms(self.nodes), []
        for group in hardest_first(inseparable(settled, self.bonds), self.nodes):
            has_room = group.runs_on(group.node) and rooms.holds(group, group.node)
            if has_room and not (group.apart and rooms.rivals(replace(group, node=NOWHERE), group.node)):
                rooms.take(group, group.node)
            else:
                displaced.append(group)
        ways = (rooms.places(displaced, drained, spread=spread) for spread in (True, False))
        return min(([name for one, node in way if not node for name in one.names] for way in ways), key=len)

    def alone(self) -> Iterator[tuple[str, str]]:
        """The VMs that only one node can run, and why. Those with local disks are meant to be so."""
        for group in (group for group in self.groups if group.names[0] not in self.tied):
            able = list(islice((node for node in self.nodes if group.runs_on(node.name) and fits(group, node)), 2))
            if len(able) > 1:
                continue
            where = able[0].name if able else "its node"
            if len(group.among or ()) < 2:
                why = f"can run it (see {'vm_pair, ' if group.names[0] in self.paired else ''}vm_nodes and vm_nics)"
            else:
                why = f"has {human(group.memory)} of memory and {group.vcpus} vcpus for it"
            text = (
                f"if {where} fails, no other node {why}; let a second node run it, bind it to {where} with vm_node, or "
                "accept the risk with ha_spare: false."
            )
            yield from ((name, text) for name in group.names)

    def without_nodes(self) -> Iterator[str]:
        """The nodes whose VMs the others have no room for. Those that are tied to a node go down with it.

        All VMs are placed once. Usually those of a lost node fit into what is left, and no others need a look.
        """
        rooms = Rooms(self.nodes)
        placed = list(rooms.places(hardest_first(self.groups, self.nodes)))
        moving: dict[str, list[VmGroup]] = {name: [] for name in rooms.nodes}
        for group, node in placed:
            if node:
                rooms.take(group, node)
                moving[node] += [] if group.names[0] in self.tied else [group]
        all_placed = all(node for _group, node in placed)
        for lost, groups in moving.items():
            if all_placed and all(node for _group, node in rooms.places(groups, frozenset([lost]))):
                continue
            surviving = [group for group in self.groups if not (group.names[0] in self.tied and group.runs_on(lost))]
            if without := homeless(surviving, [node for node in self.nodes if node.name != lost]):
                why = "" if self.paired.isdisjoint(without) else ONLY_ITS_PAIR
                yield (
                    f"If {lost} fails, the other nodes have no room for {some(without)}; make VMs smaller or fewer, "
                    f"add a node, or accept the risk with ha_spare: false.{why}"
                )

    def without_domains(self) -> Iterator[str]:
        """The failure domains whose VMs the others have no room for.

        VMs that are limited to one domain are meant to go down with it, and so are those of a strict vm_apart that has
        more VMs than places are left.
        """
        for lost in dict.fromkeys(node.domain for node in self.nodes):
            left = [node for node in self.nodes if node.domain != lost]
            names = {node.name for node in left}
            movable = [group for group in self.groups if not names.isdisjoint(group.among or ())]
            impossible = {bond.label for bond, _places in _short_of_places(movable, self.bonds, left)}
            for number, group in enumerate(movable):
                if group.apart and impossible:
                    movable[number] = replace(
                        group, apart=tuple(one for one in group.apart if one.name not in impossible)
                    )
            if without := homeless(movable, left):
                yield (
                    f"If all of {lost} fails, the other nodes have no room for {some(without)}; make VMs smaller or "
                    "fewer, add nodes, or accept the risk with ha_spare: false."
                )

    def check(self, drained: frozenset[str], *, spare: bool, across_domains: bool) -> list[tuple[str, str]]:
        """All problems, as pairs of host and sentence. `spare`: there must be room after the loss of any one node."""
        if wrong := [*self.contradictions(), *self.too_many()]:
            return [("", text) for text in wrong]
        if without := self.crowded_out():
            text = (
                f"No node has room for {some(without)}, because the VMs no longer fit on the nodes (each also needs "
                "memory for QEMU); make room with vm/migrate.yml, make VMs smaller or fewer, or add a node."
            )
            return [("", text)]
        if drained and (without := self.crowded_out(drained)):
            text = f"{some(without)} must move, but no other node has a place while {some(sorted(drained))}"
            return [("", f"{text} {'are' if len(drained) > 1 else 'is'} drained; run playbooks/undrain.yml first.")]
        if not spare:
            return []
        if single := list(self.alone()):
            return single
        nodes, vms = self.nodes, self.vms
        # If all VMs have pairs, and those have room as they are, no search could say more.
        proven = not self.bonds and all(vm.pair for vm in vms) and not any(short_seconds(nodes, vms, only_new=False))
        lost = [] if proven else list(islice(self.without_nodes(), MOST_SENTENCES))
        lost = lost or list(islice(short_seconds(nodes, vms, only_new=True), MOST_SENTENCES))
        return [("", text) for text in lost or (self.without_domains() if across_domains else ())]
