"""What Pacemaker's own scheduler decides about our CIBs, with VMs and nodes that exist only by name."""

from __future__ import annotations

import time
from typing import Any
from xml.etree import ElementTree

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker import cib
from ansible_collections.cairn.hci.plugins.module_utils.cluster.pacemaker.cib_vms import vm_elements
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import power

from .conftest import Build
from .simulator import Cluster, gib, vm_ids


def many(count: int, **variables: Any) -> dict[str, dict[str, Any]]:
    """Return VMs with the same variables."""
    return {f"vm{number:03}": dict(variables) for number in range(1, count + 1)}


def balanced(cluster: Cluster, nodes: int) -> bool:
    """Whether the numbers of VMs on the nodes differ by at most one."""
    counts = [len(cluster.on(f"node{place}")) for place in range(1, nodes + 1)]
    return max(counts) - min(counts) <= 1


def test_the_cib_is_valid(build: Build) -> None:
    vms = {
        "web1": {"vm_apart": ["web"], "vm_prefer": ["node2", "node3"], "vm_nodes": ["node2", "node3"]},
        "web2": {"vm_apart": ["web", "rack"], "vm_apart_by": "domain", "vm_shutdown_timeout": 600},
        "db1": {"vm_together": ["db"], "vm_start_after": ["web1"], "vm_guest_shutdown": "restart"},
        "db2": {"vm_together": ["db"], "vm_affinity_strict": True, "vm_priority": 10, "vm_power": "stopped"},
        "db3": {"vm_together": ["db"], "vm_apart": ["rack"]},
    }
    cluster = build(vms)
    assert cluster.valid() == ""


@pytest.mark.parametrize(("nodes", "count"), [(3, 12), (5, 15), (16, 32)])
def test_any_node_can_be_lost(build: Build, nodes: int, count: int) -> None:
    cluster = build(many(count), nodes=nodes)
    assert balanced(cluster, nodes)
    for node in (f"node{place}" for place in range(1, nodes + 1)):
        moves = cluster.loss(node)
        # Its VMs start elsewhere, and no others are moved.
        assert moves.keys() == cluster.on(node)
        assert {action for action, _from, _to in moves.values()} == {"move"}


def test_a_node_that_is_back_disturbs_nobody(build: Build) -> None:
    cluster = build(many(12, vm_prefer=["node1"]))
    assert cluster.on("node1") == {f"vm{number:03}" for number in range(1, 13)}
    cluster.lose("node1")
    assert cluster.stopped() == set()
    cluster.back("node1")
    assert cluster.moves == {}


def test_maintenance_moves_all_vms_live(build: Build) -> None:
    cluster = build(many(9))
    there = cluster.on("node2")
    cluster.standby("node2", on=True)
    assert cluster.moves.keys() == there
    assert {action for action, _from, _to in cluster.moves.values()} == {"migrate"}
    assert cluster.stopped() == set()
    cluster.standby("node2", on=False)
    assert cluster.moves == {}


# Three nodes with room for 4 GiB each: VMs by their memory in GiB, and how many can't run when node1 is lost.
@pytest.mark.parametrize(
    ("sizes", "without"),
    [
        ([1] * 8, 0),
        ([1] * 9, 1),
        ([2] * 4, 0),
        ([2] * 5, 1),
        ([4, 4], 0),
        ([4, 4, 1], 1),
    ],
)
def test_the_edge_of_capacity(build: Build, sizes: list[int], without: int) -> None:
    cluster = build({f"vm{n}": {"vm_memory": gib(size)} for n, size in enumerate(sizes)}, room=4)
    assert cluster.stopped() == set()
    cluster.lose("node1")
    assert len(cluster.stopped()) == without


