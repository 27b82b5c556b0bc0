# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turns the inventory and the nodes' facts into the plan that all roles carry out. Pure.

Private to the collection.
"""

from __future__ import annotations

import uuid
from collections.abc import Mapping
from typing import Any

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object, ResourceError
from ..cluster import addresses, etcd, kernel_options, manager, members, networks
from ..cluster.ceph import decide, decide_external
from ..cluster.inventory import Inventory, first_pool, known
from ..cluster.monitors import choose_speaker, monitors
from ..cluster.plan_types import CephCluster, EtcdCluster, HaPlan, NetworkParts, NodePlan, Plan, StorageParts
from ..guest_networks import bgp, dns, protection
from ..guest_networks import plan as guest_networks
from ..guest_networks.groups import unused_groups
from ..ha import plan as ha_plan
from ..ha.domains import domain_notes
from ..services import plan as services
from ..storage import disks, kinds, settings
from ..storage.pools import PoolPlan
from ..vm import backup, identity, logins, mirror, storage_vms
from ..vm.plan import VmPlan
from . import adoption, firewall, reserved
from .room import Placement, room_for_pacemaker


def cluster(inventory: Inventory, new_fsid: str) -> CephCluster | EtcdCluster:
    """The cluster that the nodes belong to or will form. Raise ResourceError if they belong to different ones."""
    if not inventory.has_ceph:
        return etcd.decide(inventory, new_fsid)
    if inventory.cluster("ceph_external"):
        return decide_external(inventory)
    reports = {node.name: (node.facts or {}).get("ceph") for node in inventory.nodes.values()}
    wipe = {node.name: node.get("ceph_osd_wipe") or [] for node in inventory.nodes.values()}
    decided = decide(reports, monitors(inventory), wipe, adoption.begun_fsid(inventory) or new_fsid)
    away = [node.name for node in inventory.nodes.values() if not decided["exists"] and storage_vms.has_disks(node)]
    if away:
        raise ResourceError(
            mistake(
                "",
                f"{', '.join(away)}: a storage VM has the disks, but no node has a monitor store that knows its OSDs; "
                "restore a monitor, or delete all data with playbooks/destroy.yml.",
                about=", ".join(away),
            )
        )
    return decided


def expected_checks(inventory: Inventory) -> list[str]:
    """Ceph's health checks that fail because of what the inventory says."""
    pools = (inventory.cluster("ceph_pools") or {}).values()
    single = any(pool.get("size") == 1 and pool.get("state") != "absent" for pool in pools)
    return [*(members.ABSENCE if inventory.absent else ()), *(["POOL_NO_REDUNDANCY"] if single else [])]


def node_plans(inventory: Inventory, devices: dict[str, list[Object]]) -> dict[str, NodePlan]:
    """The plan of each node."""
    planned = networks.plan(inventory)
    vm_of = {vm.get("vm_node"): vm.name for vm in inventory.osd_vms()}
    peers, links = known(inventory, "peers"), known(inventory, "links")
    unused = members.unused(inventory, peers)
    plans: dict[str, NodePlan] = {}
    for name, node in inventory.nodes.items():
        facts, own, kind = node.facts or {}, addresses.storage_interface(node), node.get("libvirt_domain_type")
        address = str(addresses.management_address(node, links.get(name) or []))
        plans[name] = {
            "address": address,
            "storage_address": str(own),
            "storage_ip": str(own.ip),
            "cluster_ip": str((addresses.cluster_interface(node) or own).ip),
            "moved": members.readdressed(node, links, [str(own.ip), address]),
            **planned[name],
            "in_use": not unused and members.in_use(node, peers),
            "member": members.member(node, peers),
            "left_out": members.left_out(node, peers),
            "domain_type": facts["domain_type"] if kind == "auto" else kind,
            # The modules' `auto` creates the same VMs as `qemu` here, but leaves existing ones as they are.
            "vm_domain_type": "kvm" if kind == "auto" and facts["domain_type"] == "kvm" else kind,
            "witness": name in inventory.witnesses,
            "vendor": facts["boot"]["vendor"],
            "osds": devices[name],
            "kernel": kernel_options.plan(node),
            "storage_vm": vm_of.get(name),
            "pci_devices": inventory.kept_devices.get(name, []),
            "ceph": facts["ceph"],
            "pools": kinds.plan(node, inventory),
        }
    return plans


