# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks of high availability in the inventory: fencing, nodes, affinity, order. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object
from ...module_utils.cluster.capacity.model import Affinity, NodeSize
from ...module_utils.cluster.health.pacemaker import acceptance
from ...module_utils.engines.node.redfish import system_id
from ..capacity.placement import VmNeeds
from ..capacity.spare_capacity import SpareCapacity
from ..cluster.checks import check_once
from ..cluster.inventory import Inventory, Machine, answers, known, or_none
from ..cluster.monitors import is_remote, monitors
from ..common.schema import Problems, nearest, some
from . import domains, schedule, ups
from .plan import PORTS, full_members, levels, node_ids, pinned, protected, tested_bmcs, watchdog

# A label is part of the IDs of the CIB.
_LABEL = re.compile(r"[a-z0-9][a-z0-9._-]*", re.IGNORECASE)


# For a full member, and for a remote node.
NO_FENCE = (
    "nothing can fence it when it fails; set ha_bmc or ha_watchdog, accept fencing at the storage alone with "
    "ha_storage_fencing: alone, or turn fencing off with ha_fencing: false.",
    "it is a remote node of Pacemaker, which can't be fenced at the storage alone; set ha_bmc or a watchdog (such as "
    "ha_watchdog: /dev/watchdog0), or turn fencing off with ha_fencing: false.",
)
NO_SWITCH = (
    "it must be switched off before its VMs start elsewhere; set ha_bmc or a watchdog (such as "
    "ha_watchdog: /dev/watchdog0), or do without failover with ha_enabled: false."
)


def _check_references(vm: Machine, inventory: Inventory) -> Iterator[str]:
    """Check the nodes and labels that a VM's variables name."""
    for variable in ("vm_nodes", "vm_prefer"):
        for name in vm.get(variable):
            if name not in inventory.nodes and name not in inventory.absent:
                yield mistake(variable, f"{variable}: {inventory.lacks(name)}")
    for variable in ("vm_apart", "vm_together"):
        for label in vm.get(variable):
            if not _LABEL.fullmatch(label):
                yield mistake(
                    variable,
                    f"{variable}: the label {label!r} is invalid; use only letters, digits, dots, hyphens and "
                    "underscores.",
                )


def _check_own(vm: Machine, inventory: Inventory) -> Iterator[str]:
    """Check the variables of one VM against each other."""
    for name in vm.get("vm_start_after"):
        other = inventory.vms.get(name)
        if other is None:
            yield mistake(
                "vm_start_after", f"vm_start_after: {name} is not in the group vms; {nearest(name, inventory.vms)}"
            )
        elif inventory.cluster("ha_enabled") and (not protected(vm, inventory) or not protected(other, inventory)):
            who = name if protected(vm, inventory) else "this VM"
            yield mistake(
                "vm_start_after",
                f"vm_start_after: the cluster does not start {who} (vm_node, or vm_ha: false); remove {name}.",
            )
    chosen, node = vm.get("vm_nodes"), vm.get("vm_node")
    for variable, names in (("vm_node", [node]), ("vm_nodes", chosen), ("vm_prefer", vm.get("vm_prefer"))):
        if witnesses := [name for name in names if name in inventory.witnesses]:
            yield mistake(variable, f"{variable}: {witnesses[0]} is a witness, which runs no VMs; name another node.")
    if chosen and node and node not in chosen:
        yield mistake("vm_node", f"vm_node {node} is not in vm_nodes ({some(chosen)}); remove one of the two.")
    outside = [name for name in vm.get("vm_prefer") if chosen and name in inventory.nodes and name not in chosen]
    if outside:
        yield mistake(
            "vm_prefer",
            f"vm_prefer: {some(outside)} is not in vm_nodes ({some(chosen)}); add it there, or remove it here.",
        )


