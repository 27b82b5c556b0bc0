# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The repository of the backups, as a folder: `restic mount`, which fetches only what is read.

Run this in a private mount namespace (PrivateMounts=yes). Otherwise, containers that start meanwhile keep the mount.

Private to the collection.
"""

from __future__ import annotations

import json
import math
import os
import subprocess
import tempfile
import threading
import time
from collections import OrderedDict
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path
from stat import S_ISREG

from ansible_collections.cairn.hci.plugins.module_utils.backup.chunks import chunk_path
from ansible_collections.cairn.hci.plugins.module_utils.backup.restic import FIRST_SECONDS, RepositoryFault, Restic
from ansible_collections.cairn.hci.plugins.module_utils.command import output
from ansible_collections.cairn.hci.plugins.module_utils.formats import UnknownFormat, understood
from ansible_collections.cairn.hci.plugins.module_utils.image.qcow2 import Chunks
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, ResourceError

# Seconds that restic may take to read the repository's index.
STARTING = 300
# Seconds that a mount without a lock stays in spite of errors, so that readers don't keep ending each other's.
TRUSTED = 60
# Chunk files that a disk keeps open.
OPEN = 64


class NoBackup(ResourceError):
    """A backup that the repository doesn't have, or no longer."""


class Repository:
    """The mounted repository. It is mounted at the first use, and again when it lacks a newer backup."""

    def __init__(self, restic: Restic) -> None:
        """Use the repository of `restic`."""
        self.restic = restic
        self.lock = threading.Lock()
        self.folder = Path()
        self.process: subprocess.Popen[str] | None = None
        self.trusted_until = math.inf
        # restic ends with the thread that has started it.
        self.starter = ThreadPoolExecutor(1)

    def backup(self, ident: str) -> Path:
        """Return the folder of a backup. Raise NoBackup if there is none."""
        with self.lock:
            for again in (False, True):
                if again:
                    self.check_backup(ident)
                if again or self.process is None or self.process.poll() is not None:
                    self.starter.submit(self.mount).result()
                # It may be visible to restic alone, like an NFS repository.
                found = Path(f"/proc/{self.process.pid if self.process else ''}/root{self.folder}", "ids", ident[:8])
                if found.is_dir():
                    return found
        raise ResourceError(f"The backup {ident[:8]} is not in the mounted repository yet.")

    def check_backup(self, ident: str) -> None:
        """Raise NoBackup if there is no such backup, before a new mount disturbs all others."""
        try:
            self.restic.run("cat", "snapshot", ident)
        except RepositoryFault as error:
            if "no matching ID" not in str(error):
                raise
            raise NoBackup(f"The repository has no backup {ident[:8]}; see 'cairn-backup points'.") from error

    def mount(self) -> None:
        """Mount the repository again. Whoever reads from the old mount gets an error, and opens the files again."""
        self.close()
        locked = self.can_lock()
        folder = Path(tempfile.mkdtemp(prefix="cairn-restore-"))
        null, options = subprocess.DEVNULL, () if locked else ("--no-lock",)
        process = self.restic.popen("mount", "--quiet", *options, str(folder), stdin=null, stdout=null)
        deadline = time.monotonic() + STARTING
        while not os.path.ismount(f"/proc/{process.pid}/root{folder}"):
            if process.poll() is not None or time.monotonic() > deadline:
                process.kill()
                process.wait()
                folder.rmdir()
                # It says why.
                self.restic.run("cat", "config")
                raise ResourceError("The backup repository can't be mounted: see the journal of this service.")
            time.sleep(0.05)
        self.folder, self.process = folder, process
        self.trusted_until = math.inf if locked else time.monotonic() + TRUSTED

    def can_lock(self) -> bool:
        """Whether a lock can keep old data from being removed: not during a check, nor in a full repository."""
        try:
            Restic(self.restic.settings).run("cat", "config", seconds=FIRST_SECONDS)
        except RepositoryFault:
            return False
        return True

    def doubt(self) -> None:
        """After an error, give up a mount without a lock, because the data may have moved since it read the index."""
        with self.lock:
            if time.monotonic() > self.trusted_until:
                self.close()

    def close(self) -> None:
        """Unmount."""
        if self.process is not None:
            self.process.kill()
            self.process.wait()
            output("umount", "--lazy", str(self.folder))
            with suppress(OSError):
                self.folder.rmdir()
            self.process = None


def plain_file(folder: Path, name: str) -> Path:
    """Return a file of the backup in a folder. Raise OSError for a link, which would lead to the files of this node."""
    file = folder / name
    if any((folder / above).is_symlink() for above in Path(name).parents[:-1]) or not S_ISREG(file.lstat().st_mode):
        raise OSError(f"{name} of the backup {folder.name} is not a plain file")
    return file


class BackupDisk:
    """A disk in the folder of a backup, with its chunk files joined."""

    def __init__(self, folder: Path, entry: Object, chunk: int) -> None:
        """`entry` describes the disk in the manifest."""
        self.folder, self.name = folder, entry["folder"]
        self.chunk, self.size = chunk, int(entry["size"])
        self.chunks = Chunks(self.size, chunk, [(run[0], run[1]) for run in entry["chunks"]])
        self.files: OrderedDict[int, int] = OrderedDict()
        self.lock = threading.Lock()

    def read(self, at: int, length: int) -> bytes:
        """Return a part of the disk. Raise OSError if the repository doesn't answer."""
        found, end = [], min(at + length, self.size)
        while at < end:
            number, skip = divmod(at, self.chunk)
            count = min(self.chunk - skip, end - at)
            found.append(self.part(number, skip, count) if number in self.chunks else bytes(count))
            at += count
        return b"".join(found)

    def part(self, number: int, skip: int, count: int) -> bytes:
        """Return a part of one chunk. Raise OSError if it is too short, because zeros would damage the disk."""
        with self.lock:
            handle = self.files.pop(number, None)
            if handle is None:
                file = plain_file(self.folder, f"{self.name}/{chunk_path(number)}")
                handle = os.open(file, os.O_RDONLY)
            try:
                data = b""
                while len(data) < count and (piece := os.pread(handle, count - len(data), skip + len(data))):
                    data += piece
                if len(data) < count:
                    raise OSError(f"chunk {number} of {self.name} is too short")
            except OSError:
                os.close(handle)
                raise
            self.files[number] = handle
            if len(self.files) > OPEN:
                os.close(self.files.popitem(last=False)[1])
            return data

    def close(self) -> None:
        """Close the files."""
        with self.lock:
            while self.files:
                os.close(self.files.popitem()[1])


def read_manifest(folder: Path) -> Object:
    """Return the manifest of the backup in a folder. Raise NoBackup for a newer format, so that nobody tries again."""
    try:
        return understood("backup", json.loads(plain_file(folder, "manifest.json").read_bytes()), "The backup")
    except UnknownFormat as error:
        raise NoBackup(str(error)) from None


def open_disk(folder: Path, name: str) -> BackupDisk:
    """Open a disk of the backup in a folder by the name of its own folder, such as disk0."""
    manifest = read_manifest(folder)
    for entry in manifest["disks"]:
        if entry["folder"] == name:
            return BackupDisk(folder, entry, int(manifest["chunk"]))
    raise NoBackup(f"The backup has no disk {name}, only {', '.join(disk['folder'] for disk in manifest['disks'])}.")
