# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a takeover keeps all that a node has: refusals and warnings before it, a comparison after it. Pure: no I/O.

Messages name hooks by file and line, because their text may contain secrets.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from fnmatch import fnmatchcase

from ...base.resource import Object, ResourceError
from . import bridge, carry, details, handover, hooks, ifupdown, keepalived, kernel, networkd
from .state import (
    GUEST_KINDS,
    NodeNetwork,
    Task,
    former_sections,
    hook_effect,
    info,
    is_foreign,
    is_written,
    leased_route,
    link_addresses,
    link_kind,
    marks,
    own_addresses,
    static_addresses,
)

TAKEN = "the addresses, routes and rules that are there now are taken over"


def taken(node: NodeNetwork, wanted: Object) -> list[str]:
    """The links that an object (complete options) takes over."""
    names = [wanted["name"], *wanted["ports"]] if wanted["state"] == "present" else []
    return [name for name in names if is_foreign(node, name)]


def moves(node: NodeNetwork, name: str, carrier: str) -> bool:
    """Whether a link has addresses that move to another one."""
    return carrier != name and bool(link_addresses(node, name))


def kernel_errors(node: NodeNetwork, name: str, carrier: str) -> Iterator[str]:
    """What the kernel has for a link, and networkd's files can't express."""
    cure = (
        f"remove it, and add it to {networkd.path(carrier, 'network')}.d/own.conf or to a unit of your own afterwards"
    )
    for route in carry.routes(node, name):
        if unknown := details.unknown_in_route(route):
            yield f"the route to {route['dst']} has {', '.join(unknown)}, which can't be taken over; {cure}"
        # Debian 12's networkd never adds such a route.
        if "prefsrc" in route and route["prefsrc"] not in [one["local"] for one in own_addresses(node, name)]:
            yield (
                f"the route to {route['dst']} has the source {route['prefsrc']}, which is no address of {name}, and "
                "can't be taken over; remove it, and add it from a unit of your own afterwards"
            )
    for rule in carry.rules(node, name):
        if unknown := details.unknown_in_rule(rule):
            yield f"the rule {rule['priority']} has {', '.join(unknown)}, which can't be taken over; {cure}"
    methods = [value for key, value in ifupdown.stanza_options(node.ifupdown, name) if key == "method"]
    for one in node.links[name].get("addr_info", []):
        lease = one["family"] != "inet" or not methods or "inet dhcp" in methods
        if one.get("dynamic") and not lease and hooks.names(" ".join(carry.configuration(node, name)), one["local"]):
            yield f"the address {one['local']} of {name} has a limited lifetime (valid_lft), but is no lease; {cure}"
    if info(node.links[name]).get("arp_interval"):
        yield f"{name} checks its ports by ARP (arp_interval), which can't be taken over; change it to miimon first"


def stanza_errors(node: NodeNetwork, name: str) -> Iterator[str]:
    """What ifupdown does for a link, and neither networkd nor the remaining stanza can do."""
    for line in ifupdown.indirections(node.ifupdown, name):
        yield (
            f"{line.place} ({line.word}) may configure {name} by a mapping, a logical name or a template, which can't "
            f"be taken over; give each link a plain stanza, such as 'iface {name} inet static'"
        )
    for stanza in ifupdown.stanzas_of(node.ifupdown, name):
        if (method := stanza.method.partition(" ")[2]) and method not in handover.METHODS:
            yield f"{stanza.head.place}: the method {method} can't be taken over; use another link"
        for line in stanza.options:
            if handover.BOUND.fullmatch(line.key) and not handover.REPLACED.fullmatch(line.key):
                yield (
                    f"{line.place}: the option {line.word} can't be taken over; remove it, and write its equivalent "
                    f"(systemd.network(5)) to {networkd.path(name, 'network')}.d/own.conf"
                )


def hook_errors(node: NodeNetwork, name: str, carrier: str, links: set[str]) -> Iterator[str]:
    """Hooks that would fail after the takeover of a link, or lose their effect. `links` are all links of the task."""
    every = [ifupdown.with_inherited(node.ifupdown, one) for one in ifupdown.all_stanzas(node.ifupdown) if one.link]
    found = [
        (one, line, hook_effect(node, line.value)) for one in every for line in one.options if line.key in hooks.UP
    ]
    adapted = any(hooks.names(command, carrier) for _stanza, _line, effect in found for command in effect.other)
    words = marks(node, {name})
    for stanza, line, effect in found:
        where, own = f"{line.place}: this {line.word} command", stanza.link == name
        if own and effect.routing and effect.other:
            yield (
                f"{where}, or its script, sets addresses, routes or rules and does other things, too; remove the "
                f"former, or give them lines of their own ({TAKEN})"
            )
        if (stanza.kept or stanza.link not in links) and any(
            hooks.names(one, word) for one in effect.routing for word in words
        ):
            yield f"{where} of {stanza.link} sets addresses, routes or rules for {name}; remove it ({TAKEN})"
        stale = any(hooks.needs_addresses(command, name, own=own) for command in effect.other)
        if stale and moves(node, name, carrier) and not adapted:
            yield f"{where} names {name}, whose addresses move to {carrier}; add the same for {carrier}, or remove it"


