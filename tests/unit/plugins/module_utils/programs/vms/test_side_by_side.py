"""Migrations and drains of several people at once: each only waits for, reports and cancels its own."""

from __future__ import annotations

import os
import subprocess
import time
from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.action import settle
from ansible_collections.cairn.hci.plugins.module_utils.base import resource
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import migration as ha_migration
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import orders, ownership, progress, rules, underway
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.cluster_nodes import ClusterNodes
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.migration_progress import progress_line
from ansible_collections.cairn.hci.plugins.module_utils.engines.node import lock

from ...cluster.ha.conftest import resize
from .test_service import copying, problems

ALICE, BOB = map(ownership.owner_named, ("alice", "bob"))
SNAPSHOT = "the snapshot of a (on node2)"


def begin_drain(run_module, **options):
    """Return what waits for the drain of node1."""
    waiter = ha_migration.Waiter(nodes=["node1"], empty=["node1"])
    assert run_module("cluster_node", name="node1", availability="drained", **options)["changed"]
    return waiter


def texts(problems):
    return [one.text for one in problems]


def left(cluster):
    """Return the requests and the drains that go on."""
    cluster.stir()
    cluster.run(5)
    return cluster.requests, {name for name, node in cluster.table.nodes.items() if node.drain}


def fail(cluster, name):
    """Let a copy fail."""
    cluster.immovable.add(name)
    cluster.endless.discard(name)
    cluster.run(5)
    cluster.immovable.clear()


# -- failures and cancels


def test_a_failure_only_cancels_what_the_same_owner_has_waiting(living):
    living.add("d", "node1")
    copying(living, ALICE, a="node2")
    copying(living, BOB, b="node3", c="node2")
    copying(living, ALICE, d="node3")
    fail(living, "a")
    assert living.requests == {"b": "node3", "c": "node2"}


def test_the_end_of_a_run_cancels_its_own_requests_even_if_they_come_later(living):
    copying(living, BOB, b="node3")
    subprocess.run(["sh", "-c", ownership.ending("alice")], check=True)
    assert left(living) == ({"b": "node3"}, set())
    copying(living, ALICE, a="node2")
    assert living.requests == living.copies == {"b": "node3"}
    os.utime(ownership.FOLDER / ALICE, (0, 0))
    assert (ownership.ended(), list(ownership.FOLDER.iterdir())) == (set(), [])


def test_the_release_of_the_lock_only_cancels_the_drain(living, run_module):
    copying(living, BOB, b="node2")
    living.endless = set("abc")
    with lock.held_here("drain.yml"):
        begin_drain(run_module, cancel_on_exit=True)
        assert left(living)[1] == {"node1"}
    assert left(living) == ({"b": "node2"}, set())


@pytest.mark.parametrize("how", ["expires", "is taken over"])
def test_the_drain_of_a_job_that_was_killed_with_all_its_processes_is_cancelled(living, run_module, how):
    """Nobody releases its lock."""
    copying(living, BOB, b="node2")
    living.endless = set("abc")
    lock.try_lock({"id": "job"})
    begin_drain(run_module, cancel_on_exit=True)
    assert left(living)[1] == {"node1"}
    os.utime(lock.FILE, (0, time.time() - lock.LEASE_SECONDS - 1))
    if how == "is taken over":
        lock.try_lock({"id": "next job"})
    assert left(living) == ({"b": "node2"}, set())


def test_the_migration_of_a_job_without_the_lock_lasts_as_long_as_its_connection(living, monkeypatch):
    monkeypatch.setattr(lock, "RENEW_SECONDS", 0.01)
    copying(living, ALICE, a="node2")
    with subprocess.Popen(["sh", "-c", ownership.renewing("alice")], stdout=subprocess.PIPE) as loop:
        loop.stdout.readline()
        os.utime(ownership.FOLDER / ALICE, (0, 0))
        while not (ownership.FOLDER / ALICE).stat().st_mtime:
            assert loop.stdout.readline()
        assert left(living)[0] == {"a": "node2"}
    os.utime(ownership.FOLDER / ALICE, (0, time.time() - lock.LEASE_SECONDS - 1))
    assert left(living)[0] == {}


def test_a_request_that_replaces_another_one_is_carried_out(living):
    copying(living, ALICE, a="node2")
    copying(living, BOB, a="node3")
    assert (living.copies, problems()) == ({"a": "node3"}, [])


