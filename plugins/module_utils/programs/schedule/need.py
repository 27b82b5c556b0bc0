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
from dataclasses import replace

from ...base.basics import majority
from ...cluster.capacity.failover import failures
from ...cluster.ha import drain
from ...cluster.ha.balance import restarts
from ...cluster.ha.capacity import Capacity, unmeasured
from ...cluster.ha.members import Members
from ...cluster.ha.placer import Placer
from ...cluster.ha.table import Table
from ...cluster.ha.view import View
from ...cluster.pacemaker import sleep
from ...engines.libvirt.load import NodeLoad

# The share of the remaining CPUs that VMs may keep busy when a node goes to sleep, and while it sleeps.
QUIET, BUSY = 0.6, 0.8
LOAD = "The other nodes are too busy."


def absences(members: Members) -> Iterator[str]:
    """Nodes that are out of service, but not by schedule."""
    out = sleep.in_stage(members.cib, *sleep.OUT)
    for name, node in members.nodes.items():
        away = not node["online"] or node["standby"] or node["maintenance"] or node["unclean"]
        if away and name not in out:
            yield f"{name} is {members.obstacle(name)}."


def waiting_vms(view: View) -> Iterator[str]:
    """VMs that find no node."""
    yield from (f"{name} should run, but doesn't." for name in view.table.waiting() if view.is_given_up(name))


def too_few_votes(members: Members, off: Set[str]) -> Iterator[str]:
    """Losses that would cost the quorum."""
    domains = {name: members.size(name).domain for name in sorted(members.voters)}
    for lost in (*domains, *domains.values()):
        left = {name for name, domain in domains.items() if lost not in (name, domain)}
        if len(left - off) < majority(len(domains)) <= len(left):
            yield f"The loss of {lost} would leave no quorum."


def too_much_load(loads: Mapping[str, NodeLoad], off: Set[str], limit: float) -> Iterator[str]:
    """More load than the other nodes should carry."""
    busy = sum(sum(load.domains.values()) for load in loads.values())
    if busy > limit * sum(load.cpus for name, load in loads.items() if name not in off):
        yield LOAD


def too_little_room(view: View, table: Table, off: Set[str]) -> Iterator[str]:
    """Losses after which VMs would find no room, although they would if these nodes were on."""
    capacity, loads, at = Capacity(table, view.members), unmeasured(view.nodes), table.places()
    awake = replace(view.members, nodes={**view.members.nodes, **{name: {"online": True} for name in off}})
    whole = table.copy()
    for name in off:
        whole.set_node(name, up=True, leaving="", drain="")
    everyone = replace(view, members=awake)
    for lost in failures(capacity.measured(at, loads), capacity.groups(at, loads)):
        without, with_them = (list(restarts(everyone, whole, one).values()).count("") for one in (lost | off, lost))
        if without > with_them:
            yield f"The loss of {' and '.join(sorted(lost))} would leave VMs without room."


def _compromises(view: View, table: Table) -> int:
    """Return a number that grows when VMs of a vm_apart share a place, or those of a vm_together are split."""
    placer = Placer(table, view.members, view.now)
    return sum(sum(placer.conflicts([name], [node])[node]) for name, node in placer.at.items())


def harm_of_leaving(view: View, name: str) -> Iterator[str]:
    """What would be wrong after one more node has given its VMs to the others."""
    then = view.table.copy()
    for vm, to in drain.departures(view.table, view.members, {name}, view.now)[0].items():
        then.assign(vm, to)
    if _compromises(view, then) > _compromises(view, view.table):
        yield "Its VMs can't leave without breaking vm_apart or vm_together."
    yield from too_little_room(view, then, sleep.in_stage(view.members.cib, *sleep.OUT) | {name})
