# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The isolated networks as they should be, for the role and the module that configure OVN. Pure.

`plan_types.OvnPlan` has all keys of the plan. These have options of their own:

- `networks`, by name: `cidrs` (one or two; VMs have the same host number in both), `router` or None, `dns`, `mtu`,
  `reached`: whether the nodes have a route to it, and `routed`: the ranges whose addresses are seen outside.
- `routers`, by name: `uplink` (a bridge) and its `mtu`, `addresses` with prefixes, `gateways`, `nat`, and `nodes`, the
  ones that can run it, the preferred one first.
- `groups`, by name: rules with `protocol` (None for all), `ports` (None, or the first and the last one), and their
  source: `group`, or `cidrs`, or neither.
- `sends`: the same for the groups that limit what their VMs send, with destinations instead of sources.
- `balancers`, by name: `address`, `router`, `protocol`, `port`, and `macs` of the VMs' interfaces.
- `ports`: each VM's interfaces with `vm`, `mac`, `network`, `address` (None leaves the choice to OVN), `floating` and
  `groups`.

Private to the collection.
"""

from __future__ import annotations

import hashlib
import ipaddress
import itertools
from collections.abc import Iterator

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.engines.ovn.addresses import is_translated
from ..cluster.addresses import existing_links, links_of
from ..cluster.inventory import Inventory
from ..cluster.monitors import monitors
from ..cluster.networks import DEFAULT_MTU, VmNetworks, listed, narrowest
from ..cluster.plan_types import OvnPlan
from ..common import ip
from ..common.schema import nearest, some
from ..vm.nics import vm_nics
from .dns import dns_domain
from .groups import parse_groups, parse_port
from .protection import protected_interfaces, with_members_outside

# Nodes that can run a router. Each sends a heartbeat to all others.
GATEWAYS = 5


def plan(inventory: Inventory) -> OvnPlan | None:
    """The plan; None without isolated networks."""
    if not inventory.isolated:
        return None
    networks = VmNetworks(inventory)
    ports, protected = plan_ports(inventory, networks), protected_interfaces(inventory, networks)
    return {
        "central": monitors(inventory),
        "mtu": min(networks[name].most or 0 for name in inventory.isolated),
        "domain": dns_domain(inventory),
        "networks": {name: _network(name, inventory, networks) for name in inventory.isolated},
        "routers": {name: _router(name, inventory, networks) for name in inventory.routers},
        "groups": with_members_outside(parse_groups(inventory, networks), protected),
        "sends": with_members_outside(parse_groups(inventory, networks, "send"), protected),
        "balancers": {name: plan_balancer(name, inventory, ports) for name in inventory.balancers},
        "ports": ports,
        "hosts": _host_addresses(inventory),
        "undeclared": undeclared(inventory, [node.facts for node in inventory.nodes.values() if node.facts]),
    }


def undeclared(inventory: Inventory, answers: list[Object]) -> list[str]:
    """The VMs in isolated networks that nodes know of, although the inventory doesn't have them."""
    found = {one["name"] for facts in answers for one in facts.get("domains", []) if one.get("isolated")}
    found |= {name for facts in answers for name in facts.get("isolated_vms") or []}
    return sorted(found - inventory.vms.keys())


def _host_addresses(inventory: Inventory) -> list[str]:
    """The addresses from which the nodes reach VMs: those on the routers' uplinks, or else the one of Ansible."""
    found = {node.address for node in inventory.nodes.values() if node.address is not None}
    for uplink in {options["uplink"] for options in inventory.routers.values()}:
        for node in inventory.having(uplink):
            bridge = node.get("network_bridges").get(uplink) or {}
            there = [link["addresses"] for link in existing_links(node, uplink)]
            written = [one for one in bridge.get("addresses") or [] if "/" in one]
            found |= {ipaddress.ip_interface(one).ip for one in itertools.chain(written, *there)}
    return sorted(str(one) for one in found if not one.is_link_local)


def plan_ports(inventory: Inventory, networks: VmNetworks) -> list[Object]:
    """The VMs' interfaces in isolated networks."""
    return [
        {
            "vm": vm.name,
            "address": nic["lease"],
            # Outside, a VM that belongs to the second cluster is only there.
            "floating": None if vm.name in inventory.away else nic["floating"],
            **{key: nic[key] for key in ("mac", "network", "groups")},
        }
        for vm in inventory.present()
        for nic in vm_nics(vm, networks)
        if nic["isolated"]
    ]


def _network(name: str, inventory: Inventory, networks: VmNetworks) -> Object:
    """One isolated network."""
    seen, options = networks[name], inventory.isolated[name]
    router = inventory.routers.get(str(options["router"]))
    return {
        "cidrs": [str(one) for one in seen.cidrs],
        "router": options.get("router"),
        "dns": options.get("dns") or (networks[router["uplink"]].dns if router else []),
        "mtu": seen.mtu,
        "reached": networks.is_reached(name),
        "routed": [str(one) for one in seen.cidrs if router and not is_translated(router, str(one))],
    }


