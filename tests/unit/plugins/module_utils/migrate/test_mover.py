"""What the service of node1 does about requests and holds, in a cluster whose Pacemaker and copies the test plays."""

from __future__ import annotations

import time
from threading import Event
from types import SimpleNamespace
from xml.etree import ElementTree as ET

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.migrate import holds, journal, mover
from ansible_collections.cairn.hci.plugins.module_utils.migrate.turns import View
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker import cib_migrations, cli, moves, progress, underway
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker.cib import DRAINING, merge, nvpairs
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker.cib_cluster import template

from ..pacemaker.conftest import NODES, cib

VMS = ("a", "b", "c")


class Copy:
    def __init__(self, record, _settings):
        self.record, self.why, self.done, self.pace = record, "", Event(), SimpleNamespace(progress={})

    def run(self, begun):
        """The test ends it."""

    def state(self):
        return self.record.stage

    def cancel(self, why):
        self.why = why
        self.done.set()


class World:
    def __init__(self):
        limit = nvpairs("cluster_property_set", "test", "limit", {"migration-limit": 2})
        self.cib = merge(cib(VMS), [("resources", template()), ("crm_config", limit)], ())
        self.status = ET.SubElement(self.cib, "status")
        self.at, self.held = dict.fromkeys(VMS, "node1"), {}
        self.nodes = {name: {"online": "true"} for name in NODES}
        self.stopped, self.reports, self.refreshed = set(), {}, []
        self.settings = {"restart": False}
        self.mover = mover.Mover("node1", lambda _node: self.settings)

    def shown(self):
        root = ET.fromstring("<r><summary><current_dc name='node1'/></summary></r>")
        nodes, resources, failures, attributes = (
            ET.SubElement(root, tag) for tag in ("nodes", "resources", "failures", "node_attributes")
        )
        for name, state in self.nodes.items():
            own = moves.attributes(self.cib, name)
            ET.SubElement(nodes, "node", state, name=name, standby=str("standby" in own).lower())
            ET.SubElement(attributes, "node", name=name).extend(ET.Element("attribute", name=key) for key in own)
        for vm, node in self.at.items():
            state = {"id": f"vm-{vm}", "role": "Started", "target_role": "Stopped" if vm in self.stopped else "Started"}
            one = ET.SubElement(resources, "resource", state, blocked=str(vm in self.held).lower())
            ET.SubElement(one, "node", name=node)
            if vm in self.held:
                ET.SubElement(failures, "failure", task="migrate_to", op_key=f"vm-{vm}_migrate_to_0", node=node)
        return root

    def query(self):
        made = merge(self.cib, [], ())
        state = ET.SubElement(made.find("status"), "node_state", uname="node1")
        history = ET.SubElement(ET.SubElement(state, "lrm"), "lrm_resources")
        for vm, to in self.held.items():
            declined = {"operation": "migrate_to", "rc-code": "1", "migrate_target": to}
            ET.SubElement(ET.SubElement(history, "lrm_resource", id=f"vm-{vm}"), "lrm_rsc_op", declined)
        return made

    def patch(self, before, after):
        """Apply what differs, element by element."""
        old, new = (
            {one.get("id"): (part.tag, one) for part in tree.find("configuration") for one in part}
            for tree in (before, after)
        )
        changed = [
            pair for key, pair in new.items() if key not in old or ET.tostring(old[key][1]) != ET.tostring(pair[1])
        ]
        self.cib = merge(self.cib, [pair for pair in changed if pair[0] != "nodes"], old.keys() - new.keys())
        for node in cib_migrations.draining(before) - cib_migrations.draining(after):
            moves.set_attribute(self.cib, node, DRAINING, None)

    def tool(self, name, *words):
        if name == "crm_attribute":
            moves.set_attribute(self.cib, words[1], words[3], words[5] if words[4] == "--update" else None)
        else:
            self.refreshed.append((words[2], words[4]))
            self.held.pop(words[2].removeprefix("vm-"), None)
            self.note_refresh()

    def note_refresh(self):
        """Pacemaker writes the time into the configuration, so that its DC decides again."""
        if (pair := self.cib.find(".//nvpair[@name='last-lrm-refresh']")) is None:
            pair = ET.SubElement(self.cib.find(".//cluster_property_set"), "nvpair", name="last-lrm-refresh")
        pair.set("value", str(len(self.refreshed)))

    def ask(self, **targets):
        self.cib = cib_migrations.requested(self.cib, targets)
        self.step()

    def step(self, times=1):
        for _time in range(times):
            self.mover.step(View(self.query(), self.shown()), self.reports)

    def end(self, vm, why=""):
        copy = self.mover.transfers[vm]
        copy.record.stage = journal.COPYING if why else journal.SWITCHED
        copy.cancel(why)
        self.step()

    def problems(self):
        watch = progress.Watch(0)
        watch.see(underway.look(0), 0)
        return watch.problems(live=True)

    @property
    def requests(self):
        return cib_migrations.requests(self.cib)


@pytest.fixture
def world(monkeypatch, tmp_path):
    found = World()
    replaced = {"patch": found.patch, "ask_pacemaker": found.tool, "query": found.query, "monitor": found.shown}
    for name, function in (replaced | {"is_idle": lambda _shown: True}).items():
        monkeypatch.setattr(cli, name, function)
    monkeypatch.setattr(underway, "publish", lambda report: found.reports.update(node1=report | {"time": time.time()}))
    monkeypatch.setattr(underway, "reports", lambda: found.reports)
    monkeypatch.setattr(mover, "Transfer", Copy)
    monkeypatch.setattr(holds, "is_alive", lambda _cib, _name: True)
    monkeypatch.setattr(holds, "NOTICE", -1)
    monkeypatch.setattr(journal, "RECORDS", tmp_path)
    monkeypatch.setattr(journal, "STATUS", tmp_path)
    return found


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


def test_a_run_gives_up_on_a_libvirt_that_hangs(world):
    world.ask(a="node2")
    world.mover.transfers["a"].state = lambda: progress.HANGING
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
