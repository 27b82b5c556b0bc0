# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The network of a node as it is, and a task's wishes for it. Pure: no I/O.

Private to the collection.
"""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Container
from dataclasses import dataclass, field

from ...base.resource import Object
from . import hooks, ifupdown, keepalived, kernel, networkd
from .networkd import WORDS

# Kinds of links that guests and containers attach to a bridge; all other ports are uplinks.
GUEST_KINDS = frozenset({"tun", "veth", "macvtap"})


@dataclass(frozen=True)
class NodeNetwork:
    """The network of a node: `links` by name as in `ip -json -details address`, `routes` as in `ip -json route`.

    Routes are those of all tables, which have their numbers, and `rules` are as in `ip -json -details rule`; both have
    their IP version in `family`. `former` is what `former.read` returns; it is only read for a takeover.
    `files` are our own files of networkd, `ifupdown` those of ifupdown, by path. `dns` are the static name servers that
    networkd has for a link, `client_ids` the identifiers that DHCP clients send. `flood` are the flood lists of the
    VXLAN devices as in `bridge -json fdb`. `cards` are the permanent MAC addresses of the network cards.
    """

    host: str
    links: dict[str, Object]
    routes: list[Object] = field(default_factory=list)
    rules: list[Object] = field(default_factory=list)
    former: Object = field(default_factory=dict)
    files: dict[str, str] = field(default_factory=dict)
    ifupdown: dict[str, str] = field(default_factory=dict)
    dns: dict[str, list[str]] = field(default_factory=dict)
    client_ids: dict[str, str] = field(default_factory=dict)
    flood: list[Object] = field(default_factory=list)
    cards: dict[str, str] = field(default_factory=dict)
    vlan_filtering: bool = True
    vlans: bool = True
    network_manager: bool = False
    ifupdown2: bool = False
    pending: bool = False


@dataclass(frozen=True)
class Task:
    """How the objects of one task relate to each other.

    `leaving` are removed, `bonds` has the ports of the bonds, `masters` the bridge of each port. `decided` are the
    bridges and bonds whose ports the task lists. `items` are the options of all objects that should exist, by name.
    """

    leaving: frozenset[str] = frozenset()
    bonds: dict[str, list[str]] = field(default_factory=dict)
    masters: dict[str, str] = field(default_factory=dict)
    decided: frozenset[str] = frozenset()
    items: dict[str, Object] = field(default_factory=dict)

    @classmethod
    def of(cls, items: list[Object]) -> Task:
        """The task with these objects."""
        present = [item for item in items if item["state"] == "present"]
        named = [item for item in present if item["ports"] is not None]
        return cls(
            frozenset(item["name"] for item in items if item["state"] == "absent"),
            {item["name"]: item["ports"] or [] for item in present if item["type"] == "bond"},
            {port: item["name"] for item in named if item["type"] == "bridge" for port in item["ports"]},
            frozenset(item["name"] for item in named),
            {item["name"]: item for item in present},
        )

    def bridge_of(self, node: NodeNetwork, name: str) -> str | None:
        """The bridge that a bond or VLAN will belong to: as set by the task, or else as now."""
        saved = networkd.port_of(node.files.get(networkd.path(name, "network")))
        return self.masters.get(name) or (None if saved in self.leaving | self.decided else saved)

    def elsewhere(self, name: str) -> set[str]:
        """The addresses that the task gives to other links."""
        others = (item["addresses"] or [] for other, item in self.items.items() if other != name)
        return {str(ipaddress.ip_interface(entry)) for given in others for entry in given if "/" in entry}

    def makes(self, name: str) -> bool:
        """Whether a link is a bond or VLAN of this task, so it can be used although it doesn't exist yet."""
        return self.items.get(name, {}).get("type") in ("bond", "vlan")

    def carrier(self, name: str) -> str:
        """The link that has the addresses of a link after the task: its bridge, its bond, or itself."""
        bond = next((bond for bond, ports in self.bonds.items() if name in ports), name)
        return self.masters.get(bond, bond)

    def below(self, ports: list[str]) -> list[str]:
        """Ports, with each bond followed by its own ports."""
        return [link for port in ports for link in (port, *self.bonds.get(port, []))]


def link_kind(link: Object | None) -> str | None:
    """The kind of a link (`bridge`, `tun`, `vxlan` ...); None for hardware."""
    value = ((link or {}).get("linkinfo") or {}).get("info_kind")
    return str(value) if value else None


def info(link: Object | None) -> Object:
    """The details of a link that depend on its kind."""
    found = ((link or {}).get("linkinfo") or {}).get("info_data")
    return found if isinstance(found, dict) else {}


def enslaved(node: NodeNetwork, name: str) -> list[str]:
    """The current ports of the bridge or bond `name`."""
    return sorted(entry for entry, link in node.links.items() if link.get("master") == name)


def is_foreign(node: NodeNetwork, name: str) -> bool:
    """Whether a link exists, and this collection doesn't configure it yet."""
    return name in node.links and networkd.path(name, "network") not in node.files


def former_sections(node: NodeNetwork, name: str) -> list[networkd.Section]:
    """The sections of the files of netplan or networkd that configure a link."""
    return [one for text in node.former.get("networkd", {}).get(name, {}).values() for one in networkd.parse(text)]


