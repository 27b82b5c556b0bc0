"""A VM with local disks only moves with them."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.capacity import Capacity, unmeasured


@pytest.fixture
def cluster(build):
    found = build({"db1": {"pin": "node2"}, "web1": {}})
    assert found.at["db1"] == "node2"
    return found


def test_it_waits_for_its_node(cluster):
    cluster.lose("node2")
    assert cluster.view().off == {"db1": "no node can take it: its local disks are on node2, which is offline"}
    cluster.back("node2")
    assert cluster.at["db1"] == "node2"


@pytest.mark.parametrize(("fails", "then"), [(True, "node2"), (False, "node3")])
def test_it_can_be_asked_to_migrate_and_its_pin_only_moves_when_the_guest_has(cluster, run_module, fails, then):
    cluster.immovable = {"db1"} if fails else set()
    run_module("migration", name="db1", to="node3")
    cluster.run()
    assert cluster.at["db1"] == cluster.table.vms["db1"].pin == then


def test_it_does_not_block_a_drain(cluster, run_module):
    run_module("cluster_node", name="node2", availability="drained")
    cluster.run()
    assert (cluster.at["db1"], cluster.starts) == ("node3", [])


def test_a_standby_shuts_it_down_instead_of_copying_its_disks(cluster):
    cluster.standby("node2")
    cluster.run()
    assert cluster.stopped() == {"db1"}


def test_a_balance_leaves_it_where_it_is(cluster):
    view = cluster.view()
    groups = Capacity(view.table, view.members).groups(cluster.at, unmeasured(cluster.nodes))
    assert {group.names: group.among for group in groups} == {("db1",): {"node2"}, ("web1",): None}
