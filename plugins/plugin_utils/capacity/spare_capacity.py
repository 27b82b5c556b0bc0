# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether all VMs could keep running after the loss of any one node: capacity, networks, strict labels. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import cache
from itertools import islice

from ansible_collections.cairn.hci.plugins.module_utils.balance.rooms import ApartLabel
from ansible_collections.cairn.hci.plugins.module_utils.problem import mistake
from ansible_collections.cairn.hci.plugins.module_utils.units import human
from ansible_collections.cairn.hci.plugins.plugin_utils.capacity.placement import NodeRoom, VmNeeds, rooms_of
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import some

# Each further sentence would say the same, and cost another search.
MOST_SENTENCES = 5
ONLY_ITS_PAIR = " A VM with mirrored disks can only run on its pair (vm_pair)."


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
    able: frozenset[str] = frozenset()

    def __post_init__(self) -> None:
        """Note the `names` of the VMs, their total needs as `whole`, and whether they are `tied` to a node."""
        self.names, self.whole = {vm.name for vm in self.vms}, self.vms[0]
        self.tied = any(vm.tied for vm in self.vms)
        if len(self.vms) > 1:
            memory, vcpus = sum(vm.memory for vm in self.vms), sum(vm.vcpus for vm in self.vms)
            self.whole = VmNeeds(min(self.names), memory, vcpus)

    @property
    def paired(self) -> bool:
        """Whether a pair limits its nodes."""
        return any(vm.pair for vm in self.vms)


def inseparable(vms: list[VmNeeds], bonds: list[Affinity], names: list[str]) -> list[Inseparable]:
    """Group the VMs that must run together, each group with the nodes that can run all of it."""
    there, groups = {vm.name for vm in vms}, dict[str, set[str]]()
    for bond in bonds:
        if not bond.apart:
            together = set().union(*(groups.get(name, {name}) for name in bond.vms & there))
            groups |= dict.fromkeys(together, together)
    least = {id(group): min(group) for group in {id(group): group for group in groups.values()}.values()}
    first = {name: least[id(group)] for name, group in groups.items()}
    members: dict[str, list[VmNeeds]] = {vm.name: [] for vm in vms if first.get(vm.name, vm.name) == vm.name}
    for vm in vms:
        members[first.get(vm.name, vm.name)].append(vm)

    @cache  # Most VMs can run on the same nodes, and share one set of them.
    def able(*limits: frozenset[str] | None) -> frozenset[str]:
        return frozenset(names).intersection(*filter(None, limits))

    return [Inseparable(unit, able(*[vm.among for vm in unit])) for unit in members.values()]


def _bound(found: list[Inseparable], bonds: list[Affinity]) -> Iterator[tuple[Affinity, list[Inseparable]]]:
    """Each label of VMs that must run apart, with the groups that have one of them."""
    numbers = {name: number for number, unit in enumerate(found) for name in unit.names}
    for bond in (bond for bond in bonds if bond.apart):
        yield bond, [found[number] for number in sorted({numbers[name] for name in bond.vms if name in numbers})]


def contradictions(found: list[Inseparable], bonds: list[Affinity]) -> Iterator[str]:
    """VMs that must run both together and apart, or together without a common node."""
    for bond, units in _bound(found, bonds):
        for unit in units:
            both = sorted(unit.names & bond.vms)
            if len(both) > 1:
                yield mistake(
                    "vm_affinity_strict",
                    f"vm_affinity_strict: {some(both)} must run on different nodes (vm_apart {bond.label}) and on the "
                    "same node (vm_together); remove one of the two.",
                    among=tuple(both),
                )
    for unit in found:
        if not unit.able and len(unit.vms) > 1:
            yield mistake(
                "vm_together",
                f"vm_together: {some(sorted(unit.names))} must run on the same node, but no node has all their "
                f"networks and is in all their vm_nodes{' and pairs' if unit.paired else ''}; correct these, or remove "
                "vm_affinity_strict.",
                among=tuple(sorted(unit.names)),
            )


