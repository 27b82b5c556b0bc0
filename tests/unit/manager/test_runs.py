"""Runs with real playbooks on this machine: what people see of them, also after the server was restarted or killed."""

from __future__ import annotations

import asyncio
import fcntl
import json
import os
import signal
import subprocess
import time
from collections.abc import Callable, Iterator
from datetime import UTC, datetime
from pathlib import Path
from typing import Any, TextIO, cast

import pytest
import yaml
from cairn.errors import Conflict, Refused
from cairn.models import UNDER_WAY, Problem, Run, RunState, Step
from cairn.server.runs import Catalogue, Runs
from cairn.server.runs.callbacks.cairn_run import CallbackModule
from cairn.server.runs.folder import Folder, Progress
from cairn.server.runs.steps import Recorder
from cairn.server.settings import Settings

from tests.unit.programs import LOCAL, ROOT

from .conftest import OPS1

QUESTIONS = [{"name": name, "title": name, "type": kind} for name, kind in [("text", "text"), ("key", "secret")]]
PLAYBOOKS: dict[str, list[dict[str, Any]]] = {
    "work": [
        {"name": "Unchanged", "ansible.builtin.set_fact": {"x": 1}},
        {"name": "Write a file", "ansible.builtin.copy": {"content": "{{ text }}", "dest": "{{ inventory_dir }}/file"}},
        {"name": "Use a key", "ansible.builtin.command": "echo {{ key }}", "no_log": True, "changed_when": True},
        {"name": "Show a table", "ansible.builtin.debug": {"msg": ["VM    NODE", "web1  node1"]}},
        {"name": "Say who", "ansible.builtin.debug": {"msg": "by {{ awx_user_name }}"}},
    ],
    "page": [
        {"name": "Page", "ansible.builtin.copy": {"content": "<h1>", "dest": "{{ lookup('env', 'CAIRN_PAGE') }}"}}
    ],
    "refuse": [
        {
            "name": "Check",
            "ansible.builtin.assert": {
                "that": False,
                "fail_msg": "web1: vm_memory: too much.\nweb2: bad.\nNothing was changed.",
            },
        }
    ],
    "fail": [
        {"name": "Change", "ansible.builtin.command": "true"},
        {"name": "Break", "ansible.builtin.command": "sh -c 'echo the disk is gone >&2; exit 1'"},
    ],
    "wait": [
        {"name": "First", "ansible.builtin.command": "flock {{ inventory_dir }}/gate true"},
        {"name": "Second", "ansible.builtin.command": "sleep 60"},
    ],
}


class Here:
    """An inventory of this machine."""

    def __init__(self, path: Path) -> None:
        self.path = path

    def head(self) -> str:
        return "c0ffee"

    def latest(self, commit: str) -> str:
        return self.head()

    def tree(self, commit: str) -> Path:
        assert commit == "c0ffee"
        return self.path


@pytest.fixture
def runs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Runs:
    """The runs of a manager whose collection has these playbooks."""
    monkeypatch.setenv("PYTHONPATH", f"{ROOT}/manager:{tmp_path}")  # as in the service's unit
    collection = tmp_path / "ansible_collections/cairn/hci"
    (collection / "playbooks/vars").mkdir(parents=True)
    for name in ("plugins", "meta"):
        (collection / name).symlink_to(ROOT / name)
    verbs = [{"name": name, "title": name, "playbook": f"{name}.yml", "questions": QUESTIONS} for name in PLAYBOOKS]
    (collection / "playbooks/vars/verbs.yml").write_text(yaml.safe_dump({"verbs": verbs}))
    for name, tasks in PLAYBOOKS.items():
        play = {"name": name, "hosts": "nodes", "gather_facts": False, "tasks": tasks}
        (collection / f"playbooks/{name}.yml").write_text(json.dumps([play]))
    (tmp_path / "hosts").write_text(json.dumps({"nodes": {"hosts": {"node1": LOCAL}}}))
    settings = Settings(home=tmp_path, collections=tmp_path)
    return Runs(settings, cast(Any, Here(tmp_path)), Catalogue(settings))


@pytest.fixture
def gate(tmp_path: Path) -> Iterator[TextIO]:
    """The first step of the playbook "wait" lasts until this file is closed."""
    with (tmp_path / "gate").open("w") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        yield file


def await_run(runs: Runs, run: Run, *, until: Callable[[Run], bool] = lambda run: run.state not in UNDER_WAY) -> Run:
    """Wait for a run, as the server does."""
    for _other in range(3000):
        runs.look()
        if until(now := runs.get(run.id)):
            return now
        time.sleep(0.1)
    raise AssertionError(f"{now}\n{runs.output(run.id)}")


