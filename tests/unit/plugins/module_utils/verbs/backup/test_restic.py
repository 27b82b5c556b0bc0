"""How restic is called, and what its errors mean."""

from __future__ import annotations

import json
from contextlib import nullcontext

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup import restic
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.settings import Settings


@pytest.mark.parametrize(
    ("words", "reason"),
    [
        ("Fatal: wrong password or no key found", "its password is not backup_password"),
        (
            "Fatal: unable to open config file: Stat: stat /b/config: no such file\nIs there a repository at ...?",
            restic.MISSING,
        ),
        ("Fatal: repository does not exist: unable to open config file", restic.MISSING),
        ("unable to create lock in backend: repository is already locked by PID 7 on node1", restic.LOCKED),
        ("Save(<data/1>) failed: server response unexpected: 507 Insufficient Storage (507)", "it is full"),
        ("write /srv/data/1: no space left on device", "it is full"),
        ('Get "http://10.0.0.9:8000/config": dial tcp 10.0.0.9:8000: connect: connection refused', "it is unreachable"),
        ("mount.nfs: Connection timed out", "it is unreachable"),
        ("something new", ""),
        ("Fatal: unable to open config file: something new\nIs there a repository at the following location?", ""),
        ("Fatal: unable to open config file: stat /srv/certificates/config: no such file or directory", restic.MISSING),
        ("Fatal: unable to open config file: Lstat: file does not exist", restic.MISSING),
        ("Fatal: unable to open config file: stat /b/config: permission denied", "it refuses access"),
        ("unable to open config file: Stat: The Access Key Id you provided does not exist", "it refuses access"),
        ("unable to create lock in backend: open /b/locks/1: read-only file system", "it refuses access"),
        ("unable to create lock in backend: dial tcp 10.0.0.9:8000: connection refused", "it is unreachable"),
        ("pack 7a401 contains 1 errors: [unexpected EOF]\nFatal: repository contains errors", restic.DAMAGED),
    ],
)
def test_errors_are_explained(words: str, reason: str) -> None:
    assert restic.explain(words) == reason


@pytest.mark.parametrize(
    ("repository", "end"),
    [
        ("sftp:backup@nas:/srv/cairn", " -p 22 backup@nas -s sftp"),
        ("sftp://backup@nas:2222//srv/cairn", " -p 2222 backup@nas -s sftp"),
    ],
)
def test_ssh_gets_user_host_and_port(repository: str, end: str) -> None:
    assert restic.ssh_command(repository).endswith(end)


def test_rest_credentials_work_with_restic_0_14() -> None:
    login = {"RESTIC_REST_USERNAME": "lab", "RESTIC_REST_PASSWORD": "a/b"}
    assert restic.with_login("rest:https://nas:8000/lab/", login) == "rest:https://lab:a%2Fb@nas:8000/lab/"
    assert restic.with_login("s3:https://nas/lab", login) == "s3:https://nas/lab"


def test_a_backup_from_a_clock_that_was_ahead_is_not_the_newest(monkeypatch: pytest.MonkeyPatch) -> None:
    times = {"before": (0, "2026-12-01"), "ahead": (7, "2031-01-01"), "newest": (8, "2026-12-02")}
    found = [{"short_id": key, "time": time, "tags": ["vm", f"number={at}"]} for key, (at, time) in times.items()]
    one = object.__new__(restic.Restic)
    monkeypatch.setattr(one, "run", lambda *_words: json.dumps(found[::-1]))
    assert [point["id"] for point in one.points("web1")] == list(times)


@pytest.mark.parametrize(("processed", "good"), [(12, True), (11, False)])
def test_a_snapshot_with_missing_files_is_no_backup(processed: int, good: bool) -> None:
    summary = {"total_files_processed": processed, "data_added": 5}
    tags = ["vm", "snapshot=backup-1", "files=12", "size=4096"]
    point = restic.to_point({"short_id": "ab", "time": "2026-12-10T22:00:00Z", "tags": tags, "summary": summary})
    assert (point is not None) is good


@pytest.mark.parametrize("tag", ["number=x", "files=", "size=-1"])
def test_a_forged_snapshot_does_not_hide_the_others(tag: str) -> None:
    assert restic.to_point({"short_id": "ab", "time": "2026-12-10T22:00:00Z", "tags": ["vm", tag]}) is None


@pytest.mark.parametrize(
    ("makers", "owner", "refused"),
    [
        ([], None, False),
        ([None], "own", False),
        (["a", "own"], "a", False),
        (["lost"], "lost", False),
        (["own", "a"], "own", True),
        ([], "a", True),
        ([None], "a", True),
    ],
)
def test_a_cluster_adds_nothing_to_the_backups_of_another_one(
    makers: list[str | None], owner: str | None, refused: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    one = restic.Restic(Settings("vms", [], "/srv", "secret", {}, False, "", 0, {}, replaces="lost"))
    monkeypatch.setattr(one, "points", lambda *_of_the_cluster: [{"cluster": owner}])
    with pytest.raises(ResourceError, match="backup_replaces: a") if refused else nullcontext():
        one.refuse_foreign("own", [{"cluster": maker} for maker in makers])
