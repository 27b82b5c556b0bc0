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
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path
from typing import IO

from ...base.basics import say
from ...base.command import output
from ...base.formats import UnknownFormat, understood
from ...base.resource import Object, ResourceError
from ..backup.restic import FIRST_SECONDS, RepositoryFault, Restic, interrupt
from .backup_disk import CONNECTIONS, BackupDisk, plain_file

# Seconds that restic may take to read the repository's index.
STARTING = 300
# Seconds that a mount without a lock stays in spite of errors, so that readers don't keep ending each other's.
TRUSTED = 60
# restic ignores the options for other kinds of repositories.
PARALLEL = [f"--option={kind}.connections={CONNECTIONS}" for kind in ("local", "rest", "s3", "sftp")]


def pass_on(messages: IO[str]) -> None:
    """Print restic's messages, but not those with which it answers the signal that ends each mount."""
    with messages:
        ending = False
        for line in messages:
            ending = ending or "signal interrupt received" in line
            if not ending:
                say(line.rstrip(), problem=True)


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
        pipes = {"stdin": null, "stdout": null, "stderr": subprocess.PIPE}
        process = self.restic.popen("mount", "--quiet", *PARALLEL, *options, str(folder), **pipes)
        threading.Thread(target=pass_on, args=(process.stderr,), daemon=True).start()
        deadline = time.monotonic() + STARTING
        while not os.path.ismount(f"/proc/{process.pid}/root{folder}"):
            if process.poll() is not None or time.monotonic() > deadline:
                self.end(process)
                folder.rmdir()
                # It says why.
                self.restic.run("cat", "config")
                raise ResourceError("The backup repository can't be mounted: see the journal of this service.")
            time.sleep(0.05)
        self.folder, self.process = folder, process
        self.trusted_until = math.inf if locked else time.monotonic() + TRUSTED

    def can_lock(self) -> bool:
        """Whether a lock can keep old data from being removed: not during a prune, nor in a full repository."""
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

    def end(self, process: subprocess.Popen[str]) -> None:
        """End restic. Its lock must go, too: it would keep old backups from being removed for 30 minutes."""
        if not interrupt(process):
            self.restic.clear_locks()

    def close(self) -> None:
        """Unmount."""
        if self.process is not None:
            self.end(self.process)
            output("umount", "--lazy", str(self.folder))
            with suppress(OSError):
                self.folder.rmdir()
            self.process = None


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
