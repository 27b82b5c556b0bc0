# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shows the disks of a VM in vCenter or ESXi as qcow2 files over HTTP, while Ceph copies them.

This takes the place of :mod:`image.serve`, because QEMU can neither pin a certificate nor wait for a server.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
import sys
import threading
import time
from collections import OrderedDict, deque
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path

from ...base.command import say
from ...base.resource import Object, ResourceError
from ..image import serve
from ..image.qcow2 import Chunks, Qcow2
from .datastore import Datastores

LOGIN = "login.json"
# What one request fetches: an object of RBD.
CHUNK = 4 << 20
# Requests under way for whoever reads in order. A host also serves the other VMs of a batch.
CONNECTIONS = 4
AHEAD = 6
# Chunks that are kept. Ceph copies ten objects at a time, in no fixed order.
KEPT = 20
IDLE_SECONDS = 5
# For so long, a disk counts as unchanged without a look at its descriptor.
TRUSTED_SECONDS = 10
LONGEST_PAUSE_SECONDS = 5


class Changed(ResourceError):
    """The old VM has written to a disk, so what is still there doesn't match what is here."""


class Reader:
    """Reads the disks of one VM, ahead of those who read in order."""

    def __init__(self, datastores: Datastores, patience: float = serve.RECONNECT) -> None:
        """A read is repeated for `patience` seconds."""
        self.datastores, self.patience = datastores, patience
        self.threads, self.lock = ThreadPoolExecutor(CONNECTIONS), threading.Lock()
        self.chunks: OrderedDict[tuple[str, int], Future[bytes]] = OrderedDict()
        # Whoever lags behind the others would fetch these again.
        self.dropped: deque[tuple[str, int]] = deque(maxlen=4 * KEPT)
        self.trusted: dict[str, float] = {}
        self.used = time.monotonic()

    def close(self) -> None:
        """Give up what is being fetched."""
        self.patience = 0
        self.threads.shutdown(cancel_futures=True)
        self.datastores.close()

    def rest(self) -> None:
        """Free memory and connections if nobody reads. On a slow line, all readers may be waiting."""
        with self.lock:
            if not all(one.done() for one in self.chunks.values()):
                self.used = time.monotonic()
            if time.monotonic() > self.used + IDLE_SECONDS:
                self.chunks.clear()
                self.dropped.clear()
                self.datastores.close()

    def verify(self, disk: Object) -> None:
        """Raise Changed if the old VM has run. While it does, its disks are locked; so look after each failure, too."""
        if time.monotonic() < self.trusted.get(disk["name"], 0):
            return
        if self.datastores.located(disk)["content"] != disk["content"]:
            raise Changed(f"[{disk['datastore']}] {disk['file']} has changed, because the old VM has run.")
        self.trusted[disk["name"]] = time.monotonic() + TRUSTED_SECONDS

    def fetch(self, disk: Object, number: int) -> bytes:
        """Return a chunk. Raise ResourceError if it doesn't come in time."""
        part, began = range(number * CHUNK, min((number + 1) * CHUNK, disk["size"])), time.monotonic()
        while True:
            try:
                self.verify(disk)
                return self.datastores.get(disk, disk["extent"], part)
            except ResourceError as error:
                self.trusted.pop(disk["name"], None)
                if isinstance(error, Changed) or (waited := time.monotonic() - began) >= self.patience:
                    raise
                time.sleep(min(waited / 2, LONGEST_PAUSE_SECONDS))

    def chunk(self, disk: Object, number: int) -> bytes:
        """Return a chunk. One that nobody has expected doesn't wait behind those that are read ahead."""
        name, own = disk["name"], Future[bytes]()
        with self.lock:
            self.used, found = time.monotonic(), self.chunks.pop((name, number), own)
            found = self.chunks[name, number] = own if found.done() and found.exception() else found
            if (name, number - 1) in self.chunks and (name, number - 2) in self.chunks:
                for later in range(number + 1, min(number + 1 + AHEAD, -(-disk["size"] // CHUNK))):
                    if (name, later) not in self.chunks and (name, later) not in self.dropped:
                        self.chunks[name, later] = self.threads.submit(self.fetch, disk, later)
            for old in [key for key, one in self.chunks.items() if one.done()][: max(0, len(self.chunks) - KEPT)]:
                del self.chunks[old]
                self.dropped.append(old)
        if found is own:
            try:
                own.set_result(self.fetch(disk, number))
            except Exception as error:
                own.set_exception(error)
        return found.result()

    def read(self, disk: Object, at: int, length: int) -> bytes:
        """Return a part of a disk."""
        numbers = range(at // CHUNK, -(-(at + length) // CHUNK))
        return b"".join(self.chunk(disk, one)[max(0, at - one * CHUNK) : at + length - one * CHUNK] for one in numbers)

    def view(self, disk: Object) -> Qcow2:
        """Return a disk as a qcow2 file. Nothing says where it is empty, so all of it counts as data."""

        def read(at: int, length: int) -> bytes:
            try:
                return self.read(disk, at, length)
            except ResourceError as error:
                say(str(error), problem=True)
                raise OSError(str(error)) from error

        return Qcow2(Chunks(disk["size"], CHUNK, [(0, -(-disk["size"] // CHUNK))]), read)


def main() -> None:
    """Serve until systemd stops the unit."""
    folder = Path(sys.argv[1])
    settings = json.loads((folder / serve.SETTINGS).read_text())
    reader = Reader(Datastores(json.loads((folder / LOGIN).read_text())))
    with serve.listening(
        folder, settings, {name: reader.view(one) for name, one in settings["disks"].items()}
    ) as server:
        while True:
            server.handle_request()
            reader.rest()
