# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The details of a link: what it had before its takeover, and the options of the module can't express. Pure: no I/O.

They are sections of its .network file, made from the kernel's addresses, routes and rules. The tables list what
systemd.network(5) of Debian 12 can express; `unknown_in_route` and `unknown_in_rule` return the rest.

Private to the collection.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Callable

from ...base.resource import Object
from . import kernel, networkd
from .networkd import Section

LONGEST_LABEL = 15
METRICS = {
    "mtu": "MTUBytes",
    "advmss": "TCPAdvertisedMaximumSegmentSize",
    "initcwnd": "InitialCongestionWindow",
    "initrwnd": "InitialAdvertisedReceiveWindow",
    "quickack": "QuickAck",
    "fastopen_no_cookie": "FastOpenNoCookie",
}
HOP_KEYS = frozenset({"gateway", "via", "dev", "weight", "flags"})
ROUTE_KEYS = HOP_KEYS | {"family", "dst", "from", "type", "table", "protocol", "scope", "prefsrc", "metric", "pref"}
RULE = {
    "priority": "Priority",
    "iif": "IncomingInterface",
    "oif": "OutgoingInterface",
    "ipproto": "IPProtocol",
    "sport": "SourcePort",
    "dport": "DestinationPort",
    "table": "Table",
    "action": "Type",
    "suppress_prefixlen": "SuppressPrefixLength",
}
RULE_KEYS = frozenset(
    {*RULE, "family", "protocol", "not", "src", "srclen", "dst", "dstlen", "fwmark", "fwmask", "tos"}
    | {f"{key}_{end}" for key in ("sport", "dport", "uid") for end in ("start", "end")}
    | {"iif_detached", "oif_detached"}
)


def lines_of(given: Object) -> list[tuple[str, str]]:
    """The lines for those values that are set."""
    return [(key, str(value)) for key, value in given.items() if value is not None]


def address(routes: list[Object], link: Object, entry: Object, carrier: str) -> Section:
    """The section of a static address of `link` that moves to `carrier`."""
    name, own = link["ifname"], kernel.prefix_route(routes, link["ifname"], entry)
    metric = entry.get("metric")
    # Hosters that isolate neighbours route the own network through the gateway. networkd adds routes behind their
    # rivals, so the kernel's route has to step back.
    if own and next(route for route in routes if kernel.slot(route) == kernel.slot(own)).get("gateway"):
        metric = own.get("metric", 0) + 1
    label = str(entry.get("label", name))
    usual = str(ipaddress.ip_network(kernel.prefix(entry)).broadcast_address)
    given = {
        "Address": f"{entry['local']}/{entry['prefixlen']}",
        "Peer": f"{entry['address']}/{entry['prefixlen']}" if "address" in entry else None,
        "Broadcast": None if entry.get("broadcast") in {usual, entry["local"], "0.0.0.0"} else entry.get("broadcast"),
        "Label": None if label == name else label.replace(name, carrier, 1)[:LONGEST_LABEL],
        "Scope": entry["scope"] if entry["family"] == "inet" and entry["scope"] != "global" else None,
        "PreferredLifetime": 0 if entry.get("deprecated") else None,
        "RouteMetric": metric,
        "AddPrefixRoute": "no" if kernel.lacks_prefix_route(routes, link, entry) else None,
        "DuplicateAddressDetection": "none" if entry.get("nodad") or entry["local"].startswith("169.254.") else None,
        "HomeAddress": "yes" if entry.get("home") else None,
    }
    return "Address", lines_of(given)


