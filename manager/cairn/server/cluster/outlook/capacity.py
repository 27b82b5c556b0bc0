"""How many more VMs fit. Counted as preflight does, which refuses more."""

from __future__ import annotations

from collections.abc import Set
from dataclasses import replace
from itertools import chain

from ansible_collections.cairn.hci.plugins.module_utils.cluster.capacity.failover import PairFailover
from ansible_collections.cairn.hci.plugins.module_utils.cluster.capacity.model import (
    NOWHERE,
    Affinity,
    NodeSize,
    VmGroup,
    fits,
    inseparable,
)
from ansible_collections.cairn.hci.plugins.module_utils.cluster.capacity.rooms import homeless
from ansible_collections.cairn.hci.plugins.module_utils.cluster.ha.outlook import Outlook
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.options import overhead
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.capabilities import CAPABILITIES
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import DEFAULT_POOL, POOLS

from cairn.server.cluster.news.known import Known


def nodes_for_pairs(known: Known) -> set[str] | None:
    """Return the nodes that have the pool of a disk that names none; None unless VMs in that pool have a pair."""
    if not known.store.takes(DEFAULT_POOL):
        return None
    declared = {name: node.get(POOLS) or {} for name, node in known.nodes.items()}
    named = (node.get(DEFAULT_POOL) for node in known.nodes.values())
    pool = next(filter(None, chain(named, *declared.values())), "")
    kinds = {name: CAPABILITIES.get(own[pool].get("kind")) for name, own in declared.items() if pool in own}
    return {name for name, can in kinds.items() if can and can.paired} or None


def add_pair(failover: PairFailover, vm: VmGroup, able: list[str]) -> bool:
    """Give a VM the pair with the most room. Return whether any has enough, whichever node is lost."""
    for first in sorted(able, key=lambda name: -failover.rooms.memory[name]):
        if all(fits(vm, failover.left(first, lost)) for lost in (first, *failover.coming[first])):
            others = {name: failover.left(name, first) for name in able if name != first}
            seconds = {name: left.memory for name, left in others.items() if fits(vm, left)}
            if seconds:
                failover.take(vm, first, [max(seconds, key=seconds.__getitem__)])
                return True
    return False


class Free:
    """The room in a cluster, with the VMs that it has."""

    def __init__(
        self, room: Outlook, bonds: list[Affinity], domains: dict[str, str], paired: Set[str] | None = None
    ) -> None:
        """If new VMs get a pair of nodes, `paired` has the nodes with their pool."""
        self.room, self.paired = room, paired
        self.nodes = [replace(node, domain=domains.get(name, name)) for name, node in room.usable.items()]
        self.names = [node.name for node in self.nodes]
        self.able = frozenset(name for name in self.names if paired is None or name in paired)
        self.found = inseparable(map(room.vm, room.sizes), bonds)

    def most(self, memory: int, vcpus: int) -> tuple[int, int]:
        """Return how many more VMs with one disk fit: after the loss of any one node, and without that reserve."""
        vm = VmGroup(("new",), NOWHERE, memory + overhead(1), vcpus, among=self.able)
        if self.paired is not None and len(self.able) < 2:
            return 0, 0
        plain = self.search(vm, self.nodes, self.bound(vm, self.nodes))
        most = plain if self.paired is None else self.with_pairs(vm, plain)
        for lost in self.names:
            rest = [node for node in self.nodes if node.name != lost]
            if most and not self.fits(vm, most, rest):
                most = self.search(vm, rest, most - 1)
        return most, plain

    def with_pairs(self, vm: VmGroup, most: int) -> int:
        """Return how many, up to `most`, get a pair whose second node has room after the loss of the first."""
        failover, pairs, usable = PairFailover(self.nodes), self.room.pairs, self.room.usable.keys()
        for name in self.room.sizes:
            pair = pairs.get(name, set()) & usable
            if (first := self.room.places.get(name) or min(pair, default="")) in usable:
                failover.take(self.room.vm(name), first, pair - {first})
        return next((count for count in range(most) if not add_pair(failover, vm, sorted(self.able))), most)

    def bound(self, vm: VmGroup, nodes: list[NodeSize]) -> int:
        """Return how many would fit on empty nodes."""
        return int(sum(min(node.memory // vm.memory, node.vcpus // vm.vcpus) for node in nodes))

    def search(self, vm: VmGroup, nodes: list[NodeSize], most: int) -> int:
        """Return the largest number up to `most` that fits."""
        least = 0
        while least < most:
            middle = (least + most + 1) // 2
            least, most = (middle, most) if self.fits(vm, middle, nodes) else (least, middle - 1)
        return least

    def fits(self, vm: VmGroup, count: int, nodes: list[NodeSize]) -> bool:
        """Whether all VMs and so many new ones fit on some nodes."""
        return not homeless([*self.found, *[vm] * count], nodes)
