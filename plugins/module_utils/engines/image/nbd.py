# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read and write a disk that QEMU serves on a socket of this node, whatever its format and pool.

Only QEMU touches the storage. So if that hangs, this process gets a timeout, and doesn't hang with it. libnbd's
synchronous calls have no timeout, so we use the others.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import errno
import importlib
import os
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager, suppress
from threading import Lock
from types import ModuleType

from ...base.command import start
from ...base.resource import ResourceError

# Longer than the loss of a path or the restart of a NAS.
ANSWER_SECONDS = 300
END_SECONDS = 10
# Python handles no signal while libnbd polls.
POLL_MILLISECONDS = 250
# The contexts of extents, and the flag in each: a part reads as zeros, or has changed. A bitmap's name follows BITMAP.
ALLOCATION, ZERO = "base:allocation", 2
BITMAP, DIRTY = "qemu:dirty-bitmap:", 1
# The most that one request covers.
DATA_BYTES = 16 << 20
SPAN_BYTES = 1 << 30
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


def libnbd() -> ModuleType:
    """Return the binding. Without it, the disks still exist, so the error is no NotInstalled."""
    try:
        return importlib.import_module("nbd")
    except ImportError as error:
        raise ResourceError("This node lacks the package python3-libnbd; run site.yml.") from error


class Export:
    """A connection to a disk, for any number of threads. Every failure is a ResourceError."""

    def __init__(
        self, connection: socket.socket, name: str = "", context: str = ALLOCATION, seconds: float = ANSWER_SECONDS
    ) -> None:
        """Ask for the export `name`, whose extents will be those of `context`. QEMU has `seconds` for each answer."""
        self.connection, self.seconds, self.lock = connection, seconds, Lock()
        self.handle = libnbd().NBD()
        with self._talking():
            self.handle.set_export_name(name)
            self.handle.add_meta_context(context)
            # Otherwise, QEMU would only take whole sectors.
            self.handle.set_request_block_size(False)
            # libnbd would call a write beyond the end "No space left on device".
            self.handle.set_strict_mode(self.handle.get_strict_mode() & ~libnbd().STRICT_BOUNDS)
            self.handle.aio_connect_socket(os.dup(connection.fileno()))
            self._await(self.handle.aio_is_ready)
            if not self.handle.can_meta_context(context):
                raise OSError(f"it has no {context}")
            self.size: int = self.handle.get_size()

    def close(self) -> None:
        """Disconnect. libnbd only closes its copy of the socket when Python frees the handle."""
        with self.connection, suppress(OSError):
            self.connection.shutdown(socket.SHUT_RDWR)

    @contextmanager
    def _talking(self) -> Iterator[None]:
        """Let one thread use the connection. A failure ends it, so that no later request passes the failed one."""
        with self.lock:
            try:
                yield
            except OSError as error:
                self.close()
                raise ResourceError(f"QEMU failed to serve a disk: {error}.") from error
            except libnbd().Error as error:
                self.close()
                is_closed = error.errnum in {0, errno.ENOTCONN}
                reason = "it has closed the connection" if is_closed else os.strerror(error.errnum)
                raise ResourceError(f"QEMU failed to serve a disk: {reason}.") from error

    def _await(self, is_done: Callable[[], bool]) -> None:
        """Let libnbd send and receive. Raise TimeoutError if QEMU is silent for too long."""
        heard = time.monotonic()
        while not is_done():
            if self.handle.poll(POLL_MILLISECONDS):
                heard = time.monotonic()
            elif time.monotonic() - heard > self.seconds:
                raise TimeoutError("timed out")

    def _request(self, command: Callable[..., int], *arguments: object) -> None:
        """Begin a command of libnbd, and wait for its end."""
        with self._talking():
            cookie = command(*arguments)
            self._await(lambda: self.handle.aio_command_completed(cookie))

    def read(self, at: int, length: int) -> bytes:
        """Return a part."""
        data = memoryview(bytearray(length))
        for begin in range(0, length, DATA_BYTES):
            self._request(self.handle.aio_pread, data[begin : begin + DATA_BYTES], at + begin)
        return bytes(data)

    def write(self, at: int, data: bytes) -> None:
        """Write a part."""
        for begin in range(0, len(data), DATA_BYTES):
            self._request(self.handle.aio_pwrite, data[begin : begin + DATA_BYTES], at + begin)

    def flush(self) -> None:
        """Wait until all that was written is on the storage."""
        self._request(self.handle.aio_flush)

    def extents(self) -> Iterator[tuple[int, int, int]]:
        """Yield place, length and flags of all parts, in their order."""
        replies: list[list[int]] = []

        def keep(_context: str, _at: int, numbers: list[int], _error: object) -> None:
            replies.append(numbers)

        at = 0
        while at < self.size:
            self._request(self.handle.aio_block_status, min(SPAN_BYTES, self.size - at), at, keep)
            numbers = replies.pop()
            for length, flags in zip(numbers[::2], numbers[1::2], strict=True):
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
            connection.close()
            # On a lost share, even a killed process may never end.
            with suppress(subprocess.TimeoutExpired):
                process.wait(END_SECONDS)
            process.kill()
