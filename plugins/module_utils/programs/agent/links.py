# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Exchange reports with the other nodes over UDP, in each network. The reports are also the probes of the links.

Time is counted in rounds of this process, so that nobody seems silent because this node itself was held up.
"""

from __future__ import annotations

import contextlib
import hmac
import json
import socket
import struct
import time
import zlib
from collections import defaultdict, deque
from collections.abc import Iterator, Mapping
from itertools import product

from .causes import PORT
from .partition import LARGE, MANAGEMENT, STORAGE, Report

# The rounds after which a probe is missing. A full queue drops large packets first, so they get more.
ROUNDS = {STORAGE: 6, MANAGEMENT: 6, LARGE: 16}
# The rounds without any packet after which a node may have lost its power. One can be empty by chance.
SILENT = 2
# The rounds for which a report counts. Fewer, so that the last words of a dead node don't blame a link.
CURRENT = 4
# The rounds that a node gets to find all others again, after it has heard none. ARP asks once a second.
RETURN = 8
# A link is lossy if these many packets took at least a fifth more rounds to arrive.
SAMPLE, LOSSY = 80, 1.2
# A report is ignored if the sender's clock differs by more seconds, because it may be a replay.
SKEW = 60.0
# A packet has a signature, the length of the compressed report, the report, and zeros if it is a large one.
HEAD = struct.Struct("!32sH")
# By family: the level of its options, the options for the path's MTU and for the class of service, and header bytes.
FAMILIES = {
    socket.AF_INET: (socket.IPPROTO_IP, 14, socket.IP_TOS, 28),
    socket.AF_INET6: (socket.IPPROTO_IPV6, 24, socket.IPV6_TCLASS, 48),
}
# The class of service that Ceph's heartbeats have, too.
NETWORK_CONTROL = 0xC0
# The usual limit of a socket's buffers holds two dozen jumbo frames. That is too few for a round of a large cluster,
# or for those that wait for the ARP answers of dead nodes. Only SO_RCVBUFFORCE and SO_SNDBUFFORCE can exceed it.
BUFFER, FORCE = 2**23, {socket.SO_RCVBUF: 33, socket.SO_SNDBUF: 32}
# SO_MEMINFO, and its last field: the packets for which a socket had no room.
MEMINFO, DROPS = 55, struct.Struct("32xI")


def family(address: str) -> socket.AddressFamily:
    """IPv4 or IPv6."""
    return socket.AF_INET6 if ":" in address else socket.AF_INET


def bound(address: str, port: int) -> socket.socket:
    """A socket at an address. Raise OSError if this node doesn't have it."""
    level, _mtu, service, _header = FAMILIES[family(address)]
    with contextlib.ExitStack() as stack:
        new = stack.enter_context(socket.socket(family(address), socket.SOCK_DGRAM | socket.SOCK_NONBLOCK))
        new.setsockopt(level, service, NETWORK_CONTROL)
        for option, forced in FORCE.items():
            try:
                new.setsockopt(socket.SOL_SOCKET, forced, BUFFER)
            except PermissionError:
                new.setsockopt(socket.SOL_SOCKET, option, BUFFER)
        new.bind((address, port))
        stack.pop_all()
    return new


