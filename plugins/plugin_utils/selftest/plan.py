# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a self-test tries, and what it can't try on this cluster. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from ...module_utils.base.resource import Object
from ...module_utils.cluster.pacemaker.sleep import wake_first
from ...module_utils.programs.selftest.results import PARTS, WITH_GUESTS, failed, skip_part, skipped
from ...module_utils.verbs.benchmark.network import node_pairs
from ..cluster.inventory import Inventory, Machine, default_pool, known
from ..cluster.monitors import is_remote
from ..cluster.receivers import receivers as declared_receivers
from ..cluster.store import store_of
from .networks import guest_networks, storage_network

CLEANUP = "cleanup"


@dataclass(frozen=True)
class Request:
    """What the user has asked for. `controller` is the name of the machine that runs Ansible."""

    only: Sequence[str] = ()
    cut_power: str = ""
    controller: str = ""


def refusals(request: Request, inventory: Inventory, speakers: Sequence[str]) -> Iterator[str]:
    """Yield what is wrong with a request."""
    name = request.cut_power
    for word in request.only:
        if word not in (*PARTS, CLEANUP):
            yield f"only: {word} is no part of the self-test; choose from {', '.join(PARTS)} and {CLEANUP}."
    if CLEANUP in request.only and (name or len(set(request.only)) > 1):
        yield "only=cleanup tests nothing; leave out cut_power and the other parts."
    if "failover" in request.only and not name:
        yield "only=failover cuts the power of a node; name it, such as -e cut_power=node2."
    if name and name not in inventory.nodes:
        yield f"cut_power: {name} is not a node; name one of {', '.join(inventory.nodes)}."
    elif name and (why := why_no_cut(inventory.nodes[name], request.controller, speakers)):
        yield f"cut_power: {name} {why}; name another node, or leave it out."


def why_no_cut(node: Machine, controller: str, speakers: Sequence[str]) -> str:
    """Return why the power of a node can't be cut."""
    reasons = {
        "has no VMs that would fail over, because ha_enabled or ha_fencing is false": not (
            node.get("ha_enabled") and node.get("ha_fencing")
        ),
        "has no ha_bmc": not node.get("ha_bmc"),
        "is a witness, which runs no guest": node.get("ha_witness"),
        "is a remote node, whose BMC is not checked": is_remote(node),
        "does not answer": not node.facts,
        "runs this playbook": node.name.partition(".")[0] == controller.partition(".")[0],
        "is the only node that can speak for the cluster": not set(speakers) - {node.name},
    }
    return next((why for why, applies in reasons.items() if applies), "")


def receivers(inventory: Inventory) -> dict[str, int]:
    """Return how many receivers of each kind the manager notifies."""
    manager = next(iter(inventory.managers.values()))
    return dict(Counter(one.integration for one in declared_receivers(manager.get)))


def impossible(inventory: Inventory, servers: Sequence[Machine], request: Request) -> dict[str, tuple[str, str]]:
    """Return the parts that can't be tried, each with a code and the reason."""
    found: dict[str, tuple[str, str]] = {}
    if len(servers) < 2:
        found |= dict.fromkeys(("packets", "migration"), ("one_node", "Fewer than two nodes run VMs."))
    if sum(bool(node.facts) for node in inventory.nodes.values()) < 2:
        found["bmc"] = ("one_node", "There is no other node to ask.")
    if not inventory.cluster("ha_fencing"):
        found["bmc"] = ("no_fencing", "ha_fencing is false.")
    if not inventory.cluster("ha_enabled"):
        found |= dict.fromkeys(("bmc", "migration"), ("no_pacemaker", "ha_enabled is false."))
    if inventory.cluster("backup_append_only") and "backup" not in request.only:
        reason = "The repository is append-only, so the backup would stay there; only=backup accepts that."
        found["backup"] = ("append_only", reason)
    if not inventory.cluster("backup_repository"):
        found["backup"] = ("no_backups", "There are no backups; set backup_repository.")
    if not inventory.managers:
        found["alert"] = ("no_manager", "There is no manager, which sends the alerts.")
    elif not receivers(inventory):
        found["alert"] = ("no_receiver", "Nobody is notified; set monitoring_mail or another receiver.")
    if not request.cut_power:
        found["failover"] = ("no_consent", "It needs your consent: name a node in cut_power.")
    return found


def silent_nodes(inventory: Inventory) -> Iterator[Object]:
    """Yield a result for each node that doesn't answer."""
    for name, node in inventory.nodes.items():
        if not node.facts and known(inventory, "peers").get(name, {}).get("asleep"):
            yield skipped("cluster", name, "node_asleep", wake_first(name))
        elif not node.facts:
            yield failed("cluster", name, "node_silent", f"{name} does not answer.", "See playbooks/status.yml.")


def bmc_askers(inventory: Inventory) -> dict[str, str]:
    """Return whose BMC each node asks: that of the next one. Several at once could use up its sessions."""
    # Remote nodes fence nobody, so they have no passwords of BMCs.
    ring = [name for name, node in inventory.nodes.items() if node.facts and not is_remote(node)]
    pairs = zip(ring, [*ring[1:], *ring[:1]], strict=True)
    return {asker: name for asker, name in pairs if asker != name and inventory.nodes[name].get("ha_bmc")}


def unasked_bmcs(inventory: Inventory) -> Iterator[Object]:
    """Yield a result for each node whose BMC is not checked."""
    for name, node in inventory.nodes.items():
        if not node.get("ha_bmc"):
            yield skipped("bmc", name, "no_bmc", "It has no ha_bmc.")
        elif is_remote(node):
            yield skipped("bmc", name, "remote_node", "The BMCs of remote nodes are not checked.")


