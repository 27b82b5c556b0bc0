"""What Pacemaker's own scheduler does with the resource vms-NODE. The safety of all VMs rests on that."""

from __future__ import annotations

from xml.etree.ElementTree import SubElement

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.members import read_members

# A cluster with so many nodes has remote ones.
MANY = 18
STOP_FAILS = "--op-fail=vms-node2_stop_0@node2=1"


def concerning(actions, node):
    """Return the fencings and shutdowns, and what happens to the resource of a node: at home, or elsewhere."""
    found = []
    for action, what, *where in map(str.split, actions):
        if not where:
            found.append(f"{action} {what}")
        elif what == f"vms-{node}":
            found.append(f"{action} {'at home' if where[-1] == node else 'elsewhere'}")
    return found


def shut_down(cluster, node):
    attributes = cluster.state(node).find("transient_attributes/instance_attributes")
    SubElement(attributes, "nvpair", id="status-shutdown", name="shutdown", value="1790000000")


@pytest.fixture
def cluster(build):
    found = build()
    assert not [one for one in found.then() if "vms-" in one]
    return found


def test_a_lost_member_is_fenced_first_and_its_resource_stops_elsewhere_before_it_returns(cluster):
    assert cluster.valid() == ""
    assert concerning(cluster.lose("node2"), "node2") == ["fence node2", "start elsewhere"]
    assert concerning(cluster.back("node2"), "node2") == ["stop elsewhere", "start at home"]


def test_a_lost_remote_node_is_fenced_first_and_a_member_starts_its_resource(build):
    cluster = build(MANY)
    remote = min(cluster.connected)
    actions = cluster.lose(remote)
    assert concerning(actions, remote) == [f"fence {remote}", "start elsewhere"]
    assert not [one for one in actions if one.startswith("start") and one.split()[-1] in cluster.connected]


def test_the_loss_of_its_connections_member_leaves_a_remote_node_alone(build):
    cluster = build(MANY)
    remote, member = min(cluster.connected.items())
    assert concerning(cluster.lose(member), remote) == [f"fence {member}"]


def test_connections_to_remote_nodes_are_spread_and_do_not_follow_free_memory(build):
    cluster = build(MANY)
    cluster.cib.find("configuration/nodes/node[@uname='node9']/utilization/nvpair[@name='memory']").set(
        "value", "999999"
    )
    assert {one.get("resource") for one in cluster.ask("--run").iter("rsc_action")}.isdisjoint(cluster.connected)
    assert len(set(cluster.connected.values())) == len(cluster.connected)


def test_nothing_starts_without_a_quorum(cluster, show):
    cluster.cib.set("have-quorum", "0")
    assert concerning(cluster.lose("node2"), "node2") == []
    show(cluster)
    assert not read_members().may_act("node1")


def test_nothing_starts_in_maintenance_mode(cluster, show):
    SubElement(
        next(cluster.cib.iter("cluster_property_set")), "nvpair", id="own", name="maintenance-mode", value="true"
    )
    assert concerning(cluster.lose("node2"), "node2") == []
    show(cluster)
    assert (read_members().quorum, read_members().may_act("node1")) == (True, False)


@pytest.mark.parametrize("how", ["standby", "shutdown"])
def test_a_failed_stop_fences_nobody_and_holds_the_node_until_that_is_lost(cluster, show, how):
    cluster.standby("node2", on=True) if how == "standby" else shut_down(cluster, "node2")
    assert concerning(cluster.then(STOP_FAILS), "node2") == ["stop at home"]
    assert concerning(cluster.then(), "node2") == []
    show(cluster)
    members = read_members()
    assert (members.has("node2", how), members.has("node2", "failed"), members.obstacle("node1")) == (True, True, "")
    assert (members.voters, members.size("node2").memory) == ({"node1", "node2", "node3"}, 64 << 30)
    assert concerning(cluster.lose("node2"), "node2") == ["fence node2", "start elsewhere"]


def test_an_empty_node_shuts_down(cluster):
    shut_down(cluster, "node2")
    first, *others = concerning(cluster.then(), "node2")
    assert (first, sorted(others)) == ("stop at home", ["shutdown node2", "start elsewhere"])
