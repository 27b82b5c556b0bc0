# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which node has which logical volume of a SAN. LVM itself would let all nodes write to all of them.

A node writes a record into the store before it activates a volume, and removes it after the volume is inactive. The
lock for the group's metadata is such a record, too. No record expires, because a write may wait in multipath for any
time: it ends when its node gives it up or is fenced. On the node, locks on a file count the processes that need it.

Private to the collection.
"""

from __future__ import annotations

import fcntl
import json
import os
import time
from collections.abc import Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager, suppress
from datetime import datetime
from xml.etree.ElementTree import Element

from ....base.basics import pacemaker_status
from ....base.command import LOOK
from ....base.resource import ResourceError
from ...store.interface import Outdated, Store, StoreSilent
from ...store.opener import open_store
from ..lvm import group as lvm
from ..lvm.names import OWN, volume_name
from ..pool import VolumeBusy

METADATA = OWN + "metadata"
# A VM has so long to open a volume that was acquired for it.
START_SECONDS = 300.0
LONGEST_PAUSE_SECONDS = 2.0


def fenced_at(shown: Element) -> dict[str, float]:
    """Return when each node was last fenced, from Pacemaker's status. Pure."""
    found: dict[str, float] = {}
    for event in shown.iterfind("fence_history/fence_event[@status='success']"):
        with suppress(ValueError):
            day, _blank, rest = event.get("completed", "").partition(" ")
            when = datetime.fromisoformat(f"{day}T{rest.replace(' ', '')}").timestamp()
            if event.get("action") != "on":
                found[event.get("target", "")] = max(when, found.get(event.get("target", ""), 0))
    return found


def unfenced(holders: dict[str, float]) -> list[str]:
    """Return the nodes that have not been fenced since they wrote their records."""
    fenced = fenced_at(pacemaker_status()) if holders else {}
    return sorted(node for node, since in holders.items() if fenced.get(node, 0) <= since)


class Owners:
    """The records of one pool, as this node keeps them."""

    def __init__(self, pool: str, group: lvm.Group) -> None:
        """Touch nothing yet."""
        self.pool, self.group, self.table, self.node = pool, group, f"cairn.san.{pool}", os.uname().nodename
        # A file for each record of this node, and one for each volume that a VM has or is about to open.
        self.needed, self.acquired = (lvm.LOCKS / group.name / name for name in ("needed", "acquired"))

    def turn(self) -> AbstractContextManager[int]:
        """Keep this node's other processes from taking or giving up anything."""
        return lvm.locked(f"{self.group.name}.owners", 3 * lvm.READ_SECONDS)

    @contextmanager
    def store(self) -> Iterator[Store]:
        """Open the store."""
        with ExitStack() as stack:
            if (store := stack.enter_context(open_store())) is None:
                raise StoreSilent(f"The pool {self.pool} needs the cluster's store, but this node is in no cluster.")
            yield store

    def holders(self, store: Store, logical: str) -> dict[str, float]:
        """Return the other nodes that have a logical volume, and since when."""
        records = {key.partition("/")[2]: text for key, text in store.entries(self.table, f"{logical}/").items()}
        return {node: json.loads(text)["since"] for node, text in records.items() if node != self.node}

    def others(self, logical: str) -> list[str]:
        """Return the other nodes that may write to a logical volume."""
        with self.store() as store:
            return unfenced(self.holders(store, logical))

    def record(self, logical: str, beside: bool) -> None:
        """Write this node's record, and remove those of fenced nodes. Without `beside`, others raise VolumeBusy."""
        with self.store() as store:
            while True:
                revision, holders = store.revision(self.table), self.holders(store, logical)
                alive = list(holders) if beside else unfenced(holders)
                if alive and not beside:
                    what = f"The pool {self.pool}" if logical == METADATA else f"{self.pool}/{volume_name(logical)}"
                    raise VolumeBusy(
                        f"{what} is in use on {', '.join(alive)}; stop what uses it there, or fence that node. If you "
                        f"are certain that the node is off, run 'cairn-san forget {alive[0]}'."
                    )
                own = {f"{logical}/{self.node}": json.dumps({"since": time.time()})}
                gone = [f"{logical}/{node}" for node in holders if node not in alive]
                with suppress(Outdated):
                    return store.put(self.table, own, gone, if_revision=revision)

    def take(self, logical: str, alone: bool, beside: bool) -> int:
        """Return a locked file, for which this node keeps its record. Raise VolumeBusy."""
        with self.turn():
            handle = lvm.lock_file(self.needed / logical)
            try:
                if not lvm.try_lock(handle, fcntl.LOCK_EX if alone else fcntl.LOCK_SH):
                    raise VolumeBusy(f"{self.pool}/{volume_name(logical)} is in use on {self.node}; try again later.")
                # What is open has a record, and during a migration it is not the only one.
                if not self.group.is_open(logical):
                    self.record(logical, beside)
            except BaseException:
                os.close(handle)
                raise
            return handle

    @contextmanager
    def held(self, logical: str, *, alone: bool = False, beside: bool = False, seconds: float = 0) -> Iterator[int]:
        """Have a logical volume for this node, or `alone` for this process. Raise VolumeBusy after `seconds`.

        A command that inherits the yielded file keeps the record until it ends.
        """
        began = time.monotonic()
        while True:
            try:
                handle = self.take(logical, alone, beside)
                break
            except VolumeBusy:
                if (waited := time.monotonic() - began) >= seconds:
                    raise
                # Each attempt asks the store and Pacemaker.
                time.sleep(min(LOOK + waited / 4, LONGEST_PAUSE_SECONDS))
        try:
            yield handle
        finally:
            os.close(handle)
            self.give_up(logical)

    def keep(self, logical: str) -> None:
        """Keep a volume that this process holds, for a VM."""
        self.acquired.mkdir(parents=True, exist_ok=True)
        (self.acquired / logical).touch()

    def drop(self, logical: str) -> None:
        """Keep a volume no longer than its processes need it."""
        (self.acquired / logical).unlink(missing_ok=True)

    def is_awaited(self, logical: str) -> bool:
        """Whether a VM may be about to open a volume."""
        with suppress(FileNotFoundError):
            return time.time() - (self.acquired / logical).stat().st_mtime < START_SECONDS
        return False

    def give_up(self, logical: str) -> None:
        """Deactivate a volume and remove its record, unless this node needs it. :meth:`sweep` repeats what fails."""
        with suppress(ResourceError), self.turn(), open(lvm.lock_file(self.needed / logical), "rb") as file:
            if lvm.try_lock(file.fileno()) and not self.is_awaited(logical) and self.group.deactivate(logical):
                self.drop(logical)
                (self.needed / logical).unlink()
                with self.store() as store:
                    store.put(self.table, {}, [f"{logical}/{self.node}"])

    def records_of(self, store: Store, node: str) -> list[str]:
        """Return the logical volumes that a node has."""
        return [key.partition("/")[0] for key in store.entries(self.table) if key.partition("/")[2] == node]

    def sweep(self) -> None:
        """Give up what a killed process, an ended VM or the last boot has left."""
        with self.store() as store:
            for logical in self.records_of(store, self.node):
                self.give_up(logical)

    def forget(self, node: str) -> list[str]:
        """Remove the records of a node that is off, and return what it had."""
        with self.store() as store:
            if found := self.records_of(store, node):
                store.put(self.table, {}, [f"{logical}/{node}" for logical in found])
            return found
