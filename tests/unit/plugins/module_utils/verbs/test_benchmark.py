"""What a benchmark calls slow, and how it spares the cluster."""

from __future__ import annotations

import re
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.verbs.benchmark import probe
from ansible_collections.cairn.hci.plugins.module_utils.verbs.benchmark.network import Probes, node_pairs
from ansible_collections.cairn.hci.plugins.module_utils.verbs.benchmark.run import measure_subjects
from ansible_collections.cairn.hci.plugins.module_utils.verbs.benchmark.storage import measure_disk, unfit_reasons
from ansible_collections.cairn.hci.plugins.module_utils.verbs.benchmark.verdict import (
    Subject,
    compare_figures,
    next_normal,
    slow_findings,
)


@pytest.fixture(autouse=True)
def no_pauses(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(time, "sleep", lambda _seconds: None)


def disks(name: str, *values: float) -> list[Subject]:
    return [Subject(str(at), "ssd", {"kind": "disk", "name": at}, dict, {name: one}) for at, one in enumerate(values)]


@pytest.mark.parametrize(
    ("nodes", "slow", "known", "causes"),
    [
        ("abc", "none", False, []),
        ("abc", "b.|.b", False, ["The storage link of b (eno2) is slow in both directions"]),
        ("abc", "b.", False, ["The storage link of b (eno2) is slow when sending"]),
        ("abcdefgh", ".b", False, ["The storage link of b (eno2) is slow when receiving"]),
        ("abc", "ac", False, ["The storage path from a to c is slow"]),
        ("ab", "ab", False, ["The storage path from a to b is slow"]),
        ("abc", "..", True, ["The whole storage network is slow"]),
    ],
)
def test_the_cause_of_slow_paths(nodes: str, slow: str, known: bool, causes: list[str]) -> None:
    paths = list(Probes({node: {"storage": {"interface": "eno2"}} for node in nodes}, "").subjects())
    for path in paths:
        path.improve({"rate": 1e8 if re.fullmatch(slow, path.about["from"] + path.about["to"]) else 1e9})
    normal = {path.key: {"rate": [1e9]} for path in paths if known}
    assert [one.partition(":")[0] for one in slow_findings(list(compare_figures(paths, normal, 2)))] == causes


@pytest.mark.parametrize(
    ("name", "values", "slow"),
    [
        ("write", (100, 60, 40, 100), [2]),
        ("write", (100, 100, 900), []),
        ("write", (40, 100), [0]),
        ("latency", (0.001, 0.009, 0.001), [1]),
        ("latency", (0.0001, 0.0009, 0.0001), []),
    ],
)
def test_disks_among_their_peers(name: str, values: tuple[float, ...], slow: list[int]) -> None:
    assert [one["name"] for one in compare_figures(disks(name, *values), {}, 2) if one["slow"]] == slow


def test_a_creeping_decline_shows() -> None:
    known: dict[str, Any] = {}
    for rate in range(100, 40, -1):
        (result,) = compare_figures(disks("write", rate), {"0": known}, 2)
        known = next_normal(known, result, accept=False)
        assert result["slow"] == (rate < 49)


@pytest.mark.parametrize(("accept", "rate", "slow"), [(False, 30, True), (True, 30, False), (True, 10, True)])
def test_an_accepted_disk_must_only_keep_its_speed(accept: bool, rate: int, slow: bool) -> None:
    known = next_normal({}, next(compare_figures(disks("write", 30, 100, 100), {}, 2)), accept=accept)
    assert next(compare_figures(disks("write", rate, 100, 100), {"0": known}, 2))["slow"] == slow


def test_a_busy_moment_is_no_finding() -> None:
    subjects, rates = disks("write", 1, 100, 100), iter((10, 20, 90))
    subjects[0].measure = lambda: {"write": next(rates)}
    measure_subjects(subjects, {}, 2, str)
    assert slow_findings(list(compare_figures(subjects, {}, 2))) == []


def test_it_stops_when_ceph_gets_ill_and_keeps_its_figures() -> None:
    subjects = [Subject(key, "ssd", {}, lambda: {"write": 1}) for key in "ab"]
    assert measure_subjects(subjects, {}, 2, ["1 osds down", ""].pop) == "1 osds down"
    assert [one.figures for one in subjects] == [{"write": 1}, {}]


@pytest.mark.parametrize("rate", [5e6, 1e8, 3e9])
def test_a_disk_is_busy_for_a_moment_only(rate: float) -> None:
    def write(size: int) -> float:
        assert size / rate < 0.4
        return size / rate

    assert measure_disk(write)["write"] == pytest.approx(rate)


@pytest.mark.parametrize(
    ("check", "storage", "stops"),
    [("SLOW_OPS", True, False), ("PG_DEGRADED", True, True), ("PG_DEGRADED", False, False), ("MON_DOWN", False, True)],
)
def test_what_stops_it(check: str, storage: bool, stops: bool) -> None:
    status = {"health": {"checks": {check: {"summary": {"message": "why"}}}}}
    assert bool(unfit_reasons(status, storage=storage)) == stops


def test_the_number_of_paths_grows_with_that_of_the_nodes() -> None:
    assert [len(node_pairs(map(str, range(nodes)))) for nodes in (1, 2, 3, 5, 100)] == [0, 2, 6, 20, 400]


def test_probes_measure_refuse_strangers_and_end(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(probe, "UNUSED", 10)
    with probe.listen_on("127.0.0.1") as one, probe.listen_on("127.0.0.1") as two, ThreadPoolExecutor() as threads:
        running = [threads.submit(probe.obey, {"lan": listener}, "token") for listener in (one, two)]
        ports = {"a": one.getsockname()[1], "b": two.getsockname()[1], "c": 1}
        endpoints = {node: {"lan": {"address": "127.0.0.1", "port": port}} for node, port in ports.items()}
        with probe.dial(endpoints["a"]["lan"], "guess") as stranger:
            assert stranger.recv(1) == b""
        with closing(Probes(endpoints, "token")) as probes:
            probes.open()
            with pytest.raises(ResourceError, match="c doesn't answer on TCP port 1"):
                probes.measure("lan", "a", "c")
            assert probes.measure("lan", "a", "b")["rate"] > 1000
        for thread in running:
            thread.result(10)


def test_a_link_is_named_by_its_cards(tmp_path: Path) -> None:
    for name in ("lan", "eno1/device", "eno2/device", "vnet0"):
        (tmp_path / name).mkdir(parents=True)
    for name, speed in {"eno1": "100", "eno2": "-1", "vnet0": "10"}.items():
        (tmp_path / name / "speed").write_text(speed)
        (tmp_path / f"lan/lower_{name}").symlink_to(tmp_path / name)
    assert list(probe.port_speeds(tmp_path / "lan")) == ["eno1 at 100 Mbit/s"]
