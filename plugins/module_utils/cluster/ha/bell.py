# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells the service of a node to look at the table now. It would do so by itself within seconds.

The datagram is empty, so a false one only costs a look, and a lost one only time.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

import select
import socket
from collections.abc import Iterable
from contextlib import suppress

from ...base.basics import settings

PORT = 5414
# The same for the threads of the service, as an abstract socket.
INSIDE = "\0cairn-vms"
# So many rings count as one.
MOST = 1000


def address_of(node: str, nodes: dict[str, dict[str, str]]) -> tuple[socket.AddressFamily, tuple[str, int]]:
    """Return where the service of a node listens."""
    address = nodes[node]["storage"]
    return socket.AF_INET6 if ":" in address else socket.AF_INET, (address, PORT)


def ring(names: Iterable[str]) -> None:
    """Wake the services of some nodes."""
    nodes = settings()["nodes"]
    for name in nodes.keys() & names:
        family, address = address_of(name, nodes)
        with suppress(OSError), socket.socket(family, socket.SOCK_DGRAM) as sender:
            sender.sendto(b"", socket.MSG_DONTWAIT, address)


def listen(node: str) -> list[socket.socket]:
    """Return the sockets of this node's service."""
    family, _address = address_of(node, settings()["nodes"])
    found = [socket.socket(one, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK) for one in (family, socket.AF_UNIX)]
    # The node's address may come later, or change.
    found[0].bind(("", PORT))
    found[1].bind(INSIDE)
    return found


def pause(sockets: list[socket.socket], seconds: float) -> None:
    """Wait, but only until somebody rings."""
    for one in select.select(sockets, [], [], seconds)[0]:
        with suppress(BlockingIOError):
            for _datagram in range(MOST):
                one.recv(1)