def _router(name: str, inventory: Inventory, networks: VmNetworks) -> Object:
    """One router. Each node has the same chance of being preferred, and keeps its place when others come and go."""
    options = inventory.routers[name]
    addresses = list(router_addresses(name, inventory, networks))
    nodes = [node.name for node in inventory.having(options["uplink"]) if not node.get("ha_witness")]
    nodes.sort(key=lambda node: hashlib.sha256(f"{name}/{node}".encode()).digest())
    nodes.sort(key=lambda node: bool(inventory.nodes[node].get("ha_sleep")))
    return {
        "uplink": options["uplink"],
        "mtu": narrowest(inventory, options["uplink"])[0] or DEFAULT_MTU,
        "addresses": [str(one) for one in addresses],
        "gateways": router_gateways(name, inventory, addresses),
        "nat": options["nat"],
        "nodes": nodes[:GATEWAYS],
    }


def router_gateways(name: str, inventory: Inventory, addresses: list[ip.Interface]) -> list[str]:
    """The next router for each family of a router's addresses. Raise ResourceError for a wrong or missing one."""
    options, where = inventory.routers[name], f"network_routers.{name}.gateway"
    given = options.get("gateway") is not None
    declared = [ip.parse(one, where) for one in listed(options.get("gateway"))]
    found: dict[int, str] = {}
    for gateway in declared if given else _gateways(options["uplink"], inventory):
        same = [one.network for one in addresses if one.version == gateway.version]
        if same and (gateway.is_link_local or any(gateway in net for net in same)):
            found.setdefault(gateway.version, str(gateway))
        elif gateway in declared:
            nets = some(str(one.network) for one in addresses)
            raise ResourceError(
                mistake(where, f"{where}: {gateway} is not in the router's network ({nets}); correct one of them.")
            )
    for one in addresses:
        if one.version not in found and not given:
            raise ResourceError(
                mistake(
                    where,
                    f"{where}: the nodes have no IPv{one.version} gateway on {options['uplink']} that {one.ip} could "
                    f"use; set it, or set [{', '.join(found.values())}] if VMs need no way out over IPv{one.version}.",
                )
            )
    return list(found.values())


def _gateways(uplink: str, inventory: Inventory) -> Iterator[ip.Address]:
    """The next routers of the nodes on a bridge."""
    for node in inventory.having(uplink):
        yield from map(ipaddress.ip_address, listed((node.get("network_bridges").get(uplink) or {}).get("gateway")))
        for route in (node.facts or {}).get("routes", []):
            if route["to"] == "default" and route["via"] and route["interface"] in links_of(node, uplink):
                yield ipaddress.ip_address(route["via"])


def router_addresses(name: str, inventory: Inventory, networks: VmNetworks) -> Iterator[ip.Interface]:
    """The addresses of a router on its uplink, with their prefixes. Raise ResourceError for one outside it."""
    options, where = inventory.routers[name], f"network_routers.{name}.address"
    links = [link for node in inventory.having(options["uplink"]) for link in existing_links(node, options["uplink"])]
    there = [ipaddress.ip_interface(one).network for link in links for one in link["addresses"]]
    seen = networks[options["uplink"]].cidr
    known = [*([seen] if seen else []), *there]
    if not listed(options["address"]):
        raise ResourceError(
            mistake(where, f"{where} is missing; set a free address in the network of {options['uplink']}.")
        )
    for text in listed(options["address"]):
        found = ip.interface(text, where)
        fits = next((net for net in known if ip.usable(net, found.ip)), None)
        if "/" in text:
            yield found
        elif fits is not None:
            yield ipaddress.ip_interface(f"{found.ip}/{fits.prefixlen}")
        else:
            raise ResourceError(
                mistake(
                    where,
                    f"{where}: {text} is not in the network of {options['uplink']} ({', '.join(map(str, known[:1]))}); "
                    "correct it, or write it with its prefix.",
                )
            )


def plan_balancer(name: str, inventory: Inventory, ports: list[Object]) -> Object:
    """One load balancer. Raise ResourceError if its VMs aren't behind one router."""
    options, where = inventory.balancers[name], f"network_balancers.{name}"
    found = parse_port(options["port"], f"{where}.port")
    if not found["ports"] or found["ports"][0] != found["ports"][1]:
        raise ResourceError(
            mistake(where, f"{where}.port: {options['port']!r} is not a single port; write one such as tcp/80.")
        )
    if not options["vms"]:
        raise ResourceError(mistake(where, f"{where}.vms is empty; add the VMs."))
    behind = [port for port in ports if inventory.isolated[port["network"]]["router"]]
    chosen = set(options["vms"])
    members = {port["vm"]: port for port in reversed(behind) if port["vm"] in chosen}
    for vm in options["vms"]:
        if vm not in inventory.vms:
            raise ResourceError(
                mistake(where, f"{where}.vms: {vm} is not in the group vms; {nearest(vm, inventory.vms)}")
            )
        if inventory.vms[vm].get("vm_state") == "present" and vm not in members:
            raise ResourceError(
                mistake(where, f"{where}.vms: {vm} has no interface in an isolated network with a router.")
            )
    if not members:
        raise ResourceError(mistake(where, f"{where}.vms: all of them are absent; remove the balancer."))
    used = {inventory.isolated[port["network"]]["router"] for port in members.values()}
    if len(used) > 1:
        raise ResourceError(
            mistake(where, f"{where}.vms: they are behind different routers ({some(sorted(used))}); choose one.")
        )
    return {
        "address": options["address"],
        "router": used.pop(),
        "protocol": found["protocol"],
        "port": found["ports"][0],
        "macs": [members[vm]["mac"] for vm in options["vms"] if vm in members],
    }