def check_order(inventory: Inventory, problems: Problems) -> None:
    """Check that no VM waits for itself."""
    before = {
        vm.name: [name for name in vm.get("vm_start_after") if name in inventory.vms] for vm in inventory.present()
    }
    done: set[str] = set()
    for start in before:
        if circle := _circle(start, before, [], done):
            problems.add(
                "",
                mistake(
                    "vm_start_after",
                    f"vm_start_after is circular: {' after '.join(circle)}; remove one of these dependencies.",
                    among=tuple(circle),
                ),
            )
            return


def _circle(name: str, before: dict[str, list[str]], way: list[str], done: set[str]) -> list[str]:
    """The circle that a VM leads to, if any. `way` is the path so far, `done` the VMs known to lead to none."""
    if name in way:
        return [*way[way.index(name) :], name]
    if name in done:
        return []
    way.append(name)
    for other in before.get(name, []):
        if found := _circle(other, before, way, done):
            return found
    done.add(way.pop())
    return []


def check_fencing(inventory: Inventory, problems: Problems) -> None:
    """Check that each node can be fenced, and that its BMC is its own and answers."""
    if not inventory.cluster("ha_fencing"):
        return
    members = or_none(node_ids, inventory) or inventory.nodes
    near = monitors(inventory)
    outside = [name for name in near if name in inventory.nodes and name not in members]
    if outside and len(near) - len(outside) < 2:
        problems.add(
            "",
            mistake(
                "ceph_monitors",
                f"ceph_monitors: fencing needs monitors on two full members of Pacemaker, but {some(outside)} would be "
                f"remote; choose among {some(list(members))}.",
            ),
        )
    elif len(inventory.cluster("ceph_monitors") or []) == 1 and len(members) > 2:
        problems.add(
            "",
            mistake(
                "ceph_monitors",
                "ceph_monitors: fencing needs monitors on two full members of Pacemaker; list three or five.",
            ),
        )
    _check_bmcs(inventory, problems)
    for node in inventory.nodes.values():
        problems.extend(node.name, _check_watchdog(node))
        # The watchdogs of a node that did not answer are unknown.
        remote = node.name not in members
        if not levels(node, inventory, remote) and (node.facts or node.get("ha_watchdog") == "none"):
            problems.add(node.name, _no_fence(node, inventory, remote))


def exposed_pools(node: Machine, inventory: Inventory) -> list[str]:
    """The pools of a node to which it could go on writing after it is fenced at the storage."""
    return [name for name in node.pools if not (inventory.can(name).local or inventory.can(name).fences)]


def _no_fence(node: Machine, inventory: Inventory, remote: bool) -> str:
    """The sentence for a node that can't be fenced, with only the remedies that its pools allow."""
    if not inventory.store.home.fences:
        return f"without Ceph, {NO_SWITCH}"
    exposed = exposed_pools(node, inventory)
    return f"with the pool {exposed[0]}, {NO_SWITCH}" if exposed else NO_FENCE[remote]


def _check_bmcs(inventory: Inventory, problems: Problems) -> None:
    """Check that each BMC can be used, and switches its own node. Each node has tested the BMC of another one."""
    tested = inventory.once(tested_bmcs)
    bmcs = [(node.name, node.get("ha_bmc")) for node in inventory.nodes.values() if node.get("ha_bmc")]
    _check_certificates(inventory, problems)
    for name, bmc in bmcs:
        if "certificate" not in tested.get(name, {}) and (error := tested.get(name, {}).get("error")):
            problems.add(
                name,
                mistake(
                    "ha_bmc", f"ha_bmc: {_place(bmc)}: {error.rstrip('.')}; correct ha_bmc, or the settings of the BMC."
                ),
            )
        elif other := _other_owner(tested.get(name, {}), inventory):
            problems.add(
                name,
                mistake("ha_bmc", f"ha_bmc: {_place(bmc)} would switch off {other}; correct its address or system."),
            )
        if bmc["system"] and bmc["type"] != "redfish":
            problems.add(
                name,
                mistake("ha_bmc", "ha_bmc.system: IPMI can't choose a system; set type: redfish, or remove system."),
            )
    check_once(((name, _place(bmc)) for name, bmc in bmcs if bmc["address"]), "ha_bmc", problems)


