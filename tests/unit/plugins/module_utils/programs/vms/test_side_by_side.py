"""Migrations and drains of several people at once: each only waits for, reports and cancels its own."""

from __future__ import annotations

import os
import subprocess
import time
from types import SimpleNamespace
from xml.etree.ElementTree import Element

import pytest
from ansible_collections.cairn.hci.plugins.action import settle
from ansible_collections.cairn.hci.plugins.module_utils.base import resource
from ansible_collections.cairn.hci.plugins.module_utils.base.command import CommandFailed
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import migration as ha_migration
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import (
    cib_migrations,
    cli,
    moves,
    ownership,
    progress,
    underway,
)
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib import merge
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.node import ClusterNodes
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.migration_progress import progress_line
from ansible_collections.cairn.hci.plugins.module_utils.engines.node import lock
from ansible_collections.cairn.hci.plugins.module_utils.verbs.migrate import mover, service
from ansible_collections.cairn.hci.plugins.module_utils.verbs.migrate.turns import View

ALICE, BOB = map(cib_migrations.owner_named, ("alice", "bob"))
SNAPSHOT = "the snapshot of a (on node2)"


def begin_drain(run_module, **options):
    """Return what waits for the drain of node1."""
    waiter = ha_migration.Waiter(nodes=["node1"], empty=["node1"])
    assert run_module("cluster_node", name="node1", availability="drained", **options)["changed"]
    return waiter


def texts(problems):
    return [one.text for one in problems]


def look_after_ends(world):
    return service.withdraw_abandoned(View(world.query(), world.shown()), ownership.ended())


# -- failures and cancels


def test_a_failure_only_cancels_what_the_same_owner_has_waiting(world):
    world.at["d"] = "node1"
    world.cib = merge(world.cib, [("resources", Element("primitive", id="vm-d"))], ())
    world.ask(ALICE, a="node2")
    world.ask(BOB, b="node3", c="node2")
    world.ask(ALICE, d="node3")
    world.end("a", "refused")
    assert cib_migrations.owners(world.cib) == {"b": BOB, "c": BOB}
    assert len(moves.pulls(world.cib, moves.ASKED)) == len(world.requests) == 2


def test_the_end_of_a_run_cancels_its_own_requests_even_if_they_come_later(world):
    world.ask(BOB, b="node3")
    subprocess.run(["sh", "-c", ownership.ending("alice")], check=True)
    assert not look_after_ends(world)
    world.ask(ALICE, a="node2")
    assert look_after_ends(world)
    world.step(2)
    assert (world.requests, list(world.mover.transfers)) == ({"b": "node3"}, ["b"])
    os.utime(ownership.FOLDER / ALICE, (0, 0))
    assert (ownership.ended(), list(ownership.FOLDER.iterdir())) == (set(), [])


def test_the_release_of_the_lock_only_cancels_the_drain(living, run_module):
    living.ask(BOB, b="node2")
    with lock.held_here("drain.yml"):
        begin_drain(run_module, cancel_on_exit=True)
        assert (len(living.requests), look_after_ends(living)) == (3, False)
    assert look_after_ends(living)
    assert (living.requests, cib_migrations.draining(living.cib)) == ({"b": "node2"}, set())


@pytest.mark.parametrize("how", ["expires", "is taken over"])
def test_the_drain_of_a_job_that_was_killed_with_all_its_processes_is_cancelled(living, run_module, how):
    """Nobody releases its lock."""
    living.ask(BOB, b="node2")
    lock.try_lock({"id": "job"})
    begin_drain(run_module, cancel_on_exit=True)
    assert not look_after_ends(living)
    os.utime(lock.FILE, (0, time.time() - lock.LEASE_SECONDS - 1))
    if how == "is taken over":
        lock.try_lock({"id": "next job"})
    assert look_after_ends(living)
    assert (living.requests, cib_migrations.draining(living.cib)) == ({"b": "node2"}, set())


