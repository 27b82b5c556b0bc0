# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check that an inventory would take nothing away from the Ceph that it adopts. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator
from ipaddress import ip_address, ip_network

from ...module_utils.base.resource import Object
from ...module_utils.engines.ceph.pool import OF_MANAGERS
from ...module_utils.engines.ceph.report import option_name
from ..cluster.inventory import Machine
from ..common.schema import Problems, some
from . import options, proposal
from .found import Server

NETWORKS = {"address": ("storage_ip", "network_storage"), "cluster_address": ("cluster_ip", "network_cluster")}


def _lost_options(server: Server, node: Machine) -> Iterator[str]:
    """The options of the node's ceph.conf that ours would drop."""
    declared = node.get("ceph_local_config") or {}
    kept = {(section, option_name(name)) for section, found in declared.items() for name in found}
    lost = {
        section: {name: value for name, value in found.items() if (section, name) not in kept}
        for section, found in proposal.local_config(server).items()
    }
    if lost := {section: found for section, found in lost.items() if found}:
        text = proposal.as_yaml({"ceph_local_config": lost}, one_line=True).strip()[1:-1]
        yield f"its ceph.conf has options that the inventory lacks; add {text}, with null for those to drop."


def _node_problems(server: Server, cluster: Object, plan: Object) -> Iterator[str]:
    """The addresses that would change, or that its daemons would no longer find."""
    planned = plan["nodes"][server.name]
    if ip_address(planned["storage_ip"]) not in ip_network(plan["storage_cidr"]):
        yield f"it is not in {plan['storage_cidr']} like the first node; cairn.hci needs one subnet for all daemons."
    for kind, (key, variable) in NETWORKS.items():
        if other := server.addresses(cluster, kind) - {planned[key]}:
            yield (
                f"its daemons have the {kind.replace('_', ' ')} {some(other)}, but the inventory has {planned[key]}; "
                f"correct {variable} and {variable}_address."
            )


def _inventory_problems(cluster: Object, node: Machine, plan: Object) -> Iterator[str]:
    """The pools and keys that would change."""
    for name in (pool["name"] for pool in plan["ceph"]["pools"]):
        if name in cluster["pools"] and name not in OF_MANAGERS:
            yield f"The pool {name} exists, and the inventory would change it; use another name until Ceph is adopted."
    kept = options.kept_keys(cluster, plan["vm_pool"])
    if kept and "client.libvirt" not in (node.get("ceph_keys") or {}):
        text = proposal.as_yaml({"ceph_keys": kept}, one_line=True).strip()[1:-1]
        yield f"The key client.libvirt exists, and its users would lose their rights; add {text}."


def check(servers: list[Server], cluster: Object, nodes: dict[str, Machine], plan: Object, problems: Problems) -> None:
    """Compare the nodes that are still to be adopted with the inventory."""
    for server in (one for one in servers if one.name in plan["adoption"]["nodes"]):
        problems.extend(server.name, _node_problems(server, cluster, plan))
        if not server.facts["ceph"]["ours"]:
            problems.extend(server.name, _lost_options(server, nodes[server.name]))
    problems.extend("", _inventory_problems(cluster, next(iter(nodes.values())), plan))
