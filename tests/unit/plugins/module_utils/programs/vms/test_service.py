"""What the service of node1 does about requests and holds."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import (
    cib_migrations,
    moves,
    progress,
    underway,
)
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib import DRAINING, merge
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.migration_progress import HANGING
from ansible_collections.cairn.hci.plugins.module_utils.verbs.migrate import journal, mover

from .conftest import VMS


def test_a_drain_goes_two_at_a_time_and_ends_in_standby(world):
    moves.set_attribute(world.cib, "node1", DRAINING, "true")
    world.ask(a="node2", b="node3", c="node2")
    assert list(world.mover.transfers) == ["a", "b"]
    for vm in VMS:
        assert "standby" not in moves.attributes(world.cib, "node1")
        assert not underway.look(0)["idle"]
        world.end(vm)
        assert cib_migrations.binding(world.cib) == {vm}
        world.at[vm] = world.requests[vm]
        world.step(4)
    assert (moves.attributes(world.cib, "node1"), world.requests, world.refreshed) == ({"standby": "on"}, {}, [])
    assert (underway.look(0)["idle"], world.problems()) == (True, [])


def test_a_failure_stops_the_drain_but_not_the_other_copy(world):
    moves.set_attribute(world.cib, "node1", DRAINING, "true")
    world.ask(a="node2", b="node3", c="node2")
    world.end("a", "refused")
    world.step(2)
    assert (world.requests, moves.attributes(world.cib, "node1")) == ({"b": "node3"}, {})
    assert not world.mover.transfers["b"].why
    assert world.problems() == ["a did not migrate to node2: refused. It stays on node1."]


def test_a_drain_that_may_restart_does_so_after_a_second_failure(world):
    world.settings["restart"] = True
    moves.set_attribute(world.cib, "node1", DRAINING, "true")
    world.ask(a="node2")
    world.end("a", "refused")
    world.step()
    assert (moves.attributes(world.cib, "node1"), cib_migrations.overrides(world.cib)) == ({"standby": "on"}, {})
    world.held["a"] = "node2"
    world.step(2)
    world.end("a", "refused")
    assert (cib_migrations.overrides(world.cib)["a"]["allow-migrate"], world.problems()) == ("false", [])


def test_an_earlier_failure_does_not_hold_up_a_drain_that_may_restart(world):
    world.settings["restart"] = True
    world.ask(a="node2")
    world.end("a", "refused")
    test_a_drain_that_may_restart_does_so_after_a_second_failure(world)


@pytest.mark.parametrize(
    ("event", "why"),
    [
        (
            lambda world: setattr(world, "cib", cib_migrations.withdrawn(world.cib, ["a"])),
            "the migration was cancelled",
        ),
        (lambda world: world.nodes["node2"].update(online="false"), "node2 is offline"),
        (lambda world: world.cib.find(".//nvpair[@id='m2']").set("value", "512"), "node2 no longer has room for it"),
        (lambda world: world.stopped.add("a"), None),
    ],
)
def test_a_copy_ends_that_is_no_longer_wanted_or_possible(world, event, why):
    world.ask(a="node2")
    event(world)
    world.step(3)
    assert (world.mover.transfers, world.requests) == ({}, {})
    assert world.problems() == ([f"a did not migrate to node2: {why}. It stays on node1."] if why else [])


def test_a_vm_waits_until_its_target_has_made_room(world):
    world.at["b"] = "node2"
    world.cib.find(".//nvpair[@id='m2']").set("value", "1024")
    world.ask(a="node2", b="node3")
    assert (world.mover.transfers, len(world.requests)) == ({}, 2)
    world.at["b"] = "node3"
    world.step(2)
    assert list(world.mover.transfers) == ["a"]


def test_a_held_vm_migrates_and_its_override_is_removed(world):
    world.held["a"] = "node2"
    world.step(2)
    world.end("a")
    assert cib_migrations.FOLLOW.items() <= cib_migrations.overrides(world.cib)["a"].items()
    world.at["a"], world.held = "node2", {}
    world.step(3)
    assert (world.requests, cib_migrations.overrides(world.cib), world.refreshed) == ({}, {}, [("vm-a", "node1")])


def test_a_held_vm_rests_after_a_failure_until_something_changes(world):
    world.held["a"] = "node2"
    world.step(2)
    world.end("a", "refused")
    world.held["a"] = "node2"
    world.step(3)
    assert (world.mover.transfers, len(world.refreshed), underway.look(0)["idle"]) == ({}, 1, True)
    assert "refused" in underway.at_present(world.query(), world.shown())["stuck"][0]
    moves.set_attribute(world.cib, "node3", "standby", "on")
    world.step()
    assert len(world.refreshed) == 2


def test_a_node_that_shuts_down_restarts_a_vm_that_cannot_leave_and_never_forgets_it(world):
    world.nodes["node1"]["shutdown"], world.held["a"] = "true", "node2"
    world.step(2)
    world.end("a", "refused")
    world.step(3)
    assert (cib_migrations.overrides(world.cib)["a"]["allow-migrate"], world.refreshed) == ("false", [])


def test_pacemaker_searches_for_a_vm_that_it_does_not_follow(world):
    world.ask(a="node2")
    world.end("a")
    world.step()
    assert (cib_migrations.overrides(world.cib)["a"]["is-managed"], world.refreshed) == ("false", [])
    world.step(2)
    assert (cib_migrations.overrides(world.cib), world.refreshed) == ({}, [("vm-a", "node2"), ("vm-a", "node1")])


def test_a_run_gives_up_on_a_node_without_the_service_and_knows_of_a_lost_one(world):
    world.cib, watch = cib_migrations.requested(world.cib, {"a": "node2"}), progress.Watch(0)
    watch.see(underway.look(0), progress.NOTICE + 1)
    assert watch.is_over()
    assert watch.problems(live=False)[0].startswith(
        "node1 does not migrate its VMs; see 'systemctl status cairn-migrate'"
    )
    world.step()
    watch = progress.Watch(0)
    watch.see(underway.look(0), 5000)
    assert watch.waited(5001) == 1
    world.nodes["node1"]["online"] = "false"
    watch.see(underway.look(0), 5002)
    assert watch.problems(live=False) == ["a did not migrate to node2: node1 was lost."]


def test_a_node_without_quorum_does_not_name_the_lost_one(world):
    world.ask(a="node2")
    watch = progress.Watch(0)
    watch.see(underway.look(0), 1)
    world.nodes["node1"]["online"] = "false"
    watch.see(underway.look(0) | {"ready": False}, 2)
    assert watch.problems(live=False) == ["a may not have migrated to node2: a node was lost meanwhile."]


def test_a_run_gives_up_on_a_libvirt_that_hangs(world):
    world.ask(a="node2")
    world.mover.transfers["a"].state = lambda: HANGING
    world.step()
    watch = progress.Watch(0)
    watch.see(underway.look(0), 1)
    assert watch.is_over()
    assert watch.problems(live=False)[0].startswith("a did not migrate to node2: libvirt or QEMU hangs on node1.")


COPY = "<domstatus state='paused'>\n<cairn:arriving xmlns:cairn='urn:cairn:migration'/>"


@pytest.mark.parametrize(
    ("status", "event", "ended"),
    [
        (COPY, lambda world: None, ["a"]),
        (COPY, lambda world: world.at.pop("a"), ["a"]),
        (COPY, lambda world: setattr(journal, "WAITED", 60), []),
        (COPY + "<job async='migration in'>", lambda world: None, []),
        ("<domstatus state='paused'>", lambda world: None, []),
        (COPY, lambda world: world.at.update(a="node1"), []),
        (COPY, lambda world: world.ask(a="node1"), []),
        (COPY, lambda world: world.reports.update(node2={"moving": {"a": {}}}), []),
    ],
)
def test_a_copy_is_ended_when_no_migration_needs_it(world, monkeypatch, status, event, ended):
    found, world.at["a"] = [], "node2"
    monkeypatch.setattr(mover, "discard_own_copy", found.append)
    monkeypatch.setattr(journal, "WAITED", -1)
    event(world)
    (journal.STATUS / "a.xml").write_text(status)
    world.step()
    assert found == ended


@pytest.mark.parametrize(
    ("why", "stopped", "home"), [("", False, "node2"), ("", True, "node2"), ("no", False, "node1")]
)
def test_the_pin_of_a_vm_follows_its_disks(world, why, stopped, home):
    world.cib = merge(world.cib, [("constraints", moves.pin("a", "node1"))], ())
    world.ask(a="node2")
    assert moves.pins(world.cib) == {"a": "node1"}
    world.at["a"] = None if stopped else "node1"
    world.end("a", why)
    assert moves.pins(world.cib) == {"a": home}