def _short_of_places(
    found: list[Inseparable], bonds: list[Affinity], domains: dict[str, str]
) -> Iterator[tuple[Affinity, int]]:
    """Labels with more VMs that must run apart than nodes or failure domains for them, and the number of those."""

    @cache
    def count(nodes: frozenset[frozenset[str]], by_domain: bool) -> int:
        return len({domains[name] if by_domain else name for able in nodes for name in able})

    for bond, units in _bound(found, bonds):
        if len(bond.vms) > (places := count(frozenset(unit.able for unit in units), bond.by_domain)):
            yield bond, places


def too_many(found: list[Inseparable], bonds: list[Affinity], domains: dict[str, str]) -> Iterator[str]:
    """The sentences about labels that are short of places."""
    for bond, places in _short_of_places(found, bonds, domains):
        kind = "in different failure domains (ha_failure_domain)" if bond.by_domain else "on different nodes"
        yield mistake(
            "vm_apart",
            f"vm_apart {bond.label}: {len(bond.vms)} VMs ({some(sorted(bond.vms))}) must run {kind}, but only "
            f"{places} can run them; use fewer VMs, or remove vm_affinity_strict.",
            among=tuple(sorted(bond.vms)),
        )


def homeless(
    found: list[Inseparable], nodes: list[NodeRoom], bonds: list[Affinity], domains: dict[str, str]
) -> list[str]:
    """The VMs that don't fit on these nodes: the better of two ways to fill them, the hardest VMs first."""
    order, packer = _hardest_first(found, nodes), Packer(bonds, domains)
    answers = []
    for spread in (True, False):
        placed = packer.fill(order, nodes, {}, spread=spread)
        answers.append([name for unit in order if unit.whole.name not in placed for name in sorted(unit.names)])
        if not answers[-1]:
            break
    return min(answers, key=len)


def _hardest_first(found: list[Inseparable], nodes: list[NodeRoom]) -> list[Inseparable]:
    """Those with the fewest nodes, then the largest."""
    there = {node.name for node in nodes}
    counts = {able: len(able & there) for able in {unit.able for unit in found}}
    return sorted(found, key=lambda unit: (counts[unit.able], -unit.whole.memory, -unit.whole.vcpus, unit.whole.name))


class Packer:
    """Places groups of VMs on nodes, and keeps those apart that must be."""

    def __init__(self, bonds: list[Affinity], domains: dict[str, str]) -> None:
        """Note the labels of each VM, each with all its VMs."""
        self.domains = domains
        self.labels: dict[str, list[tuple[ApartLabel, frozenset[str]]]] = {}
        for bond in (bond for bond in bonds if bond.apart):
            label = ApartLabel(bond.label, bond.by_domain, strict=True)
            for name in bond.vms:
                self.labels.setdefault(name, []).append((label, bond.vms))

    def fill(
        self, order: list[Inseparable], nodes: list[NodeRoom], staying: dict[str, str], *, spread: bool
    ) -> dict[str, str]:
        """Return the node of each VM that fits. `staying` has those of other VMs, whose room is already taken."""
        rooms = rooms_of(nodes, self.domains, spread=spread)
        placed: dict[str, str] = {}
        seen: set[str] = set()
        for unit in order:
            own = [pair for name in unit.names for pair in self.labels.get(name, ())]
            for label, vms in own:
                if label.name not in seen:
                    seen.add(label.name)
                    there = [staying[vm] for vm in vms if vm in staying]
                    rooms.taken.update(label.at(node, self.domains.get(node, node)) for node in there)
            if node := rooms.take(unit.whole.memory, unit.whole.vcpus, unit.able, [label for label, _vms in own]):
                placed |= dict.fromkeys(unit.names, node)
        return placed


def surviving(found: list[Inseparable], lost: str) -> list[Inseparable]:
    """The VMs that need room after the loss of a node: all but those that are tied to it."""
    return [unit for unit in found if not (unit.tied and lost in unit.able)]


