"""Where VMs run after a start, a loss and a standby, by their sizes, priorities, labels and preferences."""

from __future__ import annotations

import random
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha import rules
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.settling import after_loss, settle, turns
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.table import STANDBY, Table, difference, parse

from .conftest import amend


def many(count: int, **variables: Any) -> dict[str, dict[str, Any]]:
    """Return VMs with the same variables."""
    return {f"vm{number:03}": dict(variables) for number in range(1, count + 1)}


def loss(cluster: Any, node: str) -> dict[str, str]:
    """Return what the console predicts."""
    view = cluster.view()
    return after_loss(view.table, view.members, [node], view.now)


def balanced(cluster: Any, nodes: int) -> bool:
    """Whether the numbers of VMs on the nodes differ by at most one."""
    counts = [len(cluster.on(f"node{place}")) for place in range(1, nodes + 1)]
    return max(counts) - min(counts) <= 1


@pytest.mark.parametrize(("nodes", "count"), [(3, 12), (5, 15), (16, 32)])
def test_any_node_can_be_lost(build: Any, nodes: int, count: int) -> None:
    cluster = build(many(count), nodes=nodes)
    assert balanced(cluster, nodes)
    for node in (f"node{place}" for place in range(1, nodes + 1)):
        moves = loss(cluster, node)
        # Its VMs start elsewhere, and no others are moved.
        assert moves.keys() == cluster.on(node)
        assert all(moves.values())


def test_a_node_that_is_back_disturbs_nobody(build: Any) -> None:
    cluster = build(many(12, prefer=["node1"]))
    assert cluster.on("node1") == {f"vm{number:03}" for number in range(1, 13)}
    cluster.lose("node1")
    assert cluster.stopped() == set()
    before = cluster.at
    cluster.back("node1")
    assert cluster.at == before


@pytest.mark.parametrize(("later", "again"), [(-2, False), (0, False), (59, False), (61, True), (-86400, True)])
def test_a_failed_move_rests_although_clocks_differ(build: Any, later: int, again: bool) -> None:
    view = build({"a": {}}, {"a": "node1"}).view()
    table = view.table.copy()
    rules.set_leaving(table, "node1", STANDBY)
    settle(table, view.members, view.now)
    rules.stays(table, "a", "refused", view.now)
    settle(table, view.members, view.now + later)
    assert bool(table.vms["a"].to) == again


def test_a_standby_moves_all_vms_live(build: Any) -> None:
    cluster = build(many(9))
    before, there = cluster.at, cluster.on("node2")
    cluster.standby("node2")
    cluster.run()
    after = cluster.at
    assert ({name for name in before if before[name] != after[name]}, cluster.starts) == (there, [])
    cluster.standby("node2", on=False)
    cluster.run()
    assert cluster.at == after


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
def test_the_edge_of_capacity(build: Any, sizes: list[int], without: int) -> None:
    cluster = build({f"vm{n}": {"gib": size} for n, size in enumerate(sizes)}, room=4)
    assert cluster.stopped() == set()
    cluster.lose("node1")
    assert len(cluster.stopped()) == without


def test_the_largest_of_the_lost_are_placed_first(build: Any) -> None:
    # node1 runs them all; if the small ones were placed first, they would take up room on both other nodes.
    sizes = {"a1": 1, "a2": 1, "z1": 4, "z2": 2}
    vms = {name: {"gib": size, "prefer": ["node1"]} for name, size in sizes.items()}
    vms |= {f"b{n}": {"gib": 4, "nodes": [f"node{n}"]} for n in (2, 3)}
    cluster = build(vms, room=8)
    assert cluster.on("node1") == sizes.keys()
    cluster.lose("node1")
    assert cluster.stopped() == set()


def test_running_vms_are_not_driven_away_by_those_of_a_lost_node(build: Any) -> None:
    # node2 has room for one more, node3 for five; the lost VMs score higher on node1 than the others on their nodes.
    at = {f"a{n}": "node1" for n in range(6)}
    at |= {f"x{n}": "node2" for n in range(9)} | {f"y{n}": "node3" for n in range(5)}
    cluster = build({name: {"prefer": ["node1"]} if name < "x" else {} for name in at}, at, room=10)
    assert cluster.at == at
    moves = loss(cluster, "node1")
    assert moves.keys() == cluster.on("node1")
    assert sorted(moves.values()) == ["node2"] + 5 * ["node3"]


def test_priority_decides_where_room_is_short(build: Any) -> None:
    # The cluster is full: VMs with a priority keep running, and some of the others make room.
    vms = many(8) | {"db1": {"gib": 2, "priority": 10}, "db2": {"gib": 2, "priority": 5}}
    cluster = build(vms, room=4)
    assert cluster.stopped() == set()
    cluster.lose(str(cluster.at["db1"]))
    assert len(cluster.stopped()) == 4
    assert all(name.startswith("vm") for name in cluster.stopped())


