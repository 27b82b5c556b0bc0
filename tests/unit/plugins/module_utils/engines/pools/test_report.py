"""What a node tells preflight about its pools."""

from __future__ import annotations

import json

from ansible_collections.cairn.hci.plugins.module_utils.cluster.state import pools
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools import storage


def test_a_silent_pool_has_an_error_and_hides_no_other(tmp_path, monkeypatch):
    monkeypatch.setattr(storage, "SETTINGS", tmp_path / "pools.json")
    assert pools.report() == {}
    (tmp_path / "near").mkdir()
    settings = {name: {"kind": "directory", "folder": str(tmp_path / name)} for name in ("gone", "near")}
    storage.SETTINGS.write_text(json.dumps(settings | {"other": {"kind": "local", "elsewhere": True}}))
    storage.Storage()["near"].create("web1.disk0", 4096)
    found = pools.report()
    assert list(found) == ["gone", "near"]
    assert (found["near"]["volumes"], found["near"]["error"]) == ({"web1.disk0": 4096}, None)
    assert 0 < found["near"]["free"] <= found["near"]["size"]
    assert found["gone"]["volumes"] is None
    assert "gone" in found["gone"]["error"]


def test_an_old_copy_that_is_deleted_during_the_report_is_left_out(tmp_path, monkeypatch):
    pool = storage.KINDS["directory"]("near", {"kind": "directory", "folder": str(tmp_path)})
    pool.create("web1.disk0", 4096)
    monkeypatch.setattr(pools, "stale_volumes", lambda: pool.remove("web1.disk0") or set())
    assert pools.contents(pool)["volumes"] == {}
