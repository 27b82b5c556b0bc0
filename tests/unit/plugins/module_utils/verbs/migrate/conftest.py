"""The service of node1, in a cluster whose Pacemaker and copies are simulated."""

from __future__ import annotations

import time
from itertools import product
from threading import Event
from types import SimpleNamespace
from xml.etree import ElementTree as ET

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import resource
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import migration as ha_migration
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import (
    cib_migrations,
    cli,
    migration,
    moves,
    ownership,
    progress,
    underway,
)
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import node as pacemaker_node
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib import DRAINING, merge, nvpairs
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib_cluster import template
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.node import ClusterNodes
from ansible_collections.cairn.hci.plugins.module_utils.engines.node import lock
from ansible_collections.cairn.hci.plugins.module_utils.verbs.migrate import holds, journal, mover
from ansible_collections.cairn.hci.plugins.module_utils.verbs.migrate.turns import View

from ...cluster.pacemaker.conftest import NODES, cib

VMS = ("a", "b", "c")


class Copy:
    def __init__(self, record, _settings):
        self.record, self.why, self.done, self.pace = record, "", Event(), SimpleNamespace(progress={})
        self.waits = ""

    def run(self, begun):
        """The test ends it."""

    def state(self):
        return "waiting" if self.waits else self.record.stage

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
        # The VMs that only their node may run, and whether Pacemaker has nothing to do.
        self.bound, self.idle = set(), True
        self.settings = {"restart": False}
        self.mover = mover.Mover("node1", lambda _node: self.settings)

    def shown(self, at=None):
        root = ET.fromstring("<r><summary><current_dc name='node1'/></summary></r>")
        nodes, resources, failures, attributes = (
            ET.SubElement(root, tag) for tag in ("nodes", "resources", "failures", "node_attributes")
        )
        for name, state in self.nodes.items():
            own = moves.attributes(self.cib, name)
            ET.SubElement(nodes, "node", state, name=name, standby=str("standby" in own).lower())
            ET.SubElement(attributes, "node", name=name).extend(ET.Element("attribute", name=key) for key in own)
        for vm, node in (at or self.at).items():
            state = {"id": f"vm-{vm}", "role": "Started", "target_role": "Stopped" if vm in self.stopped else "Started"}
            one = ET.SubElement(resources, "resource", state, blocked=str(vm in self.held).lower())
            if node:
                ET.SubElement(one, "node", name=node)
            else:
                one.set("role", "Stopped")
            if vm in self.held:
                ET.SubElement(failures, "failure", task="migrate_to", op_key=f"vm-{vm}_migrate_to_0", node=node)
        return root

    def simulate(self, made):
        """A VM goes where it is drawn, or else to the last node that takes it."""
        taking = [node for node in NODES if "standby" not in moves.attributes(made, node)]
        at = dict(self.at)
        for vm, home in self.at.items():
            own = made.findall(f"configuration/constraints/rsc_location[@rsc='vm-{vm}']")
            drawn = [one.get("node") for one in own if one.get("score") == str(moves.PULL)]
            barred = [one.get("node") for one in own if one.get("score") == str(-moves.PULL)]
            choice = [node for node in (*drawn, home, *reversed(NODES)) if node in taking and node not in barred]
            at[vm] = next((node for node in choice if node == home or vm not in self.bound), None) if home else None
        return self.shown(at)

    def query(self, *_options):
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
        for node, name in product(NODES, (DRAINING, "standby")):
            if (value := moves.attributes(after, node).get(name)) != moves.attributes(before, node).get(name):
                moves.set_attribute(self.cib, node, name, value)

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

    def ask(self, owner="", **targets):
        self.cib = cib_migrations.requested(self.cib, targets, owner=owner)
        self.step()

    def step(self, times=1):
        for _time in range(times):
            self.mover.step(View(self.query(), self.shown()), self.reports)

    def end(self, vm, why=""):
        copy = self.mover.transfers[vm]
        copy.record.stage = journal.COPYING if why else journal.SWITCHED
        copy.cancel(why)
        self.step()

    def carry_on(self):
        """Let every copy succeed that can, and Pacemaker follow it, or move what is on a node in standby."""
        for vm in cib_migrations.binding(self.cib):
            self.at[vm] = self.requests[vm]
            self.held.pop(vm, None)
        for copy in self.mover.transfers.values():
            if not (copy.waits or copy.done.is_set()):
                copy.record.stage = journal.SWITCHED
                copy.done.set()
        if "standby" in moves.attributes(self.cib, "node1"):
            self.held |= {vm: "node3" for vm, node in self.at.items() if node == "node1"}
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
    for name, function in (replaced | {"is_idle": lambda _shown: found.idle, "simulate": found.simulate}).items():
        monkeypatch.setattr(cli, name, function)
    monkeypatch.setattr(underway, "publish", lambda report: found.reports.update(node1=report | {"time": time.time()}))
    monkeypatch.setattr(underway, "reports", lambda: found.reports)
    monkeypatch.setattr(mover, "Transfer", Copy)
    monkeypatch.setattr(holds, "is_alive", lambda _cib, _name: True)
    monkeypatch.setattr(holds, "NOTICE", -1)
    monkeypatch.setattr(journal, "RECORDS", tmp_path / "records")
    monkeypatch.setattr(journal, "STATUS", tmp_path)
    monkeypatch.setattr(ownership, "FOLDER", tmp_path / "owners" / "here")
    monkeypatch.setattr(lock, "FILE", tmp_path / "owners" / "lock")
    ownership.FOLDER.mkdir(parents=True)
    return found


@pytest.fixture
def living(world, monkeypatch):
    """The cluster goes on whenever a caller waits: first with `world.events`, one for each wait."""

    def sleep(_seconds):
        world.waits += 1
        assert world.waits < 60, "it waits for ever"
        (world.events.pop(0) if world.events else world.carry_on)()

    world.events, world.waits, world.told = [], 0, []
    monkeypatch.setattr(underway, "time", SimpleNamespace(time=time.time, monotonic=time.monotonic, sleep=sleep))
    monkeypatch.setattr(resource, "LISTENERS", [world.told.append])
    monkeypatch.setattr(mover, "say", lambda *_line, **_where: None)
    monkeypatch.setattr(ha_migration, "output", lambda *_words: "")
    monkeypatch.setattr(migration, "TIDY_SECONDS", -1)
    monkeypatch.setattr(ClusterNodes, "storage_blockers", lambda _self, _down: iter(()))
    monkeypatch.setattr(ClusterNodes, "domains", lambda _self, _node: {})
    for module in (pacemaker_node, migration):
        monkeypatch.setattr(module, "silent_nodes", lambda _nodes: {})
        monkeypatch.setattr(module, "failing_moves", lambda _moving: {})
    return world
