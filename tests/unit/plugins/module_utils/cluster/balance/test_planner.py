"""Which migrations the planner chooses, and which it never does."""

from __future__ import annotations

import operator
import random
from collections import Counter
from dataclasses import replace
from itertools import product
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.balance.imbalance import Imbalance
from ansible_collections.cairn.hci.plugins.module_utils.cluster.balance.placement import choose_nodes
from ansible_collections.cairn.hci.plugins.module_utils.cluster.balance.planner import (
    NOTICEABLE,
    balancing_moves,
    largest,
)
from ansible_collections.cairn.hci.plugins.module_utils.cluster.capacity.failover import Failover, failures
from ansible_collections.cairn.hci.plugins.module_utils.cluster.capacity.model import ApartLabel, NodeSize, VmGroup


def nodes(*memories: int, racks: str = "") -> list[NodeSize]:
    """Nodes a, b, c and so on, with as many vcpus as memory."""
    return [
        NodeSize(name, memory, memory, 8, rack)
        for name, memory, rack in zip("abcdef", memories, racks or "abcdef", strict=False)
    ]


def vms(node: str, *memories: int, **rules: Any) -> list[VmGroup]:
    """VMs on a node, called a0, a1 and so on, with as many vcpus as memory."""
    return [VmGroup((f"{node}{number}",), node, size, size, **rules) for number, size in enumerate(memories)]


def summary(moves: dict[VmGroup, str]) -> list[tuple[int, str, str]]:
    """The size, source and target of each migration."""
    return sorted((group.memory, group.node, target) for group, target in moves.items())


@pytest.mark.parametrize(
    ("cluster", "groups", "expected"),
    [
        pytest.param(nodes(16, 16, 16), [], [], id="no VMs"),
        pytest.param(nodes(16), vms("a", 2, 2), [], id="one node"),
        pytest.param(nodes(16, 16, 16), vms("a", 4), [], id="one VM"),
        pytest.param(nodes(16, 16, 0), vms("a", 2, 2), [(2, "a", "b")], id="a node without room"),
        pytest.param(nodes(100, 100), vms("a", *[1] * 22) + vms("b", *[1] * 20), [], id="within the tolerance"),
        pytest.param(nodes(32, 32), vms("a", 1, 1, 1, 1, 4), [(4, "a", "b")], id="one large VM, not four small ones"),
        pytest.param(nodes(16, 48), vms("a", 2, 2, 2, 2), [(2, "a", "b")] * 3, id="a larger node takes more"),
        pytest.param(nodes(16, 16, 16), vms("a", 2, 2, among=frozenset("ac")), [(2, "a", "c")], id="vm_nodes"),
        pytest.param(nodes(16, 16, 16), vms("a", 2, 2, avoid=frozenset("c")), [(2, "a", "b")], id="a node to avoid"),
    ],
)
def test_plans(cluster: list[NodeSize], groups: list[VmGroup], expected: list[tuple[int, str, str]]) -> None:
    assert summary(balancing_moves(cluster, groups)) == expected


def test_busy_vms_are_separated_although_memory_is_even() -> None:
    groups = vms("a", 2, 2, load=2.0) + vms("b", 2, 2)
    assert summary(balancing_moves(nodes(64, 64), groups)) == [(2, "a", "b"), (2, "b", "a")]


def test_the_emptier_failure_domain_is_preferred() -> None:
    groups = vms("a", 2, 2, 2) + vms("b", 2)
    assert summary(balancing_moves(nodes(16, 16, 16, 16, racks="xyyx"), groups, most=1)) == [(2, "a", "c")]
    assert summary(balancing_moves(nodes(16, 16, 16, 16, racks="xyxy"), groups, most=1)) == [(2, "a", "d")]


@pytest.mark.parametrize("bound", [[], [VmGroup(("bound",), "a", 1, 1, among=frozenset("a"))]])
def test_room_for_a_large_vm_is_not_cut_up(bound: list[VmGroup]) -> None:
    groups = vms("a", 10) + vms("b", *[1] * 14) + bound
    # With seven on each, neither could take the VM of node a.
    assert summary(balancing_moves(nodes(16, 16, 16), groups)) == [(1, "b", "c")] * 6


