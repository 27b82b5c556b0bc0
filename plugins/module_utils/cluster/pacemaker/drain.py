# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Drain nodes, and find out what blocks a drain. Pure.

Private to the collection.
"""

from __future__ import annotations

import copy
from collections.abc import Iterator, Mapping, Set
from xml.etree.ElementTree import Element

from ...base.basics import majority
from ...base.resource import Object
from . import cib_migrations, moves
from .capacity import Capacity
from .cib import DRAINING, STANDBY, merge


def drained(cib: Element, names: Set[str], running: Mapping[str, Object]) -> Element:
    """Return a CIB in which these nodes give their VMs to others, and get them back later."""
    guests = {vm for _id, vm, _node in moves.pulls(cib, moves.DRAINED)}
    wanted = [
        ("constraints", moves.pull(f"{moves.DRAINED}{name}-{vm}", vm, name))
        for name in sorted(names)
        for vm in moves.existing(cib, sorted(running))
        # A VM that another node will take back belongs to that node.
        if moves.running_on(running[vm]) == name and vm not in guests
    ]
    made = merge(cib, wanted, ())
    for name in names:
        moves.set_attribute(made, name, STANDBY, "on")
    return made


def undrained(cib: Element, names: Set[str], *, forget: bool) -> Element:
    """Return a CIB in which these nodes take VMs again; with `forget`, they don't take back those they had."""
    gone = [one for one, _vm, node in moves.pulls(cib, moves.DRAINED) if node in names] if forget else []
    made = merge(cib, [], gone) if gone else copy.deepcopy(cib)
    for name in names:
        moves.set_attribute(made, name, STANDBY, None)
        moves.set_attribute(made, name, DRAINING, None)
    return made


def by_requests(before: Element, after: Element, nodes: Set[str], targets: Mapping[str, str], owner: str) -> Element:
    """Return a CIB in which the service makes the moves that `after` would leave to Pacemaker.

    The availability of `nodes` changes, and the VMs go to `targets`. A request that exists keeps its owner.
    """
    new = dict(sorted(targets.items() - cib_migrations.requests(after).items()))
    made = cib_migrations.requested(cib_migrations.with_returns(after, nodes, 0), new, owner=owner)
    for name in nodes:
        if in_standby(after, name) and not in_standby(before, name) and targets:
            moves.set_attribute(made, name, STANDBY, None)
            moves.set_attribute(made, name, DRAINING, owner)
    return made


def in_standby(cib: Element, name: str) -> bool:
    """Whether a node is in standby until somebody ends that."""
    return moves.attributes(cib, name).get(STANDBY) in {"on", "true", "yes", "1"}


def relocations(running: Mapping[str, Object], after: Mapping[str, Object]) -> dict[str, str]:
    """Return the running VMs that would be on another node, with that node."""
    places = {vm: (moves.running_on(now), moves.running_on(after[vm])) for vm, now in running.items() if vm in after}
    return {vm: to for vm, (home, to) in places.items() if home and to and home != to}


def availability(cib: Element, name: str) -> str:
    """Return `active`, `drained`, or `returning` for a node that is taking back its VMs."""
    if in_standby(cib, name) or DRAINING in moves.attributes(cib, name):
        return "drained"
    return "returning" if any(node == name for _id, _vm, node in moves.pulls(cib, moves.DRAINED)) else "active"


def node_blockers(name: str, nodes: Mapping[str, Object], leaving: Set[str], members: Set[str]) -> Iterator[str]:
    """Yield what blocks a drain because of the nodes: `leaving` are drained in the same step, `members` vote."""
    if not nodes[name].get("online"):
        yield f"{name} is offline; there is nothing to drain."
        return
    others = {other: state for other, state in nodes.items() if other != name}
    if not any(moves.takes_vms(state) and other not in leaving for other, state in others.items()):
        states = ", ".join(
            f"{other} is {'to be drained, too' if other in leaving else moves.why_unusable(state)}"
            for other, state in sorted(others.items())
        )
        yield f"{name} is the last node that could take the load: {states or 'there is no other'}."
        return
    yield from quorum_blockers(name, nodes, leaving, members)


def quorum_blockers(name: str, nodes: Mapping[str, Object], leaving: Set[str], members: Set[str]) -> Iterator[str]:
    """Yield a sentence if there is no quorum when this node and all drained nodes go down."""
    if name not in members:
        return
    away = {other: "drained" for other in members - {name} if other in leaving or nodes[other].get(STANDBY)}
    away |= {other: "offline" for other in members - {name} if not nodes[other].get("online")}
    left, needed = len(members) - len(away) - 1, majority(len(members))
    if left < needed:
        why = " and ".join(f"{other} is {state}" for other, state in sorted(away.items()))
        yield (
            f"Without {name} there would be no quorum: {f'{why}, so ' if why else ''}only {left} of {len(members)} "
            f"nodes would be left, and {needed} are needed."
        )


def vm_blockers(
    name: str, cib: Element, nodes: Mapping[str, Object], running: Mapping[str, Object], after: Mapping[str, Object]
) -> Iterator[str]:
    """Yield a sentence for each VM that would stop or restart; `after` is where Pacemaker would run them."""
    taking = [other for other, state in nodes.items() if other != name and moves.takes_vms(state)]
    closed, capacity = moves.closed_nodes(cib), Capacity(cib, after)
    for vm in moves.existing(cib, sorted(running)):
        now, then = running[vm], after.get(vm)
        # Somebody else is shutting it down.
        if "Stopped" in (now["target_role"], (then or now)["target_role"]):
            continue
        to = None if then is None else moves.running_on(then)
        lost, leaves = to in (None, name), moves.running_on(now) == name
        if leaves and lost:
            yield f"{vm} can't leave {name}: {capacity.why_not(vm, taking)}."
        elif leaves and to in closed.get(vm, set()):
            yield f"{vm} can't leave {name}: {moves.lacks_features([str(to)])}."
        elif moves.running_on(now) not in (None, name) and lost:
            yield f"{vm}, on {moves.running_on(now)}, would be stopped to make room."


def departures(
    leaving: Set[str], running: Mapping[str, Object], after: Mapping[str, Object]
) -> dict[str, tuple[str, str]]:
    """Return the VMs that would leave the drained nodes, each with its node and the one that would take it."""
    return {
        vm: (home, to)
        for vm, now in running.items()
        if (home := moves.running_on(now) or "") in leaving
        if vm in after and (to := moves.running_on(after[vm])) and to not in leaving
    }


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
