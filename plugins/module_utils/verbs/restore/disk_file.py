# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A disk of a backup as one file, of which only what is read is fetched.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import errno
import importlib
import stat
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from threading import Event, Thread
from typing import Any, Protocol

from ...base.command import output, run
from ...base.resource import Object, ResourceError

NAME = "disk"
SECTOR = 512
# Nobody who has taken a guest over should find a fault in what reads its disk as root.
NOBODYS = 65534
NOBODY = ("setpriv", f"--reuid={NOBODYS}", f"--regid={NOBODYS}", "--clear-groups", "--no-new-privs")
# Seconds that a mount may take.
PATIENCE = 30


class Disk(Protocol):
    """A disk of a backup."""

    size: int

    def read(self, at: int, length: int, /) -> bytes:
        """Return a part. Raise OSError."""


class DiskFile:
    """A file system with a single file, for fusepy."""

    def __init__(self, disk: Disk) -> None:
        """Show this disk."""
        self.disk, self.ready = disk, Event()

    def __call__(self, operation: str, *arguments: Any) -> Any:
        """Carry out an operation."""
        if not hasattr(self, operation):
            raise OSError(errno.ENOSYS, "")
        return getattr(self, operation)(*arguments)

    def init(self, _path: str) -> None:
        """The file system is mounted."""
        self.ready.set()

    def getattr(self, path: str, _handle: int | None = None) -> dict[str, int]:
        """Return mode and size."""
        if path == "/":
            return {"st_mode": stat.S_IFDIR | 0o755, "st_nlink": 2}
        if path != f"/{NAME}":
            raise OSError(errno.ENOENT, "")
        return {"st_mode": stat.S_IFREG | 0o444, "st_nlink": 1, "st_size": self.disk.size}

    def readdir(self, _path: str, _handle: int) -> list[str]:
        """List the only folder."""
        return [".", "..", NAME]

    def open(self, _path: str, _flags: int) -> int:
        """Any handle will do."""
        return 0

    def read(self, _path: str, size: int, offset: int, _handle: int) -> bytes:
        """Return a part of the disk."""
        return self.disk.read(offset, size)


@contextmanager
def mounted(disk: Disk, within: Path | None = None) -> Iterator[Path]:
    """Show a disk as a file, and return its path. Unless the mount is private, all who get `within` may read it."""
    with tempfile.TemporaryDirectory(prefix="cairn-disk-", dir=within) as folder:
        Path(folder).chmod(0o755)
        view, fusepy = DiskFile(disk), importlib.import_module("fusepy")
        options = {"foreground": True, "ro": True, "allow_other": True, "fsname": "cairn-restore"}
        thread = Thread(target=fusepy.FUSE, args=(view, folder), kwargs=options, daemon=True)
        thread.start()
        try:
            if not view.ready.wait(PATIENCE):
                raise ResourceError("The backup can't be shown as a file: see whether this node has /dev/fuse.")
            yield Path(folder, NAME)
        finally:
            output("umount", "--lazy", folder)
            thread.join(PATIENCE)


def disk_partitions(file: Path) -> list[Object]:
    """Return `number`, `start` and `size` of each partition, in bytes; the whole disk is number 0 if it has none."""
    command = ("partx", "--raw", "--noheadings", "--bytes", "--output", "NR,START,SIZE", str(file))
    lines = [[int(word) for word in line.split()] for line in run(*NOBODY, *command, expected=(0, 1)).splitlines()]
    found = [{"number": number, "start": start * SECTOR, "size": size} for number, start, size in lines]
    return found or [{"number": 0, "start": 0, "size": file.stat().st_size}]
