# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Who may reach which of our ports: the table of cluster/ports.py, for one inventory. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object, ResourceError
from ..cluster import addresses, ports
from ..cluster.inventory import Inventory, answers, attempt, known
from ..cluster.plan_types import FirewallPlan, NodePlan
from ..common import notations
from ..common.schema import Problems, some
from ..guest_networks import bgp
from ..services import plan as services
from ..services.clients import client_keys
from ..vm import macs
from . import adoption, reserved

VARIABLE = "network_firewall"
# They believe the address of a sender, and need no answer to reach it.
TUNNELS = ("overlays", "evpn", "geneve")


def declared(inventory: Inventory, key: str) -> list[str] | None:
    """The networks that network_firewall has for a key; None if it isn't set."""
    given = (inventory.cluster(VARIABLE) or {}).get(key)
    if zoned := [text for text in given or () if "%" in text]:
        raise ResourceError(mistake(VARIABLE, f"{VARIABLE}.{key}: {zoned[0]!r} names an interface; remove that part."))
    return given and [str(net) for text in given for net in notations.networks(text, f"{VARIABLE}.{key}")]


def _ceph_clients(inventory: Inventory) -> list[str]:
    """The clients that talk to Ceph themselves. The inventory doesn't have their addresses."""
    clients = services.served(inventory, "clients").items()
    return [name for name, one in clients if any(key["state"] == "present" for key in client_keys(name, one))]


def _unknown_clients(inventory: Inventory) -> Iterator[str]:
    """Those who need Ceph from addresses that only network_firewall.ceph can name."""
    if clients := _ceph_clients(inventory):
        yield f"{some(clients)} of services_clients couldn't reach Ceph; list their networks there"
    if adoption.had_clients(inventory):
        yield "the clients that Ceph had before its adoption couldn't reach it; list their networks there, or write []"
    if inventory.mirror:
        # Each node asks the other cluster before it starts a mirrored VM.
        listed = inventory.cluster("mirror_sites")[inventory.mirror["site"]]
        nodes = (node for node in inventory.nodes.values() if node.name not in inventory.witnesses)
        if others := [node.name for node in nodes if str(addresses.storage_interface(node).ip) not in listed]:
            yield (
                f"the clusters only let in the addresses in mirror_sites, and {some(others)} couldn't start mirrored "
                "VMs; in both inventories, list all nodes of the other cluster there"
            )


def _private_networks(inventory: Inventory) -> list[str]:
    """The networks of Ceph, unless guests can be there."""
    nodes = inventory.nodes.values()
    if any(map(addresses.shares_storage_network, nodes)):
        return []
    return sorted({one["cidr"] for node in nodes for one in addresses.ceph_networks(node).values()})


def check(inventory: Inventory, problems: Problems) -> None:
    """Check the variable, and that the firewall cuts off nobody whom the cluster needs or serves."""
    for key in inventory.cluster(VARIABLE) or {}:
        attempt(problems, "", declared, inventory, key)
    reserved.check(inventory, problems)
    if problems or _private_networks(inventory):
        return
    for text in _unknown_clients(inventory) if declared(inventory, "ceph") is None else ():
        problems.add("", mistake(VARIABLE, f"{VARIABLE}.ceph is missing, so {text}."))
    there = known(inventory, "hosts")
    if inventory.absent and any("firewall" in facts.get("rules", {}) for facts in answers(inventory)):
        for name in inventory.nodes.keys() - there.keys():
            problems.add(
                name,
                f"it is new, and the firewall of {some(list(inventory.absent))} would shut it out of the storage; "
                "bring that node back first, or remove it with playbooks/remove_node.yml.",
            )


