"""Locks delay the removal of old backups and new backups; none of that is damage."""

from __future__ import annotations

import io
import signal
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from datetime import UTC, datetime, timedelta
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.backups import backup_faults, is_damaged
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.ceph import CephStore
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.interface import Taken
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup import night, records, request, restic, upkeep
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.job import VmBackup
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.schedule import upkeep_due
from ansible_collections.cairn.hci.plugins.module_utils.verbs.restore.repository import Repository, pass_on

from tests.unit.store import Cluster

from .nights import Site


def locks(site: Site) -> list[str]:
    return [file.name for file in site.repository.glob("locks/*") if "tmp" not in file.name]


@contextmanager
def lock_holder(site: Site) -> Iterator[subprocess.Popen[str]]:
    """Run a restic that holds a shared lock, as the mount of a restore does."""
    with site.restic.popen("backup", "-v", "--stdin", stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
        try:
            assert process.stdout
            # It has locked the repository by then.
            assert any("index" in line for line in process.stdout)
            yield process
        finally:
            restic.interrupt(process)


@pytest.mark.parametrize("rounds", [0, 3])
def test_a_backup_waits_for_a_migration_even_beyond_the_window(site: Site, monkeypatch, rounds: int) -> None:
    cluster, seen = Cluster(monkeypatch), []
    cluster.other("a", {"web1": "migration"})

    def meanwhile(_seconds: float = 0) -> None:
        seen.append(request.line_of("web1", request.state_of(site.record("web1"), waiting=True)))
        assert not site.record("web1").get("failures")
        cluster.end("a")

    site.patch(night, "BUSY_ROUNDS", rounds)
    site.patch(night, "time", SimpleNamespace(sleep=meanwhile, monotonic=time.monotonic))
    site.patch(night, "upkeep_due", lambda *_records: False)
    assert site.run(1) == 0
    if not rounds:
        meanwhile()
        assert site.run(2, 12) == 0
    assert seen == ["web1: waits for the migration of web1 (on node9)"]
    assert (site.times(), "waits" in site.record("web1")) == (["01T22" if rounds else "02T12"], False)


def test_a_restore_only_postpones_the_removal(site: Site) -> None:
    site.declare(backup="daily", keep={"daily": 1})
    site.run(1)
    with lock_holder(site):
        assert site.run(2) == 0
        assert site.times() == ["01T22", "02T22"]
        assert (site.record()["share"], site.record()["problem"]) == (2, "")
        there = {records.REPOSITORY: site.record()}
        assert not list(backup_faults(there, site.now + timedelta(days=1)))
        [late] = backup_faults(there, site.now + timedelta(days=3))
        assert (late.kind, "because a restore" in late.text) == ("upkeep", True)
    assert site.run(3, 11) == 0
    assert "check" not in {words[0] for words in site.runs}
    assert (site.times(), site.record()["postponed"]) == (["02T22"], "")


def test_the_lock_of_a_killed_restic_postpones_nothing(site: Site) -> None:
    with lock_holder(site) as process:
        process.kill()
    assert locks(site)
    site.run(1)
    assert (site.record()["postponed"], locks(site)) == ("", [])


@pytest.mark.parametrize("hangs", [False, True])
def test_a_mount_that_ends_leaves_no_lock(site: Site, hangs: bool) -> None:
    repository = Repository(site.restic)
    with lock_holder(site) as repository.process:
        if hangs:
            site.patch(restic, "GRACE", 0.1)
            repository.process.send_signal(signal.SIGSTOP)
        repository.folder = site.folder / "mount"
        repository.close()
        assert locks(site) == []


def test_the_end_of_a_mount_is_no_news(capsys):
    pass_on(io.StringIO("Load(<data/1f>) failed\n  signal interrupt received, cleaning up\nunable to umount\n"))
    assert capsys.readouterr().err == "Load(<data/1f>) failed\n"


def test_what_somebody_removes_during_the_check_is_no_damage(site: Site) -> None:
    site.run(1)
    run = restic.Restic.run

    def disturbed(own: restic.Restic, *words: str, **options: Any) -> str:
        if words[0] == "check":
            run(own, "forget", own.points("web1")[0]["id"])
            raise own.fault("error: snapshot not found\nFatal: repository contains errors")
        return run(own, *words, **options)

    site.patch(restic.Restic, "run", disturbed)
    assert site.run(2) == 0
    assert not is_damaged(site.record())
    assert site.record()["postponed"]
    assert "prune" not in {words[0] for words in site.runs}


def test_known_damage_outlives_a_postponement(site: Site) -> None:
    old = {"tried": "2026-02-01T22:05:00+00:00", "problem": "Fatal: repository contains errors"}
    records.write_backup(site.store, records.REPOSITORY, old)

    def locked(*_arguments: Any) -> None:
        raise restic.RepositoryFault("/srv", restic.LOCKED)

    site.patch(upkeep, "look_after", locked)
    site.run(1)
    assert is_damaged(site.record())


def test_damage_that_1_0_0_has_found_ends_with_the_check_not_with_the_prune(site: Site) -> None:
    record = {"problem": "Fatal: repository contains errors"}
    site.patch(restic.Restic, "run", lambda *_words, **_options: "")
    upkeep.check(site.restic, record)
    assert not is_damaged(record)


@pytest.mark.parametrize(("ours", "problem"), [(True, ""), (False, f"the repository can't be used: {restic.LOCKED}")])
def test_a_backup_waits_as_long_as_another_node_prunes(site: Site, ours: bool, problem: str) -> None:
    refusals = iter(range(500))

    def back_up(job: VmBackup, *_arguments: Any, **_options: Any) -> list[Any]:
        job.identify("web1", requested=True)
        if next(refusals, None) is not None:
            raise restic.RepositoryFault("/srv", restic.LOCKED)
        return []

    def lock(_store: Any, name: str) -> Any:
        if ours and name == "backup//repository":
            raise Taken(name)
        return nullcontext()

    site.patch(VmBackup, "run", back_up)
    site.patch(restic.Restic, "run", lambda *_words, **_options: "")
    site.patch(CephStore, "lock", lock)
    site.patch(night, "LOCK_SECONDS", 0)
    site.run(1, 12, request=True)
    assert site.record("web1")["problem"] == problem


@pytest.mark.parametrize(
    ("check", "began", "expected"),
    [
        # A backup of the night has taken until nine.
        ({"at": "2026-03-01T01:00Z"}, "2026-03-01T22:30Z", True),
        ({}, "2026-03-02T05:59Z", True),
        ({"at": "2026-03-02T07:00Z"}, "2026-03-01T22:30Z", False),
        # Only a requested one, or none in this night.
        ({}, "2026-03-02T08:00Z", False),
        ({}, "2026-02-28T22:30Z", False),
        ({"postponed": "in use"}, "2026-03-02T08:00Z", True),
        ({"problem": "damaged", "tried": "2026-03-02T05:00Z"}, "2026-03-01T22:30Z", False),
        ({"problem": "damaged", "tried": "2026-03-01T05:00Z"}, "2026-03-01T22:30Z", True),
    ],
)
def test_the_check_follows_backups_that_outlast_the_window(check: dict[str, str], began: str, expected: bool) -> None:
    assert upkeep_due(check, [{}, {"at": began}], "22:00-06:00", datetime(2026, 3, 2, 9, tzinfo=UTC)) is expected
