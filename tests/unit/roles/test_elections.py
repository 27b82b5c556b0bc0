"""When cairn-guard has Ceph's monitors elect, and when it gives them more time."""

from __future__ import annotations

import importlib
import json
import os
import socket
import threading
from collections import deque
from pathlib import Path
from types import ModuleType
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import membership


def serve(path: Path, answers: dict[str, Any]) -> list[str]:
    """Serve a monitor's admin socket during the test; return a list that collects the requests."""
    asked: list[str] = []
    server = socket.create_server(str(path), family=socket.AF_UNIX)

    def answer() -> None:
        while True:
            with server.accept()[0] as client:
                request = json.loads(client.recv(1024).rstrip(b"\0"))
                command = request["prefix"]
                asked.append(" ".join([command, request.get("var", ""), *request.get("val", ())]).strip())
                data = json.dumps(answers.get(command, "")).encode()
                client.sendall(len(data).to_bytes(4, "big") + data)

    threading.Thread(target=answer, daemon=True).start()
    return asked


COROSYNC = """
totem { token: 1000 }
nodelist {
    node {
        nodeid: 2
        ring0_addr: 10.10.0.2
        ring1_addr: 192.0.2.12
    }
    node {
        nodeid: 4
        ring0_addr: 10.10.0.4
    }
}
"""


@pytest.fixture
def elections(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> ModuleType:
    """The program, with its files in a temporary folder."""
    found = importlib.import_module("ansible_collections.cairn.hci.plugins.module_utils.programs.agent.elections")
    (tmp_path / "corosync.conf").write_text(COROSYNC)
    monkeypatch.setattr(membership, "COROSYNC", tmp_path / "corosync.conf")
    monkeypatch.setattr(found, "ADMIN_SOCKETS", tmp_path)
    monkeypatch.setattr(found, "SINCE", tmp_path / "patient")
    return found


@pytest.mark.parametrize(
    ("quorum", "lost", "asked"),
    [
        ([0, 1, 2], 2, ["mon_status", "quorum enter"]),
        ([0, 2], 2, ["mon_status"]),
        # An election is already running, and another call would delay it.
        ([], 2, ["mon_status"]),
        # A node without a monitor.
        ([0, 1, 2], 4, ["mon_status"]),
    ],
)
def test_the_monitors_elect_when_one_of_them_is_lost(
    elections: ModuleType, tmp_path: Path, quorum: list[int], lost: int, asked: list[str]
) -> None:
    mons = [{"rank": rank, "public_addr": f"10.10.0.{rank + 1}:6789/0"} for rank in range(3)]
    found = serve(tmp_path / "ceph-mon.node1.asok", {"mon_status": {"quorum": quorum, "monmap": {"mons": mons}}})
    elections.elect_without({lost})
    assert found == asked


@pytest.mark.parametrize(
    ("state", "quorum", "elects"), [("peon", [0, 1], True), ("electing", [], True), ("peon", [0], False)]
)
def test_a_patient_monitor_elects_as_fast_as_the_others_when_a_node_is_lost(
    elections: ModuleType, tmp_path: Path, state: str, quorum: list[int], elects: bool
) -> None:
    status = {"state": state, "quorum": quorum, "monmap": {"mons": [{"rank": 1, "public_addr": "10.10.0.2:6789/0"}]}}
    found = serve(tmp_path / "ceph-mon.node1.asok", {"mon_status": status})
    elections.SINCE.touch()
    elections.elect_without({2})
    assert found[1:] == ["config unset mon_election_timeout", "quorum enter"] * elects


def test_a_monitor_that_does_not_answer_is_no_error(
    elections: ModuleType, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    elections.elect_without({2})
    socket.create_server(str(tmp_path / "ceph-mon.dead.asok"), family=socket.AF_UNIX).close()
    elections.elect_without({2})
    assert "the monitors will hold the election themselves" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("seen", "endless"),
    [
        pytest.param([31, 33, 35, 37, 39], True, id="no election ends"),
        pytest.param([0, 67, 67, 69, 0, 0, 71, 73, 0, 0, 75, 77, 0, 79, 81], True, id="no quorum lasts"),
        pytest.param([0] * 14 + [7], False, id="a node is lost"),
        pytest.param([7] * 15, False, id="cut off in an election"),
        pytest.param([7, 0, 0, 9, 0, 0, 11, 0, 0, 13, 0, 0, 15, 0, 17], False, id="monitors restart one by one"),
    ],
)
def test_which_elections_are_endless(elections: ModuleType, seen: list[int], endless: bool) -> None:
    assert elections.endless(seen) is endless


def test_a_slow_monitor_gets_more_time_for_a_while(elections: ModuleType, tmp_path: Path) -> None:
    path, status, seen = tmp_path / "ceph-mon.node1.asok", dict[str, Any](), deque[int](maxlen=elections.LOOKS)
    counted, counter = dict[str, int](), {"num_elections": 1}
    asked = serve(path, {"mon_status": status, "perf dump": {"mon": counter}})

    def changes(state: str, *epochs: int) -> list[str]:
        asked.clear()
        for epoch in epochs:
            status.update(state=state, election_epoch=epoch)
            counter["num_elections"] = epoch
            elections.look(path, seen, counted)
        return [one for one in asked if one not in {"mon_status", "perf dump"}]

    assert changes("electing", 1, 3, 5, 7) == []
    assert "config set mon_election_timeout 10" in changes("electing", 9)
    assert changes("peon", 10, 10) == []
    assert "config set mon_election_timeout 10" in changes("electing", 11, 13), "it was slow before"
    assert changes("peon", 14, 14) == []
    os.utime(elections.SINCE, (0, 0))
    assert changes("peon", 10, 10) == [f"config unset {name}" for name in elections.PATIENT]


def test_a_calm_monitor_is_asked_nothing_that_it_audits(elections: ModuleType, tmp_path: Path) -> None:
    path, counter, seen, counted = tmp_path / "ceph-mon.node1.asok", {}, deque(), {}
    asked = serve(path, {"mon_status": {"state": "peon"}, "perf dump": {"mon": counter}})
    for count in (4, 4, 4, 5, 5):
        counter["num_elections"] = count
        elections.look(path, seen, counted)
    assert asked.count("mon_status") == 2