def test_the_largest_of_the_lost_are_placed_first(build: Build) -> None:
    # node1 runs them all; if the small ones were placed first, they would take up room on both other nodes.
    sizes = {"a1": 1, "a2": 1, "z1": 4, "z2": 2}
    vms = {name: {"vm_memory": gib(size), "vm_prefer": ["node1"]} for name, size in sizes.items()}
    vms |= {f"b{n}": {"vm_memory": gib(4), "vm_nodes": [f"node{n}"]} for n in (2, 3)}
    cluster = build(vms, room=8)
    assert cluster.on("node1") == sizes.keys()
    cluster.lose("node1")
    assert cluster.stopped() == set()


def test_running_vms_are_not_driven_away_by_those_of_a_lost_node(build: Build) -> None:
    # node2 has room for one more, node3 for five; the lost VMs score higher on node1 than the others on their nodes.
    at = {f"a{n}": "node1" for n in range(6)}
    at |= {f"x{n}": "node2" for n in range(9)} | {f"y{n}": "node3" for n in range(5)}
    cluster = build({name: {"vm_prefer": ["node1"]} if name < "x" else {} for name in at}, room=10)
    cluster.place(at)
    assert cluster.decide() == {}
    moves = cluster.loss("node1")
    assert moves.keys() == cluster.on("node1")
    assert sorted(str(to) for _action, _from, to in moves.values()) == ["node2"] + 5 * ["node3"]


def test_vms_that_were_shut_down_in_a_power_failure_start_again(build: Build) -> None:
    cluster = build({"web.1": {}, "web2": {}, "db1": {}})
    constraints = cluster.cib.find("configuration/constraints")
    assert constraints is not None
    constraints.append(ElementTree.fromstring(power.held({"web.1", "db1"}, "node1", 120)))
    assert cluster.valid() == ""
    assert {name: action for name, (action, _from, _to) in cluster.decide().items()} == {"web.1": "stop", "db1": "stop"}
    for clock in (time.time() + 130, time.time() - 86400):
        assert cluster.decide(f"--set-datetime={time.strftime('%Y-%m-%d %H:%M:%SZ', time.gmtime(clock))}") == {}


def test_priority_decides_where_room_is_short(build: Build) -> None:
    # The cluster is full: VMs with a priority keep running, and some of the others make room.
    vms = many(8) | {"db1": {"vm_memory": gib(2), "vm_priority": 10}, "db2": {"vm_memory": gib(2), "vm_priority": 5}}
    cluster = build(vms, room=4)
    assert cluster.stopped() == set()
    cluster.lose(str(cluster.at["db1"]))
    assert len(cluster.stopped()) == 4
    assert all(name.startswith("vm") for name in cluster.stopped())


@pytest.mark.parametrize(
    ("vms", "nodes", "spread"),
    [
        # Not strict: as far as there are enough nodes, and again once there are.
        (many(3, vm_apart=["web"]), 3, [3, 2, 3]),
        # Strict: a VM without a node of its own is stopped.
        (many(3, vm_apart=["web"], vm_affinity_strict=True), 3, [3, 2, 3]),
        # Two racks of two nodes: one VM in each, also with a node lost.
        (many(2, vm_apart=["web"], vm_apart_by="domain"), 4, [2, 2, 2]),
    ],
)
def test_vms_are_kept_apart(build: Build, vms: dict[str, dict[str, Any]], nodes: int, spread: list[int]) -> None:
    strict = "vm_affinity_strict" in vms["vm001"]
    racks = {f"node{n}": f"rack{n % 2}" for n in range(1, nodes + 1)} if nodes == 4 else {}
    cluster = build(vms, nodes=nodes, racks=racks)
    places = []
    for event in (None, cluster.lose, cluster.back):
        if event:
            event("node1")
        where = [racks.get(node, node) for node in cluster.at.values() if node]
        places.append(len(set(where)))
        assert len(cluster.stopped()) == (1 if strict and event == cluster.lose else 0)
    assert places == spread
    cluster.then()
    assert cluster.moves == {}


