# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The network between the two nodes of a migration.

Private to the collection.
"""

from __future__ import annotations

import json
import socket
from contextlib import suppress
from pathlib import Path

from ...base.command import output

# libvirt's ports for migrations, and for its own connections.
MIGRATION_PORTS, LIBVIRT_PORT = range(49152, 49216), 16514


def speed_to(address: str) -> int:
    """Return the speed of the interface that leads to an address, in Mbit/s; 0 if it is unknown."""
    with suppress(OSError, ValueError, LookupError):
        device = json.loads(output("ip", "-json", "route", "get", address.strip("[]")))[0]["dev"]
        return max(int(Path(f"/sys/class/net/{device}/speed").read_text(encoding="ascii")), 0)
    return 0


def connections(listing: str, owner: str, addresses: set[str], ports: range) -> list[tuple[str, str]]:
    """Return both ends of the connections in the output of `ss` whose process has `owner` in its description. Pure."""
    found = []
    for words in map(str.split, listing.splitlines()):
        address, _colon, port = words[4].rpartition(":")
        if owner in "".join(words[5:]) and address.strip("[]") in addresses and int(port) in ports:
            found.append((words[3], words[4]))
    return found


def sever(pid: int, address: str, node: str | None) -> None:
    """End the connections of a QEMU to an address and, with `node`, those of libvirtd to that node.

    In the last phase of a copy, the guest is paused and neither takes commands. TCP would need 15 minutes to give up.
    """
    listing = output("ss", "--no-header", "--tcp", "--numeric", "--processes")
    found = connections(listing, f"pid={pid},", {address.strip("[]")}, MIGRATION_PORTS)
    with suppress(OSError):
        addresses = {str(one[4][0]) for one in socket.getaddrinfo(node, LIBVIRT_PORT)} if node else set()
        found += connections(listing, '"libvirtd"', addresses, range(LIBVIRT_PORT, LIBVIRT_PORT + 1))
    for own, peer in found:
        output("ss", "--kill", "--tcp", "src", own, "dst", peer)
