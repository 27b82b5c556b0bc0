"""The planner for VMs with a pair of nodes keeps all rules, on random clusters."""

from __future__ import annotations

import random
from collections import Counter

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.balance import pairs
from ansible_collections.cairn.hci.plugins.module_utils.cluster.balance.pairs import PairedGroup, PairPlanner, Space
from ansible_collections.cairn.hci.plugins.module_utils.cluster.capacity.model import ApartLabel, NodeSize, VmGroup

DOMAINS = {"n0": "east", "n1": "east", "n2": "west", "n3": "west"}
MEMORY, FREE = 40, 50


def cluster(seed):
    """Twenty VMs on three of four nodes, with limits and labels."""
    dice, paired = random.Random(seed), []
    for number in range(20):
        first, second = dice.sample(["n0", "n1", "n2"], 2)
        apart = (ApartLabel(f"label{number // 2}"),) if number < 8 else ()
        avoid = frozenset(dice.sample(list(DOMAINS), dice.randint(0, 1))) - {first}
        group = VmGroup((f"vm{number}",), first, dice.choice([1, 2, 4]), 1, 0, frozenset([first, second]), avoid, apart)
        able = frozenset(dice.sample(list(DOMAINS), dice.randint(2, 4)))
        paired.append(PairedGroup(group, second, (("twin", dice.choice([5, 10, 20])),), able))
    nodes = [NodeSize(name, MEMORY, 40, 8, domain) for name, domain in DOMAINS.items()]
    spaces = {"twin": {name: Space(300 if name != "n3" else FREE, FREE) for name in DOMAINS}}
    return nodes, [one.group for one in paired], paired, spaces


@pytest.mark.parametrize("seed", range(10))
def test_a_plan_is_better_and_keeps_all_rules_in_any_order(seed, monkeypatch):
    monkeypatch.setattr(pairs, "TRIES", 20)
    nodes, groups, paired, spaces = cluster(seed)
    plan = pairs.balancing_pairs(PairPlanner(nodes, groups, paired, spaces), tolerance=0, most=12)
    memory, disk, steps = Counter(), Counter(), 0
    labels = Counter((label, group.node) for group in groups for label in group.apart)
    for group in groups:
        memory[group.node] += group.memory
    after = pairs.PairImbalance(nodes, groups, paired, spaces)
    before = after.rate(0)
    for one, pair in plan.items():
        new = {*pair} - {*one.pair}
        assert len(new) <= 1
        assert new <= one.able
        assert len({DOMAINS[node] for node in pair}) >= len({DOMAINS[node] for node in one.pair})
        disk.update(dict.fromkeys(new, one.disks[0][1]))
        steps += len(new) + len(one.way(pair))
        for node in one.way(pair):
            assert node not in one.group.avoid
            assert not any(labels[label, node] for label in one.group.apart)
            labels.update((label, node) for label in one.group.apart)
            memory[node] += one.group.memory
        after.shift(one, one.pair, pair)
    assert 0 < steps <= 12
    assert max(memory.values()) <= MEMORY
    assert max(disk.values(), default=0) <= FREE
    assert after.rate(0) < before


def test_a_cluster_within_the_tolerance_is_left_alone():
    nodes, groups, paired, spaces = cluster(0)
    assert pairs.balancing_pairs(PairPlanner(nodes, groups, paired, spaces), tolerance=500) == {}