class Links:
    """The links from this node to all others."""

    def __init__(self, name: str, addresses: Mapping[str, Mapping[str, str]], key: bytes) -> None:
        """`addresses` has each node's address by network.

        Nodes that were given other addresses can't read each other, or they would blame a link for the difference.
        """
        self.name, self.own = name, addresses[name]
        self.peers = {peer: theirs for peer, theirs in addresses.items() if peer != name}
        self._key = key + json.dumps(addresses, sort_keys=True).encode()
        self._sockets = {network: bound(address, PORT) for network, address in self.own.items()}
        self._sources = {address for theirs in self.peers.values() for address in theirs.values()}
        self._drops = dict.fromkeys(self.own, 0)
        self.round = 0
        self._alone = -RETURN
        # By probe and node, the round in which it last arrived. `worked` also has those of earlier processes.
        self._heard: dict[tuple[str, str], int] = defaultdict(int)
        self.worked: set[tuple[str, str]] = set()
        # By node: its last rounds that have arrived in the storage network, and its last report, with our round.
        self._arrived: dict[str, deque[int]] = defaultdict(lambda: deque(maxlen=SAMPLE))
        self._last: dict[str, tuple[int, Report, bytes]] = {}

    def mtu(self) -> int:
        """The MTU of the storage network, or 0 without a route. Raise OSError if this node has lost an address."""
        level, option, _service, _header = FAMILIES[family(self.own[STORAGE])]
        for address in self.own.values():
            bound(address, 0).close()
        with bound(self.own[STORAGE], 0) as probe, contextlib.suppress(OSError, StopIteration):
            probe.connect((next(iter(self.peers.values()))[STORAGE], PORT))
            return probe.getsockopt(level, option)
        return 0

    def reports(self) -> dict[str, Report]:
        """The current reports of the other nodes."""
        return {name: last[1] for name, last in self._last.items() if self.round - last[0] < CURRENT}

    def missing(self) -> dict[str, list[str]]:
        """By probe, the nodes from which it doesn't arrive."""
        return {
            probe: [
                peer
                for peer, theirs in self.peers.items()
                if self.round - self._heard[probe, peer] >= rounds
                and (probe == LARGE or probe in theirs.keys() & self.own.keys())
            ]
            for probe, rounds in ROUNDS.items()
        }

    def silent(self) -> list[str]:
        """The nodes from which nothing arrives, or that have never been heard."""
        last = {peer: max(self._heard[network, peer] for network in self.own) for peer in self.peers}
        return [peer for peer, heard in last.items() if not heard or self.round - heard >= SILENT]

    def alone(self) -> bool:
        """Whether this node hears no other, or has only just begun to."""
        return self.round - self._alone < RETURN

    def lossy(self) -> list[str]:
        """The nodes of whose packets many are lost in the storage network."""
        full = {peer: rounds for peer, rounds in self._arrived.items() if len(rounds) == SAMPLE}
        return sorted(peer for peer, rounds in full.items() if rounds[-1] - rounds[0] >= SAMPLE * LOSSY)

    def send(self, report: Report) -> None:
        """Send this node's report to all others, and pass on the reports that they don't get directly."""
        body = zlib.compress(json.dumps([self.round, vars(report)]).encode())
        packet = HEAD.pack(hmac.digest(self._key, body, "sha256"), len(body)) + body
        header, known = FAMILIES[family(self.own[STORAGE])][3], self.reports()
        for peer in self.peers:
            theirs = known.get(peer)
            unheard = set.intersection(*(set(theirs.missing[one]) for one in theirs.interfaces)) if theirs else ()
            for one in (packet, *(self._last[name][2] for name in unheard if name in known)):
                for network in self.own:
                    self._send(network, peer, one)
            # TCP uses the smaller MTU of the two, too.
            size = min(report.mtu, theirs.mtu if theirs else report.mtu) - header
            self._send(STORAGE, peer, packet.ljust(max(size, len(packet) + 1), b"\0"))

    def _send(self, network: str, peer: str, packet: bytes) -> None:
        if address := self.peers[peer].get(network):
            with contextlib.suppress(OSError):
                self._sockets[network].sendto(packet, (address, PORT))

    def receive(self) -> None:
        """Begin a round, and read all that has arrived."""
        self.round += 1
        for network, receiver in self._sockets.items():
            for packet, source in waiting(receiver):
                if source in self._sources:
                    self._read(network, packet, source)
            self._excuse_overflow(network)
        missing = self.missing()
        if all(len(missing[network]) == len(self.peers) for network in self.own):
            self._alone = self.round
        for peer in missing[STORAGE]:
            # Where nothing arrives, neither the MTU nor some loss is the cause.
            self._heard[LARGE, peer] = self.round
            self._arrived.pop(peer, None)

    def _excuse_overflow(self, network: str) -> None:
        """Don't count a round in which the socket itself has dropped packets. Anybody can flood it."""
        before = self._drops[network]
        (self._drops[network],) = DROPS.unpack(
            self._sockets[network].getsockopt(socket.SOL_SOCKET, MEMINFO, DROPS.size)
        )
        if self._drops[network] != before:
            for key in product((STORAGE, LARGE) if network == STORAGE else (network,), self.peers):
                self._heard[key] = min(self._heard[key] + 1, self.round)

    def _read(self, network: str, packet: bytes, source: str) -> None:
        signature, length = HEAD.unpack(packet[: HEAD.size].ljust(HEAD.size))
        body = packet[HEAD.size : HEAD.size + length]
        if not hmac.compare_digest(signature, hmac.digest(self._key, body, "sha256")):
            return
        number, fields = json.loads(zlib.decompress(body))
        # A node of a later release may say more.
        report = Report(**{name: value for name, value in fields.items() if name in Report.__annotations__})
        if source == self.peers.get(report.name, {}).get(network):
            self._hear(LARGE if len(packet) > HEAD.size + length else network, report.name, number)
        held = self._last.get(report.name)
        newer = not held or report.time > held[1].time or self.round - held[0] > 2 * ROUNDS[LARGE]
        if report.name in self.peers and newer and abs(report.time - time.time()) < SKEW:
            self._last[report.name] = (self.round, report, packet[: HEAD.size + length])

    def _hear(self, probe: str, peer: str, number: int) -> None:
        self._heard[probe, peer] = self.round
        self.worked.add((probe, peer))
        if probe == STORAGE:
            self._arrived[peer].append(number)


def waiting(receiver: socket.socket) -> Iterator[tuple[bytes, str]]:
    """The packets that a socket has received, with their senders. A flood must not keep the round from ending."""
    with contextlib.suppress(OSError):
        for _count in range(10000):
            packet, source = receiver.recvfrom(65535)
            yield packet, source[0]
