# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How volumes are written in the store: one table, so that a volume's record and its data change together.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import base64
import hashlib
import json
import random
import time
import zlib
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import asdict, dataclass, field
from typing import TypedDict

from ....base.formats import understood, versioned
from ....base.resource import NotInstalled, ResourceError
from ....base.units import human
from ...store.interface import Outdated, Store, StoreSilent
from ...store.opener import open_store
from ..pool import PoolSilent, VolumeMissing

TABLE = "cairn.volumes"
# Before the name of a volume; before its ID, or that and the ID of a snapshot.
RECORD, DATA = "volume/", "data/"
# etcd takes 1.5 MiB in one request.
LARGEST_RECORD = 1000 * 1024
# For which a change is tried again while others change the table.
CONTENTION_SECONDS = 30


class Snapshot(TypedDict):
    """A newer one has a higher ID."""

    id: int
    size: int


@dataclass
class Entry:
    """The record of a volume."""

    id: str
    size: int
    digest: str
    notes: dict[str, str] = field(default_factory=dict)
    snapshots: dict[str, Snapshot] = field(default_factory=dict)
    # The nodes that may write their copies back, the newest last; see copies.py.
    holders: list[str] = field(default_factory=list)

    def data_key(self, snapshot: str | None = None) -> str:
        """Return where the data of the volume is, or that of a snapshot."""
        return DATA + self.id + ("" if snapshot is None else f"@{self.snapshots[snapshot]['id']}")


def digest_of(data: bytes) -> str:
    """Return what tells contents apart. Growth doesn't change it."""
    return hashlib.sha256(data.rstrip(b"\0")).hexdigest()


class Table:
    """The volumes of a pool. Reads go to the store; `put` and `remove` only collect what `change` then writes."""

    def __init__(self, pool: str, store: Store) -> None:
        """Use an open store."""
        self.pool, self.store = pool, store
        self.written: dict[str, str] = {}
        self.removed: list[str] = []

    def _parse(self, name: str, text: str) -> Entry:
        record = understood("volume", json.loads(text), f"{self.pool}/{name}")
        return Entry(**{key: value for key, value in record.items() if key in Entry.__dataclass_fields__})

    def entries(self) -> dict[str, Entry]:
        """Return all volumes by name."""
        texts = {key.removeprefix(RECORD): text for key, text in self.store.entries(TABLE, RECORD).items()}
        return {name: self._parse(name, text) for name, text in texts.items()}

    def entry(self, name: str) -> Entry:
        """Return one volume. Raise VolumeMissing."""
        if (text := self.store.get(TABLE, [RECORD + name]).get(RECORD + name)) is None:
            raise VolumeMissing(f"{self.pool}/{name}: there is no such volume.")
        return self._parse(name, text)

    def check_free(self, name: str) -> None:
        """Raise ResourceError if a name is taken."""
        if self.store.get(TABLE, [RECORD + name]):
            raise ResourceError(f"{self.pool}/{name} already exists; choose another name, or remove it.")

    def data(self, name: str, entry: Entry, snapshot: str | None = None) -> bytes:
        """Return all bytes of a volume, or of its snapshot."""
        if snapshot is not None and snapshot not in entry.snapshots:
            raise ResourceError(f"{self.pool}/{name} has no snapshot {snapshot}.")
        key, size = entry.data_key(snapshot), entry.size if snapshot is None else entry.snapshots[snapshot]["size"]
        if (text := self.store.get(TABLE, [key]).get(key)) is None:
            raise VolumeMissing(f"{self.pool}/{name} has just been removed.")
        return zlib.decompress(base64.b64decode(text)).ljust(size, b"\0")

    def put(self, name: str, entry: Entry) -> None:
        """Write the record of a volume."""
        self.written[RECORD + name] = json.dumps(versioned("volume", asdict(entry)))

    def put_data(self, name: str, entry: Entry, data: bytes, snapshot: str | None = None) -> None:
        """Write the record of a volume with all its bytes, or with those of a new snapshot."""
        text = base64.b64encode(zlib.compress(data.rstrip(b"\0"))).decode()
        if len(text) > LARGEST_RECORD:
            raise ResourceError(
                f"{self.pool}/{name} takes {human(len(text))} in the cluster's store, which allows "
                f"{human(LARGEST_RECORD)}; give the VM large files on a CD."
            )
        if snapshot is None:
            entry.digest = digest_of(data)
        self.written[entry.data_key(snapshot)] = text
        self.put(name, entry)

    def remove(self, *keys: str) -> None:
        """Remove records and data."""
        self.removed += keys


@contextmanager
def opened(pool: str) -> Iterator[Table]:
    """Open the table for reading. Raise PoolSilent."""
    try:
        with open_store() as store:
            if store is None:
                raise NotInstalled(f"This node has no store yet, and so no pool {pool}; run site.yml.")
            yield Table(pool, store)
    except StoreSilent as error:
        raise PoolSilent(f"The pool {pool} is in the cluster's store: {error}") from error


def change(pool: str, edit: Callable[[Table], None]) -> None:
    """Write at once what `edit` puts and removes. It is called again if another node has changed the table since."""
    deadline = time.monotonic() + CONTENTION_SECONDS
    with opened(pool) as reading:
        while time.monotonic() < deadline:
            table, revision = Table(pool, reading.store), reading.store.revision(TABLE)
            edit(table)
            with suppress(Outdated):
                if table.written or table.removed:
                    table.store.put(TABLE, table.written, table.removed, if_revision=revision)
                return
            time.sleep(random.uniform(0, 0.05))
    raise PoolSilent(f"Others have kept changing the pool {pool} for {CONTENTION_SECONDS} s; run this again.")
