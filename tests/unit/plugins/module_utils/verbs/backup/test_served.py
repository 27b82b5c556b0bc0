"""Backups of disks outside Ceph. Those of running VMs need libvirt: see tests/lab/pools/pull_backup.py."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.state import STOPPED, ManagedVm, State
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.claims import Busy
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.chunks import CHUNK
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.storage import Storage
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup import records, served
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.find import FoundVm

from tests.unit.store import Cluster

from ...engines.pools.near import declare_near

PATH = "near/web1.disk0"


@pytest.fixture
def node(tmp_path, monkeypatch):
    """A finder on node1. web1 is off, and has data in the chunks 1 and 3."""
    declare_near(tmp_path, monkeypatch)
    cluster, storage = Cluster(monkeypatch), Storage()
    storage["near"].create("web1.disk0", 5 * CHUNK)
    with storage.volume(PATH) as volume:
        for chunk in (1, 3):
            volume.write(chunk * CHUNK, b"data")
    found = SimpleNamespace(
        cluster=cluster, storage=storage, store=cluster.store, own="node1", is_here=lambda _vm: True
    )
    found.vm, found.get = FoundVm("web1", "", (PATH,)), lambda _name: found.vm
    monkeypatch.setattr(served, "STOPPED_LOOK_SECONDS", 0)
    return found


def test_all_data_of_a_stopped_vm_is_read(node):
    disks, old = served.served_disks(node, node.vm, "backup-1"), {"id": None, "chunks": [(1, 1, 6), (3, 1, 6)]}
    with disks.frozen(), served.connected(disks.sources[PATH]) as export:
        entry = disks.changed_chunks({"image": PATH, "full": False}, "backup-1", old, 7)
        assert export.read(3 * CHUNK, 4) == b"data"
    assert (entry["full"], entry["size"], entry["chunks"]) == (True, 5 * CHUNK, [(1, 1, 7), (3, 1, 7)])


def test_it_gives_way_to_a_start_but_not_to_what_waits_for_any_backup(node):
    disks = served.served_disks(node, node.vm, "backup-1")
    node.cluster.other("a", {"web1": "removal"}, waits="the backup")
    node.cluster.other("b", {"web2": "start"}, waits="something")
    disks.check()
    node.cluster.other("c", {"web1": "start"}, waits="the snapshot")
    with pytest.raises(Busy, match="gave way to the start of web1"):
        disks.check()


def test_a_vm_that_has_started_without_a_claim_gets_no_backup(node):
    disks = served.served_disks(node, node.vm, "backup-1")
    node.vm = FoundVm("web1", "", (PATH,), node="node2")
    with pytest.raises(Busy, match="gave way"):
        disks.check(now=True)


def test_the_disks_of_a_vm_that_is_failing_over_are_not_opened(node, monkeypatch):
    monkeypatch.setattr(served, "read_state", lambda: State({"web1": ManagedVm(None, STOPPED, True, "")}, {}))
    disks = served.served_disks(node, FoundVm("web1", "", (PATH,), managed=True), "backup-1")
    with pytest.raises(Busy, match="gave way"), disks.frozen():
        pass
    assert not disks.sources


def test_a_vm_is_left_to_its_node(site, tmp_path, monkeypatch):
    declare_near(tmp_path, monkeypatch)
    site.found = {"web1": FoundVm("web1", "", (PATH,), node="node2")}
    site.run(1, request=True)
    assert "tried" not in site.record("web1")
    assert list(records.read_requests(site.store)) == ["web1"]
