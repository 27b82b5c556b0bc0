# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The networks that the self-test tries, and what the nodes' facts already say about them. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ...module_utils.base.resource import Object
from ...module_utils.programs.selftest.results import failed, skipped
from ..cluster.inventory import Inventory, Machine, or_none
from ..cluster.networks import DEFAULT_MTU, VmNetworks
from ..vm.trunks import tagged

GENEVE, VXLAN = 6081, 4789
# The guests speak IPv6 (RFC 8200, section 5).
LEAST_MTU = 1280
TAPS = {"tun", "openvswitch"}
# Each VLAN that is tried takes an interface in each guest.
TRUNK_VLANS = 2


def links_below(node: Machine, name: str) -> list[Object]:
    """Return a link with its ports, and theirs; without those of VMs."""
    own = [link for link in node.interfaces if link["name"] == name]
    ports = [link["name"] for link in node.interfaces if link["master"] == name and link["kind"] not in TAPS]
    found = [{key: link[key] for key in ("name", "kind", "mtu", "carrier")} for link in own]
    return found + [link for port in ports for link in links_below(node, port)]


def storage_network(nodes: Sequence[Machine], addresses: dict[str, str]) -> Object:
    """Return the storage network with the size of its packets: as declared, or else the largest that a node sends."""
    links = {}
    for node in nodes:
        own = [one for one in node.interfaces if addresses[node.name] in (a.split("/")[0] for a in one["addresses"])]
        links[node.name] = links_below(node, own[0]["name"]) if own else []
    declared = [(node.get("network_storage") or {}).get("mtu") or 0 for node in nodes]
    size = max(declared, default=0) or max((own[0]["mtu"] for own in links.values() if own), default=DEFAULT_MTU)
    return {"name": "storage", "size": size, "links": links}


def used_networks(inventory: Inventory) -> set[tuple[str, int]]:
    """Return the networks that VMs are in, each with its VLAN or 0. Of a trunk, only some tagged ones count."""
    nics = [nic for vm in inventory.present() for nic in vm.get("vm_nics") or []]
    vlans = ((nic, (or_none(tagged, nic, "") or [])[:TRUNK_VLANS] or [nic.get("vlan") or 0]) for nic in nics)
    return {(nic["network"], vlan) for nic, own in vlans if nic.get("network") for vlan in own}


def why_untried(network: Object, bridges: Sequence[Object], *, used: bool) -> str:
    """Return why guests should not be expected to reach each other in a network. `bridges` are its declarations."""
    if len(network["nodes"]) < 2:
        return "Fewer than two nodes have it."
    connected = network["tunnel"] or any(len(own) > 1 for own in network["links"].values())
    if not (any(bridge.get("ports") for bridge in bridges) if bridges else connected):
        return "Its bridge has no ports, so it ends at each node."
    if not used and bridges and all(one.get("vlan_aware") and one.get("addresses") == [] for one in bridges):
        return "It is a trunk in which no VM is without a VLAN."
    return f"Its MTU is below {LEAST_MTU}, which IPv6 needs." if network["size"] < LEAST_MTU else ""


def missing_bridges(inventory: Inventory, name: str, servers: Sequence[Machine]) -> Iterator[Object]:
    """Yield a failure for each node that should have a bridge, but doesn't."""
    for node in servers:
        if node in inventory.having(name) and name not in (node.facts or {})["bridges"]:
            cause = f"The bridge {name} is missing on {node.name}, so no VM of that network can start or arrive there."
            yield failed("networks", name, "bridge_missing", cause, "Run site.yml, which creates it.")


def guest_networks(inventory: Inventory, servers: Sequence[Machine]) -> tuple[list[Object], list[Object]]:
    """Return the networks to try on the nodes that run VMs, and the results that need no guest."""
    used, seen = used_networks(inventory), VmNetworks(inventory)
    networks, results = [], []
    for name, vlan in sorted(used | {(name, 0) for name in inventory.networks()}):
        isolated = name in inventory.isolated
        having = [node for node in servers if isolated or name in (node.facts or {})["bridges"]]
        network: Object = {
            "name": f"{name} (VLAN {vlan})" if vlan else name,
            "network": name,
            "vlan": vlan,
            "isolated": isolated,
            "tunnel": GENEVE if isolated else VXLAN if name in (inventory.cluster("network_overlays") or {}) else 0,
            "mtu": seen[name].mtu,
            "size": seen[name].mtu or DEFAULT_MTU,
            "nodes": [node.name for node in having],
            "links": {node.name: links_below(node, name) for node in having},
        }
        missing = [] if isolated else missing_bridges(inventory, name, servers)
        results += [one for one in missing if one not in results]
        bridges = [node.get("network_bridges")[name] for node in having if name in node.get("network_bridges")]
        if why := why_untried(network, bridges, used=(name, vlan) in used):
            results.append(skipped("networks", network["name"], "not_shared", why))
        else:
            networks.append(network)
    return networks, results
