# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and write a disk that QEMU serves on a socket of this node, whatever its format and pool.

Only QEMU touches the storage. So if that hangs, this process gets a timeout, and doesn't hang with it. The protocol is
in doc/proto.md of github.com/NetworkBlockDevice/nbd.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import os
import socket
import struct
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from threading import Lock

from ansible_collections.cairn.hci.plugins.module_utils.command import start
from ansible_collections.cairn.hci.plugins.module_utils.resource import ResourceError

# Longer than the loss of a path or the restart of a NAS.
ANSWER_SECONDS = 300
END_SECONDS = 10
# The contexts of extents, and the flag in each: a part reads as zeros, or has changed. A bitmap's name follows BITMAP.
ALLOCATION, ZERO = "base:allocation", 2
BITMAP, DIRTY = "qemu:dirty-bitmap:", 1
# The most that one request covers.
DATA_BYTES = 16 << 20
SPAN_BYTES = 1 << 30

OPTION, REQUEST, SIMPLE_REPLY = b"IHAVEOPT", 0x25609513, 0x67446698
GO, STRUCTURED_REPLIES, SET_CONTEXT = 7, 8, 10
ACKNOWLEDGED, REFUSED = 1, 1 << 31
READ, WRITE, FLUSH, BLOCK_STATUS = 0, 1, 3, 7
DATA_CHUNK, STATUS_CHUNK, ERROR_CHUNK, LAST_CHUNK = 1, 5, 1 << 15, 1
# The socket that is the standard input becomes the one that qemu-nbd takes from systemd.
ACTIVATE = 'LISTEN_PID=$$ LISTEN_FDS=1 exec qemu-nbd "$@" 3<&0 </dev/null'


def dial(path: str) -> socket.socket:
    """Return a connection to a socket."""
    connection = socket.socket(socket.AF_UNIX)
    try:
        connection.connect(path)
    except OSError as error:
        connection.close()
        raise ResourceError(f"QEMU does not listen on {path}: {error.strerror}.") from error
    return connection


def counted(text: str) -> bytes:
    """Return a text after its length."""
    return struct.pack(">I", len(text.encode())) + text.encode()


class Export:
    """A connection to a disk, for any number of threads. Every failure is a ResourceError."""

    def __init__(
        self, connection: socket.socket, name: str = "", context: str = ALLOCATION, seconds: float = ANSWER_SECONDS
    ) -> None:
        """Ask for the export `name`, whose extents will be those of `context`. QEMU has `seconds` for each answer."""
        self.connection, self.lock = connection, Lock()
        connection.settimeout(seconds)
        with self._talking():
            self._receive(18)
            # The handshake is "fixed newstyle", without padding.
            connection.sendall(struct.pack(">I", 3))
            self._option(STRUCTURED_REPLIES, b"")
            if not self._option(SET_CONTEXT, counted(name) + struct.pack(">I", 1) + counted(context)):
                raise OSError(f"it has no {context}")
            told = self._option(GO, counted(name) + bytes(2))
            self.size: int = next(struct.unpack_from(">Q", one, 2)[0] for one in told if one[:2] == bytes(2))

    def close(self) -> None:
        """Disconnect."""
        self.connection.close()

    @contextmanager
    def _talking(self) -> Iterator[None]:
        """After a failure, a late answer could be taken for that to the next request. So the connection ends."""
        with self.lock:
            try:
                yield
            except OSError as error:
                self.close()
                raise ResourceError(f"QEMU failed to serve a disk: {error}.") from error

    def _receive(self, length: int) -> bytearray:
        data = bytearray(length)
        rest = memoryview(data)
        while rest:
            if not (count := self.connection.recv_into(rest)):
                raise OSError("it has closed the connection")
            rest = rest[count:]
        return data

    def _option(self, option: int, data: bytes) -> list[bytearray]:
        """Send an option, and return the answers before the last one."""
        self.connection.sendall(OPTION + struct.pack(">II", option, len(data)) + data)
        found: list[bytearray] = []
        while True:
            kind, length = struct.unpack(">12xII", self._receive(20))
            answer = self._receive(length)
            if kind & REFUSED:
                raise OSError(answer.decode(errors="replace"))
            if kind == ACKNOWLEDGED:
                return found
            found.append(answer)

    def _request(self, command: int, at: int, length: int, data: bytes = b"") -> list[tuple[int, bytearray]]:
        """Send a request, and return type and content of each chunk of the reply."""
        with self._talking():
            self.connection.sendall(struct.pack(">IHHQQI", REQUEST, 0, command, 0, at, length) + data)
            found: list[tuple[int, bytearray]] = []
            flags = 0
            while not flags & LAST_CHUNK:
                magic, flags, kind = struct.unpack(">IHH8x", self._receive(16))
                if magic == SIMPLE_REPLY:
                    if flags or kind:
                        raise OSError(os.strerror(kind))
                    break
                content = self._receive(int.from_bytes(self._receive(4), "big"))
                if kind & ERROR_CHUNK:
                    raise OSError(os.strerror(int.from_bytes(content[:4], "big")))
                found.append((kind, content))
            return found

    def read(self, at: int, length: int) -> bytes:
        """Return a part. What QEMU reports as a hole stays zero."""
        data = bytearray(length)
        for begin in range(at, at + length, DATA_BYTES):
            for kind, content in self._request(READ, begin, min(DATA_BYTES, at + length - begin)):
                if kind == DATA_CHUNK:
                    place = int.from_bytes(content[:8], "big") - at
                    data[place : place + len(content) - 8] = memoryview(content)[8:]
        return bytes(data)

    def write(self, at: int, data: bytes) -> None:
        """Write a part."""
        for begin in range(0, len(data), DATA_BYTES):
            part = data[begin : begin + DATA_BYTES]
            self._request(WRITE, at + begin, len(part), part)

    def flush(self) -> None:
        """Wait until all that was written is on the storage."""
        self._request(FLUSH, 0, 0)

    def extents(self) -> Iterator[tuple[int, int, int]]:
        """Yield place, length and flags of all parts, in their order."""
        at = 0
        while at < self.size:
            chunks = dict(self._request(BLOCK_STATUS, at, min(SPAN_BYTES, self.size - at)))
            for length, flags in struct.iter_unpack(">II", chunks[STATUS_CHUNK][4:]):
                yield at, min(length, self.size - at), flags
                at += length


@contextmanager
def served(*arguments: str, seconds: float = ANSWER_SECONDS) -> Iterator[Export]:
    """Run qemu-nbd with these arguments, and connect to it. It ends with the connection, so also with this process."""
    with tempfile.TemporaryFile("w+") as errors:
        with tempfile.TemporaryDirectory() as folder, socket.socket(socket.AF_UNIX) as listener:
            listener.bind(f"{folder}/nbd")
            listener.listen()
            connection = dial(f"{folder}/nbd")
            process = start("sh", "-c", ACTIVATE, "sh", *arguments, stdin=listener, stdout=errors, stderr=errors)
        try:
            try:
                export = Export(connection, seconds=seconds)
            except ResourceError as error:
                errors.seek(0)
                raise ResourceError(" ".join(errors.read().split()) or str(error)) from error
            with closing(export):
                yield export
        finally:
            # On a lost share, even a killed process may never end.
            with suppress(subprocess.TimeoutExpired):
                process.wait(END_SECONDS)
            process.kill()
