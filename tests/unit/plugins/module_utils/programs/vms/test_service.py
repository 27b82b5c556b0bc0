"""What the services do about crashes, failed migrations and nodes that must become empty."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import orders, progress, underway
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.placer import FAILURE_SECONDS
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.rules import FIRST_REST
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.migration_progress import HANGING
from ansible_collections.cairn.hci.plugins.module_utils.programs.vms.machine import SHUT_DOWN

from tests.unit.simulated_cluster import Transfer

from ...cluster.ha.conftest import amend, resize


def problems(*times):
    watch = progress.Watch(0)
    for now in times or (0,):
        watch.see(underway.look(0), now)
    return watch.problems(live=True)


def copying(cluster, owner="vms.somebody", **targets):
    """Begin copies that go on until they are taken out of `endless`."""
    cluster.endless |= targets.keys()
    cluster.ask(owner, **targets)
    cluster.run(5)


def drain(cluster, run_module):
    assert run_module("cluster_node", name="node1", availability="drained")["changed"]
    cluster.run(5)


# -- guests


def test_a_guest_that_crashes_restarts_in_place_and_then_elsewhere(living):
    for _crash in range(2):
        living.nodes["node1"].remove("a", "crashes")
        living.run()
    assert living.starts == [("a", "node1"), ("a", "node2")]


@pytest.mark.parametrize(("wish", "off"), [("stop", {"a"}), ("restart", set())])
def test_a_guest_that_is_shut_down_from_inside(living, wish, off):
    amend(living, "a", guest_shutdown=wish)
    living.nodes["node1"].remove("a", SHUT_DOWN)
    living.run()
    assert (living.stopped(), living.view().off, problems()) == (off, {}, [])


def test_a_vm_that_starts_nowhere_is_tried_again_later_and_keeps_no_other_from_failing_over(living):
    living.now, living.broken = lambda: living.clock, {"new"}
    living.add("new")
    living.run()
    living.lose("node1")
    living.broken.clear()
    living.run()
    assert living.stopped() == {"new"}
    living.run(3 * FAILURE_SECONDS)
    assert living.stopped() == set()


def test_a_silent_store_stops_nothing_and_only_delays_a_failover(living):
    living.store.silent = set(living.nodes)
    living.run(600)
    assert living.stopped() == set()
    living.lose("node1")
    living.store.silent.clear()
    living.stir()
    living.run()
    assert living.stopped() == set()


def test_a_stopped_cluster_starts_its_vms_where_they_were(living):
    before = living.at
    for stopped, then in ((True, {}), (False, before)):
        assert orders.stop_all({"stopped": stopped}, check_mode=False)["changed"]
        living.run()
        assert living.at == then


# -- drains


def test_a_drain_goes_two_at_a_time_and_ends_in_standby(living, run_module):
    living.endless = set("abc")
    drain(living, run_module)
    assert (living.copies.keys(), living.nodes["node1"].standby) == (set("ab"), False)
    living.endless.clear()
    living.run()
    assert (living.on("node1"), living.nodes["node1"].standby, living.starts) == (set(), True, [])


def test_the_next_vm_is_claimed_at_a_switch_but_waits_for_its_turn(living, run_module, monkeypatch):
    monkeypatch.setattr("tests.unit.simulated_cluster.Transfer.CLEANUP_SECONDS", 1000)
    living.endless = set("abc")
    drain(living, run_module)
    transfers = living.nodes["node1"].machine.service.mover.transfers
    assert transfers.keys() == set("ab")
    living.endless = set("bc")
    living.run(5)
    assert (transfers["c"].is_ready, transfers["c"].turn.is_set(), living.table.vms["c"].copy) == (True, False, "")


def test_a_failure_stops_the_drain_but_not_the_other_copy(living, run_module):
    living.endless = set("ab")
    drain(living, run_module)
    living.endless, living.immovable = {"b"}, {"a"}
    living.run(5)
    living.endless.clear()
    living.run()
    assert (living.on("node1"), living.view().obstacle("node1")) == (set("ac"), "")
    assert problems() == ["a did not migrate to node2: the copy has failed. It stays on node1."]


def test_a_drain_that_may_restart_does_so(living, run_module):
    living.immovable, living.drain_restarts = {"a"}, True
    drain(living, run_module)
    living.run()
    assert (living.on("node1"), living.stopped(), living.stops, problems()) == (set(), set(), [("a", "node1")], [])


def test_a_node_in_standby_keeps_a_vm_that_cannot_migrate_and_tries_again_after_a_rest(living):
    living.now, living.immovable = lambda: living.clock, {"a"}
    living.standby("node1")
    living.run(FIRST_REST / 2)
    assert (living.on("node1"), len(living.view().stuck())) == ({"a"}, 1)
    living.immovable.clear()
    living.run(5 * FIRST_REST)
    assert (living.on("node1"), living.starts) == (set(), [])


def test_a_node_that_shuts_down_restarts_a_vm_that_cannot_leave(living):
    living.immovable = {"a"}
    living.shut_down("node1")
    living.run()
    assert (living.nodes["node1"].powered, living.stopped(), living.stops) == (False, set(), [("a", "node1")])


@pytest.mark.parametrize("delay", [0, 0.2, 0.4, 0.6, 0.8])
def test_a_node_that_has_just_asked_pacemaker_does_not_shut_down_with_guests(living, delay):
    copying(living, a="node2")
    living.run(delay)
    living.nodes["node1"].machine.service.known = None
    living.nodes["node1"].machine.wake()
    living.shut_down("node1")
    living.run(10)
    assert (living.nodes["node1"].powered, living.at["a"], living.starts) == (True, "node1", [])


def test_a_node_without_the_store_shuts_down_all_the_same(living):
    living.store.silent = {"node1"}
    living.shut_down("node1")
    living.run(600)
    assert (living.nodes["node1"].powered, living.stopped()) == (False, set())


# -- migrations


@pytest.mark.parametrize(
    ("event", "why"),
    [
        (lambda _cluster: orders.want("a", running=False), None),
        (lambda cluster: cluster.standby("node2"), "node2 is drained"),
        (lambda cluster: resize(cluster, "node2", 0), "node2 no longer has room for it"),
        (lambda cluster: [cluster.nodes[name].power_off() for name in ("node2", "node3")], "did not migrate"),
    ],
)
def test_a_copy_ends_that_is_no_longer_wanted_or_possible(living, event, why):
    copying(living, a="node2")
    event(living)
    living.run()
    assert (living.copies, living.requests, living.nodes["node2"].guests) == ({}, {}, {})
    assert why in problems()[0] if why else not problems()


def test_a_node_keeps_a_vm_that_has_arrived_during_a_slow_read_until_it_is_off(living, monkeypatch):
    revision, target = living.store.revision, living.nodes["node2"]

    def slowly(table):
        if living.here is target and "a" in living.on("node1"):
            living.ask(a="node2")
            living.run(10)
            orders.want("a", running=False)
        return revision(table)

    monkeypatch.setattr(living.store, "revision", slowly)
    target.machine.wake()
    while living.table.vms["a"].node:
        living.run(0.1)
    assert (living.stops, living.stopped()) == ([("a", "node2")], {"a"})


def test_a_copy_outlives_the_service(living):
    copying(living, a="node2")
    living.nodes["node1"].kill_service()
    living.endless.clear()
    living.run(10)
    living.nodes["node1"].start_service()
    living.run()
    assert (living.at["a"], living.table.vms["a"].node, living.starts) == ("node2", "node2", [])


def test_a_migration_that_a_killed_service_has_not_forgotten_is_not_handed_over_again(living):
    source = living.nodes["node1"]
    copying(living, a="node2")
    record = source.copies["a"]
    living.endless.clear()
    living.run()
    source.kill_service()
    source.copies["a"] = record
    living.ask(a="node1")
    living.run(10)
    source.start_service()
    living.run()
    assert (living.at["a"], living.table.vms["a"].node, living.starts, source.copies) == ("node1", "node1", [], {})


def test_a_copy_is_ended_when_no_migration_needs_it(living):
    living.nodes["node2"].create("a", is_copy=True)
    living.stir()
    living.run(600)
    assert (living.nodes["node2"].guests, living.at["a"]) == ({}, "node1")


def test_a_vm_whose_source_is_lost_starts_on_its_target_and_a_run_knows_of_that(living):
    copying(living, a="node3")
    watch, living.here = progress.Watch(0), living.nodes["node2"]
    watch.see(underway.look(0), 0)
    living.lose("node1")
    watch.see(underway.look(0), 1)
    assert (living.at["a"], watch.problems()) == ("node3", ["a did not migrate to node3: node1 was lost."])


def elect(cluster, seconds):
    cluster.pacemaker.electing = True
    cluster.stir()
    cluster.run(seconds)
    cluster.pacemaker.electing = False
    cluster.stir()


def test_a_request_waits_for_the_election_of_the_dc(living):
    living.ask(a="node2")
    elect(living, 15)
    living.run()
    assert (living.at["a"], living.starts) == ("node2", [])


@pytest.mark.parametrize(("seconds", "node"), [(3, "node2"), (15, "node1")])
def test_a_copy_outlasts_only_a_short_election(living, seconds, node):
    copying(living, a="node2")
    elect(living, seconds)
    living.endless.clear()
    living.run()
    assert (living.at["a"], living.starts) == (node, [])


def test_a_node_that_shuts_down_during_an_election_migrates_its_vms(living):
    copying(living, a="node2")
    living.nodes["node1"].shutdown = True
    living.run(5)
    elect(living, 3)
    living.endless.clear()
    living.run()
    assert (living.at["a"], living.starts) == ("node2", [])


def test_a_node_whose_vm_waits_for_its_turn_seldom_asks_pacemaker(living, monkeypatch):
    """When a node returns to service, that is all others."""
    living.ask(b="node2")
    living.run()
    living.pacemaker.migrations = 1
    copying(living, a="node3")
    living.ask(b="node3")
    askers, answer = [], living.pacemaker.members
    monkeypatch.setattr(living.pacemaker, "members", lambda: askers.append(living.here.name) or answer())
    for _second in range(20):
        living.stir()
        living.run(1)
    assert living.at["b"] == "node2"
    assert askers.count("node2") < askers.count("node1") / 2
    living.endless.clear()
    living.run()
    assert (living.at["a"], living.at["b"], living.starts) == ("node3", "node3", [])


def test_a_drain_and_its_end_cause_no_election(living, run_module):
    """A patch of the nodes does, and with 16 of them it takes more than ten seconds."""
    drain(living, run_module)
    living.run()
    run_module("cluster_node", name="node1", availability="returning")
    living.run()
    assert (living.at["a"], living.pacemaker.patches) == ("node1", 0)


def test_a_node_without_quorum_does_not_name_the_lost_one(living):
    copying(living, a="node3")
    watch, state = progress.Watch(0), underway.look(0)
    watch.see(state, 0)
    watch.see(state | {"ready": False, "offline": list(living.nodes), "migrations": {}}, 1)
    assert watch.problems() == ["a may not have migrated to node3: a node was lost meanwhile."]


def test_a_run_gives_up_on_a_node_without_the_service(living):
    living.nodes["node1"].kill_service()
    living.ask(a="node2")
    assert problems(progress.NOTICE + 1)[0].startswith("node1 does not migrate its VMs")


def test_a_run_gives_up_on_a_libvirt_that_hangs(living, monkeypatch):
    monkeypatch.setattr(Transfer, "state", lambda _self: HANGING)
    copying(living, a="node2")
    assert "libvirt or QEMU hangs on node1" in problems()[0]
