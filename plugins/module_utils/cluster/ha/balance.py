# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans the balance of a running cluster. The placer has the last word.

Private to the collection.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import replace

from ...base.resource import Object, ResourceError
from ...engines.libvirt.load import NodeLoad, measure_load
from ..balance.imbalance import Imbalance
from ..balance.pairs import MirroredPools, Pair, PairedGroup, PairImbalance, PairPlanner, balancing_pairs
from ..balance.planner import balancing_moves
from ..capacity.failover import domains_to_survive, failures
from ..capacity.model import NodeSize, VmGroup
from ..pacemaker import cli
from .capacity import Capacity
from .placer import Placer
from .settling import after_loss
from .table import Table
from .view import View, read_view

ATTEMPTS = 20
# For so long after somebody has migrated a VM, or a balance has, the threshold of ha_balance doesn't move it.
REST_SECONDS = 86400
REJECTED = f"None of {ATTEMPTS} plans keeps all rules and all failovers; try again when no VM starts or moves."


def moved_groups(groups: list[VmGroup], planned: Mapping[VmGroup, str]) -> list[VmGroup]:
    """Return the VMs after migrations."""
    targets = {group.names: node for group, node in planned.items()}
    return [replace(group, node=targets.get(group.names, group.node)) for group in groups]


def losses_of(nodes: list[NodeSize]) -> dict[str, frozenset[str]]:
    """Return each node, and each failure domain to survive, with its nodes."""
    return {node.name: frozenset([node.name]) for node in nodes} | domains_to_survive(nodes)


def restarts(view: View, table: Table, lost: frozenset[str]) -> dict[str, str]:
    """Return where VMs would restart after a loss, as far as that is a question of room."""
    return after_loss(table, replace(view.members, voters=frozenset()), lost, view.now)


def stranded_vms(view: View, table: Table, nodes: list[NodeSize]) -> dict[str, set[str]]:
    """Return the VMs that would not run without each node, or domain to survive. Those with local disks never do."""
    return {
        name: {vm for vm, to in restarts(view, table, lost).items() if not (to or table.vms[vm].pin)}
        for name, lost in losses_of(nodes).items()
    }


def usage_summary(
    imbalance: Imbalance, nodes: list[NodeSize], groups: list[VmGroup], stranded: Mapping[str, set[str]]
) -> Object:
    """Return how full the nodes are."""
    counts = Counter(group.node for group in groups for _name in group.names)
    return {
        "imbalance": round(imbalance.value, 1),
        "nodes": {
            node.name: {
                "vms": counts[node.name],
                **{what: round(used) for what, used in imbalance.percentages(node.name).items()},
                "stranded": sorted(stranded[node.name]),
            }
            for node in nodes
        },
        "domains": {domain: {"stranded": sorted(stranded[domain])} for domain in domains_to_survive(nodes)},
    }


class Negotiation:
    """Makes plans until the placer accepts one, and no failover is worse afterwards.

    The planner has to try thousands of moves, so it only estimates failovers, without priorities and wishes.
    """

    def __init__(self, view: View, table: Table, nodes: list[NodeSize], groups: list[VmGroup]) -> None:
        """Find out which failovers work now."""
        self.view, self.table, self.nodes, self.groups = view, table, nodes, groups
        # The table after the migrations that were agreed on.
        self.after = table
        self.stranded = stranded_vms(view, table, nodes)
        # A domain that the others lack the memory to replace is only reported.
        domains, planned_for = domains_to_survive(nodes), failures(nodes, groups)
        self.losses = [lost for lost in self.stranded if lost not in domains or domains[lost] in planned_for]

    def agree(self, tolerance: float, most: int | None) -> tuple[dict[VmGroup, str], dict[str, set[str]]]:
        """Return the VMs to migrate with their targets, and the result of `stranded_vms` for the state after that."""
        groups = self.groups
        for attempt in range(ATTEMPTS):
            planned = balancing_moves(self.nodes, groups, tolerance, most)
            if not planned:
                return {}, self.stranded
            bans, after = self.propose(planned, self.table)
            if not bans:
                stranded = stranded_vms(self.view, after, self.nodes)
                worse = next((lost for lost in self.losses if len(stranded[lost]) > len(self.stranded[lost])), None)
                if worse is None:
                    self.after = after
                    return planned, stranded
                # The likeliest cause is the largest migration to a node on which these VMs would have restarted.
                before = restarts(self.view, self.table, losses_of(self.nodes)[worse])
                refuges = {node for name, node in before.items() if name in stranded[worse]}
                largest = max(planned, key=lambda group: (planned[group] in refuges, group.memory))
                bans = {largest: {planned[largest]}}
                # If other plans don't help, a shorter one must.
                most = most if attempt < ATTEMPTS // 2 else len(planned) // 2
            groups = [replace(group, avoid=group.avoid | bans.get(group, set())) for group in groups]
        raise ResourceError(REJECTED)

    def propose(self, planned: Mapping[VmGroup, str], table: Table) -> tuple[dict[VmGroup, set[str]], Table]:
        """Return the nodes to which some of these VMs can't migrate, and the table after all migrations."""
        targets, after = {name: node for group, node in planned.items() for name in group.names}, table.copy()
        refused = Placer(table, self.view.members, self.view.now).try_moves(targets)
        for name, node in targets.items():
            after.assign(name, node)
        return {group: {node} for group, node in planned.items() if refused.keys() & group.names}, after


