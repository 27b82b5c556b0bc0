# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A disk in the folder of a backup, read by many threads at once.

restic fetches a chunk piece by piece, and each piece costs a round trip. So different chunks are read in parallel, and
whoever reads in order finds the next ones fetched already. They wait in the kernel's page cache.

Private to the collection.
"""

from __future__ import annotations

import os
import threading
import weakref
from bisect import bisect_right
from collections import OrderedDict
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from itertools import islice
from pathlib import Path
from stat import S_ISREG

from ...base.resource import Object
from ...engines.image.qcow2 import Chunks
from ...engines.pools.chunks import chunk_path

# Requests that restic may have under way. Reading ahead leaves some to those who wait.
CONNECTIONS, AHEAD = 32, 24
# Chunks that a disk remembers, and keeps open: the kernel drops what it has of a file when that is opened again.
OPEN = 64
# For all disks together.
READERS = ThreadPoolExecutor(AHEAD, "ahead")


def plain_file(folder: Path, name: str) -> Path:
    """Return a file of the backup in a folder. Raise OSError for a link, which would lead to the files of this node."""
    file = folder / name
    if any((folder / above).is_symlink() for above in Path(name).parents[:-1]) or not S_ISREG(file.lstat().st_mode):
        raise OSError(f"{name} of the backup {folder.name} is not a plain file")
    return file


def close_file(handle: int) -> None:
    """Close a file. If its mount is gone, that works too, but reports an error."""
    with suppress(OSError):
        os.close(handle)


class ChunkFile:
    """The file of a chunk. It is opened at the first read, and closed when nobody refers to it any more."""

    def __init__(self, folder: Path, name: str) -> None:
        """`folder` is that of the backup."""
        self.folder, self.name = folder, name
        self.handle: int | None = None
        # With two readers, restic 0.14 would fetch a piece twice.
        self.lock = threading.Lock()
        # How many chunks have been read in order before this one; whether it has been asked for, and read ahead.
        self.streak, self.asked, self.ahead = 0, False, False

    def opened(self) -> int:
        """Return the file's descriptor. The caller holds the lock."""
        if self.handle is None:
            self.handle = os.open(plain_file(self.folder, self.name), os.O_RDONLY)
            weakref.finalize(self, close_file, self.handle)
        return self.handle

    def fetch(self, size: int) -> None:
        """Have the kernel read the file into its cache, without a copy for this process."""
        with self.lock, open(os.devnull, "wb") as nowhere:
            os.sendfile(nowhere.fileno(), self.opened(), 0, size)

    def read(self, skip: int, count: int) -> bytes:
        """Return a part. Raise OSError if it is too short, because zeros would damage the disk."""
        with self.lock:
            data = b""
            while len(data) < count and (piece := os.pread(self.opened(), count - len(data), skip + len(data))):
                data += piece
        if len(data) < count:
            raise OSError(f"{self.name} of the backup {self.folder.name} is too short")
        return data


def fetch_ahead(wanted: weakref.ref[ChunkFile], size: int) -> None:
    """Have the kernel fetch a chunk, unless its disk has forgotten it. An error is for whoever really needs it."""
    if file := wanted():
        with suppress(OSError):
            file.fetch(size)


class BackupDisk:
    """A disk in the folder of a backup, with its chunk files joined."""

    def __init__(self, folder: Path, entry: Object, chunk: int) -> None:
        """`entry` describes the disk in the manifest."""
        self.folder, self.name = folder, entry["folder"]
        self.chunk, self.size = chunk, int(entry["size"])
        self.chunks = Chunks(self.size, chunk, [(run[0], run[1]) for run in entry["chunks"]])
        self.files: OrderedDict[int, ChunkFile] = OrderedDict()
        # For the table alone, so that nobody waits for somebody else's chunk.
        self.lock = threading.Lock()

    def read(self, at: int, length: int) -> bytes:
        """Return a part of the disk. Raise OSError if the repository doesn't answer."""
        found, end = [], min(at + length, self.size)
        while at < end:
            number, skip = divmod(at, self.chunk)
            count = min(self.chunk - skip, end - at)
            found.append(self.ask(number).read(skip, count) if number in self.chunks else bytes(count))
            at += count
        return b"".join(found)

    def ask(self, number: int) -> ChunkFile:
        """Return the file of a chunk. The longer somebody has read in order, the more of the next ones are fetched."""
        with self.lock:
            file = self.file(number)
            if not file.asked:
                file.asked, window = True, min(AHEAD, 2 * max(0, file.streak - 1))
                for position, later in enumerate(islice(self.following(number), window + 1)):
                    coming = self.file(later)
                    coming.streak = max(coming.streak, file.streak + 1)
                    if position < window and not coming.ahead:
                        coming.ahead, size = True, min(self.chunk, self.size - later * self.chunk)
                        READERS.submit(fetch_ahead, weakref.ref(coming), size)
            return file

    def file(self, number: int) -> ChunkFile:
        """Return the file of a chunk, and forget the one that has been unused longest. The caller holds the lock."""
        file = self.files.pop(number, None) or ChunkFile(self.folder, f"{self.name}/{chunk_path(number)}")
        self.files[number] = file
        if len(self.files) > OPEN:
            self.files.popitem(last=False)
        return file

    def following(self, number: int) -> Iterator[int]:
        """Yield the chunks with data after one that has data."""
        runs = self.chunks.runs
        for place in range(bisect_right(self.chunks.starts, number) - 1, len(runs)):
            yield from range(max(runs[place][0], number + 1), sum(runs[place]))

    def close(self) -> None:
        """Close the files, each when its last read has ended."""
        with self.lock:
            self.files.clear()
