# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The members of a running cluster and the addresses that they keep, whatever the inventory says. Pure.

Private to the collection.
"""

from __future__ import annotations

from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.base.units import natural
from ...module_utils.engines.ceph.mon import check_quorum
from ..common import ip
from ..common.schema import Problems
from .addresses import assign_storage_addresses, storage_interface
from .inventory import Inventory, Machine, answers, attempt, cluster_exists, holds_cluster, known, or_none
from .store import store_of

# Pacemaker's attribute of a node whose network playbooks/rolling/network.yml is changing.
CHANGING = "cairn-network"
# Ceph's health checks that fail while a node is missing. One that was shut down has flagged its OSDs.
ABSENCE = ("MON_DOWN", "OSD_DOWN", "OSD_HOST_DOWN", "OSD_ZONE_DOWN", "PG_DEGRADED", "PG_BACKFILL_FULL", "OSD_FLAGS")


def absent(inventory: Inventory) -> dict[str, Object]:
    """The cluster nodes that the inventory leaves out, with what the files of the others say about each.

    Without high availability, a node without a monitor is only in /etc/hosts.
    """
    hosts, ids, links, settings, peers = (
        known(inventory, kind) for kind in ("hosts", "nodes", "links", "settings", "peers")
    )
    reports = [facts["ceph"] for facts in answers(inventory)]
    stores = [store_of(facts) for facts in answers(inventory)]
    written = {one.strip("[]") for report in reports if report["ours"] for one in report["monitors"]}
    # If all monitors are stopped, none reports the others.
    monitors = {name for store in stores for name in store.voters} or {
        name for name, own in hosts.items() if own in written
    }
    quorum = {name for store in stores for name in store.quorum}
    members = ids.keys() | settings.keys() or {
        name for facts in answers(inventory) if holds_cluster(facts) for name in facts.get("hosts") or {}
    }
    names = (members | monitors) - inventory.nodes.keys() - inventory.leaving
    found = {}
    for name in sorted(names & hosts.keys(), key=natural):
        own = hosts[name]
        addresses = links.get(name) or [own]
        found[name] = {
            "name": name,
            "id": ids.get(name),
            "addresses": addresses,
            "address": addresses[-1],
            "storage_ip": own,
            "settings": settings.get(name) or {"storage": own, "osds": [own], "migration": own},
            "watchdog": settings.get(name, {}).get("watchdog", False),
            "monitor": name in monitors,
            "online": peers.get(name, {}).get("online", False) or name in quorum,
        }
    return found


def in_use(node: Machine, peers: Object) -> bool:
    """Whether a node is part of the running cluster, so that the others notice when its links go down."""
    ha, ceph = node.ha, (node.facts or {})["ceph"]
    stores = (ceph["ours"] or ceph.get("adopting")) and ceph["osds"]
    works = ha.get("running") or ha.get("remote") or store_of(node.facts or {}).running or stores
    return bool(works) or left_out(node, peers)


def member(node: Machine, peers: Object) -> bool:
    """Whether Pacemaker manages the node already."""
    return bool(node.ha.get("running") or node.ha.get("remote") or node.name in peers)


def readdressed(node: Machine, links: dict[str, list[str]], addresses: list[str]) -> bool:
    """Whether a node that is out of the cluster returns with other addresses than Corosync knows (`links`)."""
    before = links.get(node.name)
    return bool(before) and not node.ha.get("running") and before != list(dict.fromkeys(addresses))


def unused(inventory: Inventory, peers: Object) -> bool:
    """Whether the cluster is still being set up and has no guests; its network may be why that failed."""
    domains = [one for facts in answers(inventory) for one in facts["domains"]]
    members = any(member(node, peers) for node in inventory.nodes.values())
    # A Ceph that was there before us has clients of its own.
    adopted = any(facts["ceph"].get("adoption") or facts["ceph"].get("adopting") for facts in answers(inventory))
    return bool(inventory.cluster("ha_enabled")) and not (members or domains or adopted)


def left_out(node: Machine, peers: Object) -> bool:
    """Whether a node is still out of service because a run was interrupted while it changed the node's network."""
    return CHANGING in peers.get(node.name, {}).get("attributes", {})