class PairNegotiation(Negotiation):
    """The same for the VMs with a pair of nodes, whose second copies may move, too. All others stay."""

    def __init__(
        self, view: View, table: Table, nodes: list[NodeSize], groups: list[VmGroup], pools: MirroredPools
    ) -> None:
        """Find out which VMs have a pair, and where they could get a copy."""
        super().__init__(view, table, nodes, groups)
        self.pools, self.paired = pools, list(paired_groups(table, nodes, groups, pools))

    def planner(self, paired: list[PairedGroup]) -> PairPlanner:
        """Return a plan without a change."""
        return PairPlanner(self.nodes, self.groups, paired, self.pools.spaces)

    def agree_on_pairs(self, tolerance: float, most: int | None) -> tuple[dict[PairedGroup, Pair], dict[str, set[str]]]:
        """Return the VMs that get another pair or change sides, and the result of `stranded_vms` after that."""
        paired = self.paired
        for _attempt in range(ATTEMPTS):
            pairs = balancing_pairs(self.planner(paired), tolerance, most)
            if not pairs:
                return {}, self.stranded
            bans, after = self.rehearse(pairs)
            if not bans:
                stranded = stranded_vms(self.view, after, self.nodes)
                # If there is too little room already, it may be missing for other VMs afterwards.
                if sum(len(stranded[lost]) - len(self.stranded[lost]) for lost in self.losses) <= 0:
                    return pairs, stranded
                most = len(pairs) // 2
            paired = [
                replace(one, group=replace(one.group, avoid=one.group.avoid | bans.get(one.group, set())))
                for one in paired
            ]
        raise ResourceError(REJECTED)

    def rehearse(self, pairs: Mapping[PairedGroup, Pair]) -> tuple[dict[VmGroup, set[str]], Table]:
        """Propose the migrations within the present pairs, and then those to the new copies."""
        bans, after = self.propose(migrations(pairs, to_new=False), self.table)
        if bans:
            return bans, after
        for one, pair in pairs.items():
            for name in one.group.names:
                after.set(name, pair=tuple(pair))
        return self.propose(migrations(pairs, to_new=True), after)

    def imbalance(self, pairs: Mapping[PairedGroup, Pair]) -> Imbalance:
        """Return the imbalance with these pairs."""
        found = PairImbalance(self.nodes, self.groups, self.paired, self.pools.spaces)
        for one, pair in pairs.items():
            found.shift(one, one.pair, pair)
        found.rate(0)
        return found


def paired_groups(
    table: Table, nodes: list[NodeSize], groups: list[VmGroup], pools: MirroredPools
) -> Iterator[PairedGroup]:
    """Yield the VMs that have a pair. They keep it while a copy is stale or out of service, or they must stay."""
    there = frozenset(node.name for node in nodes)
    for group in groups:
        vms = [table.vms[name] for name in group.names]
        seconds = {node for vm in vms for node in vm.pair if node != group.node}
        if seconds:
            alike = len(seconds) == 1 and all(vm.pair and not vm.stale for vm in vms)
            free = alike and seconds <= there and not there <= group.avoid
            able = there.intersection(*(vm.terms.nodes for vm in vms if vm.terms.nodes is not None))
            yield pools.paired(group, min(seconds), able if free else ())


def migrations(pairs: Mapping[PairedGroup, Pair], *, to_new: bool) -> dict[VmGroup, str]:
    """Return the migrations that lead to these pairs: those to a new copy, or those to the present second one."""
    return {one.group: node for one, pair in pairs.items() for node in one.way(pair) if (node != one.second) == to_new}


def paired_anew(groups: list[VmGroup], pairs: Mapping[PairedGroup, Pair]) -> list[VmGroup]:
    """Return the VMs after they have got these pairs."""
    new = {one.group.names: pair for one, pair in pairs.items()}
    return [
        replace(group, node=new[group.names].first, among=frozenset(new[group.names])) if group.names in new else group
        for group in groups
    ]


def batches(planned: Mapping[VmGroup, str]) -> list[list[Object]]:
    """Return first the smallest migration to each node, then the others.

    A node that has been empty may never have taken a VM, and the smallest shows that soonest.
    """
    first = {node: group for group, node in sorted(planned.items(), key=lambda move: -move[0].memory)}
    found: dict[bool, list[Object]] = {True: [], False: []}
    for group, node in planned.items():
        found[first[node] == group] += [{"name": name, "to": node} for name in group.names]
    return [batch for batch in found.values() if batch]


