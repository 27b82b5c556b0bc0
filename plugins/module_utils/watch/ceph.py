# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What Ceph knows: its health and usage, and the cluster's own records of VMs and backups."""

from __future__ import annotations

import json
import threading
import time
from collections.abc import Iterable
from contextlib import suppress
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.basics import ADMIN, ask, ceph_client, external_settings, rados
from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import SERVED, read_omap
from ansible_collections.cairn.hci.plugins.module_utils.watch.watcher import Watcher, pause

# Seconds; Ceph answers within that time, or not at all.
PATIENCE = 5
# Objects in the VMs' pool: their definitions, and what is known about their backups and mirrors.
RECORDS = {"registry": "cairn.vms", "backups": "cairn.backups", "mirrors": "cairn.mirror"}
# Seconds between questions about OSDs and pools, if nothing happens.
SELDOM = 30


def connect() -> Any:
    """Return a connection that never waits for long."""
    return ceph_client(ADMIN, PATIENCE)


def osd_metadata(osds: Iterable[int]) -> dict[int, Any]:
    """Return what OSDs have told the monitors about themselves at their last start, as far as those answer."""
    found = {}
    with suppress(ImportError), suppress(rados.Error), connect() as cluster:
        for osd in osds:
            with suppress(OSError):
                found[osd] = ask(cluster, prefix="osd metadata", id=osd)
    return found


def ceph(watcher: Watcher, bell: threading.Event) -> None:
    """Report the state of the storage."""
    while True:
        if watcher.ceph:
            with suppress(rados.Error, OSError), connect() as cluster:
                Connection(watcher, bell, cluster).watch()
        if watcher.ceph:
            watcher.say(ceph=None)
        pause(bell, 2 if watcher.ceph else 3600)


class Connection:
    """A connection to Ceph."""

    def __init__(self, watcher: Watcher, bell: threading.Event, cluster: Any) -> None:
        self.watcher, self.bell, self.cluster = watcher, bell, cluster
        self.pools: list[str] = []  # with RBD images
        self.versions: dict[tuple[str, str], int] = {}
        self.texts: dict[tuple[str, str], dict[str, str]] = {}

    def ask(self, prefix: str, *, manager: bool = False, **more: str) -> Any:
        """Return the answer to a command that we can do without; None if Ceph refuses it, or is too slow."""
        send = self.cluster.mgr_command if manager else self.cluster.mon_command
        number, output, _text = send(json.dumps({"prefix": prefix, "format": "json", **more}), b"")
        return json.loads(output) if number == 0 else None

    def watch(self) -> None:
        """Ask every second while somebody watches, and report changes at once. Raise OSError if Ceph doesn't answer."""
        told, looked, known = 0.0, 0.0, None
        while self.watcher.cluster:
            news = {"status": ask(self.cluster, prefix="status")}
            state = [news["status"][key] for key in ("health", "quorum", "osdmap")]
            now, changed = time.monotonic(), state != known
            if changed or now > looked + SELDOM:
                looked = now
                news |= self.details()
            if changed or now > told + self.watcher.every:
                told, known = now, state
                self.watcher.say(ceph=news)
            for pool in self.pools:
                for kind in RECORDS:
                    self.read(pool, kind)
            pause(self.bell, 1 if self.watcher.every < 10 else self.watcher.every)

    def details(self) -> dict[str, Any]:
        """Return OSDs, pools and their usage. Without a manager, there is nothing new about the OSDs."""
        pools = ask(self.cluster, prefix="osd pool ls", detail="detail")
        if ours := (external_settings() or {}).get("pools"):
            self.pools = ours
            return {"pools": [one for one in pools if one["pool_name"] in ours], "usage": self.ask("df")}
        names = [one["pool_name"] for one in pools if "rbd" in one["application_metadata"]]
        self.pools = [name for name in names if not name.startswith(SERVED)]
        found = {"pools": pools, "usage": self.ask("df"), "monitors": self.ask("mon dump")}
        with suppress(rados.Error):
            found["osds"] = self.ask("osd df", manager=True, output_method="tree")
        return found

    def read(self, pool: str, kind: str) -> None:
        """Report the entries of a record that have changed; null for one that is gone."""
        with self.cluster.open_ioctx(pool) as context:
            try:
                context.stat(RECORDS[kind])
            except rados.ObjectNotFound:
                return
            version = context.get_last_version()
            if self.versions.get((pool, kind)) == version:
                return
            texts, before = self.entries(context, RECORDS[kind]), self.texts.get((pool, kind), {})
        self.versions[pool, kind], self.texts[pool, kind] = version, texts
        news: dict[str, str | None] = dict.fromkeys(before.keys() - texts.keys())
        news |= {name: text for name, text in texts.items() if before.get(name) != text}
        self.watcher.say(**{kind: news})

    def entries(self, context: Any, name: str) -> dict[str, str]:
        """Return all entries of an object."""
        found = read_omap(context, name).items()
        # In the registry, names with a slash are other things than definitions, maybe large ones.
        return {key: value.decode() for key, value in found if name != RECORDS["registry"] or "/" not in key}
