# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the store of a cluster without Ceph knows: its members, the records of VMs and backups, and its volumes."""

from __future__ import annotations

import threading
import time
from contextlib import suppress

from ...base.resource import ResourceError
from ...engines.pools.names import TRASHED
from ...engines.pools.stored import table
from ...engines.pools.stored.pool import StoredPool
from ...engines.store import etcd_report
from ...engines.store.interface import Store
from ...engines.store.opener import home_pool, open_store
from .records import Records
from .watcher import Watcher, pause

# Between two questions to all members, each of which takes a new connection.
MEMBERS_SECONDS = 5


def members(watcher: Watcher, bell: threading.Event) -> None:
    """Report who is in quorum. A lost member makes that slow, so the records have a thread of their own."""
    while True:
        if is_ours := watcher.etcd:
            found = etcd_report.report()
            watcher.say(etcd={"members": found["members"], "quorum": found["quorum"], "alarms": found["alarms"]})
        pause(bell, max(watcher.every, MEMBERS_SECONDS) if is_ours else 3600)


def contents(watcher: Watcher, bell: threading.Event) -> None:
    """Report what changes in the store. While that is silent, the last news stay true."""
    reader = Reader(watcher)
    while True:
        if watcher.etcd:
            with suppress(ResourceError), open_store() as store:
                while store and watcher.cluster:
                    reader.look(store)
                    pause(bell, watcher.pace)
            time.sleep(2)
        else:
            # Another node speaks meanwhile.
            reader.forget()
            pause(bell, 3600)


class Reader:
    """Reads the records, and the stored volumes when the revision of their table has changed."""

    def __init__(self, watcher: Watcher) -> None:
        self.watcher, self.records = watcher, Records(watcher, ("registry", "backups"))
        self.revision: int | None = None

    def forget(self) -> None:
        """Report everything at the next look."""
        self.records.forget()
        self.revision = None

    def look(self, store: Store) -> None:
        """Report all that has changed since the last look. etcd has only one home."""
        self.records.look("", store)
        if (revision := store.revision(table.TABLE)) != self.revision:
            self.tell_volumes()
            self.revision = revision

    def tell_volumes(self) -> None:
        """Report the stored volumes and their trash, as for a pool in Ceph."""
        pool = StoredPool(home_pool())
        entries = {f"{pool.name}/{name}": one for name, one in pool.entries().items() if TRASHED not in name}
        self.watcher.say(
            disks=sorted(entries),
            details={path: {"id": one.id, "size": one.size, "parent": ""} for path, one in entries.items()},
            trash=[{**one, "parent": ""} for one in pool.bin.entries()],
        )
        if entries:
            self.watcher.say(images={path: [one.size, one.size] for path, one in entries.items()})
