"""The server from which Ceph fetches the disks of an import."""

from __future__ import annotations

import gzip
import json
import shutil
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError, converge
from ansible_collections.cairn.hci.plugins.module_utils.engines.image import serve
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.ceph import pool as ceph_pool
from ansible_collections.cairn.hci.plugins.module_utils.verbs.imports import arrival

from ...engines.pools.fake import Pools

DISK = {"name": "web9.disk0", "pool": "vms", "path": "/srv/old.vmdk", "offset": 0, "length": 9}


class Images(arrival.ArrivingImages):
    """Images of a cluster in which `there` is the only one."""

    there: dict[str, Any] | None = None

    def look(self, _item: dict[str, Any]) -> dict[str, Any] | None:
        """Describe it."""
        return self.there


@pytest.mark.parametrize(
    ("there", "key", "needed"),
    [
        (None, "old", False),
        ({"copied": True}, "old", False),
        ({"copied": False}, "old", True),
        # The host of the old machine has been restarted.
        ({"copied": False}, "new", False),
    ],
)
def test_a_server_that_an_interrupted_import_has_left_is_not_used(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, there: dict[str, Any] | None, key: str, needed: bool
) -> None:
    monkeypatch.setattr(arrival, "unit_state", lambda _name: {"enabled": True, "running": True})
    images = Images({"conf": "", "client": "", "timeout": 1, "machine": "web9"})
    images.folder, images.there = tmp_path, there
    images.wanted = [DISK | {"copied": True, "key": key}]
    (tmp_path / "keys.psk").write_text("cairn:old\n")
    (tmp_path / serve.READY).write_text("{}")
    (tmp_path / serve.SETTINGS).write_text(json.dumps({"disks": {"web9.disk0": DISK}}))
    assert images.is_needed() is needed


def test_a_disk_that_can_not_be_unpacked_leaves_nothing_behind(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(arrival, "stop_unit", lambda _name: None)
    monkeypatch.setattr(arrival, "run", lambda *_words: "")
    monkeypatch.setattr(shutil, "disk_usage", lambda _path: SimpleNamespace(total=2**40, free=2**40))
    (tmp_path / "a.gz").write_bytes(content := gzip.compress(b"123456789"))
    images = Images({"conf": "", "client": "", "timeout": 1, "machine": "web9"})
    images.folder, images.file = tmp_path / "web9", tmp_path / "unit"
    images.folder.mkdir()
    pieces = [{"path": str(tmp_path / "a.gz"), "offset": 0, "length": len(content)}]
    images.wanted = [DISK | {"format": "raw", "pieces": pieces}]
    images.unpack()
    assert serve.unpacked_file(images.folder, "web9.disk0").read_bytes() == b"123456789"
    images.wanted[0]["length"] = 10
    with pytest.raises(ResourceError, match="has 9 bytes instead of 10"):
        images.unpack()
    assert not images.folder.exists()


@pytest.mark.parametrize(("there", "asked"), [(None, {("vms", 7)}), ({"copied": False, "source": ""}, set())])
def test_check_mode_asks_for_room_for_all_new_disks_of_a_pool(monkeypatch, there, asked):
    found = set()
    monkeypatch.setattr(ceph_pool, "refuse_overfill", lambda _cluster, pool, need, _what: found.add((pool, need)))
    monkeypatch.setattr(Images, "open", lambda self: setattr(self, "storage", Pools(vms={}).storage))
    images = Images({"conf": "", "client": "", "timeout": 1, "machine": "web9"})
    images.there = there
    converge(images, [DISK | {"name": f"d{data}", "data": data, "copied": False} for data in (3, 4, None)], True)
    assert found == asked
    # A running machine has more data each time, but is the same source.
    assert "data" not in images.sources()["d3"]
