# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The text of the table cairn_firewall: who reaches our ports, and what no guest may claim to be. Pure.

The rules don't use the kernel's connection tracking, whose table a guest could fill for the whole node. No TCP
connection starts without a packet with SYN alone, so only that is checked, and connections outlast a change of rules.

Private to the collection.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Collection, Iterable, Iterator
from typing import TypeAlias

from ...base.resource import Object

Network: TypeAlias = "ipaddress.IPv4Network | ipaddress.IPv6Network"
# Deleting a table that doesn't exist would fail, so create it first.
REMOVAL = "".join(
    f"table {kind} cairn_firewall {{}}\ndelete table {kind} cairn_firewall\n" for kind in ("inet", "bridge")
)
NO_NEW_CONNECTION = "tcp flags & (syn | ack) != syn accept"
# The group of the taps of the cluster's own VMs. A guest can change its MAC address, but nothing about its tap.
OWN_TAPS = 51737
TAP_NAMES = ("vnet", "vm-")
TAGS = "{ 0x8100, 0x88a8 }"
# The bit of a frame at which its packet begins, behind no, one and two VLAN tags. The type is in the 16 bits before.
STARTS = (112, 144, 176)
# By IP version: the bits at which the addresses of the sender and the receiver begin.
HEADERS = {4: (96, 128), 6: (64, 192)}
# No router forwards packets to these.
ON_LINK = ("224.0.0.0/24", "255.255.255.255/32", "ff02::/16", "fe80::/10")
EXTENSIONS = "0, 43, 44, 51, 60"


def nft_set(items: Iterable[object]) -> str:
    """An nftables set."""
    return f"{{ {', '.join(map(str, items))} }}"


def matches(field: str, networks: Iterable[object]) -> list[str]:
    """The matches for addresses or networks in the field `saddr` or `daddr`, one for each family."""
    found = [ipaddress.ip_network(str(one)) for one in networks]
    four = ipaddress.collapse_addresses(one for one in found if isinstance(one, ipaddress.IPv4Network))
    six = ipaddress.collapse_addresses(one for one in found if isinstance(one, ipaddress.IPv6Network))
    written = {"ip": [_short(one) for one in four], "ip6": [_short(one) for one in six]}
    return [f"{family} {field} {nft_set(those)}" for family, those in written.items() if those]


def _short(network: Network) -> str:
    """A network, or the address that is all of it."""
    return str(network.network_address if network.num_addresses == 1 else network)


def _chain(name: str, rules: Iterable[str]) -> str:
    """A chain."""
    return "".join([f"  chain {name} {{\n", *(f"    {rule}\n" for rule in rules), "  }\n"])


def _jumps(port: Object) -> list[str]:
    """The rules that lead to the chain of a service."""
    match = f"meta l4proto {nft_set(port['protocols'])} th dport {nft_set(port['numbers'])}"
    return [f"{one} jump to_{port['name']}" for one in [f"{match} @th,96,24 {vni}" for vni in port["vnis"]] or [match]]


def _service(port: Object) -> str:
    """The chain of a service."""
    # Anybody could forge an address, so the packet must come in where an answer would go out.
    first = ["fib saddr . iif oif missing drop"] if port["tunnel"] else []
    first += ["fib daddr . iif type local accept"] if port["routed"] else []
    return _chain(
        f"to_{port['name']}", [*first, *(f"{one} accept" for one in matches("saddr", port["sources"])), "drop"]
    )


def _to_this_machine(ports: list[Object]) -> str:
    """The chains for our ports here."""
    first = ["type filter hook input priority 0;", "iif lo accept", NO_NEW_CONNECTION]
    return _chain("input", [*first, *(rule for port in ports for rule in _jumps(port))]) + "".join(map(_service, ports))


def _to_storage_vms(ports: list[Object]) -> str:
    """The chains for our ports in storage VMs, whose packets only pass through the node."""
    if not (ports := [port for port in ports if port["guests"]]):
        return ""
    rules = ["type filter hook postrouting priority 0;"]
    for match in matches("daddr", {guest for port in ports for guest in port["guests"]}):
        # Such a fragment could bring the flags that the first one lacks.
        rules += [f"{match} ip frag-off & 0x1fff == 1 drop"] if match.startswith("ip ") else []
    rules.append(NO_NEW_CONNECTION)
    rules += [f"{to} {jump}" for port in ports for to in matches("daddr", port["guests"]) for jump in _jumps(port)]
    return _chain("to_storage_vms", rules) + "".join(map(_service, ports))


