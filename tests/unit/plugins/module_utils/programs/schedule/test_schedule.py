"""When nodes sleep and wake, and where new VMs start, on a simulated cluster."""

from __future__ import annotations

import json
import subprocess
import sys
from datetime import datetime
from pathlib import Path
from typing import Any
from xml.etree import ElementTree as ET

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import hours
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import drain, new_vms
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.members import members_of
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import cli, sleep
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.attributes import in_standby, set_attribute
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib_cluster import SLEEP_HOURS
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.load import NodeLoad
from ansible_collections.cairn.hci.plugins.module_utils.programs.schedule import job, move, need, switch

from ...cluster.ha.conftest import ROOMS, amend, build

FIXTURES = (build,)


def at(text: str) -> datetime:
    """A moment such as `fri 22:00`."""
    return datetime.fromisoformat(f"2026-06-0{hours.DAYS.index(text[:3]) + 1}{text[3:]}").astimezone()


def members(racks: str) -> ET.Element:
    """A CIB with a node in each of these racks; one in the rack `-` is a remote node."""
    cib = ET.fromstring("<cib><configuration><nodes/></configuration></cib>")
    for number, rack in enumerate(racks, 1):
        ET.SubElement(cib[0][0], "node", uname=f"node{number}", type="remote" if rack == "-" else "member")
        set_attribute(cib, f"node{number}", "cairn-domain", rack)
    return cib


def night(cib: ET.Element, stage: str, since: str, why: str = "") -> ET.Element:
    """Put node3, which may sleep at night, into a stage."""
    set_attribute(cib, "node3", SLEEP_HOURS, json.dumps(["22:00-06:00"]))
    return sleep.with_stage(cib, "node3", stage, at(since).timestamp(), why)


@pytest.mark.parametrize(
    ("text", "now", "since"),
    [
        ("22:00-06:00", "tue 05:59", "mon 22:00"),
        ("22:00-06:00", "tue 06:00", None),
        ("Fri 22:00-06:00", "sat 03:00", "fri 22:00"),
        ("Fri 22:00-06:00", "fri 03:00", None),
        ("Wed,Sat-Mon 00:00-24:00", "sun 23:59", "sun 00:00"),
        ("Wed,Sat-Mon 00:00-24:00", "tue 00:00", None),
    ],
)
def test_hours(text: str, now: str, since: str | None) -> None:
    assert hours.open_since([text], at(now)) == (at(since).timestamp() if since else 0)


@pytest.mark.parametrize(
    ("racks", "off", "enough"),
    [("abcd", "4", False), ("abcde", "5", True), ("abcdef", "56", False), ("abc--", "45", True), ("aabbc", "5", False)],
)
def test_votes(racks: str, off: str, enough: bool) -> None:
    assert (
        any(need.too_few_votes(members_of(members(racks), ET.Element("shown")), {f"node{number}" for number in off}))
        != enough
    )


@pytest.mark.parametrize(
    ("record", "now", "due"),
    [
        (("awake", "mon 06:05"), "mon 21:59", (False, False)),
        (("awake", "mon 06:05"), "mon 22:00", (True, False)),
        (("needed", "mon 22:00"), "mon 22:10", (False, False)),
        (("needed", "mon 22:00"), "mon 22:16", (True, False)),
        (("woken", "mon 23:00"), "tue 05:00", (False, False)),
        (("woken", "mon 23:00"), "tue 06:00", (False, True)),
        (("woken", "tue 06:05"), "tue 14:00", (False, False)),
        (("woken", "mon 23:00", need.LOAD), "mon 23:01", (False, True)),
    ],
)
def test_when_sleep_and_balance_are_due(record: tuple[str, ...], now: str, due: tuple[bool, bool]) -> None:
    cib = night(members("abc"), *record)
    assert (bool(move.due_to_sleep(cib, at(now))), move.balance_is_due(cib, at(now))) == due


def test_a_halted_schedule_migrates_nothing_until_that_is_cleared(build: Any) -> None:
    cluster = build({"a": {}}, {"a": "node1"})
    move.set_property(sleep.HALTED, "a: migrate_to failed.")
    with pytest.raises(ResourceError, match="migrate_to failed") as error:
        move.migrate_batches([[{"name": "a", "to": "node2"}]])
    assert f"'crm_attribute -D -n {sleep.HALTED}'" in str(error.value)
    assert cluster.requests == {}


def test_the_nodes_need_no_ansible() -> None:
    collections = Path(__file__).resolve().parents[6] / "collections"
    subprocess.run((sys.executable, "-S", "-c", f"import {job.__name__}"), cwd=collections, check=True)


def test_the_schedule_does_not_end_a_drain() -> None:
    set_attribute(cib := members("abc"), "node3", "standby", "on")
    assert in_standby(night(cib, "awake", "mon 06:00"), "node3")


