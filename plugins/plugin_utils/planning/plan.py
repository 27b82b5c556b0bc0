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

from ansible_collections.cairn.hci.plugins.module_utils.osd import db, selection
from ansible_collections.cairn.hci.plugins.module_utils.problem import mistake
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.units import parse_size
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster import (
    addresses,
    kernel_options,
    manager,
    members,
    networks,
)
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.ceph import decide, decide_external
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.inventory import (
    Inventory,
    Machine,
    first_pool,
    known,
    monitors,
)
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.plan_types import (
    CephCluster,
    HaPlan,
    NodePlan,
    Plan,
    StorageParts,
)
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import Problems
from ansible_collections.cairn.hci.plugins.plugin_utils.guest_networks import dns, protection
from ansible_collections.cairn.hci.plugins.plugin_utils.guest_networks import plan as guest_networks
from ansible_collections.cairn.hci.plugins.plugin_utils.guest_networks.groups import unused_groups
from ansible_collections.cairn.hci.plugins.plugin_utils.ha import plan as ha_plan
from ansible_collections.cairn.hci.plugins.plugin_utils.ha.domains import domain_notes
from ansible_collections.cairn.hci.plugins.plugin_utils.planning import adoption
from ansible_collections.cairn.hci.plugins.plugin_utils.planning.room import Placement, room_for_pacemaker
from ansible_collections.cairn.hci.plugins.plugin_utils.services import plan as services
from ansible_collections.cairn.hci.plugins.plugin_utils.storage import disks, settings
from ansible_collections.cairn.hci.plugins.plugin_utils.storage.pools import PoolPlan
from ansible_collections.cairn.hci.plugins.plugin_utils.vm import backup, mirror, storage_vms
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.plan import VmPlan


def cluster(inventory: Inventory, new_fsid: str) -> CephCluster:
    """The Ceph cluster that the nodes belong to or will form. Raise ResourceError if they belong to different ones."""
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


def plan_osds(inventory: Inventory, fsid: str | None, problems: Problems) -> dict[str, list[Object]]:
    """The disks of each node that are or will be OSDs."""
    if inventory.cluster("ceph_external"):
        return {name: [] for name in inventory.nodes}
    wrong = Problems()
    devices = {name: _osds(node, fsid, wrong) for name, node in inventory.nodes.items()}
    disks.check_shared(inventory, devices, wrong)
    if not wrong and (len(inventory.everyone()) > 2 or inventory.cluster("preflight_allow_few_nodes")):
        PoolPlan(inventory, devices).check(wrong)
    problems.take(wrong)
    return devices


def _osds(node: Machine, fsid: str | None, problems: Problems) -> list[Object]:
    """The disks of a node that are or will be OSDs, each with what happens to it."""
    facts, wipe = node.facts or {}, node.get("ceph_osd_wipe") or []
    found = storage_vms.osd_devices(node)
    if facts.get("in_memory") and node.get("ceph_osd_filter"):  # The filter will skip the disks that get the system.
        found = [device for device in found if set(device["aliases"]).isdisjoint(node.get("installer_disks"))]
    if facts["osd_error"]:
        problems.add(node.name, facts["osd_error"])
    elif node.get("ceph_osd_devices") and not any(selection.allowed(device, fsid) for device in found):
        problems.add(node.name, disks.no_match(node, "ceph_osd_devices", fsid))
    chosen, words = [], []
    layout = _layout(node)
    try:
        away = storage_vms.given_away(node)
        for device in (
            storage_vms.selected(node) if away else selection.select(found, node.get("ceph_osd_filter"), fsid, wipe)
        ):
            try:
                verdict = selection.verdict(device, fsid, None, wipe, layout)
                if verdict == selection.KEEP and not away and selection.may_erase(device, wipe):
                    raise ResourceError(
                        mistake(
                            "ceph_osd_wipe",
                            f"ceph_osd_wipe names {device['path']}, an OSD of this cluster; remove that entry.",
                        )
                    )
                entry = {"path": device["path"], "size": device["size"], "plan": verdict}
                chosen.append(entry | _osd_count(device, fsid, layout["per_device"]))
            except ResourceError as error:
                problems.add(node.name, error.sentence)
                words += [error.word] if isinstance(error, selection.NotEmpty) else []
        _check_wipe(node, words, problems)
        _check_layout(node, chosen, fsid, problems)
    except ResourceError as error:
        problems.add(node.name, error.sentence)
    return chosen


def _check_wipe(node: Machine, words: list[str], problems: Problems) -> None:
    """Refuse consent to erase any content where a disk has some, and show the line that covers all of `words`."""
    wipe = node.get("ceph_osd_wipe") or []
    names = [name for name in wipe if "@" not in name]
    if names and words:
        problems.add(
            node.name,
            mistake(
                "ceph_osd_wipe",
                f"ceph_osd_wipe: {', '.join(names)} names a disk, not its content, and could erase later data; replace "
                "it with what the message about each non-empty disk says.",
            ),
        )
    if len(words) > 1:
        line = ", ".join([*(word for word in wipe if word not in names), *words])
        problems.add(node.name, f"to erase all of these disks, set ceph_osd_wipe: [{line}].")


def _osd_count(device: Object, fsid: str | None, per_device: int) -> Object:
    """How many OSDs a disk will have, and how many of them are new. A storage VM has checked its own disks."""
    kept = per_device if device.get("kept") else len(selection.finished(device, fsid, None))
    return {"osds": max(kept, per_device), "new": max(0, per_device - kept)}


