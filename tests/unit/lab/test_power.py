"""The commands of a node's BMC."""

from __future__ import annotations

import json
import time
from pathlib import Path

import power
import pytest


@pytest.fixture
def node(tmp_path: Path) -> Path:
    """The directory of a node, with plain files instead of a cgroup."""
    (tmp_path / "cgroup").mkdir()
    (tmp_path / "node.json").write_text(json.dumps({"cgroup": str(tmp_path / "cgroup")}))
    return tmp_path


def run_processes(node: Path, alive: bool) -> None:
    """Set whether the node has living processes."""
    (node / "cgroup/cgroup.events").write_text(f"populated {int(alive)}\nfrozen 0\n")


@pytest.mark.parametrize(("alive", "said"), [(True, "power:1\n"), (False, "power:0\n")])
def test_a_node_is_on_while_any_process_lives(
    node: Path, capsys: pytest.CaptureFixture[str], alive: bool, said: str
) -> None:
    run_processes(node, alive)
    power.chassis(node, "get", "power")
    assert capsys.readouterr().out == said


def test_off_kills_all_processes_and_does_not_wait(node: Path) -> None:
    run_processes(node, True)
    power.chassis(node, "set", "power", "0")
    assert (node / "cgroup/cgroup.kill").read_text() == "1"


def test_a_slow_bmc_switches_at_once_and_answers_late(node: Path) -> None:
    (node / power.DELAY).write_text("0.2")
    run_processes(node, True)
    begin = time.monotonic()
    power.chassis(node, "set", "power", "0")
    assert time.monotonic() - begin > 0.2
    killed = (node / "cgroup/cgroup.kill").stat().st_mtime
    assert time.time() - killed > 0.2
    run_processes(node, False)
    begin = time.monotonic()
    power.chassis(node, "set", "power", "0")
    assert time.monotonic() - begin < 0.2, "the node is off already, so the BMC answers at once"


def test_a_bmc_may_take_time_for_each_request_but_not_for_its_repetition(node: Path, monkeypatch) -> None:
    slept: list[float] = []
    monkeypatch.setattr(power.time, "sleep", slept.append)
    monkeypatch.setattr(power, "REPEAT_SECONDS", 60)
    (node / power.LATENCY).write_text("3")
    run_processes(node, True)
    for request in (("get", "power"), ("get", "power"), ("set", "power", "0")):
        power.chassis(node, *request)
    assert slept == [3, 3]


@pytest.mark.parametrize("request_", [("set", "power", "0"), ("set", "reset", "1")])
def test_what_is_off_stays_off(node: Path, request_: tuple[str, ...]) -> None:
    run_processes(node, False)
    power.chassis(node, *request_)
    assert not (node / "cgroup/cgroup.kill").exists()


def test_what_is_on_is_not_started_again(node: Path) -> None:
    run_processes(node, True)
    power.chassis(node, "set", "power", "1")
    assert not (node / "supervisor.pid").exists()
