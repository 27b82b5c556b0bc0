# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Parses and checks IP addresses and networks. Pure.

Private to the collection.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable
from functools import lru_cache
from typing import TypeAlias

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import ResourceError

Address: TypeAlias = "ipaddress.IPv4Address | ipaddress.IPv6Address"
Interface: TypeAlias = "ipaddress.IPv4Interface | ipaddress.IPv6Interface"
Network: TypeAlias = "ipaddress.IPv4Network | ipaddress.IPv6Network"


def address(text: object) -> Address | None:
    """The IP address in `text`; None for a name or anything else."""
    return _address(str(text))


@lru_cache(maxsize=1024)
def _address(text: str) -> Address | None:
    """Many VMs name the same gateways and name servers."""
    try:
        return ipaddress.ip_address(text)
    except ValueError:
        return None


def parse(text: object, what: str) -> Address:
    """The IP address in `text`. Raise ResourceError for anything else."""
    found = address(text)
    if found is None:
        raise ResourceError(mistake(what, f"{what}: {text!r} is not an IP address."))
    return found


def interface(text: str, what: str) -> Interface:
    """An address with its prefix, such as 192.0.2.11/24."""
    try:
        return ipaddress.ip_interface(text)
    except ValueError:
        raise ResourceError(
            mistake(what, f"{what}: {text!r} is not an address; write one such as 192.0.2.11/24.")
        ) from None


def network(text: str, what: str) -> Network:
    """A network, such as 192.0.2.0/24."""
    try:
        return ipaddress.ip_network(text)
    except ValueError:
        pass
    try:
        right = ipaddress.ip_network(text, strict=False)
    except ValueError:
        raise ResourceError(
            mistake(what, f"{what}: {text!r} is not a network; write one such as 192.0.2.0/24.")
        ) from None
    raise ResourceError(mistake(what, f"{what}: {text!r} has host bits set; did you mean {right}?"))


def is_host(one: Address) -> bool:
    """Whether an address can be that of a host that others reach."""
    return not (one.is_multicast or one.is_unspecified or one.is_loopback or str(one) == "255.255.255.255")


def usable(net: Network, one: Address) -> bool:
    """Whether a host can have the address in `net`: not the network's own address or the broadcast address."""
    if one.version != net.version or one not in net:
        return False
    point_to_point = net.prefixlen >= net.max_prefixlen - 1
    return point_to_point or one not in (net.network_address, net.broadcast_address)


def place_in(net: Network, text: str, what: str) -> Interface:
    """The address `text`, with or without a prefix, as a host address in `net`."""
    found = interface(text, what)
    if not usable(net, found.ip):
        raise ResourceError(
            mistake(what, f"{what}: {text} is not a host address of {net}; choose one in that network.")
        )
    if "/" in text and found.network.prefixlen != net.prefixlen:
        raise ResourceError(
            mistake(
                what, f"{what}: {text} does not have the prefix of its network {net}; write {found.ip}/{net.prefixlen}."
            )
        )
    return type(found)((int(found), net.prefixlen))


def own(addresses: Iterable[str], wanted: Address) -> Interface | None:
    """The entry for the address `wanted` in `addresses`, which have prefixes."""
    return next((found for found in map(ipaddress.ip_interface, addresses) if found.ip == wanted), None)
