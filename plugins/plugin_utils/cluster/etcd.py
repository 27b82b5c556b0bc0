# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster without Ceph: which etcd the nodes have, and what is refused there. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object, ResourceError
from ..common.schema import DEFAULT_POOL, POOLS, Problems, nearest, some
from .ceph import OFF, clusters
from .inventory import Inventory, Machine
from .monitors import choose_speaker, monitors
from .plan_types import EtcdCluster
from .store import ASK_FOR_CEPH, ETCD, declares_ceph, in_ceph, in_etcd, is_set, store_of

PAGE = "docs/handbook/setup/without-ceph.md"


def decide(inventory: Inventory, new_fsid: str) -> EtcdCluster:
    """The etcd that the nodes belong to or will form.

    Raise ResourceError if they belong to different ones, or if an empty one would replace one that is lost.
    """
    reports = {name: store_of(node.facts) for name, node in inventory.nodes.items() if node.facts}
    seen = [(report.fsid, name) for name, report in reports.items() if report.fsid and report.ours]
    if len({fsid for fsid, _node in seen}) > 1:
        raise ResourceError(
            f"The nodes belong to different clusters: {clusters(seen)}. Remove the other cluster's nodes from the "
            "inventory."
        )
    wanted, having = monitors(inventory), [name for name, report in reports.items() if report.voter]
    if not having:
        _check_nothing_lost(inventory)
    new = [name for name in wanted if name not in having]
    speaker = choose_speaker(inventory, wanted, new)
    serials = {name: (node.facts or {}).get("etcd", {}).get("authority", 0) for name, node in inventory.nodes.items()}
    return {
        "fsid": seen[0][0] if seen else new_fsid,
        "exists": bool(having),
        "seed": max(serials, key=lambda name: (serials[name], name == speaker)),
        "new_members": new,
        "old_members": [name for name in having if name not in wanted],
        # An election takes up to twice as long, so it is over when Corosync has lost the leader's node.
        "election_ms": min(max(inventory.cluster("ha_token_ms"), 500), 5000),
    }


def _check_nothing_lost(inventory: Inventory) -> None:
    """Raise ResourceError unless a new etcd may be founded: all nodes take part, and none has used an earlier one."""
    if inventory.absent or inventory.limited:
        raise ResourceError(
            "No node has the data of etcd, and a new one is only created when all nodes take part; run without "
            "--limit, and with all nodes in the inventory."
        )
    used = [
        name
        for name, node in inventory.nodes.items()
        if in_etcd(node.facts or {}) and (node.ha.get("nodes") or node.pool_reports)
    ]
    if used:
        raise ResourceError(
            mistake(
                "",
                f"{some(used)}: the cluster was in use, but no node has the data of its etcd; bring a member back, or "
                f"see {PAGE}.",
                about=", ".join(used),
            )
        )


def check_store(inventory: Inventory, problems: Problems) -> bool:
    """Whether the records would have to move between Ceph and etcd. Other checks would only confuse then."""
    facts: dict[str, Object] = {name: node.facts for name, node in inventory.nodes.items() if node.facts}
    ceph, etcd = ([name for name, own in facts.items() if has(own)] for has in (in_ceph, in_etcd))
    found, declared = Problems(), declares_ceph([node.get for node in inventory.nodes.values()])
    if ceph and etcd:
        found.add(
            "",
            f"The nodes belong to different clusters: one with Ceph ({some(ceph)}) and one without ({some(etcd)}). "
            "Remove the other cluster's nodes from the inventory.",
        )
    elif ceph and not declared:
        external = any(facts[name]["ceph"].get("external") for name in ceph)
        variable = "ceph_external" if external else "ceph_osd_devices"
        found.add("", mistake(variable, f"{variable} is missing, but this cluster has Ceph, and keeps it; restore it."))
    elif etcd and declared:
        for node in inventory.nodes.values():
            found.extend(node.name, _added_ceph(node))
        if not found:
            found.add("", mistake(POOLS, f"{POOLS} is missing, but this cluster has no Ceph; restore it."))
    problems.take(found)
    return bool(found)


def _added_ceph(node: Machine) -> Iterator[str]:
    """The variables that would add Ceph to a cluster that was created without."""
    for name in filter(lambda name: is_set(node.get(name)), ASK_FOR_CEPH):
        yield mistake(name, f"{name}: this cluster was created without Ceph, which can't be added later; remove it.")


def _needs_ceph(node: Machine) -> Iterator[str]:
    """The variables of a node that ask for what only Ceph can do."""
    for name in sorted(node.given):
        if not ETCD.takes(name) and is_set(node.get(name)) and node.get(name) not in OFF:
            yield mistake(name, f"{name} needs Ceph, and this cluster has none; remove it, or see {PAGE}.")


def _check_default_pool(inventory: Inventory) -> Iterator[str]:
    """Check that each disk has a pool."""
    named, declared = inventory.cluster(DEFAULT_POOL), inventory.storage_pools
    if named and inventory.has_ceph:
        yield mistake(DEFAULT_POOL, f"{DEFAULT_POOL}: with Ceph, the first of ceph_pools is the default; remove it.")
    elif not (declared or inventory.has_ceph):
        yield mistake(POOLS, f"{POOLS} has no pool on a node that runs VMs; set it for the group nodes.")
    elif named and named not in declared:
        yield mistake(DEFAULT_POOL, f"{DEFAULT_POOL}: {named} is not in {POOLS}; {nearest(named, declared)}")
    elif not (named or inventory.has_ceph or len(declared) == 1):
        yield mistake(
            DEFAULT_POOL,
            f"{DEFAULT_POOL} is missing; set it to the pool for disks that name none, out of {some(list(declared))}.",
        )


def check(inventory: Inventory, problems: Problems) -> None:
    """Refuse what needs Ceph in a cluster that has none, and check the default pool."""
    problems.extend("", _check_default_pool(inventory))
    if inventory.has_ceph:
        return
    for node in inventory.nodes.values():
        problems.extend(node.name, _needs_ceph(node))
    for name in inventory.storage_vms:
        problems.add(name, "a storage VM needs Ceph, and this cluster has none; remove it from the group storage_vms.")
