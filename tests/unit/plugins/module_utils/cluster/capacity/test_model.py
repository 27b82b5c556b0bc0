"""Where VMs go, by the model that preflight, balancing, the sleep of nodes and the console share."""

from __future__ import annotations

from math import inf

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.capacity.failover import Failover, PairFailover
from ansible_collections.cairn.hci.plugins.module_utils.cluster.capacity.model import (
    Affinity,
    NodeSize,
    Size,
    VmGroup,
    in_words,
    inseparable,
)
from ansible_collections.cairn.hci.plugins.module_utils.cluster.capacity.rooms import homeless

# Nodes a and b are in one rack.
NODES = [NodeSize("a", 8, 8, 8, "x"), NodeSize("b", 12, 8, 8, "x"), NodeSize("c", 10, 8, 8, "y")]
BOTH = frozenset({"one", "two"})


def vm(name, node, memory=1, vcpus=1, among=None):
    return VmGroup((name,), node, memory, vcpus, among=among and frozenset(among))


@pytest.mark.parametrize(
    ("vms", "rule", "expected"),
    [
        pytest.param([vm("one", "a", 3), vm("two", "a", 4)], None, {"two": "b", "one": "c"}, id="the largest first"),
        pytest.param([vm("one", "a", 1, 2), vm("two", "b", 1, 7)], None, {"one": "c"}, id="vcpus"),
        pytest.param([vm("one", "a", among="ac")], None, {"one": "c"}, id="vm_nodes"),
        pytest.param([vm("one", "a", among="a")], None, {"one": None}, id="local disks"),
        pytest.param([vm("one", "a"), vm("two", "b")], {}, {"one": "c"}, id="apart"),
        pytest.param([vm("one", "a"), vm("two", "b")], {"strict": False}, {"one": "b"}, id="a wish"),
        pytest.param([vm("one", "a"), vm("two", "c")], {"by_domain": True}, {"one": "b"}, id="its own domain"),
        pytest.param([vm("one", "a"), vm("two", "b", 8)], {"by_domain": True}, {"one": "c"}, id="a shared domain"),
        pytest.param([vm("one", "a", 4), vm("two", "a", 4)], {"apart": False}, dict.fromkeys(BOTH, "b"), id="together"),
    ],
)
def test_where_the_vms_of_a_lost_node_restart(vms, rule, expected):
    rules = [] if rule is None else [Affinity("label", BOTH, **{"apart": True} | rule)]
    failover = Failover(NODES, inseparable(vms, rules))
    for _again in range(2):
        assert {name: to for group, to in failover.restarts(frozenset("a")) for name in group.names} == expected


def test_labels_that_share_a_vm_make_one_group_with_the_limits_of_all():
    vms = [vm("three", "a", among="ab"), vm("one", "a"), vm("alone", "b"), vm("two", "a", among="ac")]
    rules = [Affinity("x", BOTH, apart=False), Affinity("y", frozenset({"two", "three", "absent"}), apart=False)]
    assert inseparable(vms, rules) == [VmGroup(("one", "three", "two"), "a", 3, 3, among=frozenset("a")), vms[2]]


def test_vms_are_packed_tightly_if_a_spread_leaves_no_room():
    vms = [vm(name, "", size) for name, size in {"p": 10, "q": 8, "r": 6, "s": 6}.items()]
    assert homeless(vms, NODES) == []
    assert len(homeless([*vms, vm("u", "")], NODES)) == 1


def test_a_second_node_needs_room_for_one_loss_at_a_time():
    failover = PairFailover(NODES)
    for name, first in {"one": "a", "two": "a", "three": "b"}.items():
        failover.take(vm(name, first, 4), first, ["c"])
    assert [failover.left("c", lost) for lost in "abc"] == [Size(2, 6), Size(6, 7), Size(10, 8)]


def test_sizes_in_words():
    assert [in_words(Size(-1, 2.5)), in_words(Size(1 << 30, inf))] == ["0 MiB and 2.5 vcpus", "1024 MiB"]