def test_the_migration_of_a_job_without_the_lock_lasts_as_long_as_its_connection(world, monkeypatch):
    monkeypatch.setattr(lock, "RENEW_SECONDS", 0.01)
    world.ask(ALICE, a="node2")
    with subprocess.Popen(["sh", "-c", ownership.renewing("alice")], stdout=subprocess.PIPE) as loop:
        loop.stdout.readline()
        os.utime(ownership.FOLDER / ALICE, (0, 0))
        while not (ownership.FOLDER / ALICE).stat().st_mtime:
            assert loop.stdout.readline()
        assert not look_after_ends(world)
    os.utime(ownership.FOLDER / ALICE, (0, time.time() - lock.LEASE_SECONDS - 1))
    assert look_after_ends(world)
    assert world.requests == {}


def test_a_request_that_replaces_another_one_is_carried_out(world):
    world.ask(ALICE, a="node2")
    world.ask(BOB, a="node3")
    world.step(2)
    assert (world.mover.transfers["a"].record.to, world.problems()) == ("node3", [])


@pytest.mark.parametrize(("vm", "draining"), [("a", set()), ("b", {"node1"})])
def test_a_cancel_only_ends_the_drain_that_has_asked_for_the_migration(living, run_module, vm, draining):
    living.ask(BOB, b="node2")
    begin_drain(run_module)
    living.step()
    run_module("migration", name=vm, state="absent")
    living.step(3)
    assert cib_migrations.draining(living.cib) == draining


def test_a_change_begins_again_if_somebody_has_come_in_between(world, monkeypatch):
    def patch(_before, _after):
        world.cib = merge(world.cib, [], ["vm-a"])
        monkeypatch.setattr(cli, "patch", world.patch)
        raise CommandFailed(("cibadmin",), "Update does not conform to the configured schema")

    monkeypatch.setattr(cli, "patch", patch)
    cli.amend(lambda cib: cib_migrations.requested(cib, {"a": "node2", "b": "node2"}))
    assert world.requests == {"b": "node2"}


# -- a drain beside other work


def stopped(world):
    world.stopped.add("a")
    world.end("a", "domain is not running")
    world.at["a"] = None


def restarted(world):
    world.at["a"] = None
    world.end("a", "domain is not running")
    world.at["a"] = "node1"


def removed(world):
    world.cib = merge(world.cib, [], ["vm-a"])
    del world.at["a"]


def created(world):
    world.cib = merge(world.cib, [("resources", Element("primitive", id="vm-new"))], ())
    world.at["new"] = "node1"


def renamed(world):
    removed(world)
    created(world)


def room_taken(world):
    world.cib.find(".//nvpair[@id='m3']").set("value", "0")
    world.step(5)
    world.cib.find(".//nvpair[@id='m3']").set("value", "4096")


def migration_failed(world):
    world.end("b", "refused")


def migration_cancelled(world):
    world.cib = cib_migrations.abandoned(world.cib, BOB)


@pytest.mark.parametrize(
    "event", [stopped, restarted, removed, created, renamed, room_taken, migration_failed, migration_cancelled]
)
def test_a_drain_goes_on_beside_other_work(living, run_module, event):
    living.ask(BOB, b="node2")
    waiter = begin_drain(run_module)
    living.events = [living.step, lambda: event(living)]
    living.idle = False
    living.events += [living.carry_on] * 8 + [lambda: setattr(living, "idle", True)]
    assert waiter.wait(60) == []
    assert "node1" not in living.at.values()
    assert moves.attributes(living.cib, "node1") == {"standby": "on"}
    assert not [line for line in waiter.lines if "did not migrate" in line]


def test_a_drain_is_not_refused_for_a_vm_that_is_being_stopped_or_removed(living, run_module, monkeypatch):
    living.at["b"], living.stopped = "node2", {"b"}
    living.cib = merge(living.cib, [], ["vm-c"])
    monkeypatch.setattr(cli, "simulate", lambda _made: living.shown({"a": "node3", "b": None}))
    begin_drain(run_module)
    assert living.requests == {"a": "node3"}