def is_written(node: NodeNetwork, address: str) -> bool:
    """Whether any of the network's files has an address."""
    others = [text for files in node.former.get("networkd", {}).values() for text in files.values()]
    options = [line.value for stanza in ifupdown.all_stanzas(node.ifupdown) for line in stanza.options]
    texts = [*options, *node.files.values(), *others, *node.former.get("scripts", {}).values()]
    return any(re.search(rf"(?<![\w.:]){re.escape(address)}(?![\w.:])", text, re.IGNORECASE) for text in texts)


def own_addresses(node: NodeNetwork, name: str) -> list[Object]:
    """The addresses of a link in their order, without those of keepalived: two servers must never have one."""
    virtual = keepalived.addresses(node.former.get("keepalived", {}))
    entries = kernel.in_order(node.links.get(name, {}).get("addr_info", []))
    return [one for one in entries if one["local"] not in virtual or is_written(node, one["local"])]


def marks(node: NodeNetwork, names: Container[str]) -> set[str]:
    """The words by which a command can refer to some links: their names and their gateways."""
    hops = [hop for route in node.routes for hop in kernel.hops(route) if hop.get("dev") in names]
    return {name for name in node.links if name in names} | {via for via in map(kernel.gateway, hops) if via}


def hook_effect(node: NodeNetwork, text: str) -> hooks.Effect:
    """What a hook does. What it adds to links that aren't taken over is not saved, and so counts among the others."""
    taken = set(node.former.get("taken", node.links))
    ours = marks(node, taken)
    others = marks(node, node.links.keys() - taken) - ours

    def elsewhere(command: str) -> bool:
        device = set(re.findall(r"\bdev (\S+)", command))
        own = any(word in taken or "$" in word for word in device)
        return not hooks.is_rule(command) and not own and any(hooks.names(command, word) for word in others | device)

    return hooks.effect(text, node.former.get("scripts", {}), elsewhere)


def routing_hooks(node: NodeNetwork, name: str) -> list[str]:
    """The commands with which a link's stanzas add or remove addresses, routes and rules at boot."""
    lines = [value for key, value in ifupdown.stanza_options(node.ifupdown, name) if key in hooks.UP]
    return [command for line in lines for command in hook_effect(node, line).routing]


def static_addresses(node: NodeNetwork, name: str) -> list[Object]:
    """The addresses of a link that are neither leases nor the kernel's own."""
    entries = own_addresses(node, name)
    lasting = [one for one in entries if not one.get("dynamic")]
    found = [one for one in lasting if one.get("scope") not in {"link", "host"} or is_written(node, one["local"])]
    # Some DHCP clients set no lifetime.
    leased = any(one.get("dynamic") and one["family"] == "inet" for one in entries)
    unmarked = [one for one in found if one["family"] == "inet" and not leased]
    if unmarked and ifupdown.uses_dhcp(node.ifupdown, name):
        found.remove(next((one for one in unmarked if not is_written(node, one["local"])), unmarked[0]))
    return found


def link_addresses(node: NodeNetwork, name: str) -> list[str]:
    """Addresses of a link, with `dhcp` and `auto` in place of dynamic ones."""
    entries = [one for one in node.links.get(name, {}).get("addr_info", []) if one.get("scope") not in {"link", "host"}]
    words = {"dhcp" if one["family"] == "inet" else "auto" for one in entries if one.get("dynamic")}
    if ifupdown.uses_dhcp(node.ifupdown, name):
        words.add("dhcp")
    # A static address can have its gateway from router advertisements.
    if any(route.get("protocol") == "ra" and name in kernel.devices(route) for route in node.routes):
        words.add("auto")
    static = [f"{one['local']}/{one['prefixlen']}" for one in static_addresses(node, name)]
    return [word for word in WORDS if word in words] + static


def leased_route(node: NodeNetwork, name: str) -> Object | None:
    """The default route from a link's lease. ISC's client doesn't mark it."""
    mine = [one for one in node.routes if one.get("dev") == name and kernel.is_default(one)]
    found = [one for one in mine if kernel.family(one) == 4 and one.get("protocol", "boot") in {"dhcp", "boot"}]
    written = " ".join(one for one in routing_hooks(node, name) if re.search(r" (add|rep\S*|ch\S*) default", one))
    found = [one for one in found if one.get("protocol") == "dhcp" or not hooks.names(written, one["gateway"])]
    found.sort(key=lambda one: (one.get("protocol") != "dhcp", one.get("metric", 0)))
    return found[0] if found and "dhcp" in link_addresses(node, name) else None


def static_routes(node: NodeNetwork, name: str) -> list[Object]:
    """The static routes through a link, by metric."""
    leased = leased_route(node, name)
    found = [route for route in kernel.static_routes(node.routes, name) if route is not leased]
    return sorted(found, key=lambda route: int(route.get("metric", 0)))


def default_routes(routes: list[Object]) -> list[Object]:
    """The first default route of each family."""
    found: dict[int, Object] = {}
    for route in routes:
        if kernel.is_default(route):
            found.setdefault(kernel.family(route), route)
    return list(found.values())


def as_options(routes: list[Object]) -> tuple[list[str], list[Object]]:
    """The default gateways (per family, the first) and the other routes, as far as the options describe them."""
    first = default_routes(routes)
    others = [route for route in routes if kernel.is_plain(route) and route not in first]
    pairs = dict.fromkeys((kernel.destination(route), route.get("gateway")) for route in others)
    return [route["gateway"] for route in first], [{"to": to, "via": via} for to, via in pairs]