def test_a_run_tells_what_it_did(runs: Runs, tmp_path: Path) -> None:
    asked = runs.start("work", {"text": "{{ lookup('pipe', 'id') }}", "key": "hidden"}, OPS1, title="web1: new")
    done = await_run(runs, asked)
    assert (done.state, done.title, done.author, done.commit) == (RunState.DONE, "web1: new", "ops1", "c0ffee")
    assert [(step.title, step.state) for step in done.steps] == [
        ("Write a file", "done"),
        ("Use a key", "done"),
        ("Show a table", "done"),
        ("Say who", "done"),
    ]
    assert done.steps[3].notes == ["by ops1"]
    assert done.table == "VM    NODE\nweb1  node1"
    # An answer is a text, not a template that runs on the manager.
    assert (tmp_path / "file").read_text() == "{{ lookup('pipe', 'id') }}"
    assert not [path for path in (tmp_path / "runs").rglob("*") if path.is_file() and "hidden" in path.read_text()]
    assert "TASK [Write a file]" in runs.output(done.id)
    assert runs.list(text="WEB1", who="ops1") == [done]
    assert runs.list(who="ops2") == []


def test_a_run_keeps_its_page(runs: Runs) -> None:
    done = await_run(runs, runs.start("page", {}, OPS1))
    assert (done.page, runs.page(done.id)) == (True, "<h1>")


def test_a_check_predicts(runs: Runs, tmp_path: Path) -> None:
    done = await_run(runs, runs.start("work", {"text": "x", "key": "x"}, OPS1, check=True))
    assert done.steps[0].notes == [f"{tmp_path}/file: changed"]
    assert not (tmp_path / "file").exists()