def route(entry: Object, *, default: bool, device: Callable[[str], str]) -> Section:
    """The section of a route. `default` is for the link's gateway; `device` returns `@NAME` for another link."""
    usual_metric = 1024 if kernel.family(entry) == 6 else 0
    protocol, direct = str(entry.get("protocol")), not any(map(kernel.gateway, kernel.hops(entry)))
    given = {
        "Destination": None if default else kernel.destination(entry),
        "Gateway": kernel.gateway(entry),
        "GatewayOnLink": "yes" if any("onlink" in hop.get("flags", []) for hop in kernel.hops(entry)) else None,
        "Scope": entry.get("scope", "link" if direct and "type" not in entry else None),
        "Type": entry.get("type"),
        "Table": entry.get("table"),
        "Source": entry.get("from"),
        "PreferredSource": entry.get("prefsrc"),
        "Metric": None if entry.get("metric") == usual_metric else entry.get("metric"),
        "IPv6Preference": None if entry.get("pref") == "medium" else entry.get("pref"),
        "Protocol": protocol if protocol.isdecimal() else None,
    }
    for metrics in entry.get("metrics", []):
        given |= {word: metrics.get(key) for key, word in METRICS.items()}
    paths = [
        ("MultiPathRoute", f"{kernel.gateway(hop)}{device(hop['dev'])} {hop.get('weight', 1)}")
        for hop in entry.get("nexthops", [])
    ]
    return "Route", lines_of(given) + paths


def rule(entry: Object, carrier: Callable[[str], str]) -> Section:
    """The section of a rule. `carrier` returns the link that has a link's addresses after the change."""
    given = {word: entry.get(key) for key, word in RULE.items()}
    given |= {RULE[key]: carrier(entry[key]) for key in ("iif", "oif") if key in entry}
    given |= {RULE[key]: kernel.span(entry, key) for key in ("sport", "dport") if kernel.span(entry, key)}
    given |= {
        "Family": f"ipv{entry['family']}",
        "From": kernel.selector(entry, "src"),
        "To": kernel.selector(entry, "dst"),
        "FirewallMark": "/".join(str(int(entry[key], 0)) for key in ("fwmark", "fwmask") if key in entry) or None,
        "TypeOfService": int(entry["tos"], 0) if str(entry.get("tos")).startswith("0x") else None,
        "User": kernel.span(entry, "uid"),
        "InvertRule": "yes" if "not" in entry else None,
    }
    return "RoutingPolicyRule", lines_of(given)


def unknown_in_route(entry: Object) -> list[str]:
    """The attributes of a route that its section lacks."""
    found = [key for key in entry if key not in ROUTE_KEYS | {"metrics", "nexthops"}]
    found += [key for metrics in entry.get("metrics", []) for key in metrics if key not in METRICS]
    for hop in entry.get("nexthops", []):
        found += [key for key in hop if key not in HOP_KEYS]
        found += [] if kernel.gateway(hop) else ["a next hop without a gateway"]
    return found


def unknown_in_rule(entry: Object) -> list[str]:
    """The attributes of a rule that its section lacks."""
    named = [] if str(entry.get("tos", "0x")).startswith("0x") else ["tos"]
    return [key for key in entry if key not in RULE_KEYS] + named


def says_more(section: Section, addresses: list[str]) -> bool:
    """Whether a section says more than the options of the module would."""
    title, lines = section
    if title == "Address":
        return len(lines) > 1
    wish = networkd.wish(section)
    return wish is None or networkd.with_on_link(section, addresses) != networkd.route_section(*wish, addresses)


def still_valid(sections: list[Section], layer3: Object, reached: Callable[[str | None], bool]) -> list[Section]:
    """The details that apply to the addresses, gateways and routes in `layer3`."""
    addresses, wishes = layer3["addresses"], networkd.wishes(layer3)
    found: list[Section] = []
    own = {entry.partition("/")[0] for entry in addresses}
    for title, lines in sections:
        values, wish = dict(lines), networkd.wish((title, lines))
        if title == "Address":
            valid = values["Address"] in addresses
        elif title == "Route":
            via = values.get("Gateway") or values.get("MultiPathRoute", "").partition(" ")[0].partition("@")[0]
            valid = wish in wishes if wish else reached(via or None)
        else:
            valid = "dhcp" in addresses if title == "DHCPv4" else bool(addresses)
        # networkd would wait for ever for a source address that the link doesn't have.
        gone = values.get("PreferredSource") not in own and not {"dhcp", "auto"} & own
        left = (title, [line for line in lines if not (gone and line[0] == "PreferredSource")])
        section = networkd.with_on_link(left, addresses)
        found += [section] if valid and section not in found else []
    # Of two routes that differ only in their metric, the plain one is needed, too.
    twins = [networkd.wish(section) for section in found if section[0] == "Route"]
    return [
        one for one in found if says_more(one, addresses) or (one[0] == "Route" and twins.count(networkd.wish(one)) > 1)
    ]
