# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What Ceph knows: its health and usage, and the cluster's own records of VMs and backups."""

from __future__ import annotations

import threading
import time
from collections.abc import Iterable
from contextlib import suppress
from typing import Any

from ...base.basics import ADMIN, CONF, external_settings
from ...base.resource import ResourceError
from ...engines.ceph.connection import SERVED, Cluster, CommandError
from ...engines.store.ceph import CephConnection
from .records import Records
from .watcher import Watcher, pause

# Seconds; Ceph answers within that time, or not at all.
PATIENCE = 5
# Seconds between questions about OSDs and pools, if nothing happens.
SELDOM = 30


def connect() -> Cluster:
    """Return a connection that never waits for long."""
    return Cluster({"conf": CONF, "client": ADMIN, "timeout": PATIENCE})


def osd_metadata(osds: Iterable[int]) -> dict[int, Any]:
    """Return what OSDs have told the monitors about themselves at their last start, as far as those answer."""
    found = {}
    with suppress(ResourceError), connect() as cluster:
        for osd in osds:
            with suppress(CommandError):
                found[osd] = cluster.command({"prefix": "osd metadata", "id": osd})
    return found


def ceph(watcher: Watcher, bell: threading.Event) -> None:
    """Report the state of the storage."""
    records = Records(watcher)
    while True:
        if watcher.ceph:
            with suppress(ResourceError), connect() as cluster:
                records.forget()
                Connection(watcher, bell, cluster).watch(records)
        if watcher.ceph:
            watcher.say(ceph=None)
        pause(bell, 2 if watcher.ceph else 3600)


class Connection:
    """A connection to Ceph."""

    def __init__(self, watcher: Watcher, bell: threading.Event, cluster: Cluster) -> None:
        self.watcher, self.bell, self.cluster = watcher, bell, cluster
        self.pools: list[str] = []  # with RBD images

    def ask(self, prefix: str, *, manager: bool = False, **more: str) -> Any:
        """Return the answer to a command that we can do without; None if Ceph refuses it, or is too slow."""
        with suppress(CommandError):
            return self.cluster.command({"prefix": prefix, **more}, manager=manager)
        return None

    def watch(self, records: Records) -> None:
        """Ask every second while somebody watches, and report changes at once. Raise ResourceError if Ceph fails."""
        told, looked, known = 0.0, 0.0, None
        while self.watcher.cluster:
            news = {"status": self.cluster.command({"prefix": "status"})}
            state = [news["status"][key] for key in ("health", "quorum", "osdmap")]
            now, changed = time.monotonic(), state != known
            if changed or now > looked + SELDOM:
                looked = now
                news |= self.details()
            if changed or now > told + self.watcher.every:
                told, known = now, state
                self.watcher.say(ceph=news)
            for pool in self.pools:
                with CephConnection(self.cluster).store(pool) as store:
                    records.look(pool, store)
            pause(self.bell, self.watcher.pace)

    def details(self) -> dict[str, Any]:
        """Return OSDs, pools and their usage. Without a manager, there is nothing new about the OSDs."""
        # site.yml may have added a pool of an external cluster.
        self.cluster.external = external_settings()
        pools = self.cluster.pool_details()
        found = {"pools": pools, "usage": self.ask("df")}
        if self.cluster.external:
            self.pools = self.cluster.pool_names()
            return found
        names = [one["pool_name"] for one in pools if "rbd" in one["application_metadata"]]
        self.pools = [name for name in names if not name.startswith(SERVED)]
        return found | {
            "monitors": self.ask("mon dump"),
            "osds": self.ask("osd df", manager=True, output_method="tree"),
        }