def test_a_drain_is_not_refused_for_a_vm_that_is_created_while_it_plans(living, run_module, monkeypatch):
    monkeypatch.setattr(ClusterNodes, "domains", lambda _self, _node: created(living) or {"new": []})
    assert begin_drain(run_module).wait(60) == []
    assert living.at["new"] == "node3"


def test_a_drain_stops_instead_of_shutting_down_a_vm_that_has_come(living, run_module):
    waiter = begin_drain(run_module)
    created(living)
    living.bound = {"new"}
    failed, misplaced = texts(waiter.wait(60))
    assert failed.startswith("new did not migrate to another node: ")
    assert (misplaced, moves.attributes(living.cib, "node1")) == ("new still runs on node1.", {})


def test_a_drain_fails_for_its_own_migration(living, run_module):
    waiter = begin_drain(run_module)
    living.events = [living.step, lambda: living.end("a", "refused")]
    assert texts(waiter.wait(60))[0] == "a did not migrate to node3: refused. It stays on node1."


def test_a_return_neither_waits_for_other_migrations_nor_cancels_them(living, run_module):
    living.ask(BOB, b="node2")
    living.mover.transfers["b"].waits = SNAPSHOT
    begin_drain(run_module)
    waiter, living.idle = ha_migration.Waiter(nodes=["node1"]), False
    run_module("cluster_node", name="node1", availability="returning")
    assert (waiter.wait(60), living.requests) == ([], {"b": "node2"})


@pytest.mark.parametrize(
    ("options", "shown", "message"),
    [({"vms": "a"}, ["a"], None), ({}, ["b", "a"], "b did not migrate to node3: refused. It stays on node1.")],
)
def test_settle_reports_the_vms_that_it_is_given_or_else_all(living, monkeypatch, options, shown, message):
    before = underway.look(None)
    living.ask(ALICE, a="node2")
    living.ask(BOB, b="node3")
    living.end("b", "refused")
    monkeypatch.setattr(settle, "time", underway.time)
    monkeypatch.setattr(settle.PollingAction, "run", lambda *_given: {})
    action = object.__new__(settle.ActionModule)
    action._task = SimpleNamespace(args=options | {"before": before}, check_mode=False)
    action.look = lambda _variables, before: {"settled": underway.look(before["time"])}
    done = action.run()
    assert ([line[0] for line in done["moved"]], done.get("msg"), done["settled"]["idle"]) == (shown, message, True)


# -- a VM that another operation has


def test_a_wait_is_shown_and_is_not_stuck(world):
    world.ask(a="node2")
    world.mover.transfers["a"].waits = SNAPSHOT
    world.step()
    line, watch = f"a: migrating from node1 to node2, waits for {SNAPSHOT}", progress.Watch(0)
    assert [watch.see(underway.look(0), now) for now in (1, 2, 5000)] == [[line], [], [line]]
    assert (watch.waited(5001), watch.is_over(), watch.passing) == (1, False, [line])
    shown = underway.at_present(world.query(), world.shown())
    assert (progress_line("a", shown["migrations"]["a"]), shown["stuck"]) == (line, [])


def test_a_vm_that_waits_gives_its_turn_to_others_and_gets_it_back(world, monkeypatch):
    monkeypatch.setattr(mover, "TURN_SECONDS", 0)
    world.ask(a="node2", b="node3")
    world.mover.transfers["a"].waits = SNAPSHOT
    world.step(2)
    assert not world.mover.transfers["a"].why, "nobody needs its turn"
    world.ask(c="node2")
    world.step(2)
    assert (list(world.mover.transfers), world.problems()) == (["b", "c"], [])
    assert underway.look(0)["migrations"]["a"]["waits"] == SNAPSHOT
    for _round in range(12):
        world.carry_on()
    assert world.at == {"a": "node2", "b": "node3", "c": "node2"}


# -- the module vm_migration


