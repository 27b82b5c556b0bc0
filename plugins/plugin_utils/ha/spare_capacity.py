# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether all VMs could keep running after the loss of any one node: capacity, networks, strict labels. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field, replace

from ansible_collections.cairn.hci.plugins.module_utils.units import human
from ansible_collections.cairn.hci.plugins.plugin_utils.schema import some
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.placement import NodeRoom, VmNeeds


@dataclass(frozen=True)
class Affinity:
    """A strict label: VMs that must run on different nodes (or failure domains), or on the same node."""

    label: str
    vms: frozenset[str]
    apart: bool
    by_domain: bool = False


@dataclass
class Inseparable:
    """VMs that must run on the same node; usually a single one."""

    vms: list[VmNeeds]
    able: set[str] = field(default_factory=set)

    @property
    def names(self) -> set[str]:
        """The names of the VMs."""
        return {vm.name for vm in self.vms}

    @property
    def whole(self) -> VmNeeds:
        """Their total needs."""
        memory, vcpus = sum(vm.memory for vm in self.vms), sum(vm.vcpus for vm in self.vms)
        return VmNeeds(min(self.names), memory, vcpus)


def inseparable(vms: list[VmNeeds], bonds: list[Affinity], names: list[str]) -> list[Inseparable]:
    """Group the VMs that must run together, each group with the nodes that can run all of it."""
    groups = {vm.name: {vm.name} for vm in vms}
    for bond in bonds:
        if not bond.apart:
            together = set().union(*(groups[name] for name in bond.vms if name in groups))
            groups |= dict.fromkeys(together, together)
    found = []
    for vm in vms:
        if min(groups[vm.name]) == vm.name:
            members = [one for one in vms if one.name in groups[vm.name]]
            able = set(names).intersection(*(one.among or names for one in members))
            found.append(Inseparable(members, able))
    return found


def contradictions(found: list[Inseparable], bonds: list[Affinity]) -> Iterator[str]:
    """VMs that must run both together and apart, or together without a common node."""
    for bond in (bond for bond in bonds if bond.apart):
        for unit in found:
            both = sorted(unit.names & bond.vms)
            if len(both) > 1:
                yield (
                    f"vm_affinity_strict: {some(both)} must run on different nodes (vm_apart {bond.label}) and on the "
                    "same node (vm_together); remove one of the two."
                )
    for unit in found:
        if not unit.able and len(unit.vms) > 1:
            yield (
                f"vm_together: {some(sorted(unit.names))} must run on the same node, but no node has all their "
                "networks and is in all their vm_nodes; correct these, or remove vm_affinity_strict."
            )


def too_many(found: list[Inseparable], bonds: list[Affinity], domains: dict[str, str]) -> Iterator[str]:
    """Labels with more VMs that must run apart than nodes or failure domains for them."""
    for bond in (bond for bond in bonds if bond.apart):
        able = set().union(*(unit.able for unit in found if unit.names & bond.vms))
        places = {domains[name] for name in able} if bond.by_domain else able
        if len(bond.vms) > len(places):
            kind = "in different failure domains (ha_failure_domain)" if bond.by_domain else "on different nodes"
            yield (
                f"vm_apart {bond.label}: {len(bond.vms)} VMs ({some(sorted(bond.vms))}) must run {kind}, but only "
                f"{len(places)} can run them; use fewer VMs, or remove vm_affinity_strict."
            )


def homeless(
    found: list[Inseparable], nodes: list[NodeRoom], bonds: list[Affinity], domains: dict[str, str]
) -> list[str]:
    """The VMs that don't fit on these nodes: the better of two ways to fill them, the hardest VMs first."""
    there = {node.name for node in nodes}
    order = sorted(
        found, key=lambda unit: (len(unit.able & there), -unit.whole.memory, -unit.whole.vcpus, unit.whole.name)
    )
    answers = [_fill(order, nodes, bonds, domains, spread) for spread in (True, False)]
    return min(answers, key=len)


def _fill(
    order: list[Inseparable], nodes: list[NodeRoom], bonds: list[Affinity], domains: dict[str, str], spread: bool
) -> list[str]:
    """Place each group on the node with the most free memory (`spread`), or where it fits most tightly."""
    left = [NodeRoom(node.name, node.memory, node.vcpus) for node in nodes]
    apart = [bond for bond in bonds if bond.apart]
    taken: dict[str, set[str]] = {bond.label: set() for bond in apart}
    without: list[str] = []
    for unit in order:
        own, whole = [bond for bond in apart if bond.vms & unit.names], unit.whole
        able = [
            node
            for node in left
            if node.name in unit.able
            and node.holds(whole)
            and not any(_place(bond, node.name, domains) in taken[bond.label] for bond in own)
        ]
        if not able:
            without += sorted(unit.names)
            continue
        node = (max if spread else min)(able, key=lambda node: (node.memory, node.vcpus))
        node.take(whole)
        for bond in own:
            taken[bond.label].add(_place(bond, node.name, domains))
    return without