def _in_use(inventory: Inventory) -> dict[str, object]:
    """Whether the nodes have each service that not all clusters have. Otherwise, its ports may be somebody else's."""
    cluster, nodes, daemons = inventory.cluster, inventory.nodes.values(), services.needed_daemons(inventory)
    exporters = cluster("monitoring_exporters")
    return {
        "ceph": "osd" in inventory.store.daemons,
        "etcd": "etcd" in inventory.store.daemons,
        "drbd": any(can.paired for can in inventory.storage_pools.values()),
        **{name: name in daemons for name in ("s3", "nfs")},
        "rpcbind": any(reserved.nfs_servers(inventory)),
        **dict.fromkeys(("corosync", "lookout", "bell", "remote"), cluster("ha_enabled")),
        # Without a manager, they are there for somebody else's Prometheus, which has a certificate.
        "exporters": exporters is not False and (inventory.managers or declared(inventory, "exporters") is not None),
        **{name: _vnis(inventory, name) for name in ("overlays", "evpn")},
        "bgp": bgp.shared(inventory) or (inventory.isolated and cluster("network_bgp")),
        **dict.fromkeys(("ovn", "geneve"), inventory.isolated),
        "dns": cluster("network_dns"),
        "ups": any(node.get("ha_ups") for node in nodes),
    }


def _vnis(inventory: Inventory, service: str) -> list[int]:
    """The VNIs of the overlays with or without EVPN. Tunnels with others are not ours."""
    overlays = (inventory.cluster("network_overlays") or {}).values()
    return sorted(one["vni"] for one in overlays if service == ("evpn" if one.get("evpn") else "overlays"))


def _peers(inventory: Inventory, name: str) -> Iterator[str]:
    """Those outside the cluster who need a service, as far as other variables name them."""
    if name == "ceph":
        yield from reserved.monitor_hosts(inventory.mirror["monitors"] if inventory.mirror else [])
    elif name == "rpcbind":
        yield from reserved.nfs_servers(inventory)
    elif name == "nfs":
        entries = (
            one for share in services.nfs_exports(inventory).values() for one in share["nfs"] + share["nfs_read_only"]
        )
        yield from (str(net) for one in entries for net in notations.networks(one, "nfs"))
    elif name == "evpn":
        yield from map(str, bgp.endpoints(inventory))
    elif name == "bgp":
        for variable in ("network_bgp", "network_evpn"):
            yield from (one["address"] for one in (inventory.cluster(variable) or {}).get("neighbors") or [])


def _closed(inventory: Inventory, port: ports.Port, members: list[str]) -> Object | None:
    """A service as the module firewall takes it; None if anybody may reach it."""
    more = declared(inventory, port.key)
    if port.who == ports.ANYBODY and more is None:
        return None
    manager = reserved.managers(inventory) if port.key in ("admin", "exporters") else ()
    unnamed = port.name == "ceph" and more is None
    others = unnamed and (inventory.mirror or inventory.cluster("ceph_keys") or any(_unknown_clients(inventory)))
    behind = inventory.osd_vms() if port.name in ("ceph", "ssh") else ()
    return {
        "name": port.name,
        "key": port.key,
        "protocols": list(port.protocols),
        "numbers": list(port.numbers),
        "sources": sorted({*members, *manager, *_peers(inventory, port.name), *(more or ())}),
        "declared": more or [],
        "routed": bool(others and _private_networks(inventory)),
        "tunnel": port.name in TUNNELS,
        "vnis": _vnis(inventory, port.name),
        "guests": sorted(host for vm in behind for host in reserved.hosts_of(vm, inventory)),
    }


def _on_manager(inventory: Inventory) -> Iterator[ports.Port]:
    """The manager's services, with the ports that its variables choose."""
    for manager in inventory.managers.values():
        grafana = manager.get("monitoring_grafana") and manager.get("monitoring_grafana_port")
        chosen = {"console": manager.get("manager_port"), "grafana": grafana}
        for port in ports.ON_MANAGER:
            if port.name not in chosen:
                yield port
            elif chosen[port.name]:
                yield port._replace(numbers=(str(chosen[port.name]),))


def plan(inventory: Inventory, nodes: Mapping[str, NodePlan], own_macs: list[str]) -> FirewallPlan:
    """The services that not everybody may reach."""
    members, used = [*reserved.members(inventory, nodes), *_private_networks(inventory)], _in_use(inventory)
    on_nodes = (port for port in ports.ON_NODES if used.get(port.name, True))
    return {
        "nodes": [found for port in on_nodes if (found := _closed(inventory, port, members))],
        "manager": [found for port in _on_manager(inventory) if (found := _closed(inventory, port, members))],
        "new_macs": sorted(own_macs - macs.holders(inventory).keys()),
    }