def _within(start: int, network: Network) -> str:
    """The match for an address in a network, at a bit of the frame."""
    bits = int(network.network_address) >> (network.max_prefixlen - network.prefixlen)
    return f"@ll,{start},{network.prefixlen} {bits:#x}"


def _claims(at: int) -> Iterator[str]:
    """The rules for frames whose packet begins at a bit. Those with a further tag go on to the next rules."""
    kind = f"@ll,{at - 16},16"
    # ARP's sender.
    yield f"{kind} 0x0806 @ll,{at + 112},32 @addresses4 drop"
    yield f"{kind} 0x0800 @ll,{at + 96},32 @addresses4 jump source4_{at}"
    yield f"{kind} 0x86dd @ll,{at + 64},128 @addresses6 jump source6_{at}"
    # Neighbor discovery has the hop limit 255: advertisements, and solicitations that dispute an address.
    discovery, target = f"{kind} 0x86dd @ll,{at + 56},8 255 @ll,{at + 48},8", f"@ll,{at + 384},128 @addresses6"
    yield f"{discovery} 58 @ll,{at + 320},8 136 {target} drop"
    yield f"{discovery} 58 @ll,{at + 320},8 135 @ll,{at + 64},128 0 {target} drop"
    yield f"{discovery} {{ {EXTENSIONS} }} @ll,{at + 320},8 {{ 58, {EXTENSIONS} }} drop"
    yield f"{kind} != {TAGS} accept"


def _sources(version: int, at: int, networks: list[Network]) -> str:
    """The chain for packets with a reserved source. A router in a VM forwards some, but none within their network."""
    source, destination = HEADERS[version]
    rules = [f"@ll,{at + 56},8 255 drop"] if version == 6 else []
    everywhere = (one for one in map(ipaddress.ip_network, ON_LINK) if one.version == version)
    rules += [f"{_within(at + destination, one)} drop" for one in everywhere]
    own = (one for one in networks if one.version == version and one.prefixlen)
    rules += [f"{_within(at + source, one)} {_within(at + destination, one)} drop" for one in own]
    return _chain(f"source{version}_{at}", rules)


def _from_guests(networks: list[Network]) -> str:
    """The sets and chains against claims.

    They read the frame as it was sent, because kernels differ in what they take for the packet behind two tags.
    """
    # A real network card has no kind, so even `iifkind != "tun"` would not match it.
    taps = [*(f'iifname "{name}*"' for name in TAP_NAMES), 'meta iifkind "tun"']
    first = ["type filter hook prerouting priority -2;", *(f"{tap} goto from_guests" for tap in taps)]
    rules = [
        f"iifgroup {OWN_TAPS} accept",
        "ether saddr @macs drop",
        *(rule for at in STARTS for rule in _claims(at)),
        "drop",
    ]
    kinds = {"macs": "type ether_addr", "addresses4": "typeof @ll,208,32", "addresses6": "typeof @ll,176,128"}
    sets = "".join(f"  set {name} {{ {kind}; }}\n" for name, kind in kinds.items())
    chains = "".join(_sources(version, at, networks) for version in HEADERS for at in STARTS)
    return sets + _chain("prerouting", first) + _chain("from_guests", rules) + chains


def elements(addresses: Collection[str], macs: Collection[str]) -> str:
    """The commands that reserve IP and MAC addresses."""
    found = sorted(map(ipaddress.ip_address, addresses), key=int)
    sets = {f"addresses{version}": [f"{int(one):#x}" for one in found if one.version == version] for version in HEADERS}
    sets["macs"] = sorted(macs)
    return "".join(
        f"add element bridge cairn_firewall {name} {nft_set(items)}\n" for name, items in sets.items() if items
    )


def text(ports: list[Object], networks: Iterable[str] | None) -> str:
    """The file, without the reserved addresses. A machine without `networks` has no guests."""
    guests = (
        "" if networks is None else _from_guests(list(map(ipaddress.ip_network, networks))) + _to_storage_vms(ports)
    )
    tables = {"inet": _to_this_machine(ports), "bridge": guests}
    body = "".join(f"table {kind} cairn_firewall {{\n{chains}}}\n" for kind, chains in tables.items())
    return f"# Written by cairn.hci\n{REMOVAL}{body}"
