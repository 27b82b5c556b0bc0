# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pool of a cluster without Ceph for what a VM has beside its disks: its seed, UEFI variables and TPM.

These volumes are small, so they are records in the store, which every node reaches. The pool has the name of the home.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import tempfile
import uuid
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path
from threading import RLock
from typing import Any

from ....base.resource import ResourceError
from ....base.units import MIB, human
from ..capabilities import STORED
from ..pool import Pool, QemuImage, Status, Volume, VolumeBusy
from . import table
from .copies import WRITTEN, Copy, this_node
from .table import RECORD, Entry, Table

# A volume is read and written as a whole, in memory.
LARGEST_VOLUME = 32 * MIB
# Not /tmp: QEMU's tools write past the cache, which an older tmpfs refuses.
SCRATCH = "/var/tmp"


def drop_snapshot(name: str, snapshot: str, volumes: Table) -> None:
    """Delete a snapshot of a volume from the table, without reading any data."""
    if snapshot in (entry := volumes.entry(name)).snapshots:
        volumes.remove(entry.data_key(snapshot))
        del entry.snapshots[snapshot]
        volumes.put(name, entry)


class StoredPool(Pool):
    """The volumes in this node's store."""

    def __init__(self, name: str) -> None:
        """It has no settings."""
        super().__init__(name, STORED)

    def status(self) -> Status:
        """Return the room for one volume. The store's own limit is far away, and has its own alert."""
        with table.opened(self.name) as volumes:
            volumes.store.revision(table.TABLE)
        return Status(LARGEST_VOLUME, LARGEST_VOLUME)

    def entries(self) -> dict[str, Entry]:
        """Return the record of each volume by name."""
        with table.opened(self.name) as volumes:
            return volumes.entries()

    def volumes(self) -> dict[str, str]:
        """Return the ID of each volume by name."""
        return {name: entry.id for name, entry in self.entries().items()}

    def sizes(self) -> dict[str, int]:
        """Return the size of each volume by name."""
        return {name: entry.size for name, entry in self.entries().items()}

    def notes_of(self, volumes: Mapping[str, str], prefix: str) -> dict[str, dict[str, str]]:
        """Return the notes whose keys begin with `prefix`, from one listing."""
        notes = {name: entry.notes for name, entry in self.entries().items()}
        return {name: {k: text for k, text in notes.get(name, {}).items() if k.startswith(prefix)} for name in volumes}

    def check_size(self, name: str, size: int) -> None:
        """Raise ResourceError for a size that only disks have."""
        if size > LARGEST_VOLUME:
            raise ResourceError(
                f"{self.name}/{name}: {self.name} is {self.can.title}, whose volumes have at most "
                f"{human(LARGEST_VOLUME)}; name a pool of storage_pools."
            )

    def create(self, name: str, size: int) -> None:
        """Create a volume of exactly this size."""

        def add(volumes: Table) -> None:
            volumes.check_free(name)
            volumes.put_data(name, Entry(uuid.uuid4().hex, size, ""), b"")

        self.check_size(name, size)
        table.change(self.name, add)

    @contextmanager
    def open(
        self, name: str, *, snapshot: str | None = None, read_only: bool = False, domain: Any = None
    ) -> Iterator[StoredVolume]:
        """Open a volume. All that is written goes to the store at once, at a flush or at the end, or not at all."""
        volume = StoredVolume(self, name, snapshot, read_only or snapshot is not None)
        with table.opened(self.name):
            volume.size()
            yield volume
            volume.flush()

    def users(self, name: str) -> list[str]:
        """Describe a VM of this node that writes to a volume. A lost node would never let go, so others don't count."""
        return [f"a VM on {this_node()}"] if name.endswith(WRITTEN) and self.is_acquired(name) else []

    def refuse_used(self, name: str) -> None:
        """Raise VolumeBusy if a volume has users."""
        for user in self.users(name):
            raise VolumeBusy(f"{self.name}/{name} is in use by {user}; stop it first.")

    def rename(self, name: str, to: str) -> None:
        """Rename a volume."""

        def move(volumes: Table) -> None:
            volumes.check_free(to)
            volumes.put(to, volumes.entry(name))
            volumes.remove(RECORD + name)

        self.refuse_used(name)
        table.change(self.name, move)

    def remove(self, name: str) -> None:
        """Delete a volume. Its snapshots go one by one, because etcd limits the size of a transaction."""

        def drop(volumes: Table) -> None:
            entry = volumes.entry(name)
            volumes.remove(RECORD + name, entry.data_key(), *map(entry.data_key, entry.snapshots))

        self.refuse_used(name)
        with table.opened(self.name) as volumes:
            for snapshot in volumes.entry(name).snapshots:
                table.change(self.name, partial(drop_snapshot, name, snapshot))
            table.change(self.name, drop)

    @contextmanager
    def qemu_image(self, name: str, snapshot: str | None = None) -> Iterator[QemuImage]:
        """Yield a temporary file, and keep what was written to it."""
        with ExitStack() as stack:
            volume = stack.enter_context(self.open(name, snapshot=snapshot))
            file = stack.enter_context(tempfile.NamedTemporaryFile(dir=SCRATCH))
            Path(file.name).write_bytes(before := volume.read(0, volume.size()))
            yield QemuImage(file.name)
            if (after := Path(file.name).read_bytes()) != before:
                volume.write(0, after)

    def acquire(self, name: str, *, incoming: bool = False) -> None:
        """Copy a volume to this node."""
        Copy(self.name, name).acquire()

    def is_acquired(self, name: str) -> bool:
        """Whether a VM on this node has its copy."""
        return Copy(self.name, name).is_used()

    def release(self, name: str) -> None:
        """Remove the copy, after keeping what the VM has written."""
        Copy(self.name, name).release()


