"""The lock of a run lasts exactly as long as the run."""

from __future__ import annotations

import fcntl
import signal
import subprocess
import time
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait
from ansible_collections.cairn.hci.plugins.module_utils.engines.node import lock
from ansible_collections.cairn.hci.plugins.plugin_utils.runs import run_lock


def execute(command: str) -> int:
    """Run a command on the node, which is this machine."""
    return subprocess.run(["sh", "-c", command], capture_output=True, check=False).returncode


def take_over(file: Path) -> None:
    """Take the lock as another run does. Without flock, the holder may see an empty file, and take it back."""
    with file.open() as held:
        fcntl.flock(held, fcntl.LOCK_EX)
        file.write_text('{"id": "another"}')


@pytest.fixture
def file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A node's lock that is renewed all the time."""
    path = tmp_path / "lock"
    monkeypatch.setattr(lock, "FILE", path)
    monkeypatch.setattr(lock, "RENEW_SECONDS", 0.1)
    return path


def test_the_lock_of_a_killed_run_is_released(file: Path) -> None:
    with subprocess.Popen(["sleep", "60"]) as main:
        run = run_lock.describe_run({"awx_user_name": "alice"}) | {"process": main.pid}
        assert lock.take_lock(run) is None
        taken = file.stat().st_mtime_ns
        run_lock.keep_lock(execute, run)
        assert wait(lambda: file.stat().st_mtime_ns > taken, 10, pause=0.05)
        assert "alice" in file.read_text()
        main.kill()
        # Nobody has waited for it yet, as in a container without init.
        assert wait(lambda: file.read_text() == "", 10, pause=0.05)


def test_a_run_ends_when_another_one_has_taken_over(file: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(lock, "LEASE_SECONDS", 0.2)
    with subprocess.Popen(["sleep", "60"]) as main:
        run = run_lock.describe_run({}) | {"process": main.pid}
        run_lock.keep_lock(execute, run)
        assert wait(lambda: file.exists() and run["id"] in file.read_text(), 10, pause=0.05)
        take_over(file)
        assert main.wait(10) == -signal.SIGTERM


def test_something_is_done_when_a_run_is_killed(tmp_path: Path) -> None:
    with subprocess.Popen(["sleep", "60"]) as main:
        meanwhile = f"touch {tmp_path}/begun; while echo; do sleep 0.1; done"
        run_lock.keep_running(execute, {"process": main.pid}, meanwhile, f"touch {tmp_path}/ended")
        assert wait((tmp_path / "begun").exists, 10, pause=0.05)
        assert not (tmp_path / "ended").exists()
        main.kill()
        assert wait((tmp_path / "ended").exists, 10, pause=0.05)


def test_a_connection_that_is_still_being_made_ends_with_the_run(tmp_path: Path) -> None:
    """Like Ansible's plugin for SSH, this leaves its child running when it is interrupted."""
    held = tmp_path / "held"

    def connect(command: str) -> int:
        return subprocess.Popen(["sh", "-c", command]).wait()

    with subprocess.Popen(["sleep", "60"]) as main:
        meanwhile = f"exec 9> {held}; flock 9; touch {tmp_path}/begun; exec sleep 60"
        run_lock.keep_running(connect, {"process": main.pid}, meanwhile, f"flock {held} touch {tmp_path}/ended")
        assert wait((tmp_path / "begun").exists, 10, pause=0.05)
        main.kill()
        assert wait((tmp_path / "ended").exists, 20, pause=0.05)


def test_a_run_goes_on_while_another_one_tries_to_start(file: Path) -> None:
    with subprocess.Popen(["sleep", "60"]) as main:
        run = run_lock.describe_run({}) | {"process": main.pid}
        run_lock.keep_lock(execute, run)
        assert wait(lambda: file.exists() and run["id"] in file.read_text(), 10, pause=0.05)
        take_over(file)
        time.sleep(1)
        assert main.poll() is None
        main.kill()
    assert file.read_text() == '{"id": "another"}'


def test_the_message_names_the_other_run() -> None:
    run = {"id": "x", "user": "alice", "host": "laptop", "process": 42, "playbook": "playbooks/site.yml", "since": 0.0}
    sentence = run_lock.refuse(run)
    assert "playbooks/site.yml, started by alice on laptop (process 42) at 19" in sentence
    assert "cluster_lock=false" in sentence


def test_nobody_is_advised_to_ignore_a_task_of_the_manager() -> None:
    sentence = run_lock.refuse(run_lock.describe_run({"awx_user_name": "alice", "_manager_is_here": True}))
    assert "started by alice" in sentence
    assert "cairn runs cancel" in sentence
    assert "cluster_lock" not in sentence