def script_errors(node: NodeNetwork, name: str, carrier: str) -> Iterator[str]:
    """Scripts for all links, and services, that would fail after the takeover of a link, or lose their effect."""
    for path, text in node.former.get("up_scripts", {}).items() if ifupdown.stanzas_of(node.ifupdown, name) else []:
        mine = hooks.names(text, name) or not any(hooks.names(text, other) for other in node.links if other != "lo")
        if mine and hooks.effect(text, {}).routing:
            yield f"{path} sets addresses, routes or rules, which networkd takes over; remove those commands ({TAKEN})"
    if not moves(node, name, carrier):
        return
    move = f"{name}, whose addresses move to {carrier}"
    for path, text in node.former.get("up_scripts", {}).items():
        stale = any(hooks.needs_addresses(one, name, own=True) for one in hooks.effect(text, {}).other)
        if stale and not hooks.names(text, carrier):
            yield f"{path} has settings for {move}; make it do the same for {carrier}"
    for path, text in node.former.get("dispatcher", {}).items():
        if hooks.names(text, name) and not hooks.names(text, carrier):
            yield f"the networkd-dispatcher hook {path} names {move}; make it run for {carrier}, too"
    yield from service_errors(node, name, carrier)


def service_errors(node: NodeNetwork, name: str, carrier: str) -> Iterator[str]:
    """Services that would lose their effect when the addresses of a link move to `carrier`."""
    move = f"{name}, whose addresses move to {carrier}"
    for path, text in node.former.get("keepalived", {}).items():
        if hooks.names(keepalived.without_comments(text), name):
            yield f"{path} names {move}; write {carrier} there, and restart keepalived after the run"
    named = node.former.get("firewall", [])
    if any(fnmatchcase(name, one) for one in named) and not any(fnmatchcase(carrier, one) for one in named):
        yield f"the firewall has rules for {move}; add the same rules for {carrier} (iifname, -i), and load them"


def stacked_errors(node: NodeNetwork, name: str, wanted: Object, task: Task) -> Iterator[str]:
    """Links on top of a link that wouldn't work after its takeover, or after the next boot."""
    carrier, made = task.carrier(name), name == wanted["name"] and wanted["type"] != "interface"
    for upper, link in node.links.items():
        kind = link_kind(link)
        if (
            name not in (link.get("link"), info(link).get("link"))
            or kind in {None, *GUEST_KINDS}
            or upper in task.items
        ):
            continue
        cure = "declare it in network_vlans" if kind == "vlan" else f"remove it, and create it on {carrier} afterwards"
        joins_bond = any(name in ports for ports in task.bonds.values())
        if carrier != name and not node.links[name].get("master") and (kind != "vlan" or joins_bond):
            yield f"{upper} is a {kind} on {name}, and wouldn't work once that is a port of {carrier}; {cure}"
        elif made and ifupdown.stanzas_of(node.ifupdown, upper):
            yield f"ifupdown creates the {kind} {upper} on {name}, which may not exist by then at boot; {cure}"
    for other in {stanza.link for stanza in ifupdown.all_stanzas(node.ifupdown) if stanza.link} - task.items.keys():
        if made and name in ifupdown.words_of(node.ifupdown, other, "bridge-ports"):
            yield f"{name} is a port of ifupdown's bridge {other}; declare that in network_bridges, too"
    if vrf := dict(line for _title, lines in former_sections(node, name) for line in lines).get("VRF"):
        yield f"{name} belongs to the VRF {vrf}, which can't be taken over; use another link"


def may_match(text: str, link: Object) -> bool:
    """Whether a .network file would configure a link, as far as its name and MAC address tell."""
    lines = [line for title, entries in networkd.parse(text) if title in {"Match", "Link"} for line in entries]
    if dict(lines).get("Unmanaged") in {"yes", "true", "on", "1"}:
        return False
    names = " ".join(value for key, value in lines if key == "Name")
    macs = (
        networkd.first(text, "Match", "MACAddress") or networkd.first(text, "Match", "PermanentMACAddress") or ""
    ).lower()
    own = [link["ifname"], *link.get("altnames", [])]
    named = any(fnmatchcase(one, pattern) for one in own for pattern in names.lstrip("!").split())
    return (not names or named != names.startswith("!")) and (not macs or link.get("address") in macs.split())


