# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets the probes of the nodes measure the paths between them.

Private to the collection.
"""

from __future__ import annotations

import json
import socket
import time
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from functools import partial

from ...base.resource import Object, ResourceError
from ...base.units import natural
from . import probe
from .verdict import Subject


def node_pairs(nodes: Iterable[str]) -> list[tuple[str, str]]:
    """Return senders and receivers: each node with its four nearest in a ring, which is all pairs of up to five."""
    ring = sorted(nodes, key=natural)
    pairs = {(at, (at + step) % len(ring)) for at in range(len(ring)) for step in (-2, -1, 1, 2)}
    return [(ring[sender], ring[receiver]) for sender, receiver in sorted(pairs) if sender != receiver]


class Probes:
    """The connections to the probes."""

    def __init__(self, endpoints: Mapping[str, Object], token: str) -> None:
        """Take the endpoints by node and network."""
        self.endpoints, self.token = endpoints, token
        self.networks = sorted({name for networks in self.endpoints.values() for name in networks})
        self.controls: dict[str, socket.socket] = {}

    def open(self) -> None:
        """Connect to each probe over the first network that works."""
        for node, networks in self.endpoints.items():
            for endpoint in networks.values():
                with suppress(OSError):
                    self.controls[node] = probe.dial(endpoint, self.token)
                    self.controls[node].settimeout(6 * probe.PATIENCE)
                    break

    def close(self) -> None:
        """End the probes."""
        while self.controls:
            self.controls.popitem()[1].close()

    def reply(self, node: str) -> Object:
        """Return a probe's reply to its order."""
        try:
            with self.controls[node].makefile("rb") as lines:
                return dict(json.loads(lines.readline()))
        except (OSError, ValueError):
            # A late reply would be taken for that to the next order.
            self.controls.pop(node).close()
            return {"error": f"{node} has stopped answering"}

    def measure(self, network: str, sender: str, receiver: str) -> dict[str, float]:
        """Measure one path, then leave it to others for as long."""
        orders = {sender: {}, receiver: {"from": self.endpoints[sender][network]}}
        if silent := sorted(orders.keys() - self.controls.keys()):
            raise ResourceError(f"{silent[0]} doesn't answer on TCP port {self.endpoints[silent[0]][network]['port']}")
        for node, order in orders.items():
            # Then there is no reply, either.
            with suppress(OSError):
                self.controls[node].sendall(f"{json.dumps(order | {'network': network})}\n".encode())
        _sent, received = map(self.reply, orders)
        if "error" in received:
            raise ResourceError(received["error"])
        time.sleep(probe.BURST)
        return received

    def gaps(self) -> Iterator[str]:
        """Yield a sentence for each network that only some nodes take part in."""
        for network in self.networks:
            if nodes := [node for node, own in self.endpoints.items() if network not in own]:
                yield f"Not measured in the {network} network: {', '.join(nodes)}."

    def subjects(self) -> Iterator[Subject]:
        """Yield the paths to measure."""
        for network in self.networks:
            links = {node: own[network]["interface"] for node, own in self.endpoints.items() if network in own}
            for sender, receiver in node_pairs(links):
                about = {"kind": "path", "name": f"{network} path from {sender} to {receiver}", "network": network}
                about |= {"from": sender, "from_interface": links[sender]}
                about |= {"to": receiver, "to_interface": links[receiver]}
                measure = partial(self.measure, network, sender, receiver)
                yield Subject(f"path/{network}/{sender}/{receiver}", network, about, measure)
