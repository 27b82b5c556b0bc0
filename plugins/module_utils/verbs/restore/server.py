# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shows the disks of all backups as qcow2 files over HTTP, on the loopback of each node.

RBD images that are still being fetched from a backup name this address, so a VM can start, migrate and fail over while
its disks are on their way. systemd holds the socket: a request waits while this restarts, and starts it if necessary.

Private to the collection.
"""

from __future__ import annotations

import copy
import re
import resource
import socket
import sys
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import closing, suppress
from functools import partial
from http import HTTPStatus
from http.server import ThreadingHTTPServer
from typing import TypeAlias

from ...base.resource import ResourceError
from ...engines.image.qcow2 import Qcow2
from ...engines.image.serve import RangeHandler
from ...engines.store.opener import connection
from ..backup.restic import Restic
from ..backup.settings import read_settings
from .address import CONNECTION, PORT, secret_word
from .backup_disk import CONNECTIONS, BackupDisk
from .repository import NoBackup, Repository, open_disk

# What socketserver calls a connection.
Request: TypeAlias = "socket.socket | tuple[bytes, socket.socket]"
# The first file descriptor that systemd passes on.
SOCKET = 3
# Seconds to retry a read. Until then the guest only waits; after that it gets an I/O error, which pauses it.
PATIENCE = 600
# Seconds between two attempts.
PAUSE = 2
# Seconds without a connection after which the server ends.
IDLE = 300


class Shelf:
    """The disks that are being read, by `backup/disk`."""

    def __init__(self, repository: Repository) -> None:
        """Open disks of this repository."""
        self.repository = repository
        self.lock = threading.Lock()
        self.disks: dict[str, BackupDisk] = {}

    def disk(self, name: str, deadline: float) -> BackupDisk:
        """Return a disk, opened if necessary. One that is open doesn't wait while another one is being opened."""
        if disk := self.disks.get(name):
            return disk
        if not self.lock.acquire(timeout=max(0, deadline - time.monotonic())):
            raise TimeoutError(f"{name} is not open yet")
        try:
            backup, _slash, folder = name.partition("/")
            disk = self.disks[name] = self.disks.get(name) or open_disk(self.repository.backup(backup), folder)
        finally:
            self.lock.release()
        return disk

    def forget(self, name: str, disk: BackupDisk | None) -> None:
        """Open a disk again at the next read, because its files may belong to a mount that is gone."""
        # Another reader may have done that already.
        if disk and self.disks.get(name) is disk:
            self.disks.pop(name, None)
            disk.close()

    def read(self, name: str, first: int, last: int | None) -> tuple[int, bytes]:
        """Return the size of a disk's qcow2 file, and its bytes from `first` to `last`.

        Retry while the repository doesn't answer. Raise NoBackup if it has no such disk.
        """
        deadline = time.monotonic() + PATIENCE
        while True:
            disk = None
            try:
                disk = self.disk(name, deadline)
                file = Qcow2(disk.chunks, disk.read)
                return file.size, b"" if last is None else file.read(first, last - first + 1)
            except NoBackup:
                raise
            except (OSError, ResourceError, ValueError):
                self.forget(name, disk)
                self.repository.doubt()
                if time.monotonic() > deadline:
                    raise
                time.sleep(PAUSE)


class Handler(RangeHandler):
    """Serves the disks of backups.

    librbd has one connection for a disk, and sends its requests without waiting for the answers. They are read at once
    and fetched in parallel. One thread sends the answers, in the order of the requests.
    """

    server: Server
    readers: ThreadPoolExecutor
    sender: ThreadPoolExecutor
    # Limits the answers that wait in memory.
    places: threading.Semaphore

    def handle(self) -> None:
        """Answer the requests of a connection."""
        self.places = threading.Semaphore(2 * CONNECTIONS)
        with ThreadPoolExecutor(2 * CONNECTIONS) as self.readers, ThreadPoolExecutor(1) as self.sender:
            super().handle()

    def reply(self, *, body: bool) -> None:
        """Begin to answer a request."""
        self.places.acquire()
        # The next request overwrites the attributes of this one.
        own = copy.copy(self)
        self.sender.submit(own.send_answer, self.readers.submit(own.prepare, body=body))

    def prepare(self, *, body: bool) -> Callable[[], None]:
        """Fetch what a request asks for, and return what sends the answer."""
        match = re.fullmatch(rf"/{re.escape(self.server.word)}/([0-9a-f]{{8,64}}/[\w.-]+)", self.path)
        if not match:
            return partial(self.send_error, HTTPStatus.NOT_FOUND)
        # librbd asks for the size, then only for ranges.
        span = re.fullmatch(r"bytes=(\d+)-(\d+)", self.headers.get("Range") or "")
        if body and not span:
            return partial(self.send_error, HTTPStatus.REQUESTED_RANGE_NOT_SATISFIABLE)
        first, last = (int(span[1]), int(span[2])) if span and body else (0, None)
        try:
            size, data = self.server.shelf.read(match[1], first, last)
        except (OSError, ResourceError, ValueError) as error:
            status = HTTPStatus.NOT_FOUND if isinstance(error, NoBackup) else HTTPStatus.SERVICE_UNAVAILABLE
            return partial(self.send_error, status)
        return partial(self.send_data, data, size, range(first, first + len(data)) if body else None)

    def send_answer(self, answer: Future[Callable[[], None]]) -> None:
        """Send an answer when it is ready. None may follow a missing one: it would pass for that one."""
        try:
            answer.result()()
            self.wfile.flush()
        except Exception:
            self.close_connection = True
            self.server.handle_error(self.request, self.client_address)
        if self.close_connection:
            with suppress(OSError):
                self.connection.shutdown(socket.SHUT_RDWR)
        self.places.release()


class Server(ThreadingHTTPServer):
    """The server; it ends when nobody has been connected for a while."""

    daemon_threads = True
    shelf: Shelf
    word: str

    def __init__(self, listener: socket.socket, shelf: Shelf, word: str) -> None:
        """Accept connections from an open socket; `word` is the first part of all addresses."""
        super().__init__(("127.0.0.1", PORT), Handler, bind_and_activate=False)
        self.socket.close()
        self.socket, self.shelf, self.word = listener, shelf, word
        self.server_address = listener.getsockname()
        self.users: set[object] = set()
        self.since = time.monotonic()

    def process_request_thread(self, request: Request, client_address: object) -> None:
        """Count the connections."""
        self.users.add(client_address)
        try:
            super().process_request_thread(request, client_address)
        finally:
            self.users.discard(client_address)
            self.since = time.monotonic()

    def handle_error(self, request: Request, client_address: object) -> None:
        """Report errors, but not that a client has gone."""
        if not isinstance(sys.exception(), ConnectionError):
            super().handle_error(request, client_address)

    def service_actions(self) -> None:
        """End after a while without connections."""
        if not self.users and time.monotonic() > self.since + IDLE:
            threading.Thread(target=self.shutdown).start()


def main(_arguments: list[str]) -> int:
    """Serve the backups on the socket that systemd has opened."""
    settings, most = read_settings(), resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    # Each disk keeps files open, and after a fire there are many disks.
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    with connection(CONNECTION) as cluster, cluster.store(settings.pool) as store:
        word = secret_word(store)
    with (
        closing(Repository(Restic(settings, reader=True))) as repository,
        Server(socket.socket(fileno=SOCKET), Shelf(repository), word) as server,
    ):
        server.serve_forever()
    return 0