def dormant_errors(node: NodeNetwork, links: set[str]) -> Iterator[str]:
    """Files that networkd would apply to links in use other than `links`, which no rollback restores."""
    used = [name for name in sorted(node.links.keys() - links - {"lo"}) if link_addresses(node, name)]
    for path, text in node.former.get("dormant", {}).items():
        if hit := [name for name in used if is_foreign(node, name) and may_match(text, node.links[name])]:
            yield (
                f"systemd-networkd isn't running, and once started would apply {path} to {', '.join(hit)}; remove "
                "that file, or narrow its [Match]"
            )


def check(node: NodeNetwork, wanted: Object, task: Task) -> None:
    """Raise ResourceError with all that the takeover by an object (complete options) would lose."""
    errors: list[str] = []
    links = {*task.items, *task.below(list(task.masters)), *task.below(list(task.bonds)), *wanted["ports"]}
    for name in taken(node, wanted):
        carrier = task.carrier(name) if name not in wanted["ports"] else task.carrier(wanted["name"])
        errors += [
            *kernel_errors(node, name, carrier),
            *stanza_errors(node, name),
            *hook_errors(node, name, carrier, links),
        ]
        errors += [*script_errors(node, name, carrier), *stacked_errors(node, name, wanted, task)]
        errors += dormant_errors(node, links)
        if name == wanted["name"] and (
            left := set(bridge.uplinks(node, name)) - {*wanted["ports"]} - task.masters.keys() - links
        ):
            errors.append(f"it has the port {', '.join(sorted(left))}, which the next boot would lose; add it to ports")
        if node.former.get("network_manager"):
            errors.append(
                "NetworkManager would undo the change at the next boot; run 'systemctl disable NetworkManager'"
            )
    if errors:
        where = f"{node.host}: {wanted['type']} {wanted['name']}"
        raise ResourceError(printable("\n".join(f"{where}: {entry}." for entry in dict.fromkeys(errors))))


def printable(text: str) -> str:
    """A text without the bytes of a file that aren't UTF-8."""
    return text.encode(errors="replace").decode()


def link_warnings(node: NodeNetwork, name: str, carrier: str) -> Iterator[str]:
    """What an administrator should know about the takeover of a link."""
    stanzas = ifupdown.stanzas_of(node.ifupdown, name)
    kept = [f"{line.word} ({line.place})" for one in stanzas for line in one.options if handover.stays(node, line)]
    kept += list(node.former.get("up_scripts", {})) if stanzas and link_addresses(node, name) else []
    if kept:
        moved = f" They run for {name}, whose addresses move to {carrier}." if moves(node, name, carrier) else ""
        yield f"ifupdown keeps running these at boot, from a stanza with the method manual: {', '.join(kept)}.{moved}"
    if any(handover.leased_servers(node, stanza) for stanza in stanzas):
        yield f"resolvconf keeps the present name servers of {name}; install systemd-resolved to follow those of DHCP."
    for path, text in node.former.get("settings", {}).items() if moves(node, name, carrier) else []:
        lines = " ".join(hooks.commands(text))
        if hooks.names(lines, name) and not hooks.names(lines, carrier):
            yield f"{path} has settings for {name}, whose addresses move to {carrier}; add the same for {carrier}."
    written = {key for _title, entries in former_sections(node, name) for key, _value in entries}
    if written & {"Address", "DHCP"} and not link_addresses(node, name):
        yield f"{name} has none of the addresses in its former files, so they aren't kept; list them in addresses."
    for one in node.links[name].get("addr_info", []):
        if one["family"] == "inet6" and one.get("dynamic") and not one.get("temporary") and "ff:fe" not in one["local"]:
            yield f"{one['local']} isn't derived from the MAC, and may change; to keep it, list it in addresses."
    for address in (one["local"] for one in static_addresses(node, name) if not is_written(node, one["local"])):
        yield (
            f"{address} is in none of the network's files, and is saved for good; if a program moves it between "
            "servers, list the others in addresses."
        )
    learned = {str(one["protocol"]) for one in node.routes if name in kernel.devices(one) and not kernel.is_static(one)}
    if daemons := sorted(learned - {"dhcp", "ra", "redirect"}):
        yield f"the routes of {', '.join(daemons)} through {name} aren't saved; the daemon must add them to {carrier}."