def test_a_new_vm_leaves_the_gap_that_a_failover_needs() -> None:
    running = vms("a", 10) + vms("b", 4, 4) + vms("c", 3, 3)
    (chosen,) = choose_nodes(nodes(16, 16, 16), running, {vms("", 1)[0]: {}}).values()
    assert chosen.node == "b"
    assert "c is ruled out by the room that a failover needs" in chosen.why


def test_the_first_vms_are_spread_by_the_size_of_the_nodes() -> None:
    chosen = choose_nodes(nodes(16, 16, 32), [], {group: {} for group in vms("", 2, 2, 2, 2)})
    assert sorted(one.node for one in chosen.values()) == list("abcc")


def random_cluster(dice: random.Random) -> tuple[list[NodeSize], list[VmGroup]]:
    """Unequal nodes, some of them nearly full, and VMs with all kinds of rules."""
    racks = dice.choice(["", "xyxyzz"])
    cluster = nodes(*(dice.choice([24, 32, 48]) for _node in range(dice.randint(3, 6))), racks=racks)
    labels = [ApartLabel(str(number), by_domain=number < 2, strict=number % 2 == 0) for number in range(5)]
    free, groups, taken = {node.name: node.memory for node in cluster}, [], set[tuple[str, str]]()
    for number in range(dice.randint(5, 50)):
        node, size = min(dice.choices(cluster, k=2), key=cluster.index), dice.choice([1, 1, 2, 2, 4, 12])
        apart = tuple(label for label in labels if dice.random() < 0.1 and label.place(node) not in taken)
        if size <= free[node.name]:
            free[node.name] -= size
            taken |= {label.place(node) for label in apart}
            among = frozenset({node.name, *dice.sample(list(free), 2)}) if dice.random() < 0.2 else None
            names = tuple(f"vm{number}.{part}" for part in range(dice.choice([1, 1, 1, 2])))
            groups.append(VmGroup(names, node.name, size, dice.randint(1, size), dice.random(), among, apart=apart))
    return cluster, groups


@pytest.mark.parametrize(
    ("among", "strict", "planned"), [(None, False, False), (frozenset("ab"), False, True), (None, True, True)]
)
def test_only_vms_that_can_leave_a_domain_must_fit(among: frozenset[str] | None, strict: bool, planned: bool) -> None:
    cluster = [NodeSize(name, 8, 8, 8, rack, fails_with_domain=True) for name, rack in zip("abc", "xxy", strict=True)]
    groups = [VmGroup((node,), node, 5, 1, among=among, apart=(ApartLabel("web", strict=strict),)) for node in "ab"]
    assert (frozenset("ab") in failures(cluster, groups)) == planned


@pytest.mark.parametrize("seed", range(10))
def test_no_migration_gains_more_than_the_limit_of_its_route(seed: int) -> None:
    cluster, groups = random_cluster(random.Random(seed))
    imbalance = Imbalance(cluster, groups)
    for group, target in product(groups, cluster):
        after = [replace(one, node=target.name) if one == group else one for one in groups]
        gain = imbalance.value - Imbalance(cluster, after).value
        assert gain < imbalance.gain_limit(group.node, target.name, largest(groups)) + NOTICEABLE


def stranded(cluster: list[NodeSize], groups: list[VmGroup]) -> list[int]:
    """How many VMs find no room after each failure."""
    failover = Failover(cluster, groups, [group.node for group in groups])
    return [failover.stranded(lost) for lost in failures(cluster, groups)]


@pytest.mark.parametrize("seed", range(60))
@pytest.mark.slow
def test_no_plan_breaks_a_rule_even_if_only_part_of_it_runs(seed: int) -> None:
    dice = random.Random(seed)
    cluster, groups = random_cluster(dice)
    most = dice.choice([None, 3])
    moves = balancing_moves(cluster, groups, most=most)
    after = [replace(group, node=moves.get(group, group.node)) for group in groups]
    assert not moves or Imbalance(cluster, after).value < Imbalance(cluster, groups).value
    assert most is None or sum(len(group.names) for group in moves) <= most
    assert all(map(operator.le, stranded(cluster, after), stranded(cluster, groups)))
    assert all(group.runs_on(group.node) for group in after)
    # Each VM counts on both of its nodes.
    both, by_name = {*groups, *after}, {node.name: node for node in cluster}
    for node in cluster:
        assert sum(group.memory for group in both if group.node == node.name) <= node.memory
    places = {(group.names, label.place(by_name[group.node])) for group in both for label in group.apart}
    assert max(Counter(place for _names, place in places).values(), default=1) == 1