def test_it_moves_vms_and_then_has_nothing_to_do(living, run_module):
    vms = [{"name": "a", "to": "node2"}, {"name": "b"}, {"name": "c", "to": "node1"}]
    predicted = run_module("vm_migration", vms=vms, check_mode=True)
    assert (predicted["moved"], living.requests) == (["a: node1 -> node2", "b: node1 -> node3"], {})
    done = run_module("vm_migration", vms=vms)
    assert (done["changed"], done["vms"]) == (True, predicted["vms"])
    assert [line.partition(" (")[0] for line in done["moved"]] == predicted["moved"]
    assert "a: migrating from node1 to node2, copying" in living.told
    assert not run_module("vm_migration", vms=vms[:1])["changed"]


def test_it_only_waits_for_and_reports_its_own_vms(living, run_module):
    living.ask(BOB, b="node3")
    living.ask(ALICE, c="node3")
    living.mover.transfers["b"].waits, living.idle = SNAPSHOT, False
    living.events = [lambda: living.end("c", "refused")]
    done = run_module("vm_migration", vms=[{"name": "a", "to": "node2"}])
    assert (done.get("failed"), list(done["about"].values()), living.at["b"]) == (None, ["a"], "node1")
    assert {line.partition(":")[0] for line in living.told} <= {"a", "Waits for Pacemaker."}


@pytest.mark.parametrize(
    ("event", "said"),
    [
        (lambda world: world.end("a", "refused"), "a did not migrate to node2: refused. It stays on node1."),
        (stopped, "a did not migrate to node2: it was stopped meanwhile."),
        (lambda world: world.nodes["node2"].update(online="false") or world.step(3), "node2 is offline"),
    ],
)
def test_it_fails_if_the_vm_does_not_arrive(living, run_module, event, said):
    living.events = [living.step, lambda: event(living)]
    done = run_module("vm_migration", vms=[{"name": "a", "to": "node2"}])
    assert (done["failed"], done["changed"], [one["about"] for one in done["problems"]]) == (True, False, ["a"])
    assert said in done["msg"]


def test_it_refuses_before_anything_moves(living, run_module):
    done = run_module("vm_migration", vms=[{"name": "a", "to": "node2"}, {"name": "b", "to": "node9"}])
    assert (done["msg"].startswith("b can't move to node9"), living.requests) == (True, {})


@pytest.mark.parametrize("why", ["", "refused"])
def test_it_waits_for_an_earlier_migration_of_the_vm_however_that_ends(living, run_module, why):
    living.ask(BOB, a="node2")
    earlier = living.mover.transfers["a"]
    living.events = [lambda: None, lambda: living.end("a", why)]
    if not why:
        # Only node1 has a service here.
        living.events += [lambda: living.at.update(a="node2"), lambda: living.step(2)]
        living.events += [lambda: living.at.update(a=living.requests.get("a", "node2"))] * 4
    done = run_module("vm_migration", vms=[{"name": "a", "to": "node3"}])
    assert (done.get("msg"), living.at["a"], earlier.why) == (None, "node3", why)
    assert living.told[0] == "a: waits for its earlier migration to node2"


def test_it_cancels_its_own_copies_when_the_caller_has_gone(living):
    def gone(_text):
        if "a" in living.mover.transfers:
            raise BrokenPipeError

    living.ask(BOB, b="node3")
    living.events = [living.step]
    resource.LISTENERS.append(gone)
    with pytest.raises(BrokenPipeError):
        ha_migration.migrate({"a": "node2", "b": None}, 60, "")
    living.step(2)
    assert (living.requests, list(living.mover.transfers)) == ({"b": "node3"}, ["b"])


@pytest.mark.parametrize("name", ["web1", "my_vm_2", "a_start_0"])
@pytest.mark.parametrize("task", ["start_0", "monitor_10000", "migrate_to_0", "migrate_from_0"])
def test_a_failure_knows_its_vm(name, task):
    assert progress.vm_of_failure(f"vm-{name}_{task} {time.time():.0f} node1") == name