class StoredVolume(Volume):
    """A volume in the store."""

    pool: StoredPool

    def __init__(self, pool: StoredPool, name: str, snapshot: str | None, read_only: bool) -> None:
        """Read nothing yet."""
        super().__init__(pool, name)
        self.snapshot, self.read_only = snapshot, read_only
        self._data: bytearray | None = None
        self._unsaved, self._lock = False, RLock()

    def entry(self) -> Entry:
        """Return its record."""
        with table.opened(self.pool.name) as volumes:
            return volumes.entry(self.name)

    def _content(self) -> bytearray:
        with self._lock:
            if self._data is None:
                with table.opened(self.pool.name) as volumes:
                    self._data = bytearray(volumes.data(self.name, volumes.entry(self.name), self.snapshot))
            return self._data

    def _check_writable(self) -> None:
        if self.read_only:
            raise ResourceError(f"{self.path} is open only for reading.")

    def _change(self, edit: Callable[[Table, Entry], object]) -> None:
        def both(volumes: Table) -> None:
            edit(volumes, entry := volumes.entry(self.name))
            volumes.put(self.name, entry)

        self._check_writable()
        table.change(self.pool.name, both)

    def _replace(self, volumes: Table, entry: Entry, data: bytes) -> None:
        # What a lost node still has must not come back over it.
        entry.size, entry.holders = len(data), []
        volumes.put_data(self.name, entry, data)

    def size(self) -> int:
        """Return its bytes."""
        return len(self._content())

    def grow(self, size: int) -> None:
        """Make it at least this large."""
        self.pool.check_size(self.name, size)
        with self._lock:
            if (lacking := size - self.size()) > 0:
                self._check_writable()
                self._content().extend(bytes(lacking))
                self._unsaved = True
        self.flush()

    def read(self, at: int, length: int) -> bytes:
        """Return a part."""
        return bytes(self._content()[at : at + length])

    def write(self, at: int, data: bytes) -> None:
        """Write a part."""
        self._check_writable()
        with self._lock:
            if at + len(data) > self.size():
                raise ResourceError(f"{self.path}: a write would go beyond its end; grow it first.")
            self._content()[at : at + len(data)] = data
            self._unsaved = True

    def flush(self) -> None:
        """Put all that was written into the store."""
        with self._lock:
            if self._unsaved:
                self._change(lambda volumes, entry: self._replace(volumes, entry, bytes(self._content())))
                self._unsaved = False

    def extents(self) -> Iterable[tuple[int, int]]:
        """Return all up to the last byte that isn't zero."""
        return [(0, length)] if (length := len(self._content().rstrip(b"\0"))) else []

    def users(self) -> list[str]:
        """Describe a VM of this node that writes to it."""
        return self.pool.users(self.name)

    def is_used_by_others(self) -> bool:
        """Whether a node may write its copy back."""
        return bool(self.entry().holders)

    def notes(self) -> dict[str, str]:
        """Return all notes."""
        return self.entry().notes

    def set_note(self, key: str, text: str) -> None:
        """Write a note."""
        self._change(lambda _volumes, entry: entry.notes.update({key: text}))

    def remove_note(self, key: str) -> None:
        """Remove a note."""
        self._change(lambda _volumes, entry: entry.notes.pop(key, None))

    def snapshots(self) -> dict[str, int]:
        """Return the ID of each snapshot by name."""
        return {name: one["id"] for name, one in self.entry().snapshots.items()}

    def take_snapshot(self, name: str) -> None:
        """Keep a second record of the data."""

        def take(volumes: Table, entry: Entry) -> None:
            if name in entry.snapshots:
                raise ResourceError(f"{self.path} already has a snapshot {name}; choose another name.")
            number = max((one["id"] for one in entry.snapshots.values()), default=0) + 1
            entry.snapshots[name] = {"id": number, "size": entry.size}
            volumes.put_data(self.name, entry, volumes.data(self.name, entry), name)

        self.flush()
        self._change(take)

    def remove_snapshot(self, name: str) -> None:
        """Remove a snapshot."""
        self._check_writable()
        table.change(self.pool.name, partial(drop_snapshot, self.name, name))

    def roll_back(self, name: str) -> None:
        """Give it the data of a snapshot."""
        self.pool.refuse_used(self.name)
        with self._lock:
            self._change(lambda volumes, entry: self._replace(volumes, entry, volumes.data(self.name, entry, name)))
            self._data, self._unsaved = None, False
