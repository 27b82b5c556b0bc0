"""The store of claims and stamps in memory, with a clock that only runs while the code under test sleeps."""

from __future__ import annotations

from collections import Counter
from contextlib import nullcontext
from dataclasses import asdict
from types import SimpleNamespace

from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations import claiming, claims
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.ceph import CephStore
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.interface import Outdated

from .ceph import Ioctx


class MemoryStore(CephStore):
    """It also counts revisions."""

    def __init__(self):
        super().__init__(Ioctx())
        self.writes = Counter()

    def revision(self, table):
        return self.writes[table]

    def put(self, table, records, remove=(), *, if_revision=None):
        if if_revision not in (None, self.writes[table]):
            raise Outdated(table)
        self.writes[table] += 1
        super().put(table, records, remove)


class Cluster:
    """`meanwhile` is called whenever this process sleeps."""

    def __init__(self, monkeypatch):
        self.store, self.now, self.alive = CephStore(Ioctx()), 1000.0, {}
        self.meanwhile = lambda: None
        clock = SimpleNamespace(time=lambda: self.now, monotonic=lambda: self.now, sleep=self.sleep)
        monkeypatch.setattr(claims, "time", clock)
        for module in (claims, claiming):
            monkeypatch.setattr(module, "open_store", lambda *_seconds: nullcontext(self.store))

    def sleep(self, seconds):
        self.now += seconds
        for name, entry in self.alive.items():
            self.store.write(claims.TABLE, {name: entry | {"renewed": self.now}})
        self.meanwhile()

    def other(self, name, vms, *, alive=True, **fields):
        """Let a process on another node have VMs."""
        entry = asdict(claims.Entry(name, vms, "", "node9", hash(name), self.now - 1, self.now)) | fields
        self.store.write(claims.TABLE, {name: entry})
        if alive:
            self.alive[name] = entry

    def end(self, name):
        self.alive.pop(name, None)
        self.store.write(claims.TABLE, {}, [name])

    def claimed(self):
        return [one.vms for one in claims.read_entries(self.store)]
