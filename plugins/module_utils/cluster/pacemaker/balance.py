# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans the balance of a running cluster. Sizes and rules come from the CIB, and Pacemaker has the last word.

Private to the collection.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Mapping
from dataclasses import replace
from xml.etree.ElementTree import Element

from ...base.resource import Object, ResourceError
from ...engines.libvirt.load import measure_load
from ..balance.imbalance import Imbalance
from ..balance.pairs import MirroredPools, Pair, PairedGroup, PairImbalance, PairPlanner, balancing_pairs
from ..balance.planner import balancing_moves
from ..capacity.failover import Failover, domains_to_survive, failures
from ..capacity.model import NodeSize, VmGroup
from . import cli, moves
from .capacity import Capacity
from .cib import ALWAYS, VM, merge, vm_of
from .cib_cluster import DOMAIN

ATTEMPTS = 20
ADVICE = "wait until it is idle ('crm_mon -1'), and look for constraints that were added by hand"


def where_running(shown: Element) -> dict[str, str]:
    """Return the node of each running VM."""
    return {name: node for name, vm in moves.vms(cli.resources(shown)).items() if (node := moves.running_on(vm))}


def moved_groups(groups: list[VmGroup], planned: Mapping[VmGroup, str]) -> list[VmGroup]:
    """Return the VMs after migrations."""
    targets = {group.names: node for group, node in planned.items()}
    return [replace(group, node=targets.get(group.names, group.node)) for group in groups]


def survivors(cib: Element, lost: str) -> dict[str, str]:
    """Return the VMs that would run after the loss of a node or a failure domain, and where."""
    kinds = {one.get("uname", ""): one.get("type") for one in cib.iterfind("configuration/nodes/node")}
    names = [lost] if lost in kinds else [name for name in kinds if moves.attributes(cib, name).get(DOMAIN) == lost]
    # A remote node is not a member of Corosync, so a ban stands in for its failure.
    ban = {"rsc-pattern": f"^{VM}", "score": f"-{ALWAYS}"}
    bans = [Element("rsc_location", ban, id=f"lost-{name}", node=name) for name in names if kinds[name] == "remote"]
    cib = merge(cib, [("constraints", one) for one in bans], ())
    for state in cib.iterfind("status/node_state"):
        if state.get("uname") in names:
            # They vanish with the node, which decides the order of the VMs; see cib_cluster.there.
            state[:] = [one for one in state if one.tag != "transient_attributes"]
            if kinds[state.get("uname", "")] != "remote":
                # With --node-fail, crm_simulate 3.0.0 says nothing in XML about what would happen.
                state.set("in_ccm", "false")
    return where_running(cli.simulate(cib))