def _layout(node: Machine) -> Object:
    """How the OSDs of a node are set up."""
    return {
        "encrypted": bool(node.get("ceph_osd_encrypted")),
        "db": bool(node.get("ceph_osd_db_devices")),
        "per_device": node.get("ceph_osds_per_device") or 1,
    }


def _check_layout(node: Machine, chosen: list[Object], fsid: str | None, problems: Problems) -> None:
    """Check that the node supports such OSDs. Raise ResourceError if there is no room for the databases."""
    facts, layout, patterns = node.facts or {}, _layout(node), node.get("ceph_osd_db_devices") or []
    asked = {
        "ceph_osd_encrypted": layout["encrypted"],
        "ceph_osd_db_devices": layout["db"],
        "ceph_osds_per_device": layout["per_device"] > 1,
    }
    for variable, wanted in asked.items():
        if wanted and chosen and not storage_vms.given_away(node) and not facts["ceph"]["device_mapper"]:
            problems.add(
                node.name,
                mistake(
                    variable,
                    f"{variable} needs device-mapper, which this node's kernel does not support; use another kernel, "
                    "or unset it.",
                ),
            )
    if facts["osd_error"] or not patterns:
        return
    fast = db.select(facts["osd_db_devices"], fsid)
    if not fast:
        raise ResourceError(disks.no_match(node, "ceph_osd_db_devices", fsid))
    paths = {device["path"] for device in chosen}
    selection.check_paths([device for device in facts["osd_devices"] if device["path"] in paths], fast)
    for device in fast:
        db.db_verdict(device, fsid, node.get("ceph_osd_wipe") or [])
    size = parse_size(node.get("ceph_osd_db_size")) if node.get("ceph_osd_db_size") else None
    new = sum(device["new"] for device in chosen)
    capacities = {device["path"]: db.db_capacity(device, None) for device in fast}
    db.allocate(capacities, sum(device["osds"] for device in chosen), new, size)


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
        }
    return plans


def plan_ha(inventory: Inventory, nodes: dict[str, NodePlan], where: Placement) -> HaPlan | None:
    """The plan of high availability. Raise ResourceError for invalid Corosync IDs."""
    addresses = {name: [node["storage_ip"], node["address"]] for name, node in nodes.items()}
    return ha_plan.plan(
        inventory, addresses, [room_for_pacemaker(one, inventory) for one in where.left], len(where.free)
    )


def choose_speaker(inventory: Inventory, mons: list[str], new: list[str]) -> str:
    """The node that acts for the cluster.

    In check mode, a new monitor knows nothing. VMs get the machine type of its QEMU, which all nodes must have.
    """
    return min(
        mons,
        key=lambda name: (
            name in new,
            name in inventory.witnesses,
            (inventory.nodes[name].facts or {}).get("version", "13"),
        ),
    )


def _certificates(nodes: dict[str, NodePlan]) -> list[Object]:
    """The certificates of the nodes."""
    return [
        {"name": name, "dns": [name], "addresses": list(dict.fromkeys([node["address"], node["storage_ip"]]))}
        for name, node in nodes.items()
    ]


def _storage(inventory: Inventory, ceph: CephCluster, devices: dict[str, list[Object]]) -> StorageParts:
    """The parts of the plan that are about Ceph and its networks."""
    return {
        "ceph": {**ceph, **PoolPlan(inventory, devices).parts()},
        "adoption": adoption.plan(inventory, ceph, devices),
        "disk_notes": disks.disk_notes(inventory, ceph["fsid"]),
        "storage_cidr": str(addresses.storage_interface(next(iter(inventory.nodes.values()))).network),
        "cluster_cidr": settings.cluster_cidr(inventory),
    }


def build(
    inventory: Inventory,
    ceph: CephCluster,
    devices: dict[str, list[Object]],
    where: Placement,
    among: dict[str, frozenset[str]],
) -> Plan:
    """The plan."""
    nodes, mons = node_plans(inventory, devices), monitors(inventory)
    vm_plan = VmPlan(inventory, where.placed, among)
    everyone: dict[str, Mapping[str, Any]] = {
        name: nodes.get(name) or inventory.absent[name] for name in inventory.everyone()
    }
    return {
        "fsid": ceph["fsid"],
        "secret_uuid": str(uuid.uuid5(uuid.UUID(ceph["fsid"]), "client.libvirt")),
        **_storage(inventory, ceph, devices),
        "domain_notes": domain_notes(inventory),
        "nodes": nodes,
        "absent": inventory.absent,
        "in_memory": [name for name, node in inventory.nodes.items() if (node.facts or {}).get("in_memory")],
        "expected_checks": expected_checks(inventory),
        "addresses": {name: {key: one[key] for key in ("address", "storage_ip")} for name, one in everyone.items()},
        "monitors": [{"name": name, "address": nodes[name]["storage_ip"]} for name in mons],
        "speaker": choose_speaker(inventory, mons, ceph["new_monitors"]),
        "monitor_addresses": [one["storage_ip"] for name, one in everyone.items() if one.get("monitor", name in mons)],
        "certificates": _certificates(nodes) + manager.certificates(inventory),
        "vm_pool": first_pool(inventory),
        "ssh_keys": inventory.ssh_keys,
        "ha": plan_ha(inventory.with_others(), nodes, where),
        "backup": backup.plan(inventory),
        "services": services.plan(inventory),
        "mirror": mirror.plan(inventory),
        "ovn": guest_networks.plan(inventory),
        "leases": inventory.leases,
        "unused_groups": unused_groups(inventory),
        "protection": protection.plan(inventory),
        "dns": dns.plan(inventory, nodes),
        **vm_plan.parts(),
    }