def _check_certificates(inventory: Inventory, problems: Problems) -> None:
    """Refuse a certificate of a BMC that has changed, and name each one that gets pinned."""
    tested = inventory.once(tested_bmcs)
    shown = {name: one.get("fingerprint") or one.get("certificate") for name, one in tested.items()}
    nodes = [node for name, node in inventory.nodes.items() if shown.get(name) and node.get("ha_bmc")]
    new = {node.name: str(shown[node.name]) for node in nodes if shown[node.name] not in pinned(node, inventory)}
    for name, fingerprint in new.items():
        node = inventory.nodes[name]
        place = _place(node.get("ha_bmc"))
        if "certificate" in tested[name] and pinned(node, inventory):
            text = f"ha_bmc: {place} has a new certificate, so it gets no password."
            problems.add(name, mistake("ha_bmc", f"{text} {acceptance(fingerprint, new.values())}"))
        else:
            problems.warn(name, f"site.yml pins the certificate of {place}, with the fingerprint {fingerprint}.")


def _other_owner(bmc: Object, inventory: Inventory) -> str | None:
    """The node that has the UUID of a tested BMC's system, if the BMC's own node is known to have another one."""
    boards = {name: (node.facts or {}).get("board_uuid") for name, node in inventory.nodes.items()}
    owners = [name for name, uuid in boards.items() if uuid and uuid == bmc.get("uuid")]
    return owners[0] if len(owners) == 1 and boards.get(bmc["name"]) and owners != [bmc["name"]] else None


def _check_watchdog(node: Machine) -> Iterator[str]:
    """Check that the node has the watchdog that ha_watchdog names, and that it is a real one."""
    found, named = node.ha.get("watchdogs"), watchdog(node)
    if found is None or not named:
        return
    # The name without a number is an old alias of the first device.
    if node.ha.get("softdog") == ("/dev/watchdog0" if named == "/dev/watchdog" else named):
        yield mistake(
            "ha_watchdog",
            f"ha_watchdog: {named} is softdog, which can't reset a node whose kernel hangs; use a hardware watchdog "
            f"(the node has {some(found) or 'none'}), or remove ha_watchdog.",
        )
    elif named not in (*found, *(["/dev/watchdog"] if found else [])):
        yield mistake(
            "ha_watchdog",
            f"ha_watchdog: {named} does not exist (the node has {some(found) or 'none'}); correct it, or have its "
            "driver loaded at every boot.",
        )


def _place(bmc: Object) -> str:
    """The address and port of a BMC, and the system if it has several."""
    system = f" system {system_id(bmc['system'])}" if bmc["system"] else ""
    return f"{bmc['address']} port {bmc['port'] or PORTS[bmc['type']]}{system}"


def affinities(inventory: Inventory) -> list[Affinity]:
    """The strict labels of the VMs that the cluster places; strict for one VM means strict for all."""
    found = []
    for variable in ("vm_apart", "vm_together"):
        sharing: dict[str, list[Machine]] = {}
        for vm in inventory.present():
            for label in vm.get(variable) if vm.get(variable) and protected(vm, inventory) else ():
                sharing.setdefault(label, []).append(vm)
        for label, vms in sharing.items():
            if len(vms) > 1 and any(vm.get("vm_affinity_strict") for vm in vms):
                by_domain = any(vm.get("vm_apart_by") == "domain" for vm in vms)
                found.append(Affinity(label, frozenset(vm.name for vm in vms), variable == "vm_apart", by_domain))
    return found


def check_room(inventory: Inventory, vms: list[VmNeeds], nodes: list[NodeSize], problems: Problems) -> None:
    """Check that the VMs fit and satisfy strict labels, also after the loss of any one node or domain."""
    if inventory.cluster("ha_enabled"):
        # Without a member that is lost, its spare room is in use.
        spare = inventory.cluster("ha_spare") and not inventory.absent
        capacity = SpareCapacity(nodes, vms, affinities(inventory))
        drained = frozenset(name for name, peer in known(inventory, "peers").items() if peer.get("drained"))
        for host, text in capacity.check(drained, spare=spare, across_domains=inventory.across_domains):
            problems.add(host, text)


