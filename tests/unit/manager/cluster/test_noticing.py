"""VMs that don't run, and news that don't come."""

from __future__ import annotations

import asyncio
import json
import time
from dataclasses import replace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.table import Failure
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.claims import Entry
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.work import Hold, Job, Note
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.power import ON_REQUEST
from cairn.cli import show
from cairn.models import VmState
from cairn.server import background
from cairn.server.cluster.picture import problems
from cairn.server.cluster.picture.problems import outdated

from .conftest import RECORDING

PAUSED = {"state.state": 3, "state.reason": 1}


def report(cluster, at, figures, **more):
    """Let node2 say how db1 is."""
    cluster.watch.hear("node2", {"at": 5000 + at, "domains": {"db1": {"state.state": 1, **figures}}, **more})


def db1(cluster):
    return next(vm for vm in cluster.state.vms if vm.name == "db1")


def keys(cluster):
    return [problem.key for problem in cluster.problems]


def test_a_qemu_that_stands_still(healthy):
    report(healthy, 0, {"stands_still": True})
    assert (db1(healthy).state, db1(healthy).cpu, keys(healthy)) == (VmState.UNKNOWN, None, ["stands_still:db1"])
    report(healthy, 3, {})
    assert (db1(healthy).state, keys(healthy)) == (VmState.RUNNING, [])


@pytest.mark.parametrize(("reason", "found"), [(0, 1), (1, 1), (2, 1), (11, 0)])
def test_a_pause_is_a_problem_if_it_lasts(healthy, reason, found):
    report(healthy, 0, PAUSED | {"state.reason": reason})
    assert keys(healthy) == []
    report(healthy, 30, PAUSED | {"state.reason": reason})
    assert keys(healthy) == ["left_paused:db1"] * found


@pytest.mark.parametrize("why", ["inventory", "request", "task"])
def test_a_pause_that_is_meant_is_no_problem(healthy, why):
    news = [json.loads(line)[1] for line in RECORDING.read_text().splitlines()]
    texts = next(one["definitions"]["db1"] for one in news if "db1" in one.get("definitions", ()))
    if why == "request":
        texts["live"] = texts["live"].replace("</uuid>", f"</uuid><metadata><asked xmlns='{ON_REQUEST}'/></metadata>")
    elif why == "task":
        healthy.know(claims=[Entry("1", {"db1": "disk move"}, "", "node1", 1, 0.0)])
    else:
        healthy.know(vms={**healthy.known.vms, "db1": healthy.known.vms["db1"] | {"vm_power": "paused"}})
    for at in (0, 30):
        report(healthy, at, PAUSED, definitions={"db1": texts})
    assert (db1(healthy).state, keys(healthy)) == (VmState.PAUSED, [])


@pytest.mark.parametrize("is_off", [False, True])
def test_only_the_interrupted_work_of_a_vm_is_named(healthy, is_off):
    for at in (0, 30):
        report(healthy, at, PAUSED)
    if is_off:
        fail_to_start(healthy)
    usual = keys(healthy)
    healthy.know(interrupted=[Note("db1", Job.SNAPSHOT, Hold.NOTHING).shown()])
    assert keys(healthy) == usual != []
    healthy.know(interrupted=[Note("db1", Job.MOVE, Hold.START).shown()])
    assert keys(healthy) == ["interrupted:db1"]


@pytest.mark.parametrize("power", ["running", "stopped"])
@pytest.mark.parametrize("lost", ["disk0", "tpm"])
def test_a_lost_volume_is_named_once_the_listing_is_current(healthy, monkeypatch, power, lost):
    known, old = healthy.known, healthy.known.registry["db1"]
    stored = {"vms/db1.tpm", *(f"vms/{vm}.{name}" for vm in known.vms for name in ("disk0", "disk1", "seed"))}
    healthy.know(
        vms={**known.vms, "db1": known.vms["db1"] | {"vm_power": power}},
        registry={**known.registry, "db1": replace(old, options={**old.options, "tpm": True})},
        saved=known.saved.learn({"disks": stored - {f"vms/db1.{lost}"}}),
    )
    assert keys(healthy) == []
    monkeypatch.setattr(problems, "LISTED_SECONDS", 0)
    assert [one.partition(";")[0] for one in healthy.sentences] == [f"db1 has lost {lost}"]
    healthy.know(claims=[Entry("1", {"db1": "restore"}, "", "node1", 1, 0.0)])
    assert keys(healthy) == []


def fail_to_start(healthy):
    failures = tuple(Failure(node, time.time()) for node in healthy.pacemaker.nodes) * 2
    healthy.record("db1", node="", failures=failures, why="no image")
    healthy.watch.hear("node2", {"at": 5000, "domains": {}})


def test_a_start_that_has_failed_does_not_run(healthy):
    fail_to_start(healthy)
    assert db1(healthy).state == VmState.FAILED
    assert healthy.sentences == ["db1 is off, but should run: it has failed on node3: no image."]


def test_the_vms_of_a_reader_that_hangs_are_unknown(healthy):
    healthy.watch.hear("node2", {"at": 5000, "unheard": {"domains": "it gets no answer"}})
    assert (db1(healthy).state, db1(healthy).cpu) == (VmState.UNKNOWN, None)
    assert healthy.sentences == ["The manager has no current news from node2 about its VMs (it gets no answer)."]
    healthy.watch.hear("node2", {"at": 5001, "unheard": {}})
    assert (db1(healthy).state, keys(healthy)) == (VmState.RUNNING, [])


def test_another_node_reports_about_ceph_and_if_none_can_it_is_unknown(healthy, caplog):
    failure = {"at": 5000, "unheard": {"ceph": "TypeError"}, "traceback": "in watch"}
    healthy.watch.hear("node1", failure)
    assert healthy.watch.speaker != "node1"
    assert healthy.state.storage.answers
    assert "in watch" in caplog.text
    for node in ("node2", "node3"):
        healthy.watch.hear(node, failure)
    assert not healthy.state.storage.answers
    assert keys(healthy) == ["unheard:node1", "unheard:node2", "unheard:node3"]


def test_a_picture_that_cannot_be_renewed_says_so(healthy):
    state = outdated(healthy.state)
    assert {vm.state for vm in state.vms} == {VmState.UNKNOWN}
    assert (state.health, [problem.key for problem in state.problems]) == (0, ["unheard"])


def test_the_managers_own_work_begins_again(monkeypatch, caplog):
    monkeypatch.setattr(background, "RETRY_SECONDS", 0)
    attempts = []

    async def work():
        attempts.append(1)
        if len(attempts) == 1:
            raise KeyError("odd")

    async def run():
        await background.keep(work)

    asyncio.run(run())
    assert len(attempts) == 2
    assert "KeyError: 'odd'" in caplog.text


def test_the_status_only_says_that_everything_runs_if_it_does(healthy):
    assert str(show.state(healthy.state).renderables[0]) == "Everything runs."
    report(healthy, 0, PAUSED)
    assert str(show.state(healthy.state).renderables[0]).startswith("Not all VMs run")