@pytest.mark.parametrize(
    ("variables", "harm"),
    [({}, None), ({"gib": 3}, "without room"), ({"apart": ["web"]}, "breaking vm_apart")],
)
def test_what_keeps_a_node_on(build: Any, variables: dict[str, Any], harm: str | None) -> None:
    cluster = build({name: dict(variables) for name in "abc"}, room=8)
    found = list(need.harm_of_leaving(cluster.view(), "node3"))
    assert harm in found[0] if harm else not found


@pytest.mark.parametrize(
    ("survive", "node", "losses"),
    [("node", "node4", []), ("domain", "node4", ["node1 and node2 and node5"]), ("domain", "node5", [])],
)
def test_a_node_stays_on_for_the_other_domain(build: Any, survive: str, node: str, losses: list[str]) -> None:
    # West has room for all VMs but those that are meant to go down with east.
    local = {name: {"gib": 4, "nodes": ["node1", "node2"]} for name in "xy"}
    vms = {name: {"gib": 3} for name in "abc"} | local
    places = {"a": "node1", "b": "node3", "c": "node3", "x": "node2", "y": "node2"}
    cluster = build(vms, places, 5, 8, racks=ROOMS | {"node5": "east"}, survive=survive)
    found = [one for one in need.harm_of_leaving(cluster.view(), node) if "node5" in one]
    assert found == [f"The loss of {lost} would leave VMs without room." for lost in losses]


@pytest.mark.parametrize(
    ("status", "reason"), [(1, "its BMC does not answer"), (2, "its BMC does not switch it on"), (0, "it is on, but")]
)
def test_why_a_node_did_not_wake_up(build: Any, monkeypatch: pytest.MonkeyPatch, status: int, reason: str) -> None:
    build({"a": {}})
    cli.amend(lambda cib: night(cib, "asleep", "mon 22:00"))
    monkeypatch.setattr(switch, "run_agent", lambda *_arguments: switch.POWER.get(status))
    monkeypatch.setattr(switch, "wait", lambda *_arguments: False)
    with pytest.raises(ResourceError, match=f"node3 did not wake up: {reason}"):
        switch.AwakeNodes({}).apply_all([(None, {"name": "node3"}, [])])


@pytest.mark.parametrize(
    ("case", "then"),
    [
        ({}, ("asleep", "")),
        ({"now": "tue 06:00"}, ("waking", "Its hours are over.")),
        ({"busy": 3.5}, ("waking", need.LOAD)),
        ({"size": 5}, ("waking", "The loss of node1 would leave VMs without room.")),
        ({"stage": "waking"}, ("late", "It did not come back in time.")),
    ],
)
def test_what_wakes_a_node(
    build: Any, monkeypatch: pytest.MonkeyPatch, case: dict[str, Any], then: tuple[str, str]
) -> None:
    cluster = build({name: {"gib": case.get("size", 1)} for name in "ab"}, room=8)
    cluster.lose("node3")
    cli.amend(lambda cib: night(cib, case.get("stage", "asleep"), "mon 22:00"))
    load = NodeLoad(4, {"vm": case.get("busy", 3)})
    monkeypatch.setattr(job, "measure_load", lambda nodes, _seconds: dict.fromkeys(nodes, load))
    monkeypatch.setattr(switch, "AGENT", "true")
    now = at(case.get("now", "tue 03:00"))
    job.wake_sleepers(cli.query(), now)
    job.watch_sleepers(cluster.view().members, now)
    cib = cli.query()
    assert (sleep.sleepers(cib)["node3"].stage, sleep.sleepers(cib)["node3"].why) == then
    assert (drain.availability(cluster.view(), "node3") == "drained") == (then[0] in sleep.OUT)


@pytest.mark.parametrize(
    ("rules", "sentence"),
    [
        ({}, "node3, which keeps the cluster most even"),
        ({"apart": ["c"]}, "node2, the best that is left, as node3 is ruled out by vm_apart"),
        ({"together": ["a"]}, "node1, the best that is left"),
        ({"prefer": ["node2"]}, "node2, the first in vm_prefer"),
    ],
)
def test_a_new_vm_avoids_busy_nodes(build: Any, rules: dict[str, Any], sentence: str) -> None:
    places = {"a": "node1", "b": "node2", "c": "node3"}
    cluster = build(
        {"a": {"together": ["a"]}, "b": {}, "c": {"apart": ["c"]}, "new": rules | {"wanted": False}}, places
    )
    loads = {"node1": NodeLoad(4, {"a": 1}), "node2": NodeLoad(4, {"b": 0.5}), "node3": NodeLoad(4, {})}
    chosen = new_vms.place_new(cluster.table, cluster.view().members, loads, {"new"})["new"]
    amend(cluster, "new", wanted=True, hint=chosen.node)
    cluster.run()
    assert cluster.at == places | {"new": chosen.node}
    assert sentence in new_vms.explain_placement("new", chosen.node, chosen)
