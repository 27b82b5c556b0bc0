"""The store in Ceph: where its records are, and what becomes of Ceph's errors."""

from __future__ import annotations

import errno
import json

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import basics
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.ceph import CephStore
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.interface import (
    NO_REVISION,
    Outdated,
    StoreSilent,
    Taken,
)
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.opener import open_store

from tests.unit.ceph import Ceph, Ioctx, rados


class Failing:
    """A pool whose every call fails."""

    def __init__(self, error):
        self.error = error

    def __getattr__(self, _name):
        def fail(*_arguments):
            raise self.error

        return fail


def test_a_table_is_the_omap_of_an_object():
    store = CephStore(pool := Ioctx())
    assert (store.entries("cairn.t"), store.get("cairn.t", ["a"]), store.revision("cairn.t")) == ({}, {}, NO_REVISION)
    store.put("cairn.t", {"a": "1", "ab": "2", "b": "3"})
    store.write("cairn.t", {"c": {"d": 4}}, ["b"])
    assert pool.objects == {"cairn.t": {"a": b"1", "ab": b"2", "c": b'{"d": 4}'}}
    assert store.entries("cairn.t", "a") == {"a": "1", "ab": "2"}
    assert store.read("cairn.t", ["c", "z"]) == {"c": {"d": 4}}


@pytest.mark.parametrize(
    "call",
    [
        lambda store: store.get("t", ["a"]),
        lambda store: store.entries("t"),
        lambda store: store.revision("t"),
        lambda store: store.put("t", {"a": "1"}),
        lambda store: store.put("t", {"a": "1"}, if_revision=3),
        lambda store: store.drop("t"),
        lambda store: store.read_blob("t"),
        lambda store: store.write_blob("t", b""),
        lambda store: store.attribute("t", "a", "1"),
        lambda store: store.lock("t").__enter__(),
        lambda store: store.forget_locks(["t"]),
    ],
)
def test_silence_is_never_taken_for_an_answer(call):
    with pytest.raises(StoreSilent, match="ceph status"):
        call(CephStore(Failing(rados.TimedOut("timed out", errno.ETIMEDOUT))))


@pytest.mark.parametrize(("revision", "number"), [(3, errno.ERANGE), (3, errno.ENOENT), (NO_REVISION, errno.EEXIST)])
def test_a_write_to_another_revision_is_refused(revision, number):
    with pytest.raises(Outdated):
        CephStore(Failing(rados.OSError("refused", number))).put("t", {"a": "1"}, if_revision=revision)


def test_a_lock_that_another_has_is_taken():
    with pytest.raises(Taken), CephStore(Failing(rados.ObjectBusy("busy"))).lock("backup/web1"):
        pytest.fail("two have the lock")


def test_an_error_under_a_lock_is_not_the_stores():
    with pytest.raises(rados.TimedOut), CephStore(Ioctx()).lock("backup/web1"):
        raise rados.TimedOut("of a disk")


def test_a_thread_has_one_connection_to_its_home(monkeypatch, tmp_path):
    ceph = Ceph(monkeypatch)
    monkeypatch.setattr(basics, "SETTINGS", tmp_path / "ha.json")
    monkeypatch.setattr(basics, "CONF", str(tmp_path / "ceph.conf"))
    basics.SETTINGS.write_text(json.dumps({"pool": "vms"}))
    with open_store() as store:
        assert store is None, "this machine is in no cluster"
    (tmp_path / "ceph.conf").touch()
    with open_store() as store, open_store() as inner:
        assert inner is store
        store.put("t", {"a": "1"})
    assert ceph.pools["vms"].objects == {"t": {"a": b"1"}}
    ceph.pools.clear()
    with pytest.raises(StoreSilent, match="no pool"), open_store():
        pytest.fail("there is no home")
