# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The few calls of libvirt's protocol with which one daemon migrates a guest to another (remote_protocol.x).

A connection to libvirt is as good as root, so none crosses the border of a cluster. The source's daemon calls a
stand-in, and the target's is called by its own node. Only their cookies travel. The binding has neither side of that.

Private to the collection.
"""

from __future__ import annotations

import socket
import struct
from collections.abc import Callable, Iterable
from contextlib import suppress

from ...base.command import excerpt
from ...base.resource import ResourceError
from .tunnel import exactly

SOCKET = "/run/libvirt/libvirt-sock"
PROGRAM, VERSION, CALL, REPLY = 0x20008086, 1, 0, 1
OPEN, CLOSE, SUPPORTS_FEATURE, AUTH_LIST, PREPARE, FINISH = 1, 2, 60, 66, 303, 306
# Migration from peer to peer, its version 3, and its typed parameters (virDrvFeature).
FEATURES = (4, 6, 13)
# The bytes of the value of a parameter, by its type. The other type is a string.
WIDTHS, STRING = {1: 4, 2: 4, 3: 8, 4: 8, 5: 8, 6: 4}, 7
OPERATION_FAILED, FROM_REMOTE, LEVEL_ERROR, UUID_BYTES = 9, 13, 2, 16


def packed(*values: int | bytes) -> bytes:
    """Return numbers and strings in XDR."""
    return b"".join(
        struct.pack(">I", one) if isinstance(one, int) else packed(len(one)) + one + bytes(-len(one) % 4)
        for one in values
    )


class Reader:
    """Reads XDR."""

    def __init__(self, data: bytes) -> None:
        """Begin at the beginning."""
        self.data, self.at = data, 0

    def take(self, count: int) -> bytes:
        """Return the next bytes, and skip their padding."""
        found, self.at = self.data[self.at : self.at + count], self.at + count + -count % 4
        return found

    def number(self) -> int:
        """Return the next number."""
        return int.from_bytes(self.take(4))

    def text(self) -> bytes:
        """Return the next string."""
        return self.take(self.number())

    def cookie(self) -> str:
        """Return the next string, which is XML that ends with a zero."""
        return self.text().rstrip(b"\0").decode(errors="replace")

    def skip_parameters(self) -> None:
        """Go past a list of typed parameters."""
        for _one in range(self.number()):
            self.text()
            self.take(WIDTHS.get(self.number()) or self.number())


def _cookie(text: str) -> bytes:
    return text.encode() + b"\0" if text else b""


def _parameters(pairs: Iterable[tuple[str, str]]) -> bytes:
    found = [packed(name.encode(), STRING, value.encode()) for name, value in pairs]
    return packed(len(found)) + b"".join(found)


def _send(link: socket.socket, body: bytes, *head: int) -> None:
    """`head` has the procedure, whether this is a call or a reply, the serial number, and whether it is an error."""
    link.sendall(packed(28 + len(body), PROGRAM, VERSION, *head) + body)


def _receive(link: socket.socket) -> tuple[int, int, int, Reader]:
    """Return the procedure, the serial number, the status and the body of the next message."""
    message = Reader(exactly(link, int.from_bytes(exactly(link, 4)) - 4))
    _program, _version, procedure, _kind, serial, status = (message.number() for _field in range(6))
    return procedure, serial, status, message


class Daemon:
    """This node's libvirt, as the target of a migration. It ends an incomplete copy when the connection ends."""

    def __init__(self, seconds: float) -> None:
        """Connect. No call takes longer than `seconds`."""
        self.link, self.serial = socket.socket(socket.AF_UNIX), 0
        self.link.settimeout(seconds)
        self.link.connect(SOCKET)
        self._call(AUTH_LIST, b"")
        self._call(OPEN, packed(1, b"qemu:///system", 0))

    def close(self) -> None:
        """Disconnect."""
        self.link.close()

    def _call(self, procedure: int, body: bytes) -> Reader:
        self.serial += 1
        _send(self.link, body, procedure, CALL, self.serial, 0)
        _procedure, _serial, failed, reply = _receive(self.link)
        if failed:
            reply.take(8)
            raise ResourceError(reply.text().decode(errors="replace") if reply.number() else "libvirt has failed")
        return reply

    def prepare(self, parameters: Iterable[tuple[str, str]], cookie: str, flags: int) -> tuple[str, str]:
        """Start the QEMU of a copy. Return the cookie for the source, and the URI on which that QEMU listens."""
        reply = self._call(PREPARE, _parameters(parameters) + packed(_cookie(cookie), flags))
        return reply.cookie(), reply.text().decode() if reply.number() else ""

    def finish(self, name: str, cookie: str, flags: int, *, cancelled: bool) -> str:
        """Wait until the copy is complete, or end it. Return the cookie for the source."""
        body = _parameters([("destination_name", name)]) + packed(_cookie(cookie), flags, int(cancelled))
        reply = self._call(FINISH, body)
        reply.text()
        reply.take(UUID_BYTES + 4)
        return reply.cookie()


class StandIn:
    """What the source's libvirt takes for the target's. Both functions may raise ResourceError."""

    def __init__(
        self, name: str, prepare: Callable[[str], tuple[str, str]], finish: Callable[[str, bool], str]
    ) -> None:
        """They take and return what those of Daemon do."""
        self.name, self.prepare, self.finish = name, prepare, finish

    def serve(self, link: socket.socket) -> None:
        """Answer calls until the connection ends."""
        with link, suppress(OSError):
            while True:
                procedure, serial, _status, call = _receive(link)
                try:
                    _send(link, self._answer(procedure, call), procedure, REPLY, serial, 0)
                except ResourceError as error:
                    words = excerpt(error).encode()
                    failure = packed(OPERATION_FAILED, FROM_REMOTE, 1, words, LEVEL_ERROR, 0, 0, 0, 0, 0, 0, 0)
                    _send(link, failure, procedure, REPLY, serial, 1)

    def _answer(self, procedure: int, call: Reader) -> bytes:
        if procedure in (OPEN, CLOSE):
            return b""
        if procedure == AUTH_LIST:
            return packed(0)
        if procedure == SUPPORTS_FEATURE:
            return packed(int(call.number() in FEATURES))
        if procedure not in (PREPARE, FINISH):
            raise ResourceError(f"libvirt's call {procedure} doesn't reach another cluster")
        call.skip_parameters()
        cookie, _flags = call.cookie(), call.number()
        if procedure == PREPARE:
            answer, uri = self.prepare(cookie)
            return packed(_cookie(answer), 1, uri.encode())
        answer = self.finish(cookie, bool(call.number()))
        return packed(self.name.encode()) + bytes(UUID_BYTES) + packed(1, _cookie(answer))
