# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the nodes' ceph.conf says besides the monitors: the cluster network, encryption, and the user's options. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object
from ...module_utils.engines.ceph.report import option_name
from ..cluster.addresses import cluster_interface, shares_storage_network, storage_interface
from ..cluster.checks import check_once
from ..cluster.inventory import Inventory, Machine, answers, attempt, or_none
from ..common.schema import Problems

# The options that follow from other variables.
DERIVED = frozenset(
    {"fsid", "mon_host", "public_network", "cluster_network", "ms_bind_ipv4", "ms_bind_ipv6", "mon_initial_members"}
)
_NAME = re.compile(r"[\w./:@ -]+", re.ASCII)
# Whether Ceph's traffic is also encrypted by default in networks that no guest can be connected to.
ENCRYPT_EVERYWHERE = False


def complete_encryption(inventory: Inventory) -> None:
    """Give ceph_traffic_encrypted its default, which depends on the networks of all nodes."""
    default = ENCRYPT_EVERYWHERE or any(map(shares_storage_network, inventory.nodes.values()))
    for node in inventory.nodes.values():
        if node.get("ceph_traffic_encrypted") is None:
            node.vars["ceph_traffic_encrypted"] = default


def _local_problems(node: Machine) -> Iterator[str]:
    """What would break the node's ceph.conf."""
    for section, options in (node.get("ceph_local_config") or {}).items():
        where = f"ceph_local_config.{section}"
        if not (_NAME.fullmatch(str(section)) and isinstance(options, dict)):
            yield mistake(
                where, f"{where} is not a section with options; write one such as client: {{rbd_cache: false}}."
            )
            continue
        for name, value in options.items():
            if option_name(str(name)) in DERIVED:
                yield mistake(
                    where, f"{where}.{name} follows from the nodes, network_storage and network_cluster; remove it."
                )
            elif not _NAME.fullmatch(str(name)) or isinstance(value, list | dict) or re.search(r"\n|\\$", str(value)):
                yield mistake(where, f"{where}.{name} is not an option with a value on one line; correct it.")


def _network_problems(node: Machine, inventory: Inventory) -> Iterator[str]:
    """What is wrong with the node's cluster network."""
    own, storage = or_none(cluster_interface, node), or_none(storage_interface, node)
    if own and storage and own.version != storage.version:
        yield mistake(
            "network_cluster",
            "network_cluster.cidr and the storage network are not both IPv4 or both IPv6; correct one of them.",
        )
    elif own and storage and own.network.overlaps(storage.network):
        yield mistake(
            "network_cluster",
            f"network_cluster.cidr overlaps the storage network {storage.network}; use another range, or remove it.",
        )
    if own and (inventory.storage_vms or inventory.cluster("ceph_external")):
        yield mistake(
            "network_cluster",
            "network_cluster only works with OSDs on the nodes, not with storage VMs or ceph_external; remove it.",
        )


def check(inventory: Inventory, problems: Problems) -> None:
    """Check network_cluster and ceph_local_config."""
    found = {}
    for name, node in inventory.nodes.items():
        problems.extend(name, _local_problems(node))
        if node.facts and (own := attempt(problems, name, cluster_interface, node)):
            found[name] = own
            problems.extend(name, _network_problems(node, inventory))
    check_once(((name, own.ip) for name, own in found.items()), "address in network_cluster", problems)
    reports = [facts["ceph"] for facts in answers(inventory)]
    before = next((one["cluster_network"] for one in reports if one["ours"] and one.get("cluster_network")), None)
    now = {str(own.network) for own in found.values()}
    lacking = [node for node in inventory.nodes.values() if now and not node.get("network_cluster")]
    for node in (one for one in lacking if one.get("ceph_osd_devices") or one.get("ceph_osd_filter")):
        problems.add(node.name, "its OSDs need network_cluster like those of the other nodes; set it.")
    if len(now) > 1:
        problems.add(
            "",
            mistake(
                "network_cluster", f"network_cluster.cidr is {' and '.join(sorted(now))}; use the same on all nodes."
            ),
        )
    elif before and now != {before} and any(one["mon_store"] for one in reports):
        problems.add("", f"The OSDs use the cluster network {before}, which can't change; restore network_cluster.")


def cluster_cidr(inventory: Inventory) -> str | None:
    """The range of the cluster network."""
    return next((str(own.network) for own in map(cluster_interface, inventory.nodes.values()) if own), None)


def memory_targets(inventory: Inventory, config: Object) -> dict[str, Object]:
    """The sections with the memory target of single nodes, which outrank that for all. `config` is what Ceph has."""
    wanted = {f"osd/host:{name}": node for name, node in inventory.nodes.items()}
    differ = len({node.get("ceph_osd_memory") for node in wanted.values()}) > 1
    return {
        section: {"osd_memory_target": node.get("ceph_osd_memory")}
        for section, node in wanted.items()
        if differ
        or ("ceph_osd_memory" in node.given and "osd_memory_target" in config.get(section, {}).get("options", {}))
    }