def test_many_checks_wait_for_each_other(runs: Runs, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("cairn.server.runs.runs.MOST", 1)
    first, second = (runs.start("refuse", {}, OPS1, check=True) for _other in range(2))
    assert (first.state, second.state) == (RunState.RUNNING, RunState.QUEUED)
    assert await_run(runs, second).state == RunState.REFUSED


def test_a_refusal_is_a_problem_for_each_sentence(runs: Runs) -> None:
    done = await_run(runs, runs.start("refuse", {}, OPS1))
    assert done.state == RunState.REFUSED
    assert done.problems == [Problem(text="web1: vm_memory: too much."), Problem(text="web2: bad.")]


def test_a_record_says_what_a_problem_is_about(tmp_path: Path) -> None:
    record = {"code": "invalid", "about": "web1", "field": "vm_memory", "text": "web1: too much.", "page": ""}
    result = {"msg": "web1: too much.\nweb2: bad.", "problems": [record]}
    Folder(tmp_path).write_progress(Progress(started=datetime.now(UTC), steps=[Step(title="Change")]))
    recorder = Recorder(tmp_path)
    recorder.fail("runner_on_failed", {"res": result, "host": "node1", "task_action": "cairn.hci.vm"})
    assert [(one.about, one.field) for one in recorder.progress.problems] == [("web1", "vm_memory"), ("node1", "")]


@pytest.mark.parametrize(
    ("waits", "notes", "kept"),
    [("", [], True), ("Pacemaker.", ["web1: 99 %"], True), ("the backup of web1 (on node2)", [], False)],
)
def test_a_cancelled_task_keeps_the_step_that_had_begun(
    tmp_path: Path, waits: str, notes: list[str], kept: bool
) -> None:
    folder, step = Folder(tmp_path), Step(title="Migrate the VMs", state="now", notes=notes)
    folder.write_progress(Progress(started=datetime.now(UTC), steps=[step], waits=waits))
    folder.stop.touch()
    recorder = Recorder(tmp_path)
    recorder.progress.direct, recorder.progress.waits = True, ""
    recorder.close(1)
    assert folder.progress().state == RunState.CANCELED
    assert [(one.state, one.notes) for one in folder.progress().steps] == ([("failed", notes)] if kept else [])


def test_a_failure_is_at_its_step(runs: Runs) -> None:
    done = await_run(runs, runs.start("fail", {}, OPS1))
    assert done.state == RunState.FAILED
    assert [(step.title, step.state) for step in done.steps] == [("Change", "done"), ("Break", "failed")]
    assert "the disk is gone" in " ".join(problem.text for problem in done.problems)


def test_one_run_changes_the_cluster_at_a_time(runs: Runs, gate: TextIO) -> None:
    first, second, check = (runs.start("wait", {}, OPS1, check=check) for check in (False, False, True))
    assert [run.state for run in (first, second, check)] == [RunState.RUNNING, RunState.QUEUED, RunState.RUNNING]
    assert (second.waits, [problem.level for problem in second.problems]) == ("wait", ["warning"])
    assert runs.cancel(second.id).state == RunState.CANCELED
    step = await_run(runs, first, until=lambda run: bool(run.steps))
    assert [(step.title, step.state) for step in step.steps] == [("First", "now")]
    # The current step ends, the next one doesn't begin.
    runs.cancel(first.id)
    gate.close()
    done = await_run(runs, first)
    assert done.state == RunState.CANCELED
    assert [(step.title, step.state) for step in done.steps] == [("First", "done")]
    with pytest.raises(Conflict):
        runs.cancel(first.id)


def test_the_next_run_begins_when_the_first_has_ended(runs: Runs) -> None:
    first, second = (runs.start("refuse", {}, OPS1) for _other in range(2))
    assert (first.state, second.state) == (RunState.RUNNING, RunState.QUEUED)
    assert await_run(runs, second).state == RunState.REFUSED


def test_a_step_can_be_interrupted(runs: Runs) -> None:
    run = runs.start("wait", {}, OPS1)
    await_run(runs, run, until=lambda run: [step.title for step in run.steps] == ["First", "Second"])
    runs.cancel(run.id, now=True)
    assert await_run(runs, run).state == RunState.CANCELED


def test_a_signal_may_come_after_the_playbook_has_ended(tmp_path: Path) -> None:
    folder = Folder(tmp_path)
    with subprocess.Popen(["true"]) as playbook:
        folder.write_progress(Progress(started=datetime.now(UTC), process=playbook.pid))
    with folder.alive.open("w") as alive:
        fcntl.flock(alive, fcntl.LOCK_EX)
        assert folder.is_alive()
        folder.signal(signal.SIGTERM)
        assert folder.progress().state == RunState.RUNNING


def test_a_queued_run_needs_an_author_who_still_may(runs: Runs) -> None:
    def refuse(run: Run) -> None:
        raise Refused(f"{run.author} is not a user any more.")

    runs.authorize = refuse
    done = runs.start("work", {}, OPS1)
    assert done.state == RunState.REFUSED
    assert [problem.text for problem in done.problems] == ["ops1 is not a user any more."]


def test_a_full_disk_blocks_nobody_for_ever(runs: Runs, monkeypatch: pytest.MonkeyPatch) -> None:
    def full(*_other: Run) -> Any:
        raise OSError(28, "No space left on device")

    def look() -> Any:
        return next(looks, list)()

    async def follow() -> Run:
        async with runs:
            return await asyncio.wait_for(anext(runs.updates()), 10)

    runs.authorize = full
    refused = runs.start("work", {}, OPS1)
    assert refused.state == RunState.REFUSED
    assert "No space left" in refused.problems[0].text
    looks = iter([full, lambda: [refused]])
    monkeypatch.setattr(runs, "look", look)
    assert asyncio.run(follow()) == refused


def test_a_late_run_takes_the_latest_inventory(runs: Runs) -> None:
    run = runs.start("refuse", {}, OPS1, commit="0ld")
    assert await_run(runs, run).commit == "c0ffee"


def test_a_run_survives_the_server(runs: Runs, gate: TextIO) -> None:
    first, second = runs.start("wait", {}, OPS1), runs.start("work", {}, OPS1)
    after = Runs(runs.settings, runs.inventory, runs.catalogue)
    after.adopt()
    assert after.get(first.id).state == RunState.RUNNING
    assert after.get(second.id).state == RunState.INTERRUPTED
    assert after.start("work", {}, OPS1).state == RunState.QUEUED
    after.cancel(first.id)
    gate.close()
    assert await_run(after, first).state == RunState.CANCELED


@pytest.mark.usefixtures("gate")
def test_a_killed_run_is_interrupted(runs: Runs) -> None:
    run = runs.start("wait", {}, OPS1)
    await_run(runs, run, until=lambda run: bool(run.steps))
    processes = subprocess.run(["pgrep", "-f", run.id], capture_output=True, text=True, check=True).stdout.split()
    for process in processes:
        os.kill(int(process), signal.SIGKILL)
    done = await_run(runs, run)
    assert done.state == RunState.INTERRUPTED
    assert "Run it again" in done.problems[0].text


def test_a_prediction_does_not_wait_for_a_place_among_tasks(runs: Runs, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("cairn.server.runs.runs.MOST", 1)
    monkeypatch.setattr("cairn.server.runs.active.Active.changes", False)
    started = [runs.start("refuse", {}, OPS1, check=check) for check in (False, False, True)]
    assert [run.state for run in started] == [RunState.RUNNING, RunState.QUEUED, RunState.RUNNING]
    assert {await_run(runs, run).state for run in started} == {RunState.REFUSED}


def test_a_stop_between_two_tasks_kills_no_worker(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    signals: list[int] = []
    monkeypatch.setattr(os, "kill", lambda _process, number: signals.append(number))
    monkeypatch.setenv("CAIRN_STOP", str(tmp_path))
    with pytest.raises(KeyboardInterrupt):
        CallbackModule.v2_playbook_on_task_start(cast("Any", None), None, is_conditional=False)
    assert signals == []
