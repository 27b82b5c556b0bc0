# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a link brings along when networkd's files take it over. Pure: no I/O.

Addresses, routes and rules come from the kernel, whoever added them. Of the files of netplan and networkd, all that
isn't known to be replaced is copied.

Private to the collection.
"""

from __future__ import annotations

import ipaddress
import re

from ...base.resource import Object
from . import details, hooks, ifupdown, kernel, networkd
from .networkd import Section
from .state import (
    NodeNetwork,
    Task,
    as_options,
    default_routes,
    former_sections,
    info,
    is_foreign,
    leased_route,
    link_addresses,
    link_kind,
    routing_hooks,
    static_addresses,
    static_routes,
)

LEASE_METRIC = 1024  # networkd's default
# What our own files replace, by section; None is all of it.
REPLACED: dict[str, frozenset[str] | None] = {
    **dict.fromkeys(("Match", "Address", "Route", "RoutingPolicyRule")),
    "Link": frozenset({"MTUBytes", "RequiredForOnline", "ActivationPolicy", "Unmanaged"}),
    "Network": frozenset(
        {"Address", "Gateway", "DNS", "DHCP", "IPv6AcceptRA", "LinkLocalAddressing", "ConfigureWithoutCarrier"}
        | {"Bridge", "Bond", "PrimarySlave", "KeepConfiguration"}
    ),
    "DHCPv4": frozenset({"ClientIdentifier", "IAID", "DUIDType", "DUIDRawData", "SendRelease", "CriticalConnection"}),
}
# The keys of [Network] that create a link on top of this one.
STACKING = frozenset({"VLAN", "VXLAN", "MACVLAN", "MACVTAP", "IPVLAN", "IPVTAP", "MACsec", "Tunnel", "Xfrm"})
# What stays with the link itself when its addresses move: keys of [Network], and the sections other than these.
OF_THE_LINK = STACKING | {"Description", "LLDP", "EmitLLDP", "BindCarrier", "ActiveSlave"}
OF_THE_ADDRESSES = ("Network", "DHCP", "IPv6", "Neighbor", "NextHop")
# Settings of bridges and bonds that are no options of the module: the kernel's default, and the line for a value.
SETTINGS: dict[str, dict[str, tuple[object, str]]] = {
    "bridge": {
        "stp_state": (0, "STP=yes"),
        "priority": (32768, "Priority={}"),
        "hello_time": (200, "HelloTimeSec={}0ms"),
        "max_age": (2000, "MaxAgeSec={}0ms"),
        "ageing_time": (30000, "AgeingTimeSec={}0ms"),
        "mcast_snooping": (1, "MulticastSnooping=no"),
        "mcast_querier": (0, "MulticastQuerier=yes"),
        "vlan_protocol": ("802.1Q", "VLANProtocol=802.1ad"),
        "vlan_default_pvid": (1, "DefaultPVID={}"),
    },
    "bond": {
        "updelay": (0, "UpDelaySec={}ms"),
        "downdelay": (0, "DownDelaySec={}ms"),
        "min_links": (0, "MinLinks={}"),
        "ad_select": ("stable", "AdSelect={}"),
        "primary_reselect": ("always", "PrimaryReselectPolicy={}"),
        "fail_over_mac": ("none", "FailOverMACPolicy={}"),
        "num_peer_notif": (1, "GratuitousARP={}"),
    },
}
# Options of ifupdown that the kernel's addresses and routes don't show, and networkd's section and key for them.
TRANSLATED = {
    "dns-search": ("Network", "Domains"),
    "dns-domain": ("Network", "Domains"),
    "hostname": ("DHCPv4", "Hostname"),
    "vendor": ("DHCPv4", "VendorClassIdentifier"),
}


def copied(node: NodeNetwork, name: str, *, of_the_link: bool) -> list[Section]:
    """What a link's former files set and ours don't: either for the link itself, or for that with its addresses."""
    found = []
    for written, lines in former_sections(node, name):
        title = "DHCPv4" if written == "DHCP" else written
        replaced = REPLACED.get(title, frozenset())
        left = [line for line in lines if replaced is not None and line[0] not in replaced]
        stays = not title.startswith(OF_THE_ADDRESSES)
        mine = [line for line in left if (stays or (title == "Network" and line[0] in OF_THE_LINK)) == of_the_link]
        # These routes exist only with a lease or an advertisement, so the kernel doesn't show them as static.
        if title == "Route" and dict(lines).get("Gateway", "").startswith("_") and not of_the_link:
            mine = lines
        found += [(title, mine)] if mine else []
    return found


def link_files(node: NodeNetwork, name: str) -> dict[str, str]:
    """The drop-ins with the settings of a link itself."""
    link, kind = node.links[name], str(link_kind(node.links[name]))
    sections = copied(node, name, of_the_link=True)
    if ifupdown.words_of(node.ifupdown, name, "hwaddress") and kind not in networkd.JOINING:
        sections.append(("Link", [("MACAddress", link["address"])]))
    data = info(link)
    changed = [
        line.format(data[key]) for key, (usual, line) in SETTINGS.get(kind, {}).items() if data.get(key, usual) != usual
    ]
    changed = [line.replace("DefaultPVID=0", "DefaultPVID=none") for line in changed]
    changed += [f"ForwardDelaySec={data['forward_delay']}0ms"] if data.get("stp_state") else []
    both = {
        "network": sections,
        "netdev": networkd.parse("\n".join([f"[{kind.title()}]", *changed])) if changed else [],
    }
    texts = {key: networkd.render(one).replace(networkd.HEADER, networkd.DETAILS) for key, one in both.items() if one}
    return {networkd.kept_path(name, key): text for key, text in texts.items()}


def owners(node: NodeNetwork, rule: Object) -> set[str]:
    """The links to which a rule belongs, by its table, its source or its link."""
    table, source = rule.get("table"), kernel.selector(rule, "src")
    found = {name for route in node.routes if table and route.get("table") == table for name in kernel.devices(route)}
    found |= {rule[key] for key in ("iif", "oif") if key in rule}
    if source and not found:
        inside = ipaddress.ip_network(source, strict=False)
        entries = [(name, one) for name, link in node.links.items() for one in link.get("addr_info", [])]
        found = {name for name, one in entries if "local" in one and ipaddress.ip_address(one["local"]) in inside}
    return found - {"lo"}


def configuration(node: NodeNetwork, name: str) -> list[str]:
    """The commands and the lines with which a link's former configuration adds routes and rules."""
    found = routing_hooks(node, name)
    for title, entries in former_sections(node, name):
        words = " ".join(value for _key, value in entries)
        found += {"Route": [f"ip route add {words}"], "RoutingPolicyRule": [f"ip rule add {words}"]}.get(title, [])
    return found


