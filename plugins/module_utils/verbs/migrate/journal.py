# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What this node's files say about a migration: our own record, and libvirt's files. They outlast both daemons.

Private to the collection.
"""

from __future__ import annotations

import os
import re
import time
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from ...engines.libvirt.arrival import FOREIGN, NAMESPACE

RECORDS = Path("/run/cairn/migrations")
STATUS, LOGS = Path("/run/libvirt/qemu"), Path("/var/log/libvirt/qemu")
COPYING, SWITCHED = "copying", "switched"
# In a record, before the ID of a volume that is copied, and before the path of one that both nodes have.
VOLUME, PAIRED = "volume=", "paired="
LOG_TAIL = 16384
# Seconds after which the source of a complete copy has stopped trying to start or end it.
WAITED = 60.0


@dataclass
class Record:
    """A migration from this node, as one line of words."""

    name: str
    to: str
    stage: str = COPYING
    # Whether the guest should run afterwards, or stay paused.
    running: bool = True
    ports: list[str] = field(default_factory=list)
    # The IDs of the volumes that are copied along.
    volumes: list[str] = field(default_factory=list)
    # The paths of those that get the target as their owner.
    paired: list[str] = field(default_factory=list)

    def save(self) -> None:
        """Write the record."""
        RECORDS.mkdir(parents=True, exist_ok=True)
        words = (self.to, self.stage, "running" if self.running else "paused", *self.ports)
        words += tuple(VOLUME + identity for identity in self.volumes)
        words += tuple(PAIRED + path for path in self.paired)
        new = RECORDS / f"{self.name}~"
        new.write_text(" ".join(words) + "\n", encoding="utf-8")
        new.replace(RECORDS / self.name)

    def exists(self) -> bool:
        """Whether the record is still there."""
        return (RECORDS / self.name).exists()

    def remove(self) -> None:
        """Remove the record."""
        (RECORDS / self.name).unlink(missing_ok=True)


def records() -> list[Record]:
    """Return the migrations that an earlier process has not finished."""
    found = []
    for path in RECORDS.glob("*[!~]"):
        to, stage, power, *rest = path.read_text(encoding="utf-8").split()
        ports = [word for word in rest if not word.startswith((VOLUME, PAIRED))]
        volumes = [word.removeprefix(VOLUME) for word in rest if word.startswith(VOLUME)]
        paired = [word.removeprefix(PAIRED) for word in rest if word.startswith(PAIRED)]
        found.append(Record(path.name, to, stage, power == "running", ports, volumes, paired))
    return found


def waiting_copies() -> set[str]:
    """Return the VMs of which this node has had a complete, paused copy for a while."""
    found = set()
    for path in STATUS.glob("*.xml"):
        with suppress(OSError):
            text = path.read_text(encoding="utf-8", errors="replace")
            complete = "<domstatus state='paused'" in text and "'migration in'" not in text and FOREIGN not in text
            if complete and NAMESPACE in text and time.time() - path.stat().st_mtime > WAITED:
                found.add(path.stem)
    return found


def domains_with(text: str) -> list[str]:
    """Return the running domains that have a text in their status file, such as the namespace of a note."""
    found = []
    for path in STATUS.glob("*.xml"):
        with suppress(OSError):
            found += [path.stem] if text.encode() in path.read_bytes() else []
    return found


class Status:
    """libvirt's status file of a domain. Unlike the daemon, it answers while the domain is locked."""

    def __init__(self, name: str) -> None:
        """Nothing is read yet."""
        self.path, self.log = STATUS / f"{name}.xml", LOGS / f"{name}.log"
        self._version: tuple[int, int] | None = None
        self.pid, self.paused, self.migrating, self.committed = 0, False, False, False

    def refresh(self) -> None:
        """Read the file again if it has changed."""
        try:
            found = self.path.stat()
            if self._version == (version := (found.st_ino, found.st_mtime_ns)):
                return
            self._version, head = version, self.path.read_text(encoding="utf-8").partition("<domain ")[0]
        except FileNotFoundError:
            self._version, head = None, ""
        pid, job = re.search(r"<domstatus [^>]*pid='(\d+)'", head), re.search("<job [^>]*'migration out'[^>]*", head)
        self.pid, self.paused = int(pid[1]) if pid else 0, "<domstatus state='paused'" in head
        self.migrating = job is not None
        # From this phase on, libvirt ends the guest's process whatever happens, even after its own restart
        # (qemuMigrationSrcConfirmPhase, qemuProcessRecoverMigrationOut).
        self.committed |= job is not None and "phase='confirm3'" in job[0]

    def last_words(self) -> bytes:
        """Return the end of what libvirt and the guest's latest process have logged."""
        with suppress(OSError), self.log.open("rb") as file:
            file.seek(max(file.seek(0, os.SEEK_END) - LOG_TAIL, 0))
            return file.read().rpartition(b"starting up")[2].rstrip()
        return b""

    def ended_by_migration(self) -> bool:
        """Whether libvirt has ended the guest's latest process because the target has all of it."""
        return b"shutting down, reason=migrated" in self.last_words()