def usable_nodes(view: View) -> list[str]:
    """Return the nodes that can take VMs. Raise ResourceError if there are none."""
    if view.members.maintenance:
        raise ResourceError("Pacemaker is in maintenance mode, so no VM can move; see 'crm_mon -1'.")
    if not (found := view.takers()):
        raise ResourceError("No node can take VMs, because all are drained or in maintenance mode; see 'crm_mon -1'.")
    return found


def running_on(view: View, loads: Mapping[str, NodeLoad]) -> dict[str, str]:
    """Return the VMs that run on some nodes, and should."""
    return {name: node for name, node in view.places.items() if node in loads and view.table.vms[name].wanted}


def imbalance_of(view: View, loads: Mapping[str, NodeLoad]) -> float:
    """Return the imbalance of the nodes that have these loads."""
    capacity, at = Capacity(view.table, view.members), running_on(view, loads)
    return Imbalance(capacity.measured(at, loads), capacity.groups(at, loads)).value


def steadied(view: View, group: VmGroup) -> VmGroup:
    """Return VMs that neither go back to where they have come from, nor move again soon."""
    vms = [view.table.vms[name] for name in group.names]
    rests = any(vm.left and view.now < vm.moved + REST_SECONDS for vm in vms)
    return replace(group, avoid=group.avoid.union(view.nodes if rests else (vm.left for vm in vms if vm.left)))


def plan_balance(params: Object, targets: set[str] | None = None, mean: Mapping[str, NodeLoad] | None = None) -> Object:
    """Return the migrations that even out the nodes that can take VMs, and the usage before and after.

    With `targets`, VMs only move to these nodes. The threshold of ha_balance gives the `mean` load that it has seen.
    """
    cli.wait_ready(params["timeout"])
    loads = mean or measure_load(usable_nodes(read_view()), params["seconds"])
    view = read_view()
    at = running_on(view, loads)
    capacity = Capacity(view.table, view.members)
    nodes, groups = capacity.measured(at, loads), capacity.groups(at, loads)
    if mean:
        groups = [steadied(view, group) for group in groups]
    if targets is not None:
        groups = [replace(group, avoid=group.avoid | frozenset(loads.keys() - targets)) for group in groups]
    if any(view.table.vms[name].pair for name in at):
        return plan_with_pairs(view, nodes, groups, params)
    negotiation = Negotiation(view, view.table, nodes, groups)
    planned, stranded = negotiation.agree(params["tolerance"], params["most"])
    after = moved_groups(groups, planned)
    return {
        "batches": batches(planned),
        "sources": {name: group.node for group in planned for name in group.names},
        "before": usage_summary(Imbalance(nodes, groups), nodes, groups, negotiation.stranded),
        "after": usage_summary(Imbalance(nodes, after), nodes, after, stranded),
    }


def plan_with_pairs(view: View, nodes: list[NodeSize], groups: list[VmGroup], params: Object) -> Object:
    """Return the same with the copies to move. The other VMs are planned first, because they move more easily."""
    pools = MirroredPools(params.get("pools") or {}, params.get("named_pairs") or ())
    having, tolerance = {name for name, vm in view.table.vms.items() if vm.pair}, params["tolerance"]
    everywhere = frozenset(node.name for node in nodes)
    held = [group if having.isdisjoint(group.names) else replace(group, avoid=everywhere) for group in groups]
    others = Negotiation(view, view.table, nodes, held)
    planned, _stranded = others.agree(tolerance, params["most"])
    most = None if params["most"] is None else params["most"] - sum(len(group.names) for group in planned)
    negotiation = PairNegotiation(view, others.after, nodes, moved_groups(groups, planned), pools)
    pairs, stranded = negotiation.agree_on_pairs(tolerance, most)
    before = PairImbalance(nodes, groups, negotiation.paired, pools.spaces)
    first = migrations(pairs, to_new=False)
    anew = {name: (one.pair, pair) for one, pair in pairs.items() if {*pair} != {*one.pair} for name in one.group.names}
    return {
        "batches": batches(planned) + batches(first),
        "sources": {name: group.node for group in (*planned, *first) for name in group.names},
        "copies": [
            {"name": name, "pair": [*({*new} & {*old}), *({*new} - {*old})]} for name, (old, new) in anew.items()
        ],
        "former": {name: min({*old} - {*new}) for name, (old, new) in anew.items()},
        "later_batches": batches(migrations(pairs, to_new=True)),
        "before": usage_summary(before, nodes, groups, others.stranded),
        "after": usage_summary(negotiation.imbalance(pairs), nodes, paired_anew(negotiation.groups, pairs), stranded),
    }
