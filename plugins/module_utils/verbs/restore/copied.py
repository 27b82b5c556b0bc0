# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Volumes that are made from a backup in a pool without the capability `instant_restore`: they are copied first.

Private to the collection.
"""

from __future__ import annotations

import errno
import http.client
from collections.abc import Callable, Iterator
from contextlib import closing
from functools import partial
from http import HTTPStatus
from urllib.parse import urlsplit

from ...base.resource import ResourceError
from ...engines.image.qcow2 import Chunks, Qcow2
from ...engines.pools.copying import unfinished
from ...engines.pools.pool import Pool, Volume
from ...engines.pools.writes import write_all
from .server import PATIENCE

# In which a thin volume is left without data if it is all zeros.
PIECE_BYTES = 1 << 20


class ServedDisk:
    """A disk of a backup, as this node's server shows it. That reads ahead, and outwaits the repository."""

    def __init__(self, url: str, chunks: Chunks) -> None:
        """Ask nothing yet."""
        self.url, self.size = urlsplit(url), chunks.size
        self.offset = Qcow2(chunks, lambda _at, length: bytes(length)).data_at

    def connect(self) -> closing[http.client.HTTPConnection]:
        """Return a connection for one thread."""
        return closing(http.client.HTTPConnection(self.url.netloc, timeout=2 * PATIENCE))

    def ask(self, server: http.client.HTTPConnection, at: int, length: int) -> bytes:
        """Return a part that is within the disk. Raise OSError."""
        first = self.offset + at
        try:
            server.request("GET", self.url.path, headers={"Range": f"bytes={first}-{first + length - 1}"})
            answer = server.getresponse()
            data = answer.read()
        except http.client.HTTPException as error:
            raise OSError(errno.EIO, str(error)) from error
        if answer.status != HTTPStatus.PARTIAL_CONTENT or len(data) != length:
            raise OSError(errno.EIO, answer.reason)
        return data

    def read(self, at: int, length: int) -> bytes:
        """Return a part, as far as the disk goes. Raise OSError."""
        with self.connect() as server:
            return self.ask(server, at, min(length, self.size - at)) if at < self.size else b""


def fetched(url: str, chunks: Chunks) -> Iterator[tuple[int, bytes]]:
    """Yield place and data of each chunk of a disk."""
    disk = ServedDisk(url, chunks)
    with disk.connect() as server:
        for number in (number for first, count in chunks.runs for number in range(first, first + count)):
            at = number * chunks.chunk
            try:
                data = disk.ask(server, at, min(chunks.chunk, chunks.size - at))
            except OSError as error:
                why = error.strerror or error
                raise ResourceError(
                    f"Chunk {number} of the backup can't be read ({why}); see 'journalctl -u cairn-restore'."
                ) from error
            yield at, data


def writes(volume: Volume, parts: Iterator[tuple[int, bytes]]) -> Iterator[Callable[[], None]]:
    """Yield what writes these parts to a new volume, which is all zeros."""
    zeros = bytes(PIECE_BYTES)
    for at, data in parts:
        for skip in range(0, len(data), PIECE_BYTES):
            if not zeros.startswith(piece := data[skip : skip + PIECE_BYTES]):
                yield partial(volume.write, at + skip, piece)


def copy_disk(pool: Pool, name: str, url: str, chunks: Chunks, notes: dict[str, str]) -> None:
    """Make a volume from a disk of a backup. It gets its name when it is complete."""
    with unfinished(pool, name, chunks.size) as new, pool.open(new) as volume:
        write_all(writes(volume, fetched(url, chunks)))
        volume.flush()
        volume.set_notes(notes)
