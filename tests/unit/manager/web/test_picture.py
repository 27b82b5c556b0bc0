"""The picture of the cluster, and the sentence above it."""

from __future__ import annotations

from datetime import UTC, datetime
from itertools import pairwise

import pytest
from cairn.models import Level, Loss, Node, NodeState, Problem, State, Vm, VmState
from cairn.server.web import overview, picture
from cairn.words import Clock

GIB = 1 << 30
NOW = datetime(2026, 3, 10, 9, 42, tzinfo=UTC)
CLOCK = Clock(NOW, UTC)


def vm(name: str, node: str, gib: int, home: str = "") -> Vm:
    """Return a running VM."""
    return Vm(name=name, node=node, home=home, memory=gib * GIB, state=VmState.RUNNING)


def cluster(*vms: Vm, **states: NodeState) -> State:
    """Return a cluster of two nodes."""
    nodes = [
        Node(name=name, state=states.get(name, NodeState.ONLINE), room=114 * GIB, since=NOW)
        for name in ("node1", "node2")
    ]
    return State(at=NOW, quorum=True, nodes=nodes, vms=list(vms))


@pytest.mark.parametrize(
    ("sizes", "strips"),
    [
        ([24, 8, 8, 8, 6, 4, 2], [[24], [8, 8, 8], [6, 4, 2]]),
        ([24, 16, 8, 6, 6, 4], [[24], [16, 8], [6, 6, 4]]),
        ([114], [[114]]),
        ([], []),
    ],
)
def test_each_vm_has_room_for_its_name(sizes: list[int], strips: list[list[int]]) -> None:
    ends = picture.cuts(tuple(size * GIB for size in sizes), 114 * GIB)
    assert [sizes[start:end] for start, end in pairwise((0, *ends))] == strips


def test_the_smallest_vms_become_one_block() -> None:
    blocks = picture.grouped([picture.Block(f"vm{number}", number * GIB) for number in range(1, 101)])
    assert len(blocks) == picture.MOST
    assert (blocks[0].name, blocks[-1].name, blocks[-1].memory) == ("vm100", "61 more", 1891 * GIB)


def test_a_drained_node_shows_what_comes_back() -> None:
    state = cluster(vm("erp1", "node1", 16, home="node2"), node2=NodeState.DRAINED)
    box = picture.now(state, CLOCK)[1]
    assert (box.kind, box.note) == ("away", "drained since 09:42")
    assert [(one.name, one.note) for one in box.blocks] == [("erp1", "on node1")]


def test_without_a_node() -> None:
    state = cluster(vm("db1", "node1", 24), vm("ci1", "node1", 8), vm("stage1", "node2", 4))
    loss = Loss(node="node1", restarts={"db1": "node2"}, off=["ci1", "stage1"])
    gone, left = picture.without(state, loss, CLOCK)
    assert {one.name: one.note for one in gone.blocks} == {"db1": "to node2", "ci1": "stays off"}
    assert {one.name: one.note for one in left.blocks} == {"db1": "from node1"}
    assert left.note == "1 VM; stage1 is off to make room"


RESERVE = Problem(text="Losing node1 would leave 2 VMs off.", key="reserve", level=Level.WARNING)
LOST = Problem(text="node1 is lost.", key="lost:node1")
KNOWN = LOST.model_copy(update={"acknowledged": "ops1"})


@pytest.mark.parametrize(
    ("problems", "drained", "sentence"),
    [
        ([], False, "Everything runs, and would go on without any one node."),
        ([], True, "Everything runs. node2 is drained."),
        ([RESERVE], False, "Everything runs, but losing node1 would leave 2 VMs off."),
        ([LOST, RESERVE], False, "node1 is lost."),
        ([KNOWN], False, "node1 is lost."),
        ([KNOWN, RESERVE], False, "node1 is lost."),
        ([RESERVE, KNOWN], False, RESERVE.text),
    ],
)
def test_the_first_sentence(problems: list[Problem], drained: bool, sentence: str) -> None:
    state = cluster(node2=NodeState.DRAINED if drained else NodeState.ONLINE)
    assert overview.headline(state.model_copy(update={"problems": problems})).text == sentence


@pytest.mark.parametrize(
    ("states", "problems", "sentence"),
    [
        (["running", "migrating"], [], "Everything runs, and would go on without any one node."),
        (["running", "running", "stopped"], [], "2 of 3 VMs run, and would go on without any one node."),
        (["running", "paused"], [RESERVE], "1 of 2 VMs runs, but losing node1 would leave 2 VMs off."),
        (["stopped"], [], "No VM runs."),
    ],
)
def test_the_first_sentence_counts_the_vms_that_are_off(states, problems, sentence):
    vms = [Vm(name=f"vm{number}", state=one) for number, one in enumerate(states)]
    vms.append(Vm(name="copy", state="stopped", elsewhere="west"))
    assert overview.headline(cluster().model_copy(update={"vms": vms, "problems": problems})).text == sentence
