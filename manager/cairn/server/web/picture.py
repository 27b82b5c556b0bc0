"""The picture of the cluster: a node is a box as large as its memory for VMs, and a VM an area in it. Pure."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import lru_cache
from itertools import pairwise
from math import log
from types import MappingProxyType

from cairn.models import Loss, Node, NodeState, State, Vm, VmState
from cairn.words import Clock, are, count, natural, percent, size

MOST = 40  # VMs of a node that are drawn one by one
LONGEST = 10  # VMs in a strip
WIDTH = 0.7  # of a box, as a part of its height
NOTHING: Mapping[str, str] = MappingProxyType({})
SHAPE = 2  # width of a VM, as a multiple of its height


@dataclass(frozen=True)
class Block:
    """A VM in the picture, or the smallest ones together."""

    name: str
    memory: int
    note: str = ""
    more: str = ""  # shown where there is room
    used: int = 0  # percent
    kind: str = ""  # back: was or will be elsewhere; new: would come; off: would stay off
    title: str = ""


@dataclass
class Box:
    """A node in the picture."""

    node: Node
    blocks: list[Block]
    note: str  # beside the name
    kind: str = ""  # away: takes no VMs; gone: lost
    text: str = ""  # in the free space
    strips: list[list[Block]] = field(init=False)

    def __post_init__(self) -> None:
        """Put the VMs into strips, the largest first."""
        self.strips = strips(grouped(self.blocks), self.node.room)

    @property
    def free(self) -> int:
        """The memory that no VM has."""
        return max(self.node.room - sum(one.memory for one in self.blocks), 0)

    @property
    def roomy(self) -> bool:
        """Whether the free space has room for a line of text."""
        return self.free * 15 > self.node.room


def grouped(blocks: list[Block]) -> list[Block]:
    """Sort blocks by size. The smallest become one if there are too many."""
    blocks = sorted(blocks, key=lambda one: (-one.memory, natural(one.name)))
    if len(blocks) <= MOST:
        return blocks
    rest = blocks[MOST - 1 :]
    return [*blocks[: MOST - 1], Block(f"{len(rest)} more", sum(one.memory for one in rest), kind="more")]


def strips(blocks: list[Block], room: int) -> list[list[Block]]:
    """Lay blocks out in strips, so that each has room for its name."""
    ends = cuts(tuple(one.memory for one in blocks), room)
    return [blocks[start:end] for start, end in pairwise((0, *ends))]


@lru_cache(maxsize=1000)
def cuts(sizes: tuple[int, ...], room: int) -> tuple[int, ...]:
    """Return where the strips end whose areas are nearest to the best shape."""
    best: list[tuple[float, tuple[int, ...]]] = [(0, ())]
    for end in range(1, len(sizes) + 1):
        options = []
        for start in range(max(end - LONGEST, 0), end):
            height = sum(sizes[start:end])
            shapes = (max(size, 1) * max(room, 1) * WIDTH / max(height, 1) ** 2 for size in sizes[start:end])
            ugly = sum(log(shape / SHAPE) ** 2 for shape in shapes)
            ugly += height * 10 < room  # too low for two lines
            options.append((best[start][0] + ugly, (*best[start][1], end)))
        best.append(min(options))
    return best[-1][1]


def has_memory(vm: Vm) -> bool:
    """Whether a VM occupies memory of its node."""
    return bool(vm.node) and vm.state not in (VmState.STOPPED, VmState.FAILED)


def block(vm: Vm, busy: str = "") -> Block:
    """Return a running VM, with what is being done to it."""
    share = percent(vm.memory_used or 0, vm.memory)
    cpu = "" if vm.cpu is None else f"CPU {percent(vm.cpu)} %"
    state = "" if vm.state == VmState.RUNNING else str(vm.state)
    facts = [size(vm.memory), f"{share} % used" if vm.memory_used else "", cpu, state, busy]
    title = f"{vm.name}: {', '.join(fact for fact in facts if fact)}"
    return Block(vm.name, vm.memory, busy or state or size(vm.memory), "" if busy else cpu, share, title=title)


def box(node: Node, vms: list[Vm], clock: Clock, busy: Mapping[str, str]) -> Box:
    """Return a node as it is."""
    here = [block(vm, busy.get(vm.name, "")) for vm in vms if vm.node == node.name and has_memory(vm)]
    since = f" since {clock.moment(node.since)}" if node.since else ""
    if node.state == NodeState.ASLEEP:
        return Box(node, here, f"asleep{since}", "away", "Switched off to save power.")
    if node.witness and node.state in (NodeState.ONLINE, NodeState.DRAINED):
        return Box(node, here, f"witness, {node.state}", "away", "Votes, but runs no VMs and stores no data.")
    if node.state not in (NodeState.DRAINED, NodeState.LOST):
        return Box(node, here, count(len(here), "VM") if node.state == NodeState.ONLINE else f"{node.state}{since}")
    elsewhere = [vm for vm in vms if vm.home == node.name and vm.node != node.name]
    here += [Block(vm.name, vm.memory, f"on {vm.node}" if vm.node else "off", kind="back") for vm in elsewhere]
    if node.state == NodeState.LOST:
        return Box(node, here, f"lost{since}", "gone")
    back = {0: "", 1: " Its VM comes back when maintenance ends."}
    text = back.get(len(elsewhere), f" These {len(elsewhere)} come back when maintenance ends.")
    return Box(node, here, f"drained{since}", "away", f"Takes no VMs, and still stores data.{text}")


def now(state: State, clock: Clock, busy: Mapping[str, str] = NOTHING) -> list[Box]:
    """Return the cluster as it is. `busy` says what is being done to VMs."""
    return [box(node, state.vms, clock, busy) for node in state.nodes]


def without(state: State, loss: Loss, clock: Clock) -> list[Box]:
    """Return the cluster as it would be after the loss of a node."""
    memory = {vm.name: vm.memory for vm in state.vms}
    boxes = now(state, clock)
    return [_lost(one, loss) if one.node.name == loss.node else _survivor(one, loss, memory) for one in boxes]


def _lost(before: Box, loss: Loss) -> Box:
    """Return the lost node, and where its VMs would go."""
    blocks = []
    for one in before.blocks:
        to = loss.restarts.get(one.name)
        note, kind = (f"to {to}", "back") if to else ("stays off", "back off")
        blocks.append(one if one.kind else Block(one.name, one.memory, note, kind=kind))
    return Box(before.node, blocks, "lost", "gone")


def _survivor(before: Box, loss: Loss, memory: dict[str, int]) -> Box:
    """Return another node, with the VMs that it would get and without those that would make room."""
    off = [one.name for one in before.blocks if not one.kind and one.name in loss.off]
    stay = [one for one in before.blocks if one.name not in off]
    come = [vm for vm, to in loss.restarts.items() if to == before.node.name]
    if not off and not come:
        return before
    note = count(len(stay) + len(come), "VM")
    if off:
        note += f"; {are(off)} off to make room"
    new = [Block(vm, memory.get(vm, 0), f"from {loss.node}", kind="new") for vm in come]
    return Box(before.node, stay + new, note, before.kind, before.text)
