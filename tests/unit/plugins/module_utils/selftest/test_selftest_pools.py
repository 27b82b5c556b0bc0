"""The self-test of pools outside Ceph, on a real one in a directory."""

from __future__ import annotations

import os

from ansible_collections.cairn.hci.plugins.module_utils.pools.directory.volume import DirectoryVolume
from ansible_collections.cairn.hci.plugins.module_utils.pools.storage import Storage
from ansible_collections.cairn.hci.plugins.module_utils.selftest.pools import probe_pools

from ..pools.near import declare_near


def test_a_pool_holds_and_keeps_nothing_of_this_run_or_an_interrupted_one(tmp_path, monkeypatch):
    declare_near(tmp_path, monkeypatch)
    for name in ("web1.disk0", f"cairn-selftest-{os.uname().nodename.partition('.')[0]}"):
        Storage()["near"].create(name, 512)
    assert [one["state"] for one in probe_pools(["near"])] == ["held"]
    assert list(Storage()["near"].volumes()) == ["web1.disk0"]


def test_a_pool_that_loses_data_or_is_away_fails(tmp_path, monkeypatch):
    folder = declare_near(tmp_path, monkeypatch)
    monkeypatch.setattr(DirectoryVolume, "write", lambda *_part: None)
    assert [one["code"] for one in probe_pools(["near"])] == ["pool_corrupts"]
    folder.rmdir()
    assert [one["code"] for one in probe_pools(["near"])] == ["pool_silent"]
