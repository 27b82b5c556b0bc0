# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Addresses, routes and rules as `ip -json` shows them, and the arguments of `ip` that restore them. Pure: no I/O.

Private to the collection.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Container

from ...base.resource import Object

# Who adds routes and rules once. ifupdown2 marks its default routes as the kernel's. Every other name is that of a
# daemon, such as `dhcp`, `ra` or `bird`, which adds its routes again.
STATIC = frozenset({"boot", "static", "kernel", "unspec"})
# Keys of `ip -json route` and the matching arguments of `ip route`.
ROUTE_WORDS = {
    "from": "from",
    "tos": "tos",
    "table": "table",
    "protocol": "proto",
    "scope": "scope",
    "prefsrc": "src",
    "metric": "metric",
    "pref": "pref",
    "expires": "expires",
}
# Keys of `ip -json rule` that have a single value, and the matching arguments of `ip rule`.
RULE_WORDS = {
    "priority": "priority",
    "tos": "tos",
    "iif": "iif",
    "oif": "oif",
    "ipproto": "ipproto",
    "sport": "sport",
    "dport": "dport",
    "table": "table",
    "goto": "goto",
    "suppress_prefixlen": "suppress_prefixlength",
    "protocol": "protocol",
}


def is_static(entry: Object) -> bool:
    """Whether a route or rule was added by a command or by a network manager's file, and not by a daemon."""
    protocol = str(entry.get("protocol", "boot"))
    return protocol in STATIC or protocol.isdecimal()


def gateway(hop: Object) -> str | None:
    """The gateway of a route or next hop, which may be of the other family."""
    found = hop.get("gateway") or hop.get("via", {}).get("host")
    return str(found) if found else None


def family(route: Object) -> int:
    """The IP version of a route."""
    return int(route.get("family") or (6 if ":" in f"{route['dst']} {route.get('gateway')}" else 4))


def destination(route: Object) -> str:
    """The destination of a route, always with its prefix length."""
    if route["dst"] == "default":
        return "0.0.0.0/0" if family(route) == 4 else "::/0"
    return str(ipaddress.ip_network(route["dst"], strict=False))


def hops(route: Object) -> list[Object]:
    """The next hops of a route; most routes are their own only one."""
    return list(route.get("nexthops") or [route])


def devices(route: Object) -> list[str]:
    """The links of a route; none for one that only rejects packets, which IPv6 shows on `lo`."""
    rejects = route.get("type") in {"blackhole", "unreachable", "prohibit", "throw"}
    return [] if rejects else [hop["dev"] for hop in hops(route) if "dev" in hop]


def is_automatic(route: Object) -> bool:
    """Whether the kernel adds a route by itself, for an address."""
    direct = route["dst"] != "default" and not any(map(gateway, hops(route)))
    return route.get("protocol") == "kernel" and direct


def is_plain(route: Object) -> bool:
    """Whether a route is one of the main table with a single next hop, as the options of the module describe it."""
    return route.keys().isdisjoint({"table", "nexthops", "from", "via", "type"})


def is_default(route: Object) -> bool:
    """Whether a route is one to a default gateway of the main table."""
    return route["dst"] == "default" and "gateway" in route and is_plain(route)


def static_routes(routes: list[Object], name: str | None) -> list[Object]:
    """The static routes through a link; with None, those without a link."""
    mine = [route for route in routes if (name in devices(route) if name else not devices(route))]
    return [route for route in mine if is_static(route) and not is_automatic(route)]


def slot(route: Object) -> tuple[object, ...]:
    """What the routes have in common among which only their order decides."""
    return destination(route), route.get("table"), route.get("metric", 0), route.get("from"), route.get("tos")


def prefix(address: Object) -> str:
    """The network to which the kernel adds a route for an address: its own, or that of its peer."""
    return str(ipaddress.ip_network(f"{address.get('address', address['local'])}/{address['prefixlen']}", strict=False))


def prefix_route(routes: list[Object], name: str, address: Object) -> Object | None:
    """The route that the kernel added for an address; None if somebody removed it."""
    mine = (route for route in routes if route.get("dev") == name and is_automatic(route) and "table" not in route)
    return next((route for route in mine if destination(route) == prefix(address)), None)


def lacks_prefix_route(routes: list[Object], link: Object, address: Object) -> bool:
    """Whether the route that belongs to an address was removed or replaced."""
    alone = "address" not in address and ipaddress.ip_network(prefix(address)).num_addresses == 1
    return "UP" in link["flags"] and not alone and prefix_route(routes, link["ifname"], address) is None


def in_order(addresses: list[Object]) -> list[Object]:
    """Addresses in the order in which they were added, which decides the source address. IPv6 lists the last first."""
    real = [entry for entry in addresses if "local" in entry]
    return [one for one in real if one["family"] == "inet"] + [one for one in real[::-1] if one["family"] != "inet"]


