"""Whatever interrupts a migration with local disks, exactly one node can start the VM, and that has its data."""

from __future__ import annotations

import json
import os
from contextlib import nullcontext
from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.arrival import marked
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools import storage
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.directory.pool import DirectoryPool
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import FOLDERS
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.pool import PoolSilent, Status
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.interface import Outdated, Store, StoreSilent
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import volumes
from ansible_collections.cairn.hci.plugins.module_utils.verbs.migrate import disks, journal

NAME, NOTE, NODES = "db1.disk0", {"cairn.hardware": '2 <"&>'}, ("node1", "node2")
XML = f"""<domain><name>db1</name><uuid>1</uuid><devices><disk type='file' device='disk'><target dev='vda'/>
<source file='{FOLDERS}/fast/{NAME}/disk.qcow2'/></disk></devices></domain>"""


class Table:
    """A table of the store. `meanwhile` happens before the next write, and `lost` swallows the answer to it."""

    read = Store.read

    def __init__(self):
        self.records, self.number, self.meanwhile, self.lost = {}, 0, [], False

    def entries(self, _table):
        return dict(self.records)

    def revision(self, _table):
        return self.number

    def put(self, _table, records, remove=(), *, if_revision=None):
        if self.meanwhile:
            self.meanwhile.pop()()
        if if_revision not in (None, self.number):
            raise Outdated("outdated")
        self.records = {key: text for key, text in (self.records | records).items() if key not in remove}
        self.number += 1
        if self.lost:
            self.lost = False
            raise StoreSilent("silent")


class Nodes:
    """Two nodes, each with a pool of its own. The VM runs on the first, and its copy is about to begin."""

    def __init__(self, folder):
        self.folder, self.table, self.name = folder, Table(), ""

    def on(self, node):
        (self.folder / node).mkdir(exist_ok=True)
        storage.SETTINGS.write_text(json.dumps({"fast": {"kind": "directory", "folder": str(self.folder / node)}}))
        self.name = node
        return storage.Storage()["fast"]

    def hook(self, operation):
        self.on("node2")
        volumes.hook("db1", operation, marked(XML, running=True, disks=disks.to_text(self.local)))

    def hand_over(self):
        self.on("node1")
        return disks.hand_over([one.identity for one in self.local], "node2")

    def starters(self):
        return [node for node in NODES if self.on(node) and not volumes.refusal("db1", XML)]

    def swept(self):
        for node in NODES:
            self.on(node)
            disks.sweep()
        return [node for node in NODES if self.on(node).volumes()]


@pytest.fixture
def nodes(monkeypatch, tmp_path):
    found = Nodes(tmp_path)
    monkeypatch.setattr(storage, "SETTINGS", tmp_path / "pools.json")
    monkeypatch.setattr(journal, "RECORDS", tmp_path / "records")
    monkeypatch.setattr(journal, "STATUS", tmp_path)
    monkeypatch.setattr(disks, "open_store", lambda: nullcontext(found.table))
    monkeypatch.setattr(os, "uname", lambda: SimpleNamespace(nodename=found.name))
    pool = found.on("node1")
    pool.create(NAME, 2**20)
    with pool.open(NAME) as volume:
        volume.set_note(*next(iter(NOTE.items())))
    found.local = disks.local_disks(XML, None)
    return found


def test_the_disks_are_the_targets_after_the_switch(nodes):
    nodes.hook("migrate")
    assert nodes.hand_over()
    # The copy still has its mark if the source is lost now.
    nodes.hook("release")
    assert nodes.starters() == nodes.swept() == ["node2"]
    assert nodes.table.records == {}
    with nodes.on("node2").open(NAME, read_only=True) as volume:
        assert (volume.size(), volume.notes()) == (2**20, NOTE)
    assert nodes.hand_over(), "a service that restarts comes to the same result"


def test_a_copy_that_ends_leaves_nothing_and_is_never_handed_over(nodes):
    nodes.hook("migrate")
    nodes.hook("release")
    assert not nodes.hand_over()
    assert nodes.starters() == nodes.swept() == ["node1"]


def test_a_migration_that_fails_before_its_copy_starts_leaves_nothing(nodes):
    nodes.hook("migrate")
    disks.withdraw([one.identity for one in nodes.local])
    assert nodes.swept() == ["node1"]


def test_a_start_on_the_source_wins_against_a_late_switch(nodes):
    nodes.hook("migrate")
    nodes.table.meanwhile.append(lambda: volumes.refusal("db1", XML))
    assert not nodes.hand_over()
    assert nodes.starters() == nodes.swept() == ["node1"]


def test_a_switch_whose_answer_is_lost_is_repeated(nodes):
    nodes.hook("migrate")
    nodes.table.lost = True
    with pytest.raises(StoreSilent):
        nodes.hand_over()
    assert nodes.hand_over()
    assert nodes.starters() == ["node2"]


def test_what_a_lost_target_has_left_is_replaced_or_deleted_later(nodes, monkeypatch):
    nodes.hook("migrate")
    nodes.hook("migrate")
    assert (len(nodes.table.records), nodes.swept()) == (1, list(NODES))
    monkeypatch.setattr(disks, "ABANDONED_SECONDS", -1)
    (journal.STATUS / "db1.xml").touch()
    assert nodes.swept() == list(NODES), "a copy may take hours"
    (journal.STATUS / "db1.xml").unlink()
    assert nodes.swept() == ["node1"]


def test_another_volume_of_that_name_is_left_alone(nodes):
    nodes.on("node2").create(NAME, 2**20)
    with pytest.raises(ResourceError, match=r"node2 has another volume fast/db1\.disk0"):
        nodes.hook("migrate")
    nodes.hook("release")
    assert nodes.swept() == list(NODES)


def test_a_target_without_room_or_without_the_pool_refuses(nodes, monkeypatch):
    monkeypatch.setattr(DirectoryPool, "status", lambda _pool: Status(2**30, 2**19))
    with pytest.raises(ResourceError, match="Migrating db1 to node2 takes 1"):
        nodes.hook("migrate")
    storage.SETTINGS.unlink()
    with pytest.raises(ResourceError, match="This node has no pool fast"):
        volumes.hook("db1", "prepare", XML)


def test_snapshots_are_not_dropped(nodes):
    with nodes.on("node1").open(NAME) as volume:
        volume.take_snapshot("before")
    with pytest.raises(ResourceError, match="delete before first"):
        disks.local_disks(XML, None)


def test_a_guest_waits_for_a_pool_that_is_away(nodes):
    assert volumes.silence(XML) == ""
    (nodes.folder / "node1").rename(nodes.folder / "away")
    assert "not available" in volumes.silence(XML)
    assert "not available" in volumes.refusal("db1", XML)


def test_a_start_that_fails_keeps_no_volume():
    held = set()

    def acquire(name, *, incoming):
        if name == "b":
            raise PoolSilent("silent")
        held.add((name, incoming))

    pool = SimpleNamespace(acquire=acquire, release=lambda name: held.remove((name, True)))
    with pytest.raises(PoolSilent):
        volumes.acquire([(pool, "a"), (pool, "b")], incoming=True)
    assert held == set()
