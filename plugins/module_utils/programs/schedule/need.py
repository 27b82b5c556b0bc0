# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the cluster can do without some nodes. Each function yields the reasons why not.

Without them, it must survive every loss of a node or a failure domain that it would survive with them. Ceph is not
concerned, because nodes with OSDs or a monitor never sleep.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Set
from xml.etree.ElementTree import Element

from ...base.basics import majority
from ...cluster.capacity.failover import Failover, failures
from ...cluster.pacemaker import balance, cli, drain, moves, progress, sleep
from ...cluster.pacemaker.capacity import Capacity, unmeasured
from ...cluster.pacemaker.cib_cluster import DOMAIN
from ...engines.libvirt.load import NodeLoad

# The share of the remaining CPUs that VMs may keep busy when a node goes to sleep, and while it sleeps.
QUIET, BUSY = 0.6, 0.8
LOAD = "The other nodes are too busy."


def voters(cib: Element) -> set[str]:
    """Return the full members."""
    return {one.get("uname", "") for one in cib.iterfind("configuration/nodes/node") if one.get("type") != "remote"}


def absences(cib: Element, shown: Element) -> Iterator[str]:
    """Nodes that are out of service, but not by schedule."""
    out = sleep.in_stage(cib, *sleep.OUT)
    for name, node in cli.nodes(shown).items():
        away = not node["online"] or node["standby"] or node["maintenance"] or node["unclean"]
        if away and name not in out:
            yield f"{name} is {moves.why_unusable(node)}."


def waiting_vms(shown: Element) -> Iterator[str]:
    """VMs that Pacemaker can't start."""
    missing = progress.missing_vms(moves.vms(cli.resources(shown)), {})
    # Look again, because it may have just finished.
    if missing and cli.is_idle(shown):
        still = progress.missing_vms(moves.vms(cli.resources(cli.monitor())), {})
        yield from (f"{name} should run, but doesn't." for name in missing if name in still)


def too_few_votes(cib: Element, off: Set[str]) -> Iterator[str]:
    """Losses that would cost the quorum."""
    domains = {name: moves.attributes(cib, name).get(DOMAIN, name) for name in sorted(voters(cib))}
    for lost in (*domains, *domains.values()):
        left = {name for name, domain in domains.items() if lost not in (name, domain)}
        if len(left - off) < majority(len(domains)) <= len(left):
            yield f"The loss of {lost} would leave no quorum."


def too_much_load(loads: Mapping[str, NodeLoad], off: Set[str], limit: float) -> Iterator[str]:
    """More load than the other nodes should carry."""
    busy = sum(sum(load.domains.values()) for load in loads.values())
    if busy > limit * sum(load.cpus for name, load in loads.items() if name not in off):
        yield LOAD


def too_little_room(cib: Element, shown: Element, off: Set[str]) -> Iterator[str]:
    """Losses after which VMs would find no room."""
    at = {name: node for name, node in balance.where_running(shown).items() if node not in off}
    capacity, loads = Capacity(cib), unmeasured(cli.nodes(shown))
    nodes, groups = capacity.measured(at, loads), capacity.groups(at, loads)
    failover = Failover(nodes, groups)
    for lost in failures(nodes, groups):
        if failover.stranded(lost | off) > failover.stranded(lost):
            yield f"The loss of {' and '.join(sorted(lost))} would leave VMs without room."


def _compromises(capacity: Capacity, shown: Element) -> int:
    """Return a number that grows when VMs of a vm_apart share a place, or those of a vm_together are split."""
    together = capacity.together(balance.where_running(shown))
    places = [label.place(capacity.node(vm.node)) for own in together for vm in own for label in vm.apart]
    return len(places) - len(set(places)) + sum(len({vm.node for vm in own}) for own in together)


def harm_of_leaving(cib: Element, shown: Element, name: str) -> Iterator[str]:
    """What would be wrong after Pacemaker has given the VMs of one more node to the others."""
    off, drained = sleep.in_stage(cib, *sleep.OUT) | {name}, drain.drained(cib, {name}, {})
    then, capacity = cli.simulate(drained), Capacity(cib)
    if _compromises(capacity, then) > _compromises(capacity, shown):
        yield "Its VMs can't leave without breaking vm_apart or vm_together."
    yield from too_little_room(cib, then, off)
    # Pacemaker has the last word.
    at, others = balance.where_running(then), unmeasured(node for node in cli.nodes(then) if node not in off)
    nodes, groups = capacity.measured(at, others), capacity.groups(at, others)
    for lost, names in balance.stranded_vms(cli.transition(drained)[1], nodes, groups).items():
        if names and names & balance.survivors(cib, lost).keys():
            yield f"The loss of {lost} would leave VMs without room."