def warnings(node: NodeNetwork, wanted: Object, task: Task) -> list[str]:
    """What an administrator should know about the takeover by an object (complete options)."""
    name = wanted["name"]
    found: list[str] = []
    for link in taken(node, wanted):
        found += link_warnings(node, link, task.carrier(name))
        if "mtu" not in wanted["given"] and wanted["mtu"] not in {None, node.links[link]["mtu"]}:
            found.append(f"the MTU of {link} changes to {wanted['mtu']}, like that of the others; set mtu to choose.")
        gone = [] if wanted["master"] else dropped(node, link, wanted, task)
        found += (
            [f"{link} loses {', '.join(gone)}, with its routes; to keep it, add 'keep' to addresses."] if gone else []
        )
    if wanted["type"] == "bridge" and name not in node.links and node.former.get("filters_bridges"):
        found.append(
            "br_netfilter passes the traffic of its VMs through the firewall's chain FORWARD, which Docker sets to "
            f"drop it; accept it there (-i {name} -o {name})."
        )
    live = bridge.to_dict(node, name) if is_foreign(node, name) else None
    if live and live["vlan_aware"] and not wanted["vlan_aware"]:
        found.append("it no longer filters VLANs; to keep that, set vlan_aware: true.")
    if live and live["bond"] and not bridge.satisfied("bond", live, wanted):
        found.append(f"its options change from {live['bond']}; to keep them, declare them in network_bonds.")
    return [printable(f"{node.host}: {wanted['type']} {name}: {entry}") for entry in dict.fromkeys(found)]


def dropped(node: NodeNetwork, link: str, wanted: Object, task: Task) -> list[str]:
    """The addresses of a link that the options remove."""
    staying = {*wanted["addresses"], *task.elsewhere(wanted["name"])}
    return [one for one in link_addresses(node, link) if one not in staying]


def is_transient(node: NodeNetwork, name: str) -> bool:
    """Whether a link is that of a program, such as Docker or a VPN, which may remove it at any time."""
    link = node.links[name]
    stacked = link_kind(link) not in GUEST_KINDS and ("link" in link or "link" in info(link))
    configured = ifupdown.stanzas_of(node.ifupdown, name) or former_sections(node, name) or not is_foreign(node, name)
    return link_kind(link) is not None and not stacked and not configured


def facts(node: NodeNetwork, carrier: Callable[[str], str] = str, without: frozenset[str] = frozenset()) -> set[str]:
    """All that is static in a node's network, in words, except what concerns the links `without`."""
    found = set()
    for name, link in node.links.items():
        if name in without:
            continue
        found |= set() if link_kind(link) in GUEST_KINDS else {f"the link {name}"}
        for one in static_addresses(node, name):
            more = f" peer {one['address']}" if "address" in one else ""
            found.add(f"the address {one['local']}{more}/{one['prefixlen']} of {carrier(name)}")
    leased = [leased_route(node, name) for name in node.links]
    for route in node.routes:
        if (
            kernel.is_static(route)
            and not kernel.is_automatic(route)
            and route not in leased
            and without.isdisjoint(kernel.devices(route))
        ):
            ways = [f"via {kernel.gateway(hop)} dev {carrier(hop.get('dev', 'lo'))}" for hop in kernel.hops(route)]
            more = " ".join(f"{key} {route[key]}" for key in ("type", "table", "metric", "prefsrc") if key in route)
            found.add(
                f"the route to {kernel.destination(route)} {' '.join(sorted(ways))} {more}".replace(
                    "via None ", ""
                ).strip()
            )
    for rule in node.rules:
        if kernel.is_static(rule) and without.isdisjoint(carry.owners(node, rule)):
            moved = {
                key: carrier(value) if key in {"iif", "oif"} else value
                for key, value in rule.items()
                # networkd gives a table even to a rule that looks nothing up.
                if key != "protocol" and not (key == "table" and "action" in rule)
            }
            found.add(f"the IPv{rule['family']} rule {' '.join(kernel.rule_words(moved))}")
    return found


def expected(node: NodeNetwork, items: list[Object], task: Task, changed: set[str]) -> list[str]:
    """What must still be there after a takeover that changes the links `changed`: all that no option replaces."""
    whole = set()
    for wanted in (item for item in items if item["state"] == "present"):
        above = next((item for item in items if item["name"] == task.carrier(wanted["name"])), wanted)
        if not {"gateway", "routes"} & {*above["given"]}:
            whole |= {name for name in taken(node, wanted) if set(link_addresses(node, name)) <= {*above["addresses"]}}
    transient = {name for name in node.links.keys() - changed if is_transient(node, name)}
    return sorted(facts(node, task.carrier, frozenset(changed - whole | transient))) if whole else []
