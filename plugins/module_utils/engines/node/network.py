# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node's interfaces, addresses and routes, from `ip -json`. Pure, except for the last two functions.

Private to the collection.
"""

from __future__ import annotations

import json
from pathlib import Path

from ...base.command import output
from ...base.resource import Object
from ..network.guard import is_floating
from ..network.kernel import hops
from .system import ROOT, own_block


def parse_link(link: Object) -> Object:
    """One link of `ip -json -details addr`."""
    info = link.get("linkinfo", {})
    data = info.get("info_data", {})
    return {
        "name": link["ifname"],
        "kind": info.get("info_kind") or link["link_type"],
        "mac": link.get("address", ""),
        "permanent_mac": link.get("permaddr") or link.get("address", ""),
        "mtu": link["mtu"],
        "max_mtu": link.get("max_mtu") or None,
        "up": "UP" in link["flags"],
        "carrier": "LOWER_UP" in link["flags"],
        "master": link.get("master"),
        "vlan_aware": bool(data.get("vlan_filtering")),
        "addresses": [
            f"{address['local']}/{address['prefixlen']}"
            for address in link.get("addr_info", [])
            if address.get("scope") == "global" and "local" in address and not is_floating(address)
        ],
    }


def route(line: Object) -> Object:
    """One line of `ip -json route`."""
    return {
        "to": line["dst"],
        "via": line.get("gateway"),
        "interface": line.get("dev"),
        "metric": line.get("metric", 0),
    }


def bridges_filter_vlans(links: list[Object]) -> bool | None:
    """Whether the kernel supports VLAN filtering on bridges; None if there is no bridge to tell from.

    Only a kernel that does shows a bridge's VLAN protocol (net/bridge/br_netlink.c, CONFIG_BRIDGE_VLAN_FILTERING).
    """
    infos = [link.get("linkinfo", {}) for link in links]
    bridges = [info.get("info_data", {}) for info in infos if info.get("info_kind") == "bridge"]
    return any("vlan_protocol" in data for data in bridges) if bridges else None


def parse(addresses: str, *routes: str) -> Object:
    """Return interfaces, names of bridges, and routes from the JSON output of `ip`."""
    found = [link for link in json.loads(addresses or "[]") if "ifname" in link]
    links = [parse_link(link) for link in found]
    lines = [line | hop for text in routes for line in json.loads(text or "[]") for hop in hops(line)]
    return {
        "interfaces": [link for link in links if link["kind"] != "loopback"],
        "bridges": [link["name"] for link in links if link["kind"] == "bridge"],
        "vlan_filtering": bridges_filter_vlans(found),
        "routes": [route(line) for line in lines if line.get("type", "unicast") == "unicast" and "dev" in line],
    }


def cloud_init_hosts_block(root: Path = ROOT) -> str | None:
    """The part of cloud-init's template for /etc/hosts that the role base writes; None without cloud-init."""
    template = root / "etc/cloud/templates/hosts.debian.tmpl"
    return own_block(template) if template.is_file() else None


def read() -> Object:
    """Read them from the kernel."""
    return parse(
        output("ip", "-json", "-details", "address"),
        output("ip", "-json", "-4", "route", "show"),
        output("ip", "-json", "-6", "route", "show", "default"),
    )
