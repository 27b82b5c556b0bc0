"""What a newer release has stored is refused, and never taken for missing."""

from __future__ import annotations

import json
from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.formats import UnknownFormat
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import table
from ansible_collections.cairn.hci.plugins.module_utils.cluster.sites.record import held, record_text
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.restic import Restic
from ansible_collections.cairn.hci.plugins.module_utils.verbs.restore.repository import NoBackup, open_disk
from ansible_collections.cairn.hci.plugins.module_utils.verbs.second_cluster import guard
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot import records

from tests.unit.plugins.module_utils.engines.pools.fake import Pools


def test_a_vm_stays_off_if_the_other_cluster_s_record_is_newer(monkeypatch: pytest.MonkeyPatch) -> None:
    texts = {"here": record_text("web1", "east", 1, ["web1.disk0"]), "there": '{"format": 99}'}

    def site(name: str) -> Any:
        return lambda *_settings: nullcontext(SimpleNamespace(ioctx=lambda _pool: nullcontext(name)))

    monkeypatch.setattr(guard, "load_settings", lambda: {"pool": "vms", "site": "east", "peer": "west"})
    monkeypatch.setattr(guard, "Cluster", site("here"))
    monkeypatch.setattr(guard, "other_site", site("there"))
    monkeypatch.setattr(guard, "contact", lambda: guard.ANSWERS)
    monkeypatch.setattr(guard, "read_side", lambda pool, vm: {vm: [held("web1.disk0", b"", texts[pool].encode())]})
    assert str(guard.refuse_start("web1")).startswith("west: The mirror record of web1.disk0 has format 99")
    texts["there"] = texts["here"]
    assert guard.refuse_start("web1") is None


def test_a_newer_snapshot_concerns_only_its_vm(monkeypatch: pytest.MonkeyPatch) -> None:
    pools = Pools(vms={"web1.disk0": "web1", "db1.disk0": "db1"})
    for vm in ("web1", "db1"):
        record = {"vm": vm, "disks": [f"vms/{vm}.disk0"], "id": 1} | ({"format": 99} if vm == "db1" else {})
        pools["vms"].objects[f"rbd_header.{vm}"] = {"metadata_cairn.snapshot.monday": json.dumps(record).encode()}
    monkeypatch.setattr(records, "with_disks", lambda _storage, found, space: found)
    assert [one["name"] for one in records.list_snapshots(pools.storage, ["web1"])["web1"]] == ["monday"]
    with pytest.raises(UnknownFormat, match="The snapshot monday of db1 has format 99"):
        records.list_snapshots(pools.storage, ["db1"])


def test_a_newer_backup_is_not_restored(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "manifest.json").write_text('{"format": 99}')
    with pytest.raises(NoBackup, match="has format 99"):
        open_disk(tmp_path, "disk0")
    monkeypatch.setattr(Restic, "run", lambda *_words, seconds: '{"format": 99}')
    with pytest.raises(UnknownFormat, match="The backup 621d7c33 has format 99"):
        Restic.__new__(Restic).manifest("621d7c33" * 8)


def test_a_newer_table_of_the_vms_is_not_taken_for_an_empty_one() -> None:
    with pytest.raises(UnknownFormat, match="The table of the VMs has format 99"):
        table.parse({table.CLUSTER: '{"format": 99}'})
