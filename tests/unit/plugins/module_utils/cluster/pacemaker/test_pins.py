"""A VM with local disks only moves with them, as Pacemaker's own scheduler decides."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import converge
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import cib_migrations, migration, moves, node
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.capacity import Capacity
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib import ALWAYS, merge
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.load import NodeLoad


@pytest.fixture
def cluster(build, monkeypatch):
    found = build({"db1": {}, "web1": {}})
    found.cib = merge(found.cib, [("constraints", moves.pin("db1", "node2"))], ())
    found.then()
    assert (found.at["db1"], found.valid()) == ("node2", "")
    monkeypatch.setattr(node.ClusterNodes, "storage_blockers", lambda _self, _down: iter(()))
    for module in (node, migration):
        monkeypatch.setattr(module, "silent_nodes", lambda _nodes: {})
        monkeypatch.setattr(module, "failing_moves", lambda _moving: {})
    return found


def test_it_waits_for_its_node(cluster):
    cluster.lose("node2")
    assert cluster.stopped() == {"db1"}
    cluster.back("node2")
    assert cluster.at["db1"] == "node2"


def test_it_can_be_asked_to_migrate(cluster, show):
    show(cluster)
    requests = migration.Migrations({})
    requests.open = lambda: None
    result = converge(requests, [{"name": "db1", "to": "node3", "state": "present"}], True)
    assert result["diff"]["after"]["db1"]["to"] == "node3"


def test_it_does_not_block_a_drain(cluster, show):
    show(cluster)
    nodes = node.ClusterNodes({"leave_domains": True})
    nodes.open = lambda: None
    converge(nodes, [{"name": "node2", "availability": "drained", "attributes": None, "state": "present"}], True)
    assert nodes.targets["db1"] in ("node1", "node3")


def test_the_pin_only_moves_when_the_guest_has(cluster):
    cluster.cib = cib_migrations.requested(cluster.cib, {"db1": "node3"})
    cluster.then()
    assert cluster.at["db1"] == "node2"
    cluster.cib = cib_migrations.withdrawn(cib_migrations.requested(cluster.cib, {"db1": "node3"}, ALWAYS), ["db1"])
    cluster.then()
    assert (cluster.at["db1"], moves.pins(cluster.cib)) == ("node3", {"db1": "node3"})


def test_a_balance_leaves_it_where_it_is(cluster):
    loads = {name: NodeLoad(0, {}) for name in ("node1", "node2", "node3")}
    groups = {group.names: group.among for group in Capacity(cluster.cib).groups(cluster.at, loads)}
    assert groups == {("db1",): {"node2"}, ("web1",): None}
