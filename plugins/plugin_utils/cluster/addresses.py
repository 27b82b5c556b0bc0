# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The nodes' addresses: the existing ones, and those assigned in the storage network. Pure.

Private to the collection.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Iterator
from functools import lru_cache

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object, ResourceError
from ..common import ip
from .inventory import Inventory, Machine, cluster_exists, known, or_none


def assign_storage_addresses(inventory: Inventory) -> None:
    """Assign each node its storage address: the one it already has, or the first free one."""
    hosts = known(inventory, "hosts")
    taken = {str(ip.address(one)) for one in _taken(inventory, hosts)}
    new = []
    for node in inventory.nodes.values():
        if not node.get("network_storage"):
            node.storage = hosts.get(node.name) if cluster_exists(inventory) else None
            continue
        net = or_none(_network, node)
        if net is None or node.get("network_storage_address"):
            continue
        known_here = [hosts[node.name]] if node.name in hosts else []
        there = (one for one in (*known_here, *_own(node, net)) if ip.usable(net, ipaddress.ip_address(one)))
        node.storage = next(there, None)
        new += [] if node.storage else [(node, net)]
    for node, net in new:
        node.storage = next((str(one) for one in net.hosts() if str(one) not in taken), None)
        taken.add(str(node.storage))


def storage_interface(node: Machine) -> ip.Interface:
    """The node's address for Ceph: in the storage network, or in the management network if there is no other.

    In the management network it is the address that the cluster knows, even if Ansible reaches the node by another one
    or by an ambiguous name.
    """
    network = node.get("network_storage")
    if not network:
        kept = ip.address(node.storage)
        found = (ip.own(node_addresses(node), kept) if kept else None) or own_interface(node)
        if found is None:
            raise ResourceError(
                mistake(
                    "ansible_host",
                    f"ansible_host {node.reached} is not an address of the node ({', '.join(node_addresses(node))}); "
                    "set it to one of these, or set network_storage.",
                )
            )
        return found
    if not network.get("cidr"):
        raise ResourceError(
            mistake(
                "network_storage",
                "network_storage.cidr is missing; set it to the storage network, such as 10.10.0.0/24.",
            )
        )
    return _in_storage_network(network["cidr"], node.get("network_storage_address") or node.storage)


@lru_cache(maxsize=512)
def _in_storage_network(network: str, given: str | None) -> ip.Interface:
    """An address with the prefix of the storage network. Many checks ask for that of each node."""
    cidr = ip.network(network, "network_storage.cidr")
    if given:
        return ip.place_in(cidr, given, "network_storage_address")
    raise ResourceError(
        mistake("network_storage", f"network_storage.cidr: {cidr} has no free address left; use a larger network.")
    )


def ceph_networks(node: Machine) -> dict[str, Object]:
    """The options of the storage network and of the cluster network, by variable, as far as the node has them."""
    return {variable: node.get(variable) for variable in ("network_storage", "network_cluster") if node.get(variable)}


def cluster_interface(node: Machine) -> ip.Interface | None:
    """The node's address in the cluster network, if there is one. It must not depend on nodes that may be away."""
    if not (network := node.get("network_cluster")):
        return None
    cidr = ip.network(str(network.get("cidr")), "network_cluster.cidr")
    if given := node.get("network_cluster_address") or next(_own(node, cidr, "network_cluster"), None):
        return ip.place_in(cidr, given, "network_cluster_address")
    storage = storage_interface(node)
    place = int(storage.ip) - int(storage.network.network_address)
    if place >= cidr.num_addresses or not ip.usable(cidr, cidr[place]):
        raise ResourceError(
            mistake(
                "network_cluster",
                f"network_cluster.cidr: {cidr} is too small to follow {storage}; set network_cluster_address.",
            )
        )
    return ip.place_in(cidr, str(cidr[place]), "network_cluster_address")


def ceph_addresses(node: Machine, link: str) -> list[str]:
    """The addresses that a link has for Ceph."""
    find = {"network_storage": storage_interface, "network_cluster": cluster_interface}
    return [str(find[name](node)) for name, one in ceph_networks(node).items() if one.get("interface") == link]