@pytest.mark.parametrize(
    ("vms", "nodes", "spread"),
    [
        # Not strict: as far as there are enough nodes, and again once there are.
        (many(3, apart=["web"]), 3, [3, 2, 3]),
        # Strict: a VM without a node of its own is stopped.
        (many(3, apart=["web"], affinity_strict=True), 3, [3, 2, 3]),
        # Two racks of two nodes: one VM in each, also with a node lost.
        (many(2, apart=["web"], apart_by="domain"), 4, [2, 2, 2]),
    ],
)
def test_vms_are_kept_apart(build: Any, vms: dict[str, dict[str, Any]], nodes: int, spread: list[int]) -> None:
    strict = "affinity_strict" in vms["vm001"]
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
    assert not cluster.view().busy


@pytest.mark.parametrize("strict", [False, True])
def test_vms_are_kept_together(build: Any, strict: bool) -> None:
    cluster = build(many(3, together=["shop"], affinity_strict=strict) | {"other": {}})
    home = cluster.at["vm001"]
    for event in (None, cluster.lose, cluster.back):
        if event:
            event(home)
        assert len({cluster.at[name] for name in ("vm001", "vm002", "vm003")}) == 1
        assert cluster.stopped() == set()


def test_only_able_nodes_and_the_preferred_one_first(build: Any) -> None:
    cluster = build({"web1": {"nodes": ["node2", "node3"], "prefer": ["node3", "node2"]}}, nodes=5)
    assert cluster.at["web1"] == "node3"
    cluster.lose("node3")
    assert cluster.at["web1"] == "node2"
    cluster.lose("node2")
    assert cluster.stopped() == {"web1"}


def test_a_running_vm_goes_to_an_older_processor_only_if_no_other_node_can_take_it(build: Any) -> None:
    # node2 is fuller than node3, where web1 would restart.
    cluster = build({"web1": {"closed": ["node3"]}} | many(5, nodes=["node2"]), {"web1": "node1"})
    cluster.standby("node1")
    cluster.run()
    assert (cluster.at["web1"], cluster.starts) == ("node2", [])
    cluster.lose("node2")
    assert cluster.at["web1"] == "node3"


def test_a_stopped_vm_stays_stopped_and_blocks_nobody(build: Any) -> None:
    vms = many(2, together=["shop"], affinity_strict=True)
    vms["vm001"]["wanted"] = False
    assert build(vms).stopped() == {"vm001"}


def test_a_loss_that_costs_the_quorum_restarts_nothing(build: Any) -> None:
    cluster = build({"a": {}}, {"a": "node1"})
    cluster.lose("node3")
    assert loss(cluster, "node1") == {"a": ""}
    cluster.lose("node1")
    assert cluster.stopped() == {"a"}


def test_a_less_important_vm_migrates_to_make_room_if_it_can(build: Any) -> None:
    vms = {"db1": {"gib": 4, "priority": 1}, "a": {}, "b": {}}
    cluster = build(vms, {"db1": "node1", "a": "node2", "b": "node3"}, room=4)
    cluster.lose("node1")
    assert (cluster.stopped(), cluster.stops) == (set(), [])


@pytest.mark.parametrize(("nodes", "then"), [(("node3",), "node3"), (("node9",), None)])
def test_a_vm_leaves_a_node_that_it_may_no_longer_use(build: Any, nodes: tuple[str], then: str | None) -> None:
    cluster = build({"a": {}}, {"a": "node1"})
    amend(cluster, "a", nodes=nodes)
    cluster.run()
    assert (cluster.at.get("a"), cluster.starts) == (then, [])


@pytest.mark.parametrize(
    ("requests", "room", "begin"),
    [
        ({"a": "node2", "b": "node3", "c": "node2"}, 4, ["a", "b"]),
        ({"a": "node2", "d": "node3"}, 3, ["d"]),
        ({"a": "node2", "d": "node1"}, 3, ["a"]),
    ],
    ids=("two at a time", "the room comes first", "a swap"),
)
def test_whose_turn_it_is(build: Any, requests: dict[str, str], room: int, begin: list[str]) -> None:
    at = dict.fromkeys("abc", "node1") | {"d": "node2"}
    cluster = build({name: {} for name in "abc"} | {"d": {"gib": 1 if room == 4 else 3}}, at, room=room)
    cluster.ask(**requests)
    assert turns(cluster.table, cluster.view().members, requests) == begin


@pytest.mark.parametrize("seed", range(30))
def test_a_loss_does_what_was_predicted(build: Any, seed: int) -> None:
    dice, vms = random.Random(seed), many(9)
    for own in vms.values():
        own.update({"gib": dice.choice((1, 1, 2, 3)), "priority": dice.choice((0, 0, 1, 2))})
        own.update(
            dice.choice(({}, {}, {"apart": ["x"]}, {"together": ["y"]}, {"prefer": ["node2"]}, {"pin": "node3"}))
        )
    cluster = build(vms, nodes=4, room=5)
    table, before, predicted = cluster.table, cluster.at, loss(cluster, "node1")
    assert parse(difference(Table(), table)[0], table.revision) == table
    cluster.stops.clear()
    cluster.lose("node1")
    first = dict(reversed(cluster.starts))
    hit = {name for name, node in before.items() if node == "node1"} | dict(cluster.stops).keys()
    assert {name: first.get(name, "") for name in hit} == predicted