def check_majority(inventory: Inventory) -> Iterator[str]:
    """Check that the other nodes keep a quorum when one is lost. A single node always has one."""
    count = len(inventory.nodes) + len(inventory.absent)
    if count != 2 or inventory.twice or not inventory.cluster("preflight_allow_few_nodes"):
        return
    if managed(inventory):
        yield (
            "a cluster with high availability can't shrink to two nodes, which have no quorum when one is lost; add a "
            "node first, or replace the server with playbooks/replace_node.yml."
        )
    else:
        yield mistake(
            "ha_enabled",
            "ha_enabled needs three nodes, so that two keep a quorum when one is lost, but the group nodes has "
            f"{count}; add nodes, or set ha_enabled: false.",
        )


def check_voters(inventory: Inventory) -> Iterator[str]:
    """Check that the removal of members leaves three of them, if there are remote nodes."""
    before = known(inventory, "nodes").keys()
    voters = [name for name in before if name not in inventory.leaving]
    remotes = any(map(is_remote, inventory.nodes.values()))
    if remotes and len(voters) < 3 and inventory.leaving & before:
        yield (
            f"Without {some(sorted(inventory.leaving))}, only {some(voters)} would have a vote, and the loss of one "
            "node would cost the quorum; raise ha_members_max and add a new node first, or replace the server with "
            "playbooks/replace_node.yml."
        )


def check_newcomers(inventory: Inventory) -> Iterator[str]:
    """Check that members with a watchdog keep their quorum: Corosync expects the new votes before they are there."""
    running = [facts["ha"] for facts in answers(inventory) if facts["ha"].get("running")]
    # A single member loses its quorum with any step.
    if len(running) < 2 or not any(one.get("watchdog_timeout") for one in running):
        return
    before = known(inventory, "nodes")
    new = [name for name in full_members(inventory, before) if name not in before]
    # One is always allowed, because it may replace a dead member.
    most = max(1, 2 * len(running) - len(before) - 1)
    if len(new) > most:
        yield (
            f"Until {some(new)} have joined, the running members would have no quorum, and their watchdogs would reset "
            f"them; add at most {most} in one run."
        )


def check_constraints(inventory: Inventory) -> Iterator[str]:
    """Check that nothing of somebody's own in Pacemaker refers to the VMs that it had in the releases 1.x."""
    reports = (facts["ha"] for facts in answers(inventory) if facts["ha"].get("running"))
    yield from dict.fromkeys(text for one in reports for text in one.get("foreign_constraints", ()))


def managed(inventory: Inventory) -> list[str]:
    """Return the nodes that Pacemaker has already."""
    return [name for name, node in inventory.nodes.items() if node.ha.get("nodes")]


def check_given_up(inventory: Inventory) -> Iterator[str]:
    """Check that ha_enabled is not turned off while there are highly available VMs."""
    if members := managed(inventory):
        yield mistake(
            "ha_enabled",
            f"ha_enabled is false, but the cluster keeps VMs running on {some(members)}; set vm_ha: false for the VMs "
            "instead, which releases them.",
        )


def check(inventory: Inventory, problems: Problems, bad: set[str]) -> None:
    """Run all checks that need neither capacity nor networks."""
    for vm in inventory.present():
        if vm.name not in bad:
            problems.extend(vm.name, (*_check_references(vm, inventory), *_check_own(vm, inventory)))
    check_order(inventory, problems)
    if not bad & inventory.nodes.keys():
        ups.check(inventory, problems)
        domains.check(inventory, problems)
        schedule.check(inventory, problems)
    if not inventory.cluster("ha_enabled"):
        problems.extend("", check_given_up(inventory))
    else:
        problems.extend("", check_majority(inventory))
        problems.extend("", check_voters(inventory))
        problems.extend("", check_newcomers(inventory))
        problems.extend("", check_constraints(inventory))
        if not bad & inventory.nodes.keys():
            check_fencing(inventory, problems)