@pytest.mark.parametrize(("vm", "draining"), [("a", set()), ("b", {"node1"})])
def test_a_cancel_only_ends_the_drain_that_has_asked_for_the_migration(living, run_module, vm, draining):
    copying(living, BOB, b="node2")
    living.endless = set("abc")
    begin_drain(run_module)
    living.run(5)
    run_module("migration", name=vm, state="absent")
    assert left(living)[1] == draining


# -- a drain beside other work


def stopped(_cluster):
    orders.want("a", running=False)


def restarted(cluster):
    stopped(cluster)
    cluster.run(5)
    orders.want("a", running=True)


def crashed(cluster):
    cluster.nodes["node1"].remove("c", "crashes")


def removed(cluster):
    stopped(cluster)
    cluster.run(5)
    cluster.change(lambda table: table.vms.pop("a"))


def created(cluster):
    cluster.add("new", "node1")


def room_taken(cluster):
    resize(cluster, "node3", 0)


def migration_failed(cluster):
    fail(cluster, "b")


def migration_cancelled(cluster):
    cluster.change(lambda table: rules.abandon(table, BOB, cluster.now()))


@pytest.mark.parametrize(
    "event", [stopped, restarted, removed, created, room_taken, migration_failed, migration_cancelled]
)
def test_a_drain_goes_on_beside_other_work(living, run_module, event):
    copying(living, BOB, b="node2")
    living.endless = set("abc")
    waiter = begin_drain(run_module)
    living.meanwhile = [lambda: living.run(5), lambda: event(living), lambda: living.run(5), living.endless.clear]
    assert waiter.wait(60) == []
    assert (living.on("node1"), living.nodes["node1"].standby) == (set(), True)
    assert not [line for line in waiter.lines if "did not migrate" in line]


def test_a_guest_that_crashes_during_a_drain_starts_elsewhere(living, run_module):
    living.endless = set("ab")
    begin_drain(run_module)
    living.run(5)
    crashed(living)
    living.run(10)
    living.endless.clear()
    living.run()
    assert (living.on("node1"), living.stopped(), living.nodes["node1"].standby) == (set(), set(), True)


def test_a_drain_is_not_refused_for_a_vm_that_is_being_stopped(living, run_module):
    living.add("bound", "node1", nodes=("node1",))
    orders.want("bound", running=False)
    assert begin_drain(run_module).wait(60) == []


def test_a_drain_is_not_refused_for_a_vm_that_is_created_while_it_plans(living, run_module, monkeypatch):
    monkeypatch.setattr(ClusterNodes, "domains", lambda _self, _node: created(living) or {"new": []})
    assert begin_drain(run_module).wait(60) == []
    assert living.at["new"] != "node1"


def test_a_drain_stops_instead_of_shutting_down_a_vm_that_has_come(living, run_module):
    waiter = begin_drain(run_module)
    living.add("new", "node1", nodes=("node1",))
    failed, misplaced = texts(waiter.wait(60))
    assert failed.startswith("new did not migrate to another node: ")
    assert (misplaced, living.nodes["node1"].standby) == ("new still runs on node1.", False)


def test_a_drain_fails_for_its_own_migration(living, run_module):
    waiter = begin_drain(run_module)
    living.immovable = {"a"}
    assert texts(waiter.wait(60))[0] == "a did not migrate to node2: the copy has failed. It stays on node1."


def test_a_return_neither_waits_for_other_migrations_nor_cancels_them(living, run_module):
    copying(living, BOB, b="node2")
    begin_drain(run_module)
    waiter = ha_migration.Waiter(nodes=["node1"])
    run_module("cluster_node", name="node1", availability="returning")
    assert (waiter.wait(60), living.requests) == ([], {"b": "node2"})


@pytest.mark.parametrize(
    ("options", "shown", "message"),
    [
        ({"vms": "a"}, ["a"], None),
        ({}, ["b", "a"], "b did not migrate to node3: the copy has failed. It stays on node1."),
    ],
)
def test_settle_reports_the_vms_that_it_is_given_or_else_all(living, monkeypatch, options, shown, message):
    before = underway.look(None)
    copying(living, ALICE, a="node2")
    copying(living, BOB, b="node3")
    fail(living, "b")
    living.endless.clear()
    monkeypatch.setattr(settle, "time", underway.time)
    monkeypatch.setattr(settle.PollingAction, "run", lambda *_given: {})
    action = object.__new__(settle.ActionModule)
    action._task = SimpleNamespace(args=options | {"before": before}, check_mode=False)
    action.look = lambda _variables, before: {"settled": underway.look(before["time"])}
    done = action.run()
    assert ([line[0] for line in done["moved"]], done.get("msg"), done["settled"]["idle"]) == (shown, message, True)