def stranded_vms(cib: Element, nodes: list[NodeSize], groups: list[VmGroup]) -> dict[str, set[str]]:
    """Return the VMs that would not run without each node, or domain to survive. Pacemaker is asked if in doubt."""
    failover = Failover(nodes, groups)
    # Those with local disks never fail over.
    running = {name for group in groups for name in group.names} - moves.pins(cib).keys()
    ours = ("cairn-", moves.MOVED, moves.ASKED, moves.DRAINED)
    known = all(one.get("id", "").startswith(ours) for one in cib.iterfind("configuration/constraints/*"))
    losses = {node.name: frozenset([node.name]) for node in nodes} | domains_to_survive(nodes)
    tight = [lost for lost, names in losses.items() if not (known and failover.is_ample(names))]
    return {lost: running - survivors(cib, lost).keys() if lost in tight else set() for lost in losses}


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
    """Shows plans to Pacemaker until it would carry one out exactly, and could still fail over afterwards.

    It may know more than the planner, such as earlier failures on a node, or an administrator's own constraints.
    """

    def __init__(self, cib: Element, nodes: list[NodeSize], groups: list[VmGroup]) -> None:
        """Find out which failovers work now."""
        self.cib, self.nodes, self.groups = cib, nodes, groups
        # The CIB after the migrations that were agreed on.
        self.after = cib
        self.stranded = stranded_vms(cib, nodes, groups)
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
            bans, after = self.propose(planned, self.cib)
            if not bans:
                stranded = stranded_vms(after, self.nodes, moved_groups(groups, planned))
                worse = next((lost for lost in self.losses if len(stranded[lost]) > len(self.stranded[lost])), None)
                if worse is None:
                    self.after = after
                    return planned, stranded
                # The likeliest cause is the largest migration to a node on which these VMs would have restarted.
                refuges = {node for name, node in survivors(self.cib, worse).items() if name in stranded[worse]}
                largest = max(planned, key=lambda group: (planned[group] in refuges, group.memory))
                bans = {largest: {planned[largest]}}
                # If other plans don't help, a shorter one must.
                most = most if attempt < ATTEMPTS // 2 else len(planned) // 2
            groups = [replace(group, avoid=group.avoid | bans.get(group, set())) for group in groups]
        raise ResourceError(f"Pacemaker has rejected {ATTEMPTS} plans; {ADVICE}.")

    def propose(self, planned: Mapping[VmGroup, str], cib: Element) -> tuple[dict[VmGroup, set[str]], Element]:
        """Return the nodes to which Pacemaker would not migrate these VMs, and the CIB afterwards.

        Raise ResourceError if it would, but not leave all other VMs alone.
        """
        targets = {name: node for group, node in planned.items() for name in group.names}
        pulls = [moves.pull(moves.MOVED + name, name, node) for name, node in targets.items()]
        by_resource, after = cli.transition(merge(cib, [("constraints", one) for one in pulls], ()))
        actions = {name: action for resource, action in by_resource.items() if (name := vm_of(resource))}
        bans = {}
        for group, node in planned.items():
            own = {actions.get(name) for name in group.names}
            if own != {("migrate", node)}:
                # To "move" is to stop and start, as with allow-migrate=false.
                bans[group] = {one.name for one in self.nodes} if ("move", node) in own else {node}
        if not bans and (others := sorted(actions.keys() - targets.keys())):
            raise ResourceError(f"Pacemaker would also start, stop or move {', '.join(others)}; {ADVICE}.")
        return bans, merge(after, [], [one.get("id", "") for one in pulls])


class PairNegotiation(Negotiation):
    """The same for the VMs with a pair of nodes, whose second copies may move, too. All others stay."""

    def __init__(self, cib: Element, nodes: list[NodeSize], groups: list[VmGroup], pools: MirroredPools) -> None:
        """Find out which VMs have a pair, and where they could get a copy."""
        super().__init__(cib, nodes, groups)
        self.pools, self.paired = pools, list(paired_groups(cib, nodes, groups, pools))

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
                stranded = stranded_vms(after, self.nodes, paired_anew(self.groups, pairs))
                # If there is too little room already, it may be missing for other VMs afterwards.
                if sum(len(stranded[lost]) - len(self.stranded[lost]) for lost in self.losses) <= 0:
                    return pairs, stranded
                most = len(pairs) // 2
            paired = [
                replace(one, group=replace(one.group, avoid=one.group.avoid | bans.get(one.group, set())))
                for one in paired
            ]
        raise ResourceError(f"Pacemaker has rejected {ATTEMPTS} plans; {ADVICE}.")

    def rehearse(self, pairs: Mapping[PairedGroup, Pair]) -> tuple[dict[VmGroup, set[str]], Element]:
        """Propose the migrations within the present pairs, and then those to the new copies."""
        bans, after = self.propose(migrations(pairs, to_new=False), self.cib)
        if bans:
            return bans, after
        new = [("constraints", moves.limit("pair", vm, pairs[one])) for one in pairs for vm in one.group.names]
        return self.propose(migrations(pairs, to_new=True), merge(after, new, ()))

    def imbalance(self, pairs: Mapping[PairedGroup, Pair]) -> Imbalance:
        """Return the imbalance with these pairs."""
        found = PairImbalance(self.nodes, self.groups, self.paired, self.pools.spaces)
        for one, pair in pairs.items():
            found.shift(one, one.pair, pair)
        found.rate(0)
        return found