def complete_nodes(inventory: Inventory) -> None:
    """Note who is left out, drop the VMs that are bound to them, and assign the nodes' storage addresses.

    The storage VM of a node that is being removed goes with it. Other VMs that are bound to it are errors.
    """
    inventory.absent = absent(inventory)
    away = inventory.absent.keys()
    gone = {name for name, vm in inventory.vms.items() if (homes := _homes(vm)) and homes <= away}
    ours = {name: inventory.vms[name] for name in inventory.storage_vms if name in inventory.vms}
    gone |= {name for name, vm in ours.items() if vm.get("vm_node") in inventory.leaving}
    inventory.vms = {name: vm for name, vm in inventory.vms.items() if name not in gone}
    if away:
        inventory.others = {name: vm for name, vm in inventory.others.items() if not set() < _homes(vm) <= away}
    for vm in inventory.vms.values():
        vm.vars["vm_start_after"] = [name for name in vm.get("vm_start_after") if name not in gone]
    inventory.storage_vms = [name for name in inventory.storage_vms if name not in gone]
    assign_storage_addresses(inventory)


def _homes(vm: Machine) -> set[str]:
    """The nodes to which a VM is bound; empty if it may run on all."""
    return {vm.get("vm_node")} if vm.get("vm_node") else set(vm.get("vm_nodes"))


def check(inventory: Inventory, problems: Problems) -> None:
    """Check that no running member is left out or needed, and that no cluster node changes its name or address."""
    there = cluster_exists(inventory)
    misnamed = {known_as(node) for node in inventory.nodes.values()} if there else set()
    for name, one in inventory.absent.items():
        if one["online"] and name not in misnamed:
            problems.add(
                "",
                f"{name} is a running node of this cluster, but missing from the inventory; add it to the group nodes "
                "again (in AWX: enable the host), and remove it with playbooks/remove_node.yml if it should leave.",
            )
    store = next((one for one in map(store_of, answers(inventory)) if one.quorum), None)
    # The module etcd_member knows whether etcd can do without a node.
    if store and "mon" in inventory.store.daemons:
        attempt(problems, "", check_quorum, inventory.leaving, store.voters, store.quorum)
    if inventory.limited:
        check_new(inventory, problems)
    if there:
        peers = known(inventory, "peers")
        online = [name for name, peer in peers.items() if peer["online"]] if peers else store and store.quorum
        for node in inventory.nodes.values():
            attempt(problems, node.name, _check_name, node)
            attempt(problems, node.name, _check_double, node, online)
            attempt(problems, node.name, _check_address, node, node.name in inventory.moving)


def check_new(inventory: Inventory, problems: Problems) -> None:
    """Check that no node joins while some members don't learn about it: they could neither reach nor fence it."""
    there = known(inventory, "nodes").keys() | known(inventory, "settings").keys()
    for name in inventory.nodes.keys() - there if there else ():
        problems.add(name, "it is new, and all nodes of the cluster have to learn about it; run without --limit.")


def known_as(node: Machine) -> str | None:
    """The name of a node in the cluster if it differs from the inventory's, which the role base would set."""
    name = (node.facts or {}).get("hostname")
    return name if name != node.name and name in _neighbours(node) else None


def _neighbours(node: Machine) -> dict[str, str]:
    """The cluster's nodes as this member knows them; empty if the node has left its cluster."""
    facts = node.facts
    return (facts.get("hosts") or {}) if facts and store_of(facts).ours else {}


def _check_name(node: Machine) -> None:
    """Raise ResourceError if another cluster node answers, or this one has been renamed."""
    if name := known_as(node):
        raise ResourceError(
            f"{node.reached} is {name} in the running cluster; correct ansible_host, or rename the host back to "
            f"{name} (a node keeps its name until it is reinstalled)."
        )


def _check_double(node: Machine, online: list[str] | None) -> None:
    """Raise ResourceError if a new server would join under the name of one that still runs."""
    facts = node.facts
    old = facts and (store_of(facts).ours or facts["ceph"].get("adopting") or member(node, {}))
    if facts and node.name in (online or []) and not old:
        raise ResourceError(
            f"{node.reached} is a new server, but the old one still runs in the cluster; correct ansible_host, or "
            "drain the old one and switch it off."
        )


def _check_address(node: Machine, moves: bool) -> None:
    """Raise ResourceError if the storage address of a cluster node would change, unless it is the one that moves."""
    before = _neighbours(node).get(node.name)
    now = or_none(storage_interface, node)
    if before and now and ip.address(before) not in now.network:
        raise ResourceError(
            f"its storage address is {before} in the running cluster, and the storage network can't change later; "
            "undo the change of network_storage."
        )
    if before and now and str(now.ip) != before and not moves:
        raise ResourceError(
            f"its storage address is {before} in the running cluster, but the inventory would change it to {now.ip}; "
            "restore network_storage and network_storage_address, or change it with playbooks/replace_node.yml "
            "(docs/handbook/maintenance/nodes.md)."
        )