def without_nodes(
    found: list[Inseparable], nodes: list[NodeRoom], bonds: list[Affinity], domains: dict[str, str]
) -> Iterator[str]:
    """The nodes whose VMs the others have no room for.

    All VMs are placed once. Usually those of a lost node fit into what is left, and no others need a look.
    """
    order, packer = _hardest_first(found, nodes), Packer(bonds, domains)
    placed = packer.fill(order, nodes, {}, spread=True)
    left = {node.name: replace(node) for node in nodes}
    guests: dict[str, list[Inseparable]] = {name: [] for name in left}
    for unit in (unit for unit in order if unit.whole.name in placed):
        left[placed[unit.whole.name]].take(unit.whole)
        guests[placed[unit.whole.name]].append(unit)
    all_placed = sum(map(len, guests.values())) == len(found)
    for lost, units in guests.items():
        own = {name: placed.pop(name) for unit in units for name in unit.names}
        moving = [unit for unit in units if not unit.tied]
        moved = packer.fill(moving, [room for name, room in left.items() if name != lost], placed, spread=True)
        placed |= own
        if all_placed and len(moved) == sum(len(unit.names) for unit in moving):
            continue
        if without := homeless(surviving(found, lost), [node for node in nodes if node.name != lost], bonds, domains):
            paired = any(unit.paired and not unit.names.isdisjoint(without) for unit in found)
            yield (
                f"If {lost} fails, the other nodes have no room for {some(without)}; make VMs smaller or fewer, "
                f"add a node, or accept the risk with ha_spare: false.{ONLY_ITS_PAIR if paired else ''}"
            )


def short_seconds(nodes: list[NodeRoom], vms: list[VmNeeds], *, only_new: bool) -> Iterator[str]:
    """The nodes without room for the VMs that have their second copies there, if all others stay where they are.

    With `only_new`, those where a new pair is among the causes.
    """
    left, coming = {node.name: replace(node) for node in nodes}, defaultdict[tuple[str, ...], list[VmNeeds]](list)
    paired = [vm for vm in vms if vm.pair and not vm.tied]
    for vm in paired:
        left[vm.pair[0]].take(vm)
        coming[vm.pair].append(vm)
    gets_new = {vm.pair[0] for vm in paired if vm.new_pair}
    for (lost, second), own in sorted(coming.items()):
        whole = Inseparable(own).whole
        if not left[second].holds(whole) and (not only_new or second in gets_new or any(vm.new_pair for vm in own)):
            yield (
                f"If {lost} fails, {second} has no room for all VMs whose second copies it has "
                f"({some(sorted(vm.name for vm in own))}); run playbooks/balance.yml, make VMs smaller or fewer, add a "
                "node, or accept the risk with ha_spare: false."
            )


def alone(found: list[Inseparable], nodes: list[NodeRoom]) -> Iterator[tuple[str, str]]:
    """The VMs that only one node can run, and why. Those with local disks are meant to be so."""
    for unit in (unit for unit in found if not unit.tied):
        fits = list(islice((node for node in nodes if node.name in unit.able and node.holds(unit.whole)), 2))
        if len(fits) > 1:
            continue
        names, where = sorted(unit.names), fits[0].name if fits else "its node"
        if len(unit.able) < 2:
            why = f"can run it (see {'vm_pair, ' if unit.paired else ''}vm_nodes and vm_nics)"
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
        able = {one: one & names for one in {unit.able for unit in found}}
        movable = [Inseparable(unit.vms, able[unit.able]) for unit in found if able[unit.able]]
        impossible = {bond for bond, _places in _short_of_places(movable, bonds, domains)}
        possible = [bond for bond in bonds if bond.apart and bond not in impossible]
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
    if single := list(alone(found, nodes)):
        return single
    # If all VMs have pairs, and those have room as they are, no search could say more.
    proven = not bonds and all(vm.pair for vm in vms) and not any(short_seconds(nodes, vms, only_new=False))
    lost = [] if proven else list(islice(without_nodes(found, nodes, bonds, domains), MOST_SENTENCES))
    return [("", text) for text in lost or islice(short_seconds(nodes, vms, only_new=True), MOST_SENTENCES)]