def plan_ha(inventory: Inventory, nodes: dict[str, NodePlan], where: Placement) -> HaPlan | None:
    """The plan of high availability. Raise ResourceError for invalid Corosync IDs."""
    addresses = {name: [node["storage_ip"], node["address"]] for name, node in nodes.items()}
    return ha_plan.plan(
        inventory, addresses, [room_for_pacemaker(one, inventory) for one in where.left], len(where.free)
    )


def _certificates(nodes: dict[str, NodePlan]) -> list[Object]:
    """The certificates of the nodes."""
    return [
        {"name": name, "dns": [name], "addresses": list(dict.fromkeys([node["address"], node["storage_ip"]]))}
        for name, node in nodes.items()
    ]


def _storage(inventory: Inventory, store: CephCluster | EtcdCluster, devices: dict[str, list[Object]]) -> StorageParts:
    """The parts of the plan that are about Ceph or etcd, and their networks."""
    ceph = store if "new_monitors" in store else None
    return {
        "ceph": {**ceph, **PoolPlan(inventory, devices).parts()} if ceph else None,
        "etcd": None if "new_monitors" in store else store,
        "adoption": adoption.plan(inventory, store["fsid"], devices),
        "disk_notes": disks.disk_notes(inventory, store["fsid"]),
        "storage_cidr": str(addresses.storage_interface(next(iter(inventory.nodes.values()))).network),
        "cluster_cidr": settings.cluster_cidr(inventory),
    }


def _networks(inventory: Inventory, store: CephCluster | EtcdCluster, nodes: dict[str, NodePlan]) -> NetworkParts:
    """The parts of the plan that are about the networks of guests, and who reaches what."""
    own = reserved.plan(inventory, nodes, store.get("external") if "new_monitors" in store else None)
    return {
        "ovn": guest_networks.plan(inventory),
        "evpn": bgp.plan(inventory, store["fsid"], monitors(inventory)),
        "leases": inventory.leases,
        "unused_groups": unused_groups(inventory),
        "protection": {**protection.plan(inventory), "reserved": own},
        "firewall": firewall.plan(inventory, nodes, own["own_macs"]),
        "dns": dns.plan(inventory, nodes),
    }


def _new_voters(store: CephCluster | EtcdCluster) -> list[str]:
    """The nodes that get a monitor, or become members of etcd."""
    return store["new_monitors"] if "new_monitors" in store else store["new_members"]


def _everyone(inventory: Inventory, nodes: dict[str, NodePlan]) -> dict[str, Mapping[str, Any]]:
    """What is known of each node, also of those that the inventory leaves out, in their order."""
    return {name: nodes.get(name) or inventory.absent[name] for name in inventory.everyone()}


def build(
    inventory: Inventory,
    store: CephCluster | EtcdCluster,
    devices: dict[str, list[Object]],
    where: Placement,
    among: dict[str, frozenset[str]],
) -> Plan:
    """The plan."""
    nodes, mons = node_plans(inventory, devices), monitors(inventory)
    everyone = _everyone(inventory, nodes)
    return {
        "fsid": store["fsid"],
        "secret_uuid": str(uuid.uuid5(uuid.UUID(store["fsid"]), "client.libvirt")),
        **_storage(inventory, store, devices),
        "domain_notes": domain_notes(inventory),
        "nodes": nodes,
        "absent": inventory.absent,
        "in_memory": [name for name, node in inventory.nodes.items() if (node.facts or {}).get("in_memory")],
        "expected_checks": expected_checks(inventory),
        "addresses": {name: {key: one[key] for key in ("address", "storage_ip")} for name, one in everyone.items()},
        "monitors": [{"name": name, "address": nodes[name]["storage_ip"]} for name in mons],
        "speaker": choose_speaker(inventory, mons, _new_voters(store)),
        "monitor_addresses": [one["storage_ip"] for name, one in everyone.items() if one.get("monitor", name in mons)],
        "certificates": _certificates(nodes) + manager.certificates(inventory),
        "vm_pool": first_pool(inventory),
        "ssh_keys": inventory.ssh_keys,
        "logins": logins.plan(inventory),
        "ha": plan_ha(inventory.with_others(), nodes, where),
        "backup": backup.plan(inventory),
        "services": services.plan(inventory),
        "mirror": mirror.plan(inventory),
        **_networks(inventory, store, nodes),
        **VmPlan(inventory, where.placed, among, where.holders, where.pairs).parts(),
        **identity.parts(inventory, among),
    }
