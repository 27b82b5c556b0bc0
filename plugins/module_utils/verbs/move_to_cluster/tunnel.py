# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The connections of a move: TLS between two nodes that each accept only the other's certificate.

QEMU only trusts its own cluster. So on each side, it talks to this node on loopback, which passes the bytes on.

Private to the collection.
"""

from __future__ import annotations

import json
import select
import socket
import ssl
import struct
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from ...base.resource import Object

# The files with which QEMU migrates within the cluster.
PKI = Path("/etc/pki/qemu")
LOOPBACK = "127.0.0.1"
# The kinds of connections.
CONTROL, MEMORY, DISK = "control", "memory", "disk"
CONNECT_SECONDS = 20.0
# A link that is silent for this long is given up.
SILENT_SECONDS = 30
# What waits in the buffers on loopback when the guest is paused adds to its pause.
BUFFER_BYTES = 256 << 10
RECORD_BYTES, RECORDS_IN_A_ROW = 16 << 10, 64
MOST_MESSAGE_BYTES = 64 << 20
# NBD agrees on TLS in plain text: the server's greeting, the client's flags with the option STARTTLS, and the reply.
NBD_GREETING = b"NBDMAGICIHAVEOPT" + struct.pack(">H", 3)
NBD_REQUEST = struct.pack(">I8sII", 3, b"IHAVEOPT", 5, 0)
NBD_REPLY = struct.pack(">QIII", 0x3E889045565A9, 5, 1, 0)


def certificate() -> str:
    """Return this node's certificate."""
    return (PKI / "server-cert.pem").read_text(encoding="ascii")


def context(peer: str = "", *, server: bool) -> ssl.SSLContext:
    """Return the settings of TLS with the owner of the certificate `peer`; without one, with this node's QEMU."""
    found = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER if server else ssl.PROTOCOL_TLS_CLIENT)
    found.check_hostname, found.verify_mode = False, ssl.CERT_REQUIRED
    found.load_cert_chain(PKI / "server-cert.pem", PKI / "server-key.pem")
    if peer:
        found.minimum_version = ssl.TLSVersion.TLSv1_3
        found.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
        found.load_verify_locations(cadata=peer)
    else:
        # With version 1.3, GnuTLS changes its keys during a large copy, which crashes QEMU; see verbs/migrate/pace.py.
        found.maximum_version = ssl.TLSVersion.TLSv1_2
        found.load_verify_locations(PKI / "ca-cert.pem")
    return found


def tuned(link: socket.socket, *, local: bool = False) -> socket.socket:
    """Return a connection that sends at once, and notices a silent peer. A `local` one has small buffers instead."""
    link.settimeout(CONNECT_SECONDS)
    link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    if local:
        for option in (socket.SO_RCVBUF, socket.SO_SNDBUF):
            link.setsockopt(socket.SOL_SOCKET, option, BUFFER_BYTES)
        return link
    link.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    for option, value in (
        (socket.TCP_KEEPIDLE, 5),
        (socket.TCP_KEEPINTVL, 5),
        (socket.TCP_KEEPCNT, SILENT_SECONDS // 5),
    ):
        link.setsockopt(socket.IPPROTO_TCP, option, value)
    link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NOTSENT_LOWAT, BUFFER_BYTES)
    return link


def exactly(link: socket.socket, count: int) -> bytes:
    """Return the next bytes. Raise OSError if the connection ends before them."""
    found = bytearray()
    while len(found) < count:
        if not (part := link.recv(min(count - len(found), BUFFER_BYTES))):
            raise ConnectionResetError("the connection has ended")
        found += part
    return bytes(found)


def send(link: socket.socket, message: Object) -> None:
    """Send a message."""
    text = json.dumps(message).encode()
    link.sendall(len(text).to_bytes(4) + text)


def receive(link: socket.socket) -> Object:
    """Return the next message. Raise OSError if there is none."""
    if (length := int.from_bytes(exactly(link, 4))) <= MOST_MESSAGE_BYTES:
        with suppress(ValueError, TypeError, RecursionError):
            return dict(json.loads(exactly(link, length)))
    raise ConnectionAbortedError("the other node's message can't be read")


def from_qemu(link: socket.socket, kind: str) -> ssl.SSLSocket:
    """Answer the source's QEMU, as far as the target's would before TLS has begun."""
    if kind == DISK:
        link.sendall(NBD_GREETING)
        if exactly(link, len(NBD_REQUEST))[4:] != NBD_REQUEST[4:]:
            raise ConnectionAbortedError("QEMU has not asked for TLS")
        link.sendall(NBD_REPLY)
    return context(server=True).wrap_socket(link, server_side=True)


def to_qemu(port: int, kind: str) -> ssl.SSLSocket:
    """Connect to the target's QEMU, as far as the source's would."""
    with tuned(socket.create_connection((LOOPBACK, port), CONNECT_SECONDS), local=True) as link:
        if kind == DISK:
            exactly(link, len(NBD_GREETING))
            link.sendall(NBD_REQUEST)
            if exactly(link, len(NBD_REPLY)) != NBD_REPLY:
                raise ConnectionAbortedError("QEMU has refused TLS")
        return context(server=False).wrap_socket(link)


def cut(link: socket.socket) -> None:
    """End a connection that another thread uses. The method of a TLS socket would make it a plain one first."""
    with suppress(OSError):
        socket.socket.shutdown(link, socket.SHUT_RDWR)


def gathered(link: ssl.SSLSocket) -> memoryview:
    """Return what has arrived, about a full record. QEMU makes a record of 18 bytes for two empty pages."""
    found = bytearray(link.recv(RECORD_BYTES))
    # An error comes again with the next call, when these bytes have been passed on.
    with suppress(OSError):
        while 0 < len(found) < RECORD_BYTES and (part := link.recv(RECORD_BYTES - len(found))):
            found += part
    return memoryview(found)


def pump(one: ssl.SSLSocket, other: ssl.SSLSocket, passed: Callable[[], None] = lambda: None) -> None:
    """Pass bytes both ways until either connection ends. One thread does both, as OpenSSL demands."""
    waiting = dict.fromkeys((one, other), memoryview(b""))
    for link in waiting:
        link.setblocking(False)
    while True:
        poll, events = select.poll(), {one: 0, other: 0}
        blocked = 0
        for source, to in ((one, other), (other, one)):
            try:
                for _record in range(RECORDS_IN_A_ROW):
                    if not (data := waiting[to] or gathered(source)):
                        return
                    waiting[to] = data
                    waiting[to] = data[to.send(data) :]
            except (ssl.SSLWantReadError, ssl.SSLWantWriteError) as error:
                reads = isinstance(error, ssl.SSLWantReadError)
                events[to if waiting[to] else source] |= select.POLLIN if reads else select.POLLOUT
                blocked += 1
        passed()
        if blocked == len(waiting):
            for link in filter(events.get, events):
                poll.register(link, events[link])
            poll.poll()
