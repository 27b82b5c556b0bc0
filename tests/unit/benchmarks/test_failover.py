"""The figures, picture and baseline of the failover benchmark."""

from __future__ import annotations

import json
from types import SimpleNamespace
from xml.etree import ElementTree

import failover
import failover_table
import pytest
from _bench import Bench
from _defaults import corosync_conf, resources
from _timeline import EVENTS, svg
from failover import add_ratios, journal, p95
from results_page import HEADLINES


def lines(*messages: tuple[float, str]) -> str:
    """Return a journal; each message has its time in seconds since the epoch."""
    entries = ({"__REALTIME_TIMESTAMP": str(int(time * 1e6)), "MESSAGE": text} for time, text in messages)
    return "\n".join(json.dumps(entry) for entry in entries)


@pytest.mark.parametrize(("count", "value"), [(20, 19.0), (10, 10.0), (1, 1.0), (100, 95.0)])
def test_p95_is_by_nearest_rank(count: int, value: float) -> None:
    assert p95([float(number) for number in range(count, 0, -1)]) == value


def test_a_figure_may_be_another_than_the_median() -> None:
    bench = Bench("x")
    floor = bench.add("theirs", [40.0, 20.0], "s", of=max)
    figure = bench.add("ours", [8.0, 4.0], "s", of=max, against=floor)
    assert (figure["value"], figure["factor"], figure["runs"]) == (8.0, 5.0, [8.0, 4.0])


def test_a_gain_is_a_figure_with_a_lower_bound() -> None:
    bench = Bench("x")
    bench.add_gain("gain", bench.add("ours", [2.0], "s"), bench.add("theirs", [9.0], "s"), least=8)
    assert (bench.figures[-1]["value"], bench.figures[-1]["target"]) == (4.5, "at least 8")


def test_the_figures_fill_the_table_of_the_readme_and_the_page_of_results(tmp_path, monkeypatch) -> None:
    def runs(*seconds):
        return [{"elsewhere": one, "stall": 2.0, "wrong": [], "commit": "abc", "events": {}} for one in seconds]

    ours = dict.fromkeys(failover.TABLE, runs(11.0, 12.0))
    baseline = {"killed": runs(30.0), "cut": runs(40.0), "power": runs(None)}
    for module in ("failover", "_bench"):
        monkeypatch.setattr(f"{module}.OUTPUT", tmp_path)
    monkeypatch.setattr("_bench.ROOT", tmp_path)
    monkeypatch.setenv("CAIRN_FIGURES", str(tmp_path / "figures"))
    failover.report({"ours": ours | {"killed": [one | {"leads": 1} for one in runs(4.0)]}, "baseline": baseline})
    figures = {one["metric"]: one for one in map(json.loads, (tmp_path / "figures").read_text().splitlines())}
    assert failover_table.section(figures).splitlines()[2:5] == [
        f"| {fault} | {cells} | 2 s ({count}) | 2 s (1 run) |"
        for fault, cells, count in zip(
            failover_table.FAULTS,
            (
                "4 s (1 run) | not measured | 30 s (1 run)",
                "12 s (2 runs) | 12 s (2 runs) | not within 60 s (1 run)",
                "12 s (2 runs) | 12 s (2 runs) | 40 s (1 run)",
            ),
            ("1 run", "2 runs", "2 runs"),
            strict=True,
        )
    ]
    assert len(failover_table.SECTION.findall(failover_table.README.read_text())) == 1
    assert {one.metric for one in HEADLINES if one.suite == "bench-failover"} <= figures.keys()
    assert [
        metric for metric, one in figures.items() if metric.endswith(failover.WITH_DEFAULTS) and one["target"]
    ] == []


def test_the_faults_take_turns_until_the_time_is_over_and_a_further_call_adds_to_them(tmp_path, monkeypatch) -> None:
    played = []
    monkeypatch.setattr(failover, "OUTPUT", tmp_path)
    monkeypatch.setattr(failover, "time", SimpleNamespace(monotonic=lambda: 50 * len(played)))
    monkeypatch.setattr(failover, "scenario", lambda _cluster, _kind, name: name)
    monkeypatch.setattr(failover, "run", lambda _cluster, name: played.append(name) or {})
    monkeypatch.setattr(failover, "in_vain", lambda _cluster: played.append("in vain") or {})
    options = SimpleNamespace(faults=["killed", "power", "cut"], runs=2, only=None)
    failover.trials(SimpleNamespace(nodes=[]), "ours", {}, options, 220)
    assert played == ["killed", "power", "cut", "killed"]
    found = json.loads((tmp_path / "failover-runs.json").read_text())
    assert failover.lacks(found, "ours", options)
    for kind in failover.TITLES:
        failover.trials(SimpleNamespace(nodes=[]), kind, found, options, 1000)
        assert not failover.lacks(found, kind, options)
    assert played[4:] == ["power", "cut", "killed", "cut", "killed", "cut", "in vain"]


def test_the_ratios_compare_the_right_runs() -> None:
    def run(seconds, leads=1, **more):
        return {"elsewhere": seconds, "stall": seconds / 2, "leads": leads} | more

    bench = Bench("failover")
    ours = {"killed": [run(4), run(5), run(6, 2)], "follower": [run(3, 0)], "crowd": [run(30, direct=15)]}
    add_ratios(bench, ours, {"killed": [run(20), run(25), run(60)]})
    assert [one["value"] for one in bench.figures] == [0.2, 0.1, 0.2, 2, 1.5]
    add_ratios(bench, {"killed": [run(4)]}, {})
    assert len(bench.figures) == 5, "nothing to compare with"


def test_the_times_of_detection_and_fencing_are_in_the_journal() -> None:
    text = lines(
        (99.0, "  [TOTEM ] A new membership (1.1) was formed. Members"),
        (101.5, "  [TOTEM ] A new membership (1.2) was formed. Members left: 1"),
        (102.0, "error: Operation 'reboot' targeting alpha by beta for x@gamma: Error occurred (Timed out)"),
        (103.0, "notice: Operation 'reboot' targeting alpha by beta for x@gamma: OK (Done)"),
        (109.0, "  [TOTEM ] A new membership (1.3) was formed. Members joined: 1"),
    )
    assert journal(text, 100.0) == {"detection": 1.5, "fence": 3.0}


def test_the_picture_has_every_event() -> None:
    times = {event: float(place) for place, event in enumerate(EVENTS)}
    root = ElementTree.fromstring(svg("a < b", {"killed": times, "cut": {}}))
    titles = [element.text for element in root.iter("{http://www.w3.org/2000/svg}title")]
    assert titles == list(EVENTS)


def test_the_baseline_has_a_fence_for_each_node_and_a_virtual_domain_for_each_guest() -> None:
    found = ElementTree.fromstring(resources({"a": {"ip": "192.0.2.1"}}, ["web", "db"]))
    assert [(part.get("id"), part.get("type"), part.get("provider")) for part in found] == [
        ("fence-a", "fence_ipmilan", None),
        ("web", "VirtualDomain", "heartbeat"),
        ("db", "VirtualDomain", "heartbeat"),
    ]


def test_the_baseline_has_corosyncs_own_timing() -> None:
    text = corosync_conf({"a": ["192.0.2.11", "10.0.0.1"], "b": ["192.0.2.12", "10.0.0.2"]})
    assert "ring1_addr: 10.0.0.2" in text
    assert "token" not in text