@pytest.mark.parametrize("strict", [False, True])
def test_vms_are_kept_together(build: Build, strict: bool) -> None:
    cluster = build(many(3, vm_together=["shop"], vm_affinity_strict=strict) | {"other": {}})
    for event in (None, cluster.lose, cluster.back):
        if event:
            event(str(cluster.at["vm001"]) if event == cluster.lose else "node1")
        assert len({cluster.at[name] for name in ("vm001", "vm002", "vm003")}) == 1
        assert cluster.stopped() == set()


def test_only_able_nodes_and_the_preferred_one_first(build: Build) -> None:
    cluster = build({"web1": {"vm_nodes": ["node2", "node3"], "vm_prefer": ["node3", "node2"]}})
    assert cluster.at["web1"] == "node3"
    cluster.lose("node3")
    assert cluster.at["web1"] == "node2"
    cluster.lose("node2")
    assert cluster.stopped() == {"web1"}


def test_a_running_vm_goes_to_an_older_processor_only_if_no_other_node_can_take_it(build: Build) -> None:
    # node2 is fuller than node3, where web1 would restart.
    cluster = build({"web1": {"vm_prefer": ["node1"]}} | many(5, vm_nodes=["node2"]))
    specs = [spec | {"closed": {"node3"} if spec["name"] == "web1" else set()} for spec in cluster.plan["ha_vms"]]
    cluster.cib = cib.merge(cluster.cib, vm_elements(specs), vm_ids(cluster.cib))
    assert cluster.valid() == ""
    assert (cluster.decide(), cluster.at["web1"]) == ({}, "node1")
    cluster.standby("node1", on=True)
    assert cluster.moves == {"web1": ("migrate", "node1", "node2")}
    cluster.lose("node2")
    assert cluster.at["web1"] == "node3"


def test_a_stopped_vm_stays_stopped_and_blocks_nobody(build: Build) -> None:
    vms = many(2, vm_together=["shop"], vm_affinity_strict=True)
    vms["vm001"]["vm_power"] = "stopped"
    assert build(vms).stopped() == {"vm001"}


@pytest.mark.parametrize(("nodes", "count"), [(5, 500), (16, 1000)])
@pytest.mark.slow
def test_many_vms(build: Build, nodes: int, count: int) -> None:
    # Without crm_verify, which would let the scheduler decide once more; that takes long for so many.
    cluster = build(many(count), nodes=nodes, room=256)
    assert cluster.size() < 0.8 * cluster.plan["ha"]["ipc_buffer"], "more operations and failures add to it"
    assert balanced(cluster, nodes)
    moves = cluster.loss("node1")
    assert moves.keys() == cluster.on("node1")
    assert {action for action, _from, _to in moves.values()} == {"move"}


@pytest.mark.parametrize("node", ["node1", "node20"])
def test_with_remote_nodes_only_the_vms_of_the_lost_node_restart(build: Build, node: str) -> None:
    cluster = build(many(40), nodes=20)
    assert "node1" in cluster.connected.values()
    assert cluster.loss(node).keys() == cluster.on(node) != set()


def test_the_vms_of_a_lost_remote_node_displace_none_in_a_tight_cluster(build: Build) -> None:
    sizes = {f"vm{size}-node{place}": size for place in range(1, 19) for size in (1, 8)}
    cluster = build({name: {"vm_memory": gib(size)} for name, size in sizes.items()}, nodes=18, room=10)
    cluster.place({name: name.partition("-")[2] for name in sizes})
    assert cluster.loss("node17").keys() == cluster.on("node17")


def test_connections_to_remote_nodes_are_spread_and_do_not_follow_free_memory(build: Build) -> None:
    cluster = build(many(3), nodes=20)
    room = cluster.cib.find("configuration/nodes/node[@uname='node9']/utilization/nvpair[@name='memory']")
    assert room is not None
    room.set("value", "999999")
    assert {one.get("resource") for one in cluster.ask("--run").iter("rsc_action")}.isdisjoint(cluster.connected)
    assert len(set(cluster.connected.values())) == 4
