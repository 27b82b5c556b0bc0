"""What a night costs, and where restic's cache and memory go, with the real restic."""

from __future__ import annotations

import json
import os
import shutil
from collections import Counter
from datetime import timedelta
from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.backups import backup_faults
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup import job, records, room, upkeep
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.restic import Restic
from ansible_collections.cairn.hci.plugins.module_utils.verbs.restore.repository import read_manifest

from .nights import CHUNKS, Site

GIB = 1 << 30


def faults(site: Site) -> list[str]:
    return [fault.text for fault in backup_faults(records.read_backups(site.store), site.now)]


def test_all_vms_share_one_list_and_one_removal(site: Site) -> None:
    keeps = {"web1": 1, "web2": 1, "web3": 1, "db1": 2}
    site.configure(vms={name: {"backup": "daily", "keep": {"daily": days}} for name, days in keeps.items()})
    assert (site.run(1), site.run(2)) == (0, 0)
    runs = Counter(words[0] for words in site.runs if words[0] != "snapshots" or "--tag" in words)
    # Lists: one for the backups, one for the owner of the repository, one for the removal.
    assert (runs["dump"], runs["snapshots"], runs["forget"]) == (0, 3, 1)
    assert [site.times(name) for name in keeps] == [["02T22"]] * 3 + [["01T22", "02T22"]]
    assert [len(site.record(name)["points"]) for name in keeps] == [1, 1, 1, 2]


@pytest.mark.parametrize("copy", ["missing", "damaged", "older"])
def test_the_repository_has_the_manifest_if_ceph_has_not(site: Site, copy: str) -> None:
    site.configure(append_only=True)
    site.run(1, 12, request=True)
    older = dict(site.ioctx.data)
    site.run(1, 13, request=True)
    site.ioctx.data = {"missing": {}, "damaged": dict.fromkeys(older, b"x"), "older": older}[copy]
    assert site.run(1, 14, request=True) == 0
    dumped = [words[1] for words in site.runs if words[0] == "dump"]
    assert dumped == [site.restic.points("web1")[-2]["id"]]
    assert read_manifest(site.disk.parent)["number"] == 3


def test_a_full_read_has_no_parent(site: Site) -> None:
    site.run(1, 12, request=True)
    site.patch(job, "full_due", lambda _name, _last: False)
    site.run(1, 13, request=True)
    site.patch(job, "full_due", lambda _name, _last: True)
    site.run(1, 14, request=True)
    assert ["parent" in one for one in site.restic.snapshots("web1")] == [False, True, False]
    assert len(site.restored()[-1] or []) == CHUNKS


@pytest.mark.parametrize(
    ("days", "last", "option"),
    [
        (30, 6, "-subset=7/30"),
        (30, 30, "-subset=1/30"),
        (90, 30, "-subset=31/90"),
        (7, 30, "-subset=3/7"),
        (0, 6, "=false"),
    ],
)
def test_the_check_reads_the_next_share_within_the_rate(site: Site, days: int, last: int, option: str) -> None:
    site.patch(upkeep, "FEW_PACKS", -1)
    site.configure(check_days=days, rate="20MiB")
    upkeep.check(site.restic, {"share": last})
    assert {f"--read-data{option}", "--limit-download=20480"} < set(site.runs[-1])


def test_a_slow_rate_gives_the_check_more_time(site: Site) -> None:
    site.configure(rate="512KiB")
    assert upkeep.patience(site.restic, 40_000) > 40_000 * upkeep.PACK / (512 << 10)


def test_python_can_wait_for_the_check_of_20_tb(site: Site) -> None:
    assert site.restic.run("version", seconds=upkeep.patience(site.restic, 1_250_000))


def test_a_check_that_is_killed_says_so_and_notes_its_memory(site: Site) -> None:
    site.patch(Restic, "command", lambda _own, verb, *_words: ["sh", "-c", "kill -9 $$" if verb == "check" else ":"])
    record: dict[str, int] = {}
    with pytest.raises(upkeep.RepositoryFault, match="lack of memory"):
        upkeep.look_after(site.restic, site.store, record)
    assert record["memory"]


def test_the_check_needs_no_second_cache_and_trusts_no_old_one(site: Site) -> None:
    site.configure(cache=str(site.folder / "elsewhere"))
    site.run(1)
    assert len([one for one in site.restic.cache.iterdir() if one.is_dir()]) == 1
    assert site.record()["cache"] > 0
    assert site.record()["memory"] > 1 << 20
    (other := site.restic.cache / "mine").write_text("stays")
    index = next((site.repository / "index").iterdir())
    assert index.name in {file.name for file in room.cached_files(site.restic.cache)}
    index.chmod(0o600)
    index.write_bytes(index.read_bytes()[::-1])
    with pytest.raises(upkeep.RepositoryFault, match="damaged"):
        upkeep.check(site.restic, {})
    assert other.exists()


def test_a_cache_that_does_not_fit_is_given_up_and_reported(site: Site) -> None:
    node, disk = os.uname().nodename, SimpleNamespace(total=100 * GIB, free=20 * GIB)
    site.patch(shutil, "disk_usage", lambda _folder: disk)
    site.run(1)
    records.write_backup(site.store, records.REPOSITORY, site.record() | {"cache": 12 * GIB})
    assert site.run(2) == 0
    assert room.cache_size(site.restic.cache) == 0
    assert faults(site) == [
        f"On {node.partition('.')[0]}, restic works without a cache, which is slow, because {site.restic.cache} has no "
        "room for 12 GiB; free some space, or set backup_cache."
    ]
    assert site.restored()[-1] == site.content()
    disk.free = 23 * GIB
    site.run(3, 12)
    assert faults(site) == []


def test_more_memory_than_is_reserved_is_reported(site: Site) -> None:
    check = {"at": records.iso_time(site.now), "due": records.iso_time(site.now + timedelta(days=9)), "memory": 3 * GIB}
    site.store.put(records.OBJECT, {records.REPOSITORY: json.dumps(check), "/node/gone": "{}"})
    site.configure(memory=GIB)
    site.run(1, 12)
    [fault] = faults(site)
    assert "restic takes 3 GiB of memory, but 1 GiB are reserved for it; set backup_memory" in fault
    site.configure(memory=2 * GIB)
    site.run(1, 13)
    assert sorted(records.read_backups(site.store)) == [records.REPOSITORY, "web1"]
