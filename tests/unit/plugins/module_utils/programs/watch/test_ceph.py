"""What a node tells the manager about Ceph, and about the records there."""

from __future__ import annotations

import errno
import json
from contextlib import nullcontext
from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.vms import registry
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph import connection
from ansible_collections.cairn.hci.plugins.module_utils.programs.watch import ceph, records
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup import records as backups
from ansible_collections.cairn.hci.plugins.module_utils.verbs.second_cluster import job

from tests.unit.ceph import Ioctx
from tests.unit.store import MemoryStore

POOLS = [{"pool_name": name, "application_metadata": {kind: {}}} for name, kind in (("vms", "rbd"), (".mgr", "mgr"))]
STATUS = {"health": {}, "quorum": [0], "osdmap": {}}


class Storage:
    """Ceph without a manager. Its monitors give the `answers`, and time out for other commands."""

    def __init__(self, monkeypatch):
        self.answers = {"status": STATUS, "osd pool ls": POOLS, "df": {"pools": []}, "mon dump": {"mons": []}}
        self.pools, self.said, self.monkeypatch = {"vms": Ioctx(), "more": Ioctx()}, [], monkeypatch
        self.pools["vms"].objects["cairn.vms"] = {"web1": b"<domain/>", "cpu/node1": b"<cpu/>"}
        self.external = None
        for module in (ceph, connection):
            monkeypatch.setattr(module, "external_settings", lambda *_conf: self.external)
        cluster = ceph.connect()
        cluster.rados = self
        monkeypatch.setattr(ceph, "connect", lambda: nullcontext(cluster))

    def mon_command(self, command, _data):
        found = self.answers.get(json.loads(command)["prefix"])
        return (0, json.dumps(found).encode(), "") if found else (-errno.ETIMEDOUT, b"", "")

    mgr_command = mon_command

    def open_ioctx(self, name):
        return self.pools[name]

    def watch(self, *steps):
        """Watch, with one step in each pause, and return the news."""
        left = iter(steps)
        self.monkeypatch.setattr(ceph, "pause", lambda *_other: next(left)())
        watcher = SimpleNamespace(ceph=True, cluster=True, every=30, pace=30, say=lambda **news: self.said.append(news))
        with pytest.raises(StopIteration):
            ceph.ceph(watcher, None)
        return self.said


@pytest.fixture
def storage(monkeypatch):
    return Storage(monkeypatch)


def test_only_changes_are_told(storage):
    state = {"status": STATUS, "pools": POOLS, "usage": {"pools": []}, "monitors": {"mons": []}, "osds": None}
    assert storage.watch(lambda: None) == [{"ceph": state}, {"registry": {"web1": "<domain/>"}}]


def test_monitors_without_a_quorum_are_news_and_no_failure(storage):
    storage.answers.clear()
    assert storage.watch() == [{"ceph": None}]


def test_a_vm_that_is_removed_while_ceph_is_silent_is_gone_afterwards(storage):
    def remove():
        storage.pools["vms"].objects["cairn.vms"] = {"db1": b"<domain/>"}
        storage.answers["status"] = STATUS

    said = storage.watch(lambda: storage.answers.pop("status"), remove)
    assert (said[2], said[-1]) == ({"ceph": None}, {"registry": {"web1": None, "db1": "<domain/>"}})


def test_only_our_pools_of_an_external_cluster_count_as_they_are_now(storage):
    def add_pool():
        storage.external = {"pools": ["vms", "more"]}
        storage.pools["more"].objects["cairn.backups"] = {"db1": b"{}"}
        storage.answers["status"] = STATUS | {"osdmap": {"epoch": 2}}

    storage.external = {"pools": ["vms"]}
    said = storage.watch(add_pool)
    assert said[0] == {"ceph": {"status": STATUS, "pools": POOLS[:1], "usage": {"pools": []}}}
    assert said[-1] == {"backups": {"db1": "{}"}}


def test_records_are_told_once_and_all_again_after_another_node_has_spoken():
    said, store = [], MemoryStore()
    reader = records.Records(SimpleNamespace(say=lambda **news: said.append(news)))
    for name in ("web1", "db1"):
        store.put("cairn.mirror", {name: "{}"})
        reader.look("vms", store)
        reader.look("vms", store)
    reader.forget()
    reader.look("vms", store)
    assert [list(one["mirrors"]) for one in said] == [["web1"], ["db1"], ["db1", "web1"]]


def test_the_tables_are_those_that_others_write():
    assert {
        "registry": registry.OBJECT,
        "backups": backups.OBJECT,
        "mirrors": job.STATE,
    }.items() < records.TABLES.items()


def test_the_table_of_the_vms_is_told_whole_at_first_even_if_it_is_empty():
    said, store = [], MemoryStore()
    reader = records.Records(SimpleNamespace(say=lambda **news: said.append(news)), ("ha",))
    reader.look("", store)
    store.put("cairn.ha", {"on/node1/web1": "{}"})
    reader.look("", store)
    store.put("cairn.ha", {"on/node2/web1": "{}"}, ["on/node1/web1"])
    reader.look("", store)
    assert said == [
        {"ha": {}, "whole": True},
        {"ha": {"on/node1/web1": "{}"}},
        {"ha": {"on/node1/web1": None, "on/node2/web1": "{}"}},
    ]
