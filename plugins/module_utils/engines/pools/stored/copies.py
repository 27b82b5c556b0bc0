# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files in which QEMU has the stored volumes of this node's VMs.

A seed only goes from the store to its file. The variables of UEFI also go back, because the firmware writes them. For
that, a node adds itself to the volume's holders when it makes its copy. There are two during a migration, and after a
failover. Whoever writes back drops the holders before itself, so a node that the VM has left never overwrites what the
VM has written since.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
import os
import shutil
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import asdict, dataclass, replace
from pathlib import Path

from ....base.config_file import write_atomically
from ....base.resource import ResourceError
from ..lvm.group import locked
from ..names import FOLDERS, RAW_COPY
from . import table
from .table import Entry, Table, digest_of

BOOT_ID = Path("/proc/sys/kernel/random/boot_id")
# Ends the name of the only kind of volume to which a guest writes.
WRITTEN = ".nvram"
STATE = "state.json"
# A file is read once it has not changed for so long: the firmware needs several writes for one variable.
QUIET_SECONDS = 0.5
# libvirt has a file there for the process of each domain.
PROCESSES = Path("/run/libvirt/qemu")
# Between the hook and the start of that process.
START_SECONDS = 900


@dataclass(frozen=True)
class State:
    """What the node knows of a copy."""

    id: str  # of its volume
    digest: str  # of what it has last fetched or written back
    changed: int  # the time of its file when it had that
    boot: str  # in which a VM got it; empty once the VM has ended


def this_boot() -> str:
    """Return what tells this boot of the node from all others."""
    return BOOT_ID.read_text(encoding="ascii").strip()


def this_node() -> str:
    """Return the name of this node."""
    return os.uname().nodename


class Copy:
    """The copy of one volume. Its methods can be repeated, and keep the node's other processes out."""

    def __init__(self, pool: str, name: str) -> None:
        """Touch nothing yet."""
        self.pool, self.name = pool, name
        self.folder = Path(FOLDERS, pool, name)
        self.file = self.folder / RAW_COPY

    @contextmanager
    def _alone(self) -> Iterator[State | None]:
        try:
            with locked(f"stored-{self.name}"):
                yield self.state()
        except OSError as error:
            raise ResourceError(f"{self.file}, the copy of {self.pool}/{self.name}: {error.strerror}.") from error

    def state(self) -> State | None:
        """Return what is known of it; None unless it is complete."""
        try:
            return State(**json.loads((self.folder / STATE).read_bytes())) if self.file.exists() else None
        except FileNotFoundError:
            return None

    def _note(self, state: State) -> None:
        write_atomically(self.folder / STATE, json.dumps(asdict(state)).encode())

    def is_used(self) -> bool:
        """Whether a VM has got it, and has not ended since."""
        return (state := self.state()) is not None and state.boot == this_boot()

    def acquire(self) -> None:
        """Make the copy. What the VM has written here before the node or the store failed goes to the store first."""

        def hold(volumes: Table) -> None:
            entry = volumes.entry(self.name)
            if entry.holders[-1:] != [this_node()]:
                entry.holders = [*(node for node in entry.holders if node != this_node()), this_node()]
                volumes.put(self.name, entry)

        with self._alone() as state, table.opened(self.pool) as volumes:
            if self.name.endswith(WRITTEN):
                if state:
                    self._write_back(state)
                table.change(self.pool, hold)
            self._fetch(volumes, volumes.entry(self.name))

    def _fetch(self, volumes: Table, entry: Entry) -> None:
        """Write in place, because a running guest may have the file open."""
        data = volumes.data(self.name, entry)
        self.folder.mkdir(parents=True, exist_ok=True)
        for folder in (self.folder.parent, self.folder):
            folder.chmod(0o711)  # libvirt gives QEMU only the file.
        if not self.file.exists() or self.file.read_bytes() != data:
            (self.folder / STATE).unlink(missing_ok=True)
            with open(os.open(self.file, os.O_WRONLY | os.O_CREAT, 0o600), "wb") as file:
                file.write(data)
                file.truncate()
                os.fsync(file.fileno())
        self._note(State(entry.id, digest_of(data), self.file.stat().st_mtime_ns, this_boot()))

    def _write_back(self, state: State, *, last: bool = False) -> None:
        """Put what has changed into the store, if this node holds the volume. After the `last` time, it doesn't."""
        changed, data = self.file.stat().st_mtime_ns, self.file.read_bytes()
        is_new = digest_of(data) != state.digest

        def save(volumes: Table) -> None:
            # It may have been renamed since its VM has ended.
            for name, entry in volumes.entries().items():
                if entry.id == state.id and this_node() in entry.holders:
                    kept = entry.holders[entry.holders.index(this_node()) if is_new else 0 :]
                    entry.holders = [node for node in kept if not (last and node == this_node())]
                    volumes.put_data(name, entry, data) if is_new else volumes.put(name, entry)

        if self.file.stat().st_mtime_ns != changed:
            return
        if is_new or last:
            table.change(self.pool, save)
        self._note(replace(state, digest=digest_of(data), changed=changed))

    def release(self) -> None:
        """Remove the copy of a VM that has ended. If the store is silent, that is left to `tend`."""
        with self._alone() as state:
            self._remove(state)

    def _remove(self, state: State | None) -> None:
        if state and self.name.endswith(WRITTEN):
            self._note(state := replace(state, boot=""))
            self._write_back(state, last=True)
        if self.folder.exists():
            shutil.rmtree(self.folder)

    def _is_abandoned(self) -> bool:
        """Whether its VM has no process. The hook misses a seed that was taken out of its drive."""
        is_old = time.time() - (self.folder / STATE).stat().st_mtime > START_SECONDS
        return is_old and not (PROCESSES / f"{self.name.rpartition('.')[0]}.pid").exists()

    def tend(self) -> None:
        """Write back what the guest has changed, or remove a copy whose VM has ended without a `release`."""
        with self._alone() as state:
            if state is None or state.boot != this_boot() or self._is_abandoned():
                self._remove(state)
                return
            changed = self.file.stat().st_mtime_ns
            is_quiet = abs(time.time() - changed / 10**9) > QUIET_SECONDS
            if self.name.endswith(WRITTEN) and changed != state.changed and is_quiet:
                self._write_back(state)

    def refresh(self, volumes: Table, entry: Entry) -> None:
        """Fetch a seed that has changed while its VM runs, so that the guest finds it when it reboots."""
        with self._alone() as state:
            if state and not self.name.endswith(WRITTEN) and state.id == entry.id and state.digest != entry.digest:
                self._fetch(volumes, entry)


def copies_here(pool: str) -> list[Copy]:
    """Return all copies that this node has."""
    return [Copy(pool, folder.name) for folder in sorted(Path(FOLDERS, pool).glob("*/"))]
