"""A backup while restic runs."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup import save
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.restic import RepositoryFault, Restic
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.settings import Settings

STATUS = """echo '{"message_type": "status", "bytes_done": '%s'}'; sleep 0.1"""
SUMMARY = """echo '{"message_type": "summary"}'"""


def watch(script: str, monkeypatch: pytest.MonkeyPatch) -> Any:
    monkeypatch.setattr(save, "INDEX_SECONDS", 2)
    monkeypatch.setattr(save, "VIEW", ("sh", "-c", f"cat > /dev/null; {script}"))
    restic = Restic(Settings("vms", [], "/srv", "secret", {}, False, "", 0, {}))
    return save.watch(restic, {"bytes": 1}, lambda _done, _size: None)


@pytest.mark.parametrize("script", ["exec sleep 600", f"while true; do {STATUS % 1}; done"])
def test_a_backup_that_stands_still_is_ended(script: str, monkeypatch: pytest.MonkeyPatch) -> None:
    with pytest.raises(RepositoryFault, match="unreachable"):
        watch(script, monkeypatch)


def test_a_slow_backup_goes_on(monkeypatch: pytest.MonkeyPatch) -> None:
    assert watch(f"for done in $(seq 30); do {STATUS % '$done'}; done; {SUMMARY}", monkeypatch)


@pytest.mark.parametrize("script", ["kill -9 $$", "exit 247"])
def test_a_backup_that_is_killed_says_so(script: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Restic, "clear_locks", lambda _own: None)
    with pytest.raises(RepositoryFault, match="lack of memory"):
        watch(script, monkeypatch)