def _place(bond: Affinity, node: str, domains: dict[str, str]) -> str:
    """What the VMs of a label must not share: a node or a failure domain."""
    return domains[node] if bond.by_domain else node


def alone(found: list[Inseparable], nodes: list[NodeRoom]) -> Iterator[tuple[str, str]]:
    """The VMs that only one node can run, and why."""
    for unit in found:
        able = [node for node in nodes if node.name in unit.able]
        fits = [node for node in able if node.holds(unit.whole)]
        if len(fits) > 1:
            continue
        names, where = sorted(unit.names), fits[0].name if fits else "its node"
        if len(able) < 2:
            why = "can run it (see vm_nodes and vm_nics)"
        else:
            memory = human(unit.whole.memory)
            why = f"has {memory} of memory and {unit.whole.vcpus} vcpus for it"
        text = (
            f"if {where} fails, no other node {why}; let a second node run it, bind it to {where} with vm_node, or "
            "accept the risk with ha_spare: false."
        )
        yield from ((name, text) for name in names)


def crowded_out(nodes: list[NodeRoom], vms: list[VmNeeds], bonds: list[Affinity], domains: dict[str, str]) -> list[str]:
    """The running VMs that Pacemaker would stop, because they can't stay, and it moves no others to make room."""
    left, displaced = {node.name: replace(node) for node in nodes}, []
    running = inseparable([vm for vm in vms if vm.settled], bonds, list(left))
    for unit in sorted(running, key=lambda unit: -unit.whole.memory):
        home = left[str(unit.vms[0].home)]
        if home.name in unit.able and home.holds(unit.whole):
            home.take(unit.whole)
        else:
            displaced.append(unit)
    if not displaced:
        return []
    # Only the first one keeps them apart from the VMs that stay.
    return homeless(running, nodes, bonds, domains) or homeless(displaced, list(left.values()), bonds, domains)


def without_domains(
    nodes: list[NodeRoom], vms: list[VmNeeds], bonds: list[Affinity], domains: dict[str, str]
) -> Iterator[str]:
    """The failure domains whose VMs the others have no room for.

    VMs that are limited to one domain are meant to go down with it, and so are those of a strict vm_apart that has more
    VMs than places are left.
    """
    found = inseparable(vms, bonds, [node.name for node in nodes])
    for lost in dict.fromkeys(domains.values()):
        left = [node for node in nodes if domains[node.name] != lost]
        names = {node.name for node in left}
        movable = [Inseparable(unit.vms, unit.able & names) for unit in found if unit.able & names]
        possible = [bond for bond in bonds if not any(too_many(movable, [bond], domains))]
        if without := homeless(movable, left, possible, domains):
            yield (
                f"If all of {lost} fails, the other nodes have no room for {some(without)}; make VMs smaller or fewer, "
                "add nodes, or accept the risk with ha_spare: false."
            )


def check(
    nodes: list[NodeRoom], vms: list[VmNeeds], bonds: list[Affinity], domains: dict[str, str], spare: bool
) -> list[tuple[str, str]]:
    """All problems, as pairs of host and sentence. `spare`: there must be room after the loss of any one node."""
    names = [node.name for node in nodes]
    found = inseparable(vms, bonds, names)
    wrong = [("", text) for text in (*contradictions(found, bonds), *too_many(found, bonds, domains))]
    if wrong:
        return wrong
    if without := crowded_out(nodes, vms, bonds, domains):
        text = (
            f"Pacemaker would stop {some(without)}, because the VMs no longer fit on the nodes (each also needs memory "
            "for QEMU); make room with vm/migrate.yml, make VMs smaller or fewer, or add a node."
        )
        return [("", text)]
    if not spare:
        return []
    wrong = list(alone(found, nodes))
    if wrong:
        return wrong
    for lost in names:
        without = homeless(found, [node for node in nodes if node.name != lost], bonds, domains)
        if without:
            text = (
                f"If {lost} fails, the other nodes have no room for {some(without)}; make VMs smaller or fewer, "
                "add a node, or accept the risk with ha_spare: false."
            )
            wrong.append(("", text))
    return wrong
