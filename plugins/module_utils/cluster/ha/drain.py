# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Drain nodes, return their VMs, and find out what blocks a drain. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Set
from xml.etree.ElementTree import Element

from ...base.basics import majority
from ..pacemaker.attributes import in_standby
from . import rules
from .members import Members
from .ownership import is_by_name
from .placer import Placer
from .table import Table
from .view import View


def availability(view: View, name: str) -> str:
    """Return `active`, `drained`, or `returning` for a node that is taking back its VMs."""
    if in_standby(view.members.cib, name) or view.table.node(name).drain:
        return "drained"
    return "returning" if any(vm.home == name for vm in view.table.vms.values()) else "active"


def departures(table: Table, members: Members, nodes: Set[str], now: float) -> tuple[dict[str, str], dict[str, str]]:
    """Return where the VMs of some nodes would go, unless they are on their way; and why others can't leave."""
    placer = Placer(table, members, now)
    placer.takers = [node for node in placer.takers if node not in nodes]
    own = [name for name, node in placer.at.items() if node in nodes and table.vms[name].node in nodes]
    found = dict(placer.place(own, live=True))
    stranded = {name: placer.why_not(name, placer.takers) for name in sorted(found) if not found[name]}
    return {name: to for name, to in found.items() if to}, stranded


def returns(table: Table, members: Members, nodes: Set[str], now: float) -> dict[str, str]:
    """Return the VMs that can go back to the nodes that they had before a drain."""
    placer = Placer(table, members, now)
    placer.takers += [node for node in nodes if members.has(node, "online") and node not in placer.takers]
    away = {name: vm for name in placer.at if (vm := table.vms[name]).home in nodes and not (vm.to or vm.copy)}
    wanted = {name: vm.home for name, vm in sorted(away.items()) if vm.node != vm.home}
    refused = placer.try_moves(wanted)
    return {name: to for name, to in wanted.items() if name not in refused}


def begin(table: Table, members: Members, nodes: Set[str], owner: str, now: float) -> None:
    """Have the VMs leave some nodes, and come back later. A VM that another node will take back belongs to that one."""
    for node in nodes:
        own = [name for name in table.on(node) if table.runs(table.vms[name])]
        for name in own:
            table.set(name, home=table.vms[name].home or node, stayed=None)
        if own and not in_standby(members.cib, node):
            table.set_node(node, drain=owner)
    for name, to in departures(table, members, nodes, now)[0].items():
        rules.ask(table, name, to, owner, now)


def end(table: Table, nodes: Set[str], *, forget: bool) -> None:
    """Let nodes keep the VMs that they still have. With `forget`, they don't take back the others."""
    for node in nodes & table.nodes.keys():
        was_drained = table.node(node).drain or table.node(node).leaving
        table.set_node(node, drain="", leaving="", tested=table.node(node).tested and not forget)
        for name in table.on(node) if was_drained else ():
            if not is_by_name(table.vms[name].owner):
                table.set(name, to="", evicted="")
    for name in [name for name, vm in table.vms.items() if forget and vm.home in nodes]:
        table.set(name, home="")


def node_blockers(view: View, name: str, leaving: Set[str]) -> Iterator[str]:
    """Yield what blocks a drain because of the nodes. Those that are `leaving` are drained in the same step."""
    if not view.members.has(name, "online"):
        yield f"{name} is offline; there is nothing to drain."
        return
    others = {one: "to be drained, too" if one in leaving else view.obstacle(one) for one in view.nodes if one != name}
    if all(others.values()):
        states = ", ".join(f"{other} is {why}" for other, why in sorted(others.items()))
        yield f"{name} is the last node that could take the load: {states or 'there is no other'}."
    elif name in view.members.voters:
        yield from quorum_blockers(view, name, leaving)


def quorum_blockers(view: View, name: str, leaving: Set[str]) -> Iterator[str]:
    """Yield a sentence if there is no quorum when this member and all drained ones go down."""
    voters = view.members.voters
    away = {
        other: "drained" for other in voters - {name} if other in leaving or view.nodes.get(other, {}).get("standby")
    }
    away |= {other: "offline" for other in voters - {name} if not view.members.has(other, "online")}
    left, needed = len(voters) - len(away) - 1, majority(len(voters))
    if left < needed:
        why = " and ".join(f"{other} is {state}" for other, state in sorted(away.items()))
        yield (
            f"Without {name} there would be no quorum: {f'{why}, so ' if why else ''}only {left} of {len(voters)} "
            f"nodes would be left, and {needed} are needed."
        )


def domain_blockers(name: str, domains: Mapping[str, list[str]]) -> Iterator[str]:
    """Yield a sentence for each running domain that can't leave the node, with the devices of the node it uses."""
    for domain, devices in sorted(domains.items()):
        why = f"it uses the node's device {', '.join(devices)}" if devices else "it has vm_node or vm_ha: false"
        yield f"{domain} can't leave {name}: {why}; shut it down first, or let it go down with the node."


def passed_through(xml: Element) -> list[str]:
    """Return the addresses of the node's devices that are passed through to a domain."""
    found = []
    for one in xml.iterfind("devices/hostdev"):
        place = one.find("source/address")
        keys = ("domain", "bus", "slot", "function")
        values = [int(place.get(key, "0"), 0) for key in keys] if place is not None and place.get("slot") else None
        found.append("{:04x}:{:02x}:{:02x}.{:x}".format(*values) if values else str(one.get("type", "of unknown type")))
    return found
