"""One run at a time: who gets the lock of a node, and who keeps it."""

from __future__ import annotations

import json
import os
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.node import lock

FIRST: dict[str, Any] = {"id": "ansible-local-1a", "user": "alice's", "since": 100.5}
SECOND: dict[str, Any] = {"id": "ansible-local-2b", "user": "bob", "since": 200.5}


@pytest.fixture(autouse=True)
def file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A lock that expires after a second."""
    path = tmp_path / "lock"
    for name, value in (("FILE", path), ("RENEW_SECONDS", 0.1), ("LEASE_SECONDS", 1.0), ("LOOK", 0.01)):
        monkeypatch.setattr(lock, name, value)
    return path


def shell(command: str) -> None:
    """Run a command as the controller does on a node."""
    subprocess.run(["sh", "-c", command], check=False, timeout=10)


@contextmanager
def connected(run: dict[str, Any]) -> Iterator[subprocess.Popen[bytes]]:
    """A run that holds its lock, until the end of the block."""
    with subprocess.Popen(["sh", "-c", lock.hold(run)], stdout=subprocess.PIPE) as process:
        assert process.stdout
        process.stdout.readline()
        yield process


def holder(file: Path) -> str | None:
    """The ID of the run that has the lock."""
    text = file.read_text()
    return json.loads(text)["id"] if text else None


def test_a_run_may_take_its_own_lock_again(file: Path) -> None:
    assert lock.take_lock(FIRST) is None
    assert lock.take_lock(FIRST) is None
    assert holder(file) == FIRST["id"]
    assert file.stat().st_mode & 0o777 == 0o600


def test_a_run_keeps_its_lock_while_it_is_connected(file: Path) -> None:
    lock.take_lock(FIRST)
    with connected(FIRST):
        time.sleep(1.5)
        found = lock.take_lock(SECOND)
    assert found is not None
    assert found["user"] == "alice's"
    assert holder(file) == FIRST["id"]


def test_nothing_is_left_on_the_node_when_the_connection_ends() -> None:
    lock.take_lock(FIRST)
    with connected(FIRST) as process:
        assert process.stdout
        process.stdout.close()
        process.wait(5)
    assert lock.take_lock(SECOND) is None


def test_the_older_of_two_runs_waits_until_the_younger_gives_up(file: Path) -> None:
    lock.take_lock(SECOND)
    with connected(SECOND), subprocess.Popen(["sh", "-c", f"sleep 0.5; {lock.release(SECOND)}"]):
        assert lock.take_lock(FIRST) is None
    assert holder(file) == FIRST["id"]


@pytest.mark.parametrize("ago", [60, -3600], ids=["long ago", "before the clock was set back"])
def test_a_dead_run_loses_its_lock(file: Path, ago: int) -> None:
    lock.take_lock(FIRST)
    os.utime(file, (time.time() - ago,) * 2)
    assert lock.take_lock(SECOND) is None
    assert holder(file) == SECOND["id"]


def test_a_rebooted_node_is_locked_again(file: Path) -> None:
    with connected(FIRST):
        assert json.loads(file.read_text()) == FIRST
        assert file.stat().st_mode & 0o777 == 0o600


def test_a_run_never_takes_the_lock_of_another_one_away(file: Path) -> None:
    lock.take_lock(SECOND)
    shell(lock.hold(FIRST))
    shell(lock.release(FIRST))
    assert holder(file) == SECOND["id"]


def test_a_released_lock_is_free(file: Path) -> None:
    lock.take_lock(FIRST)
    with connected(FIRST) as process:
        shell(lock.release(FIRST))
        process.wait(5)
    assert holder(file) is None
    assert lock.take_lock(SECOND) is None