def node_addresses(node: Machine) -> list[str]:
    """All addresses of a node, with prefixes."""
    return [one for link in node.interfaces for one in link["addresses"]]


def own_interface(node: Machine) -> ip.Interface | None:
    """The node's management address with its prefix; if ansible_host is a name, that of the default route."""
    if node.address is not None:
        return ip.own(node_addresses(node), node.address)
    return routed_interface(node)


def routed_interface(node: Machine) -> ip.Interface | None:
    """The first address of the link with the node's default route."""
    routes = [route["interface"] for route in (node.facts or {}).get("routes", []) if route["to"] == "default"]
    links = [link for link in node.interfaces if link["name"] in routes[:1]]
    return next((ipaddress.ip_interface(one) for link in links for one in link["addresses"]), None)


def management_address(node: Machine, links: list[str]) -> ip.Address:
    """The node's second address for the cluster: the one in corosync.conf (`links`) while the node still has it.

    Ansible may reach the node by an address that the node does not have itself, for example behind NAT.
    """
    old, runs = [ipaddress.ip_address(one) for one in links[1:]], node.ha.get("running")
    # If Corosync has never run with it, ansible_host may have been corrected since: it refuses mixed families.
    kept = [
        ip.own(node_addresses(node), one)
        for one in old
        if runs or not node.address or node.address.version == one.version
    ]
    return next(one for one in (*kept, own_interface(node), routed_interface(node), storage_interface(node)) if one).ip


def bonds(node: Machine) -> dict[str, Object]:
    """The bonds of a node, by name."""
    return dict(node.get("network_bonds") or {})


def vlans(node: Machine) -> dict[str, Object]:
    """The VLAN interfaces of a node, by name."""
    return dict(node.get("network_vlans") or {})


def links_of(node: Machine, bridge: str) -> list[str]:
    """A bridge, its ports and their ports: the links that have the node's addresses before and after it is created."""
    ports = (node.get("network_bridges").get(bridge) or {}).get("ports") or []
    return [bridge, *(link for port in ports for link in (port, *(bonds(node).get(port, {}).get("ports") or [])))]


def shares_storage_network(node: Machine) -> bool:
    """Whether a VM can be connected to a link with the node's Ceph traffic: a bridge, its port, or a VLAN on these."""
    declared = node.get("network_bridges") or {}
    bridges = {*declared, *(node.facts or {}).get("bridges", [])}
    bridged = bridges | {port for bridge in declared.values() for port in (bridge or {}).get("ports") or []}
    links = {network.get("interface") for network in ceph_networks(node).values()}
    links |= {vlan.get("interface") for name, vlan in vlans(node).items() if vlan and name in links}
    return not node.get("network_storage") or not bridged.isdisjoint(links)


def existing_links(node: Machine, bridge: str) -> list[Object]:
    """The facts about those of `links_of` that exist already."""
    names = links_of(node, bridge)
    return [link for link in node.interfaces if link["name"] in names]


def _network(node: Machine) -> ip.Network:
    """The storage network of a node. Raise ResourceError if it is missing or invalid."""
    return ip.network(str((node.get("network_storage") or {}).get("cidr")), "network_storage.cidr")


def _own(node: Machine, net: ip.Network, variable: str = "network_storage") -> Iterator[str]:
    """The node's existing addresses in one of Ceph's networks."""
    link = node.get(variable).get("interface")
    links = {*links_of(node, link), *(bonds(node).get(link, {}).get("ports") or [])}
    for one in node.interfaces:
        for text in one["addresses"] if one["name"] in links else ():
            if (found := ip.interface(text, one["name"])).network == net:
                yield str(found.ip)


def _taken(inventory: Inventory, hosts: dict[str, str]) -> Iterator[str]:
    """All addresses that a new node can't have."""
    yield from hosts.values()
    for entry in known(inventory, "settings").values():
        yield from entry["osds"]
    for node in inventory.nodes.values():
        yield str(node.get("network_storage_address")).partition("/")[0]
        for link in node.interfaces:
            yield from (one.partition("/")[0] for one in link["addresses"])