def address_line(name: str, entry: Object) -> str:
    """The line of `ip -batch` that restores an address, with its peer and its lifetimes."""
    peer = f" peer {entry['address']}" if "address" in entry else ""
    words: list[object] = ["address", "replace", f"{entry['local']}{peer}/{entry['prefixlen']}", "dev", name]
    words += [f"{key} {entry[key]}" for key in ("broadcast", "metric") if entry.get(key)]
    if entry.get("label") not in {None, name}:
        words += ["label", entry["label"]]
    if entry["family"] == "inet" and entry.get("scope", "global") != "global":
        words += ["scope", entry["scope"]]
    if entry.get("dynamic"):
        words += ["valid_lft", entry["valid_life_time"]]
    if entry.get("dynamic") or entry.get("deprecated"):
        words += ["preferred_lft", 0 if entry.get("deprecated") else entry["preferred_life_time"]]
    words += [flag for flag in ("noprefixroute", "home", "mngtmpaddr") if entry.get(flag)]
    # The address was the node's a moment ago, and routes can't name it as their source while it is being checked.
    words += ["nodad"] if entry["family"] == "inet6" else []
    return " ".join(str(word) for word in words)


def hop_words(hop: Object) -> list[object]:
    """The arguments of `ip route` for one next hop."""
    words: list[object] = ["via", hop["via"]["family"], hop["via"]["host"]] if "via" in hop else []
    for key, word in (("gateway", "via"), ("dev", "dev"), ("weight", "weight")):
        words += [word, hop[key]] if key in hop else []
    return words + (["onlink"] if "onlink" in hop.get("flags", []) else [])


def route_line(verb: str, route: Object) -> str:
    """The line of `ip -batch` that adds or deletes a route."""
    to = route["dst"] if "gateway" in route else destination(route)
    words: list[object] = ["route", verb, *([route["type"]] if "type" in route else []), to]
    words += [] if "nexthops" in route else hop_words(route)
    words += [f"{word} {route[key]}" for key, word in ROUTE_WORDS.items() if key in route]
    for metrics in route.get("metrics", []):
        words += [f"{'congctl' if key == 'congestion' else key} {value}" for key, value in metrics.items()]
    for hop in route.get("nexthops", []):
        words += ["nexthop", *hop_words(hop)]
    return " ".join(str(word) for word in words)


def route_lines(routes: list[Object], links: Container[str]) -> list[str]:
    """The lines of `ip -batch` that restore the routes through some links, and those without a link."""
    slots: dict[tuple[object, ...], list[Object]] = {}
    for route in routes:
        slots.setdefault(slot(route), []).append(route)
    mine = [route for route in routes if not devices(route) or any(name in links for name in devices(route))]
    lines = []
    # A gateway is reachable only once the routes to its network exist.
    for route in sorted(mine, key=lambda route: any(map(gateway, hops(route)))):
        rivals = slots[slot(route)]
        # `replace` would remove a rival, which may be the kernel's own route to the gateway.
        verb = "append" if rivals[0] is not route else "prepend"
        alone = len(rivals) == 1 and route["dst"] == "default"
        lines += [] if is_automatic(route) else [route_line("replace" if alone else verb, route)]
    return lines


def selector(rule: Object, key: str) -> str | None:
    """The network that a rule selects by `src` or `dst`; None for all."""
    if rule.get(key, "all") == "all":
        return None
    return f"{rule[key]}/{rule[f'{key}len']}" if f"{key}len" in rule else str(rule[key])


def span(rule: Object, key: str) -> str | None:
    """The range that a rule selects by `sport`, `dport` or `uid`."""
    return f"{rule[f'{key}_start']}-{rule[f'{key}_end']}" if f"{key}_start" in rule else None


def mark(rule: Object) -> str | None:
    """The firewall mark that a rule selects, with its mask."""
    return "/".join(rule[key] for key in ("fwmark", "fwmask") if key in rule) or None


def rule_words(rule: Object) -> list[str]:
    """The arguments of `ip rule` that describe a rule."""
    given = {"from": selector(rule, "src"), "to": selector(rule, "dst"), "fwmark": mark(rule)}
    given |= {"sport": span(rule, "sport"), "dport": span(rule, "dport"), "uidrange": span(rule, "uid")}
    given |= {word: rule[key] for key, word in RULE_WORDS.items() if key in rule}
    words = [str(one) for word, value in given.items() if value is not None for one in (word, value)]
    return [*(["not"] if "not" in rule else []), *words, *([rule["action"]] if "action" in rule else [])]


def rule_command(verb: str, rule: Object) -> list[str]:
    """The command that adds or deletes a rule. A batch can't choose the family."""
    return ["ip", f"-{rule['family']}", "rule", verb, *rule_words(rule)]