def paired_groups(
    cib: Element, nodes: list[NodeSize], groups: list[VmGroup], pools: MirroredPools
) -> Iterator[PairedGroup]:
    """Yield the VMs that have a pair. They keep it while a copy is stale or out of service, or they must stay."""
    pairs, stale, limits = moves.pairs(cib), moves.stale_copies(cib), moves.limits(cib, "nodes")
    there = frozenset(node.name for node in nodes)
    for group in groups:
        seconds = {node for name in group.names for node in pairs.get(name, ()) if node != group.node}
        if seconds:
            alike = len(seconds) == 1 and all(name in pairs and name not in stale for name in group.names)
            free = alike and seconds <= there and not there <= group.avoid
            able = there.intersection(*(limits[name] for name in group.names if name in limits))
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


def usable_nodes(shown: Element) -> list[str]:
    """Return the nodes that can take VMs. Raise ResourceError if there are none."""
    if cli.in_maintenance(shown):
        raise ResourceError("Pacemaker is in maintenance mode, so no VM can move; see 'crm_mon -1'.")
    found = sorted(name for name, node in cli.nodes(shown).items() if moves.takes_vms(node))
    if not found:
        raise ResourceError("No node can take VMs, because all are drained or in maintenance mode; see 'crm_mon -1'.")
    return found


def plan_balance(params: Object, targets: set[str] | None = None) -> Object:
    """Return the migrations that even out the nodes that can take VMs, and the usage before and after.

    With `targets`, VMs only move to these nodes.
    """
    cli.wait_ready(params["timeout"])
    loads = measure_load(usable_nodes(cli.monitor()), params["seconds"])
    cib, shown = cli.query(), cli.monitor()
    at = {name: node for name, node in where_running(shown).items() if node in loads}
    unmanaged = {vm_of(one.get("id", "")) for one in shown.iterfind("resources//resource[@managed='false']")}
    capacity = Capacity(cib)
    nodes = capacity.measured(at, loads)
    groups = [
        group if unmanaged.isdisjoint(group.names) else replace(group, avoid=frozenset(loads))
        for group in capacity.groups(at, loads)
    ]
    if targets is not None:
        groups = [replace(group, avoid=group.avoid | frozenset(loads.keys() - targets)) for group in groups]
    if moves.pairs(cib).keys() & at.keys():
        return plan_with_pairs(cib, nodes, groups, params)
    negotiation = Negotiation(cib, nodes, groups)
    planned, stranded = negotiation.agree(params["tolerance"], params["most"])
    after = moved_groups(groups, planned)
    return {
        "batches": batches(planned),
        "sources": {name: group.node for group in planned for name in group.names},
        "before": usage_summary(Imbalance(nodes, groups), nodes, groups, negotiation.stranded),
        "after": usage_summary(Imbalance(nodes, after), nodes, after, stranded),
    }


def plan_with_pairs(cib: Element, nodes: list[NodeSize], groups: list[VmGroup], params: Object) -> Object:
    """Return the same with the copies to move. The other VMs are planned first, because they move more easily."""
    pools = MirroredPools(params.get("pools") or {}, params.get("named_pairs") or ())
    having, tolerance = moves.pairs(cib).keys(), params["tolerance"]
    everywhere = frozenset(node.name for node in nodes)
    held = [group if having.isdisjoint(group.names) else replace(group, avoid=everywhere) for group in groups]
    others = Negotiation(cib, nodes, held)
    planned, _stranded = others.agree(tolerance, params["most"])
    most = None if params["most"] is None else params["most"] - sum(len(group.names) for group in planned)
    negotiation = PairNegotiation(others.after, nodes, moved_groups(groups, planned), pools)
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