# -- a VM that another operation has


def test_a_wait_is_shown_and_is_not_stuck(living):
    living.claimed = {"a": SNAPSHOT}
    copying(living, a="node2")
    line, watch = f"a: migrating from node1 to node2, waits for {SNAPSHOT}", progress.Watch(0)
    assert [watch.see(underway.look(0), now) for now in (1, 2, 5000)] == [[line], [], [line]]
    assert (watch.waited(5001), watch.is_over(), watch.passing) == (1, False, [line])
    view = living.view()
    assert (progress_line("a", view.migrations["a"]), view.stuck()) == (line, [])


def test_a_vm_that_waits_gives_its_turn_to_others_and_gets_it_back(living):
    living.claimed = {"a": SNAPSHOT}
    copying(living, a="node2", b="node3", c="node2")
    assert (living.copies.keys(), problems()) == (set("bc"), [])
    living.claimed, living.endless = {}, set()
    living.run()
    assert living.at == {"a": "node2", "b": "node3", "c": "node2"}


# -- the module vm_migration


def test_it_moves_vms_and_then_has_nothing_to_do(living, run_module):
    vms = [{"name": "a", "to": "node2"}, {"name": "b"}, {"name": "c", "to": "node1"}]
    predicted = run_module("vm_migration", vms=vms, check_mode=True)
    assert (predicted["moved"], living.requests) == (["a: node1 -> node2", "b: node1 -> node3"], {})
    done = run_module("vm_migration", vms=vms)
    assert (done["changed"], done["vms"]) == (True, predicted["vms"])
    assert sorted(line.partition(" (")[0] for line in done["moved"]) == predicted["moved"]
    assert "a: migrating from node1 to node2, copying" in living.told
    assert not run_module("vm_migration", vms=vms[:1])["changed"]


def test_it_only_waits_for_and_reports_its_own_vms(living, run_module):
    copying(living, BOB, b="node3")
    copying(living, ALICE, c="node3")
    living.meanwhile = [lambda: fail(living, "c")]
    done = run_module("vm_migration", vms=[{"name": "a", "to": "node2"}])
    assert (done.get("failed"), list(done["about"].values()), living.at["b"]) == (None, ["a"], "node1")
    assert {line.partition(":")[0] for line in living.told} <= {"a", "Waits for the nodes."}


@pytest.mark.parametrize(
    ("event", "said"),
    [
        (lambda living: fail(living, "a"), "a did not migrate to node2: the copy has failed. It stays on node1."),
        (stopped, "a did not migrate to node2: it was stopped meanwhile."),
        (lambda living: living.standby("node2"), "node2 is drained"),
    ],
)
def test_it_fails_if_the_vm_does_not_arrive(living, run_module, event, said):
    living.endless, living.meanwhile = {"a"}, [lambda: living.run(5), lambda: event(living)]
    done = run_module("vm_migration", vms=[{"name": "a", "to": "node2"}])
    assert (done["failed"], done["changed"], [one["about"] for one in done["problems"]]) == (True, False, ["a"])
    assert said in done["msg"]


def test_it_refuses_before_anything_moves(living, run_module):
    done = run_module("vm_migration", vms=[{"name": "a", "to": "node2"}, {"name": "b", "to": "node9"}])
    assert (done["msg"].startswith("b can't move to node9"), living.requests) == (True, {})


@pytest.mark.parametrize("fails", [False, True])
def test_it_waits_for_an_earlier_migration_of_the_vm_however_that_ends(living, run_module, fails):
    copying(living, BOB, a="node2")
    living.meanwhile = [lambda: None, (lambda: fail(living, "a")) if fails else living.endless.clear]
    done = run_module("vm_migration", vms=[{"name": "a", "to": "node3"}])
    assert (done.get("msg"), living.at["a"]) == (None, "node3")
    assert living.told[0] == "a: waits for its earlier migration to node2"


def test_it_cancels_its_own_copies_when_the_caller_has_gone(living):
    def gone(_text):
        if "a" in living.copies:
            raise BrokenPipeError

    copying(living, BOB, b="node3")
    living.endless.add("a")
    resource.LISTENERS.append(gone)
    with pytest.raises(BrokenPipeError):
        ha_migration.migrate({"a": "node2", "b": None}, 60, "")
    living.run(5)
    assert living.requests == living.copies == {"b": "node3"}
