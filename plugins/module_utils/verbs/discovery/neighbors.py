# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find the IPv4 addresses that are in use in a network, with the ARP probes of RFC 5227, which change nobody's cache.

Private to the collection.
"""

from __future__ import annotations

import socket
import struct
import time
from contextlib import suppress
from ipaddress import IPv4Address, IPv4Interface, IPv4Network

from ...base.resource import Object

ARP = 0x0806
# Ethernet, IPv4, the lengths of their addresses, a request; then the sender's MAC and address, and the target's.
REQUEST = struct.Struct("!HHBBH6s4s6s4s")
ROUNDS, SECONDS = 3, 1.0
# Of a larger network, only so much around the server is searched.
WIDEST = 22


def searched(own: IPv4Interface) -> IPv4Network:
    """The part of a server's network that is searched."""
    return IPv4Network((own.ip, max(own.network.prefixlen, WIDEST)), strict=False)


def addresses_in_use(link: Object, own: IPv4Interface) -> list[str]:
    """Return the addresses that answer on a link. Machines that are off don't."""
    mac = bytes.fromhex(link["mac"].replace(":", ""))
    network, found = searched(own), {own.ip}
    with socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ARP)) as wire:
        wire.bind((link["name"], ARP))
        wire.settimeout(SECONDS / 10)
        for _round in range(ROUNDS):
            for target in set(network.hosts()) - found:
                probe = REQUEST.pack(1, 0x0800, 6, 4, 1, mac, bytes(4), bytes(6), target.packed)
                with suppress(OSError):
                    wire.sendto(probe, (link["name"], ARP, 0, 0, b"\xff" * 6))
            end = time.monotonic() + SECONDS
            while time.monotonic() < end:
                with suppress(TimeoutError, struct.error):
                    found.add(IPv4Address(REQUEST.unpack_from(wire.recv(128))[6]))
    return [str(address) for address in sorted(found) if address in network]
