# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The probe: a process on each node that sends and receives for one benchmark.

It takes orders over its first connection, and ends with that. Each connection begins with the token of the run.
iperf3 would be one more package on all nodes, and sends for whole seconds, which is as long as Corosync's token.

Private to the collection.
"""

from __future__ import annotations

import hmac
import json
import os
import pwd
import select
import socket
import time
from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path

from ...base.resource import Object, ResourceError
from ...engines.node import network

# Those of live migration, which firewalls allow. libvirt begins at the other end, and skips ports that are taken.
PORTS = range(49215, 49151, -1)
# Seconds for which a link is kept full: less than the shortest token of Corosync.
BURST = 0.2
PATIENCE = 5.0
# Seconds to wait for the benchmark to begin.
UNUSED = 300.0
PINGS = 20
CHUNK = 1024**2


def dial(endpoint: Object, token: str, source: str = "") -> socket.socket:
    """Connect to a probe."""
    peer = socket.create_connection((endpoint["address"], endpoint["port"]), PATIENCE, (source, 0) if source else None)
    peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    peer.sendall(token.encode())
    return peer


def admit(listeners: list[socket.socket], token: str, seconds: float) -> socket.socket:
    """Return the next connection that has the token."""
    deadline = time.monotonic() + seconds
    while (left := deadline - time.monotonic()) > 0:
        for listener in select.select(listeners, [], [], left)[0]:
            peer = listener.accept()[0]
            peer.settimeout(PATIENCE)
            with suppress(OSError):
                if hmac.compare_digest(peer.recv(len(token.encode())), token.encode()):
                    return peer
            peer.close()
    raise TimeoutError("nobody has connected")


def send_burst(peer: socket.socket) -> None:
    """Answer the pings, then send until the receiver hangs up, or should have."""
    for _ping in range(PINGS):
        peer.sendall(peer.recv(1))
    data, deadline = bytes(CHUNK), time.monotonic() + BURST
    while time.monotonic() < deadline:
        peer.sendall(data)


def receive_burst(peer: socket.socket) -> dict[str, float]:
    """Return the shortest round trip, and the bytes per second that arrive."""
    trips = []
    for _ping in range(PINGS):
        start = time.monotonic()
        peer.sendall(b"?")
        peer.recv(1)
        trips.append(time.monotonic() - start)
    buffer, start = bytearray(CHUNK), time.monotonic()
    try:
        total = peer.recv_into(buffer)
    except TimeoutError as error:
        raise TimeoutError("small packets arrive, but large ones don't; compare the MTUs, also of switches") from error
    while time.monotonic() - start < BURST and (size := peer.recv_into(buffer)):
        total += size
    return {"rate": total / (time.monotonic() - start), "latency": min(trips)}


def obey(listeners: Mapping[str, socket.socket], token: str) -> None:
    """Carry out orders: to receive `from` another probe in a `network`, or else to send to the next one that asks."""
    with admit(list(listeners.values()), token, UNUSED) as control, control.makefile("rb") as orders:
        control.settimeout(None)
        control.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
        for order in map(json.loads, orders):
            listener = listeners[order["network"]]
            reply: Object = {}
            try:
                if "from" in order:
                    with dial(order["from"], token, listener.getsockname()[0]) as peer:
                        reply = receive_burst(peer)
                else:
                    with admit([listener], token, PATIENCE) as peer:
                        send_burst(peer)
            except OSError as error:
                reply = {"error": error.strerror or str(error)}
            control.sendall(f"{json.dumps(reply)}\n".encode())


def listen_on(address: str) -> socket.socket:
    """Listen on the first free port."""
    for port in PORTS:
        with suppress(OSError):
            return socket.create_server((address, port), family=socket.AF_INET6 if ":" in address else socket.AF_INET)
    raise ResourceError(f"No port from {PORTS[-1]} to {PORTS[0]} is free on {address}; see 'ss -tlnp'.")


def port_speeds(link: Path) -> Iterator[str]:
    """Yield the speed that each network card below an interface has negotiated."""
    with suppress(OSError):
        if (link / "device").exists() and (speed := int((link / "speed").read_text())) > 0:
            yield f"{link.resolve().name} at {speed} Mbit/s"
    for lower in sorted(link.glob("lower_*")):
        yield from port_speeds(lower)


def detach_probe(listeners: Mapping[str, socket.socket], token: str) -> None:
    """Obey in a process without privileges, which outlives the module."""
    nobody = pwd.getpwnam("nobody")
    # The module must not end before its child has left the session, or a terminal's hangup would end both.
    if child := os.fork():
        os.waitpid(child, 0)
        return
    try:
        os.setsid()
        for stream in range(3):
            os.dup2(os.open(os.devnull, os.O_RDWR), stream)
        os.setgroups([])
        os.setgid(nobody.pw_gid)
        os.setuid(nobody.pw_uid)
        if not os.fork():
            obey(listeners, token)
    finally:
        os._exit(0)


def start_probe(params: Object, check_mode: bool) -> Object:
    """Listen once on each address; return the result of the module."""
    found = network.read()
    own = {one.partition("/")[0]: link["name"] for link in found["interfaces"] for one in link["addresses"]}
    uplinks = [route["interface"] for route in found["routes"] if route["to"] == "default"]
    routed = next((address for address, link in own.items() if link in uplinks[:1]), "")
    addresses = {name: one if one in own else routed for name, one in params["addresses"].items()}
    listeners, endpoints = {}, {}
    for name, address in addresses.items():
        if link := own.pop(address, None):
            listeners[name] = listen_on(address)
            interface = ", ".join(port_speeds(Path("/sys/class/net", link))) or link
            endpoints[name] = {"address": address, "port": listeners[name].getsockname()[1], "interface": interface}
    if listeners and not check_mode:
        detach_probe(listeners, params["token"])
    return {"changed": False, "endpoints": endpoints}