def adds(node: NodeNetwork, name: str, entry: Object) -> bool:
    """Whether a link's former configuration seems to add a rule, or a route without a link."""
    is_rule = "priority" in entry
    words = [kernel.selector(entry, key) for key in ("src", "dst")] if is_rule else [entry["dst"]]
    mine = [line for line in configuration(node, name) if hooks.is_rule(line) == is_rule]
    return any(all(word in line for word in words if word) for line in mine)


def goes_with(node: NodeNetwork, name: str, entry: Object) -> bool:
    """Whether a rule, or a route without a link, is saved with a link.

    It isn't if another link's configuration adds it. Otherwise, it goes with the links that it belongs to, or with any.
    """
    if adds(node, name, entry):
        return True
    if any(
        adds(node, other, entry)
        for other in {
            "lo",
            *(one.link for one in ifupdown.all_stanzas(node.ifupdown)),
            *node.former.get("networkd", {}),
        }
        if other
    ):
        return False
    links = owners(node, entry) if "priority" in entry else set()
    # What networkd added for a link of ours is in the files already.
    return name in links or (not links and entry.get("protocol") != "static" and bool(link_addresses(node, name)))


def rules(node: NodeNetwork, name: str) -> list[Object]:
    """The rules that are saved with a link."""
    return [rule for rule in node.rules if kernel.is_static(rule) and goes_with(node, name, rule)]


def routes(node: NodeNetwork, name: str) -> list[Object]:
    """The routes that are saved with a link."""
    rejecting = [route for route in kernel.static_routes(node.routes, None) if goes_with(node, name, route)]
    return static_routes(node, name) + rejecting


def settings(node: NodeNetwork, name: str) -> list[Section]:
    """The settings for a link's addresses that only its former configuration shows, and the metric of its lease."""
    found = copied(node, name, of_the_link=False)
    for key, value in ifupdown.stanza_options(node.ifupdown, name):
        if key in TRANSLATED:
            found.append((TRANSLATED[key][0], [(TRANSLATED[key][1], value)]))
        elif key == "privext" and value in {"1", "2"}:
            found.append(("Network", [("IPv6PrivacyExtensions", "yes" if value == "2" else "prefer-public")]))
    leased = leased_route(node, name)
    if leased and leased.get("metric", 0) != LEASE_METRIC and not former_sections(node, name):
        found.append(("DHCPv4", [("RouteMetric", str(leased.get("metric", 0)))]))
    if not leased and any(re.search(r" (d|rep|ch)\S* default", command) for command in routing_hooks(node, name)):
        found.append(("DHCPv4", [("UseGateway", "no")]))
    return found


def layer3(node: NodeNetwork, sources: list[str], name: str, task: Task) -> Object:
    """The addresses, gateways, routes and details that the link `name` gets from the links `sources`."""

    def device(link: str) -> str:
        return "" if link in sources else f"@{task.carrier(link)}"

    plain = sorted(
        (one for source in sources for one in static_routes(node, source)), key=lambda one: one.get("metric", 0)
    )
    first, (gateways, further) = default_routes(plain), as_options(plain)
    found: list[Section] = []
    for source in sources:
        if not is_foreign(node, source):
            found += (networkd.options_in_files(node.files, source) or {}).get("details", [])
            continue
        found += [details.address(node.routes, node.links[source], one, name) for one in static_addresses(node, source)]
        found += [details.route(one, default=one in first, device=device) for one in routes(node, source)]
        found += [details.rule(one, task.carrier) for one in rules(node, source)]
        found += settings(node, source)
    addresses = [one for source in sources for one in link_addresses(node, source)]
    return {"addresses": addresses, "gateway": gateways, "routes": further, "details": found}
