# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The isolated networks and the security groups, for the administrator. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ...module_utils.base.resource import Object
from ..common.renamed import is_users_own, spellings
from .status import table

HEADERS = {
    "networks": ("ISOLATED NETWORK", "RANGE", "ROUTER", "OUTSIDE", "THROUGH"),
    "interfaces": ("VM", "NETWORK", "ADDRESS", "FLOATING", "GROUPS"),
    "groups": ("SECURITY GROUP", "ALLOWS"),
    "balancers": ("BALANCER", "ADDRESS", "VMS"),
}
SILENT = "OVN's databases don't answer; VMs keep their network."


def listed(value: object) -> list[str]:
    """One or several addresses as a list. Importing that of `networks` would cost status.yml a quarter of a second."""
    return [str(one) for one in (value if isinstance(value, list) else [value]) if one is not None]


def rule_text(rule: Any) -> str:
    """A rule of a security group in words."""
    if not isinstance(rule, Mapping):
        return str(rule)
    end = "to" if "to" in rule else "from"
    return f" {end} ".join(str(rule[key]) for key in ("port", end) if rule.get(key))


def group_texts(group: Mapping[str, Any]) -> list[str]:
    """What a security group allows, and what it lets its VMs send if that is limited."""
    found = list(map(rule_text, group.get("allow") or []))
    if group.get("send") is None:
        return found
    sent = " and ".join(map(rule_text, group["send"])) or "answers"
    return [*(found or ["nothing"]), f"sends only {sent}"]


def network_rows(node: Mapping[str, Any], gateways: Mapping[str, str | None] | None) -> Iterator[Object]:
    """The isolated networks; `node` has the variables of a node, and `gateways` is None if OVN doesn't answer."""
    routers = node.get("network_routers") or {}
    for name, options in (node.get("network_isolated") or {}).items():
        router = routers.get(options.get("router"))
        through = "unknown" if gateways is None else gateways.get(options.get("router")) or "NO NODE"
        yield {
            "name": name,
            "ranges": listed(options["cidr"]),
            "router": options.get("router") or "",
            "outside": f"{', '.join(listed(router['address']))} on {router['uplink']}" if router else "",
            "through": through if router else "",
        }


def interface_rows(
    vms: Mapping[str, Mapping[str, Any]], isolated: Mapping[str, Any], known: list[Object]
) -> Iterator[Object]:
    """The interfaces in isolated networks or with security groups."""
    there = list(known)
    for vm, variables in vms.items():
        for nic in variables.get("vm_nics") or []:
            if nic["network"] not in isolated and not nic.get("groups"):
                continue
            own = next((one for one in there if (one["vm"], one["network"]) == (vm, nic["network"])), None)
            if own is not None:
                there.remove(own)
            yield {
                "vm": vm,
                "network": nic["network"],
                "addresses": own["addresses"] if own else listed(nic.get("address") or variables.get("ansible_host")),
                "floating": nic.get("floating") or "",
                "groups": nic.get("groups") or [],
            }


def guest_networks(
    node: Mapping[str, Any], vms: Mapping[str, Mapping[str, Any]], ovn: Object | None
) -> dict[str, list[Object]]:
    """What the cluster has, by kind. `ovn` is the result of the module ovn_info; None if OVN doesn't answer."""
    isolated, live = node.get("network_isolated") or {}, ovn or {"interfaces": [], "routers": None}
    names = [name for name in spellings("network_security_groups", node) if not is_users_own(name, node[name])]
    groups: Object = next((node[name] for name in names if node[name]), {})
    balancers = node.get("network_balancers") or {}
    return {
        "networks": list(network_rows(node, live["routers"])),
        "interfaces": list(interface_rows(vms, isolated, live["interfaces"])),
        "groups": [{"name": name, "allows": group_texts(one or {})} for name, one in groups.items()],
        "balancers": [
            {"name": name, "address": f"{one['address']} {one['port']}", "vms": list(one["vms"])}
            for name, one in balancers.items()
        ],
    }


def network_tables(node: Mapping[str, Any], vms: Mapping[str, Mapping[str, Any]], ovn: Object | None) -> list[str]:
    """The tables that the cluster needs, or none."""
    lines = [SILENT, ""] if ovn is None and node.get("network_isolated") else []
    for kind, rows in guest_networks(node, vms, ovn).items():
        nothing = "nothing" if kind == "groups" else "-"
        texts = (
            tuple((", ".join(cell) if isinstance(cell, list) else cell) or nothing for cell in row.values())
            for row in rows
        )
        lines += table(HEADERS[kind], texts) if rows else []
    return lines
