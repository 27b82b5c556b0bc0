"""VMs are placed within the nodes' capacity, always in the same way, and existing ones stay."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.capacity.model import NodeSize
from ansible_collections.cairn.hci.plugins.plugin_utils.capacity.placement import VmNeeds, place
from hypothesis import given
from hypothesis import strategies as st

GIB = 1024**3
HOSTS = st.lists(st.tuples(st.integers(0, 64), st.integers(1, 64)), min_size=1, max_size=6).map(
    lambda sizes: [sized(f"node{n}", memory * GIB, vcpus) for n, (memory, vcpus) in enumerate(sizes)]
)


def sized(name, memory, vcpus):
    return NodeSize(name, memory, vcpus, vcpus, name)


@st.composite
def worlds(draw: st.DrawFn) -> tuple[list[NodeSize], list[VmNeeds]]:
    """Nodes, and VMs of which some are pinned or exist."""
    nodes = draw(HOSTS)
    names = st.sampled_from([node.name for node in nodes])
    vms = [
        VmNeeds(
            f"vm{number}",
            draw(st.integers(1, 24)) * GIB,
            draw(st.integers(1, 8)),
            node=draw(st.none() | names),
            home=draw(st.none() | names),
            among=frozenset(node.name for node in nodes),
        )
        for number in range(draw(st.integers(0, 12)))
    ]
    return nodes, vms


def attempt(nodes: list[NodeSize], vms: list[VmNeeds]) -> dict[str, str] | None:
    """The placement; None if it is impossible."""
    try:
        return place(nodes, vms)
    except ResourceError:
        return None


@given(worlds())
def test_no_node_gets_more_than_it_has(world: tuple[list[NodeSize], list[VmNeeds]]) -> None:
    nodes, vms = world
    placed = attempt(nodes, vms)
    if placed is None:
        return
    assert placed.keys() == {vm.name for vm in vms}
    for node in nodes:
        there = [vm for vm in vms if placed[vm.name] == node.name]
        assert sum(vm.memory for vm in there) <= node.memory
        assert sum(vm.vcpus for vm in there) <= node.vcpus


@given(worlds(), st.randoms())
def test_the_order_of_the_inventory_does_not_matter(world: tuple[list[NodeSize], list[VmNeeds]], random: Any) -> None:
    nodes, vms = world
    shuffled = list(vms)
    random.shuffle(shuffled)
    assert attempt(nodes, vms) == attempt(nodes, shuffled)


@given(worlds())
def test_a_second_run_moves_nothing(world: tuple[list[NodeSize], list[VmNeeds]]) -> None:
    nodes, vms = world
    placed = attempt(nodes, vms)
    if placed is not None:
        there = [
            VmNeeds(g.name, g.memory, g.vcpus, node=g.node, home=placed[g.name], among=g.among, settled=True)
            for g in vms
        ]
        assert place(nodes, there) == placed


@given(worlds())
def test_pins_win_and_existing_vms_stay(world: tuple[list[NodeSize], list[VmNeeds]]) -> None:
    nodes, vms = world
    placed = attempt(nodes, vms)
    for vm in vms if placed is not None else []:
        if vm.node or vm.home:
            assert placed is not None
            assert placed[vm.name] == (vm.node or vm.home)


def test_vms_are_spread() -> None:
    nodes = [sized(f"node{n}", 16 * GIB, 16) for n in range(3)]
    placed = place(nodes, [VmNeeds(f"vm{n}", GIB, 1) for n in range(6)])
    assert sorted(placed.values()) == ["node0", "node0", "node1", "node1", "node2", "node2"]


def test_a_packing_is_found_where_the_spread_leaves_no_room() -> None:
    nodes = [sized("node0", 6 * GIB, 16), sized("node1", 4 * GIB, 16)]
    vms = [VmNeeds("a", 4 * GIB, 1), VmNeeds("b", 3 * GIB, 1), VmNeeds("c", 3 * GIB, 1)]
    assert place(nodes, vms) == {"a": "node1", "b": "node0", "c": "node0"}


def test_a_vm_that_runs_is_not_refused_because_its_node_is_full() -> None:
    assert place([sized("node0", GIB, 1)], [VmNeeds("a", 4 * GIB, 4, home="node0", settled=True)]) == {"a": "node0"}


def test_the_sentence_about_a_vm_without_room() -> None:
    nodes = [sized(f"node{n}", 4 * GIB, 16) for n in range(2)]
    with pytest.raises(ResourceError, match=r"^b: no node has 2 GiB of memory and 1 vcpus left; "):
        place(nodes, [VmNeeds("a", 3 * GIB, 1), VmNeeds("b", 2 * GIB, 1), VmNeeds("c", 3 * GIB, 1)])