def address_of(node: Machine, purpose: str) -> str:
    """Return the address of a node for `storage` or `migration`, as the node itself has it."""
    own = node.ha.get("settings", {}).get(node.name, {}).get(purpose)
    return str(own or (node.facts or {})["hosts"].get(node.name) or node.reached).strip("[]")


def probes(inventory: Inventory, servers: Sequence[Machine], parts: Sequence[str]) -> dict[str, Object]:
    """Return what each node that answers has to probe."""
    pairs, askers, nodes = node_pairs(node.name for node in servers), bmc_askers(inventory), inventory.nodes
    found = {}
    for name, node in nodes.items():
        near = [nodes[other] for own, other in pairs if own == name]
        management = (node.ha.get("links", {}).get(name) or [])[1:] or [node.reached]
        if node.facts:
            found[name] = {
                "bmc": askers.get(name) if "bmc" in parts else None,
                "packets": {one.name: address_of(one, "storage") for one in near if "packets" in parts},
                "migration": {one.name: address_of(one, "migration") for one in near if "migration" in parts},
                "pools": sorted(node.pools) if "pools" in parts else [],
                "address": address_of(node, "migration"),
                # A witness may be behind a thin line.
                "benchmark": {"storage": address_of(node, "storage"), "management": management[0]} if near else {},
            }
    return found


def guest_pools(inventory: Inventory, servers: Sequence[Machine]) -> dict[str, Object]:
    """Return the pools outside Ceph, each with its nodes and how they reach a disk."""
    return {
        pool: {"nodes": [one.name for one in servers if pool in one.pools], "shared": can.shared, "paired": can.paired}
        for pool, can in sorted(inventory.storage_pools.items())
    }


def main_pool(inventory: Inventory, cut_power: str) -> str:
    """Return the guests' pool if that is outside Ceph: the default one, unless only another allows the failover."""
    if default_pool(inventory) not in inventory.storage_pools:
        return ""
    cut = inventory.nodes[cut_power].pools if cut_power else {}
    able = [pool for pool in (default_pool(inventory), *cut) if pool in cut and not inventory.can(pool).local]
    return next(iter(able), default_pool(inventory))


def beyond_pool(inventory: Inventory, pool: str, cut_power: str) -> dict[str, tuple[str, str]]:
    """Return the parts that guests in this pool can't try."""
    can, found = inventory.can(pool), {}
    if not can.snapshots:
        found["snapshots"] = ("no_snapshots", f"{pool} is {can.title}, which has no snapshots.")
    if cut_power and (can.local or pool not in inventory.nodes[cut_power].pools):
        found["failover"] = ("no_failover", f"{cut_power} has no pool from which a VM could fail over.")
    return found


def chosen_parts(request: Request) -> list[str]:
    """Return the parts that were asked for. Before a power cut, all is checked that the VMs would depend on."""
    needed = ("bmc", "packets", "pools", "networks", "migration", "failover") if request.cut_power else ()
    return [part for part in PARTS if part in (*(request.only or PARTS), *needed)]


def _speaker(inventory: Inventory, speakers: Sequence[str], pool: str) -> Machine:
    """Return the node that leads the run. Outside Ceph, only a node that has the guest's disk can copy it."""
    having = (name for name in speakers if pool and pool in inventory.nodes[name].pools)
    return inventory.nodes[next(having, speakers[0])]


def make_plan(request: Request, inventory: Inventory, speakers: Sequence[str], run: str) -> Object:
    """Return the `plan` of a run, and the `results` that are known before it begins."""
    servers = [node for node in inventory.nodes.values() if node.facts and not node.get("ha_witness")]
    chosen, pool = chosen_parts(request), main_pool(inventory, request.cut_power)
    cannot = impossible(inventory, servers, request) | (beyond_pool(inventory, pool, request.cut_power) if pool else {})
    if not any(node.pools for node in servers):
        cannot["pools"] = ("no_pools", "All pools are in Ceph.")
        # Most clusters have none, and miss nothing.
        chosen = [part for part in chosen if part != "pools" or part in request.only]
    parts = [part for part in chosen if part not in cannot]
    speaker = _speaker(inventory, [name for name in speakers if name != request.cut_power], pool)
    networks, of_networks = guest_networks(inventory, servers)
    results = [*silent_nodes(inventory)] if chosen else []
    results += [one for part in chosen if part in cannot for one in skip_part(part, *cannot[part])]
    results += of_networks if "networks" in parts else []
    results += [*unasked_bmcs(inventory)] if "bmc" in parts else []
    plan = {
        "run": run,
        "parts": parts,
        "speaker": speaker.name,
        "cut_power": request.cut_power,
        "guests": bool(set(parts) & set(WITH_GUESTS)),
        "ha": bool(inventory.cluster("ha_enabled")),
        "external": bool(inventory.cluster("ceph_external")),
        "fsid": store_of(speaker.facts or {}).fsid,
        "domain_type": speaker.get("libvirt_domain_type"),
        "answering": [name for name, node in inventory.nodes.items() if node.facts],
        "members": [name for name in inventory.nodes if name not in inventory.witnesses],
        "nodes": [node.name for node in servers],
        "storage_vms": inventory.storage_vms,
        "pools": guest_pools(inventory, servers),
        "main_pool": pool,
        "disks": {},
        "networks": networks,
        "storage": storage_network(servers, {node.name: address_of(node, "storage") for node in servers}),
        "probes": probes(inventory, servers, parts),
        "manager": next(iter(inventory.managers), speaker.name),
        "receivers": receivers(inventory) if "alert" in parts else {},
    }
    return {"plan": plan, "results": results}
