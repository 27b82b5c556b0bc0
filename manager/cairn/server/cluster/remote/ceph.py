"""What Ceph knows: its health and usage, and the cluster's own records of VMs and backups."""

from __future__ import annotations

import importlib
import json
import threading
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

from .watcher import Watcher, pause

# Ceph answers within 5 s, or not at all.
PATIENCE = dict.fromkeys(("client_mount_timeout", "rados_mon_op_timeout", "rados_osd_op_timeout"), "5")
# Objects in the VMs' pool: their definitions, and what is known about their backups.
RECORDS = {"registry": "cairn.vms", "backups": "cairn.backups"}
PAGE = 1000
# Seconds between questions about OSDs and pools, if nothing happens.
SELDOM = 30
EXTERNAL = Path("/etc/ceph/ceph.external.json")


def external() -> dict[str, Any]:
    """Return how the node uses an external Ceph cluster; empty if the cluster is its own."""
    return json.loads(EXTERNAL.read_bytes()) if EXTERNAL.exists() else {}


def not_served(names: list[str]) -> list[str]:
    """Return the pools without those of services_clients, who could forge records and disks there."""
    return [name for name in names if not name.startswith("served.")]


def our_pools(cluster: Any) -> list[str]:
    """Return the names of the pools; of an external cluster, only ours."""
    return list(external().get("pools") or not_served(cluster.list_pools()))


def connect(rados: Any) -> Any:
    """Return a connection that never waits for long."""
    return rados.Rados(name=external().get("nodes", "client.admin"), conffile="/etc/ceph/ceph.conf", conf=PATIENCE)


def ceph(watcher: Watcher, bell: threading.Event) -> None:
    """Report the state of the storage."""
    rados = importlib.import_module("rados")
    while True:
        if watcher.cluster:
            with suppress(rados.Error), connect(rados) as cluster:
                Connection(watcher, bell, rados, cluster).watch()
        if watcher.cluster:
            watcher.say(ceph=None)
        pause(bell, 2 if watcher.cluster else 3600)


class Connection:
    """A connection to Ceph."""

    def __init__(self, watcher: Watcher, bell: threading.Event, rados: Any, cluster: Any) -> None:
        self.watcher, self.bell, self.rados, self.cluster = watcher, bell, rados, cluster
        self.pools: list[str] = []  # with RBD images
        self.versions: dict[tuple[str, str], int] = {}
        self.texts: dict[tuple[str, str], dict[str, str]] = {}

    def ask(self, prefix: str, *, manager: bool = False, **more: str) -> Any:
        """Return the answer to a command; None if Ceph refuses it."""
        send = self.cluster.mgr_command if manager else self.cluster.mon_command
        number, output, _text = send(json.dumps({"prefix": prefix, "format": "json", **more}), b"")
        return json.loads(output) if number == 0 else None

    def watch(self) -> None:
        """Ask every second while somebody watches, and report changes at once."""
        told, looked, known = 0.0, 0.0, None
        while self.watcher.cluster:
            news = {"status": self.ask("status")}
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
        pools = self.ask("osd pool ls", detail="detail")
        if ours := external().get("pools"):
            self.pools = ours
            return {"pools": [one for one in pools if one["pool_name"] in ours], "usage": self.ask("df")}
        self.pools = not_served([one["pool_name"] for one in pools if "rbd" in one["application_metadata"]])
        found = {"pools": pools, "usage": self.ask("df"), "monitors": self.ask("mon dump")}
        with suppress(self.rados.Error):
            found["osds"] = self.ask("osd df", manager=True, output_method="tree")
        return found

    def read(self, pool: str, kind: str) -> None:
        """Report the entries of a record that have changed; null for one that is gone."""
        with self.cluster.open_ioctx(pool) as context:
            try:
                context.stat(RECORDS[kind])
            except self.rados.ObjectNotFound:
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
        texts: dict[str, str] = {}
        after, full = "", True
        while full:
            with self.rados.ReadOpCtx() as operation:
                found, _status = context.get_omap_vals(operation, after, "", PAGE)
                context.operate_read_op(operation, name)
                page = dict(found)
            # In the registry, names with a slash are other things than definitions, maybe large ones.
            texts |= {
                key: value.decode() for key, value in page.items() if name != RECORDS["registry"] or "/" not in key
            }
            after, full = max(page, default=""), len(page) == PAGE
        return texts
