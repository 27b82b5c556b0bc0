# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The store's table of all mirrored volumes. Any node may change it; each node makes its own copies follow (node.py).

One table has the volumes of all pools and the room of all nodes. So one compare-and-swap is enough to keep names and
numbers unique, and never to promise more room than both nodes of a pair have.

Private to the collection.
"""

from __future__ import annotations

import json
import random
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import asdict, dataclass, field, fields, replace
from typing import TypeVar

from ....base import formats
from ...store.interface import Outdated, Store, StoreSilent
from ...store.opener import open_store
from ..names import HELD, TRASHED, UNFINISHED
from ..pool import VolumeMissing
from . import drbd
from .rules import Record

TABLE, FORMAT = "cairn.mirrored", "mirrored_volume"
# Begin the keys: volume/NUMBER, room/POOL/NODE, pair/POOL/VM, sector/POOL/NODE and behind/POOL/NODE.
VOLUME, ROOM, PAIR = "volume/", "room/", "pair/"
SECTOR = "sector/"
BEHIND = "behind/"
# The longest pause after somebody else has written first.
RETRY_SECONDS = 0.05
# The stages of a volume. Only one that is READY has a name for others.
NEW, READY, REMOVED = "new", "ready", "removed"

T = TypeVar("T")


def vm_of(name: str) -> str:
    """Return the VM of a volume; empty for one in the trash, or of no VM."""
    return "" if TRASHED in name else name.removesuffix(UNFINISHED).removesuffix(HELD).rpartition(".")[0]


def cost(size: int) -> int:
    """Return the room that a copy takes when all of it is written."""
    return size + drbd.metadata_for(size)


@dataclass(frozen=True)
class Entry:
    """A volume."""

    number: int  # in DRBD; it is free again when no node has a copy any more
    identity: str
    pool: str
    name: str
    size: int
    reserved: int  # the size that the copies must have; more than `size` while it grows
    secret: str = field(repr=False)  # with which the two nodes recognize each other
    record: Record
    # The size of the copy on each node that may have one; 0 until the node has made a blank one.
    made: dict[str, int]
    stage: str = NEW
    notes: dict[str, str] = field(default_factory=dict)
    # The node that is to leave the pair, with the one that takes its place; and why that was refused. See moving.py.
    successor: dict[str, str] = field(default_factory=dict)
    refused: str = ""
    verified: float = 0  # when its copies were made, or last compared

    @classmethod
    def from_text(cls, text: str) -> Entry:
        """Return an entry as `to_text` has written it."""
        stored = formats.understood(FORMAT, json.loads(text), "The record of a mirrored volume")
        known = {one.name: stored[one.name] for one in fields(cls) if one.name in stored}
        return cls(**known | {"record": Record.from_json(stored["record"])})

    def to_text(self) -> str:
        """Return it for the store."""
        return json.dumps(formats.versioned(FORMAT, asdict(self) | {"record": self.record.to_json()}), sort_keys=True)

    @property
    def key(self) -> str:
        """Its key in the table."""
        return f"{VOLUME}{self.number}"

    @property
    def path(self) -> str:
        """`pool/name`."""
        return f"{self.pool}/{self.name}"

    @property
    def vm(self) -> str:
        """Its VM; empty if it has none."""
        return vm_of(self.name)

    def with_record(self, record: Record) -> Entry:
        """Return it with another record. A node that joins the pair begins with a blank copy.

        That also holds if it has an old one, because DRBD only remembers what it has written without its last peer.
        """
        joined = {node: 0 for node in record.pair if node not in self.record.pair}
        return replace(self, record=record, made=self.made | joined, successor={} if joined else self.successor)


@dataclass
class Contents:
    """All of the table. :func:`amend` writes what has changed here."""

    entries: dict[int, Entry] = field(default_factory=dict)
    # By pool and node: the bytes that all copies there may take.
    rooms: dict[tuple[str, str], int] = field(default_factory=dict)
    # The same for the size of its sectors, and for the bytes that its copies still have to fetch.
    sectors: dict[tuple[str, str], int] = field(default_factory=dict)
    behind: dict[tuple[str, str], int] = field(default_factory=dict)
    # By pool and VM: the pair for its first volume.
    assigned: dict[tuple[str, str], tuple[str, ...]] = field(default_factory=dict)

    @classmethod
    def from_texts(cls, texts: dict[str, str]) -> Contents:
        """Return the records of the table."""
        found = cls()
        for key, text in texts.items():
            kind, _slash, rest = key.partition("/")
            pool, _slash, name = rest.partition("/")
            if key.startswith(VOLUME):
                found.put(Entry.from_text(text))
            elif (figures := found.figures().get(f"{kind}/")) is not None:
                figures[pool, name] = int(text)
            elif key.startswith(PAIR):
                found.assigned[pool, name] = tuple(json.loads(text))
        return found

    def figures(self) -> dict[str, dict[tuple[str, str], int]]:
        """Return what the nodes report of their pools, by the beginning of its keys."""
        return {ROOM: self.rooms, SECTOR: self.sectors, BEHIND: self.behind}

    def to_texts(self) -> dict[str, str]:
        """Return them for the store."""
        return (
            {entry.key: entry.to_text() for entry in self.entries.values()}
            | {kind + "/".join(key): str(one) for kind, own in self.figures().items() for key, one in own.items()}
            | {f"{PAIR}{pool}/{vm}": json.dumps(pair) for (pool, vm), pair in self.assigned.items()}
        )

    def put(self, entry: Entry) -> None:
        """Add or replace a volume."""
        self.entries[entry.number] = entry

    def volumes(self, pool: str) -> dict[str, Entry]:
        """Return the volumes of a pool by name, on all nodes."""
        return {one.name: one for one in self.entries.values() if one.pool == pool and one.stage == READY}

    def find(self, pool: str, name: str) -> Entry:
        """Return a volume."""
        if (found := self.volumes(pool).get(name)) is None:
            raise VolumeMissing(f"{pool}/{name}: there is no such volume.")
        return found

    def free(self, pool: str, node: str) -> int:
        """Return the room of a node that is promised to no volume."""
        own = (one for one in self.entries.values() if node in (*one.made, *one.successor.values()))
        taken = sum(cost(one.reserved) for one in own if one.pool == pool)
        return max(0, self.rooms.get((pool, node), 0) - taken)


@contextmanager
def opened() -> Iterator[Store]:
    """Open the store. All calls inside share the connection."""
    with open_store() as store:
        if store is None:
            raise StoreSilent("A mirrored pool needs the cluster's store, but this node is in no cluster.")
        yield store


def read() -> Contents:
    """Return the table."""
    with opened() as store:
        return Contents.from_texts(store.entries(TABLE))


def _entry(store: Store, number: int) -> Entry | None:
    return next(map(Entry.from_text, store.get(TABLE, [f"{VOLUME}{number}"]).values()), None)


def reread(entry: Entry) -> Entry | None:
    """Return a volume as it is now; None if it is gone."""
    with opened() as store:
        found = _entry(store, entry.number)
    return found if found and found.identity == entry.identity else None


def _swap(attempt: Callable[[Store, int], T]) -> T:
    """Repeat a read and a write until nobody else has written between them."""
    with opened() as store:
        while True:
            try:
                return attempt(store, store.revision(TABLE))
            except Outdated:
                time.sleep(random.uniform(0, RETRY_SECONDS))


def amend(edit: Callable[[Contents], T]) -> T:
    """Let a function change the table, all at once or not at all. It may be called again; return its last result."""

    def attempt(store: Store, revision: int) -> T:
        contents = Contents.from_texts(store.entries(TABLE))
        before, result, after = contents.to_texts(), edit(contents), contents.to_texts()
        if after != before:
            store.put(TABLE, dict(after.items() - before.items()), before.keys() - after.keys(), if_revision=revision)
        return result

    return _swap(attempt)


def change(entry: Entry, edit: Callable[[Entry], Entry | None]) -> Entry:
    """Write what a function makes of one volume, even if that is the same; None writes nothing. Return the volume."""

    def attempt(store: Store, revision: int) -> Entry:
        before = _entry(store, entry.number)
        if before is None or before.identity != entry.identity or before.stage == REMOVED:
            raise VolumeMissing(f"{entry.path} has been removed.")
        if after := edit(before):
            store.put(TABLE, {after.key: after.to_text()}, if_revision=revision)
        return after or before

    return _swap(attempt)
