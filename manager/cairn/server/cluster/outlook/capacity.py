"""How many more VMs fit. Counted as preflight does, which refuses more."""

from __future__ import annotations

from collections.abc import Iterable, Set
from dataclasses import replace
from itertools import chain

from ansible_collections.cairn.hci.plugins.module_utils.libvirt.options import overhead
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker import moves
from ansible_collections.cairn.hci.plugins.module_utils.pools.capabilities import CAPABILITIES
from ansible_collections.cairn.hci.plugins.plugin_utils.capacity import spare_capacity
from ansible_collections.cairn.hci.plugins.plugin_utils.capacity.placement import NodeRoom, VmNeeds
from ansible_collections.cairn.hci.plugins.plugin_utils.capacity.spare_capacity import Affinity, Inseparable
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import DEFAULT_POOL, POOLS

from cairn.server.cluster.news.known import Known
from cairn.server.cluster.outlook.room import Room


def nodes_for_pairs(known: Known) -> set[str] | None:
    """Return the nodes that have the pool of a disk that names none; None unless VMs in that pool have a pair."""
    if known.has_ceph:
        return None
    declared = {name: node.get(POOLS) or {} for name, node in known.nodes.items()}
    named = (node.get(DEFAULT_POOL) for node in known.nodes.values())
    pool = next(filter(None, chain(named, *declared.values())), "")
    kinds = {name: CAPABILITIES.get(own[pool].get("kind")) for name, own in declared.items() if pool in own}
    return {name for name, can in kinds.items() if can and can.paired} or None


class Failovers:
    """What each node has left now, and after the loss of each other one, whose VMs with a pair it takes over."""

    def __init__(self, room: Room) -> None:
        # By node, and then by the lost one. Its own name stands for no loss.
        self.left = {name: {lost: replace(node) for lost in room.nodes} for name, node in room.nodes.items()}
        pairs = moves.pairs(room.status.cib)
        for name, vm in room.vms.items():
            pair = pairs.get(name, set())
            first = room.places.get(name) or min(pair & self.left.keys(), default="")
            if first in self.left:
                self.take(vm, first, (pair - {first}) & self.left.keys())

    def take(self, vm: VmNeeds, first: str, seconds: Iterable[str]) -> None:
        """Reserve the room of a VM on its node, and for its failover."""
        for node in (*self.left[first].values(), *(self.left[second][first] for second in seconds)):
            node.take(vm)

    def add(self, vm: VmNeeds, able: list[str]) -> bool:
        """Give a VM the pair with the most room. Return whether any has enough."""
        firsts = [name for name in able if all(node.holds(vm) for node in self.left[name].values())]
        for first in sorted(firsts, key=lambda name: -self.left[name][name].memory):
            seconds = [self.left[name][first] for name in able if name != first and self.left[name][first].holds(vm)]
            if seconds:
                self.take(vm, first, [max(seconds, key=lambda node: node.memory).name])
                return True
        return False


class Free:
    """The room in a cluster, with the VMs that it has."""

    def __init__(
        self, room: Room, bonds: list[Affinity], domains: dict[str, str], paired: Set[str] | None = None
    ) -> None:
        """If new VMs get a pair of nodes, `paired` has the nodes with their pool."""
        self.room, self.paired = room, paired
        self.nodes, self.bonds, self.domains = list(room.nodes.values()), bonds, domains
        self.names = [node.name for node in self.nodes]
        self.able = frozenset(name for name in self.names if paired is None or name in paired)
        self.found = spare_capacity.inseparable(list(room.vms.values()), bonds, self.names)

    def most(self, memory: int, vcpus: int) -> tuple[int, int]:
        """Return how many more VMs with one disk fit: after the loss of any one node, and without that reserve."""
        vm = VmNeeds("new", memory + overhead(1), vcpus)
        if self.paired is not None and len(self.able) < 2:
            return 0, 0
        plain = self.search(vm, self.nodes, self.bound(vm, self.nodes))
        most = plain if self.paired is None else self.with_pairs(vm, plain)
        for lost in self.names:
            rest = [node for node in self.nodes if node.name != lost]
            if most and not self.fits(vm, most, rest):
                most = self.search(vm, rest, most - 1)
        return most, plain

    def with_pairs(self, vm: VmNeeds, most: int) -> int:
        """Return how many, up to `most`, get a pair whose second node has room after the loss of the first."""
        failovers = Failovers(self.room)
        return next((count for count in range(most) if not failovers.add(vm, sorted(self.able))), most)

    def bound(self, vm: VmNeeds, nodes: list[NodeRoom]) -> int:
        """Return how many would fit on empty nodes."""
        return int(sum(min(node.memory // vm.memory, node.vcpus // vm.vcpus) for node in nodes))

    def search(self, vm: VmNeeds, nodes: list[NodeRoom], most: int) -> int:
        """Return the largest number up to `most` that fits."""
        least = 0
        while least < most:
            middle = (least + most + 1) // 2
            least, most = (middle, most) if self.fits(vm, middle, nodes) else (least, middle - 1)
        return least

    def fits(self, vm: VmNeeds, count: int, nodes: list[NodeRoom]) -> bool:
        """Whether all VMs and so many new ones fit on some nodes."""
        new = [VmNeeds(f"{vm.name}{number}", vm.memory, vm.vcpus) for number in range(count)]
        found = [*self.found, *(Inseparable([one], self.able) for one in new)]
        return not spare_capacity.homeless(found, nodes, self.bonds, self.domains)
