# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What only a node can find out about the cluster's own machines: their taps, MAC addresses and names in DNS.

Private to the collection.
"""

from __future__ import annotations

import ipaddress
import socket
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from ...base.command import run
from ...base.resource import Object
from . import firewall_rules
from .guard import documents

# The part `reserved` of the plan.
SETTINGS = Path("/etc/cairn/reserved.json")
DISCARD_PORT = 9


def is_name(host: str) -> bool:
    """Whether a host is neither an address nor a network."""
    try:
        ipaddress.ip_network(host)
    except ValueError:
        return True
    return False


def resolve(hosts: Iterable[str]) -> set[str]:
    """The hosts, with addresses in place of names. Names that can't be found are left out."""
    found = set()
    for host in hosts:
        with suppress(OSError, UnicodeError):
            found |= {str(one[4][0]) for one in socket.getaddrinfo(host, None)} if is_name(host) else {host}
    return found


def _taps(links: list[Object]) -> list[Object]:
    """The links that lead to guests."""
    return [
        link
        for link in links
        if link["ifname"].startswith(firewall_rules.TAP_NAMES) or link.get("linkinfo", {}).get("info_kind") == "tun"
    ]


def _tail(mac: str) -> str:
    """What the MAC addresses of a guest and its tap have in common: libvirt only changes the first byte."""
    return mac[2:]


def prepare_taps(own_macs: Iterable[str]) -> None:
    """Put the taps of the cluster's own VMs into their group, and no others. A tap may go away meanwhile."""
    links, own = documents("ip", "-json", "-details", "link"), set(map(_tail, own_macs))
    group, bridges = str(firewall_rules.OWN_TAPS), set()
    for tap in _taps(links):
        bridges.add(tap.get("master"))
        if (wanted := _tail(tap.get("address", "")) in own) != (tap["group"] == group):
            run("ip", "link", "set", "dev", tap["ifname"], "group", group if wanted else "default", expected=(0, 1, 2))
    # A bridge learns the senders of frames such as LLDP's before any rule sees them.
    for link in links:
        if link["ifname"] in bridges and link["linkinfo"].get("info_data", {}).get("no_linklocal_learn") == 0:
            run("ip", "link", "set", "dev", link["ifname"], "type", "bridge", "no_linklocal_learn", "1")


class Neighbors:
    """The addresses of the cluster's machines, and the MAC addresses of those in this node's networks."""

    def __init__(self, hosts: list[str]) -> None:
        """Begin with the addresses that need no look-up."""
        self.hosts = hosts
        self.addresses = {host: {host} for host in hosts if not is_name(host)}
        self.macs: dict[str, str] = {}

    def ask(self) -> None:
        """Look the names up, and have the kernel ask for MAC addresses. What gets no answer now stays as it was."""
        self.addresses |= {host: found for host in self.hosts if (found := resolve([host]))}
        for address in self._all():
            family = socket.AF_INET6 if ":" in address else socket.AF_INET
            with suppress(OSError), socket.socket(family, socket.SOCK_DGRAM) as probe:
                probe.sendto(b"", socket.MSG_DONTROUTE, (address, DISCARD_PORT))

    def elements(self) -> str:
        """The commands that reserve what is known by now."""
        links, wanted = documents("ip", "-json", "-details", "address"), self._all()
        # A guest can put anything into the neighbors of its tap.
        taps = {tap["ifname"]: _tail(tap.get("address", "")) for tap in _taps(links)}
        known = (one for one in documents("ip", "-json", "neighbor") if one["dev"] not in taps and "lladdr" in one)
        self.macs |= {one["dst"]: one["lladdr"] for one in known}
        ethernet = (link for link in links if link.get("link_type") == "ether")
        self.macs |= {one["local"]: link["address"] for link in ethernet for one in link["addr_info"] if "local" in one}
        self.macs = {address: mac for address, mac in self.macs.items() if address in wanted}
        # A router in a VM may have answered for a machine behind it.
        return firewall_rules.elements(wanted, {mac for mac in self.macs.values() if _tail(mac) not in taps.values()})

    def _all(self) -> set[str]:
        """All addresses."""
        return set().union(*self.addresses.values())
