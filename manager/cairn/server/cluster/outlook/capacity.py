"""How many more VMs fit. Counted as preflight does, which refuses more."""

from __future__ import annotations

from ansible_collections.cairn.hci.plugins.module_utils.libvirt.options import overhead
from ansible_collections.cairn.hci.plugins.plugin_utils.capacity import spare_capacity
from ansible_collections.cairn.hci.plugins.plugin_utils.capacity.placement import NodeRoom, VmNeeds
from ansible_collections.cairn.hci.plugins.plugin_utils.capacity.spare_capacity import Affinity, Inseparable

from cairn.server.cluster.outlook.room import Room


class Free:
    """The room in a cluster, with the VMs that it has."""

    def __init__(self, room: Room, bonds: list[Affinity], domains: dict[str, str]) -> None:
        self.nodes, self.bonds, self.domains = list(room.nodes.values()), bonds, domains
        self.names = [node.name for node in self.nodes]
        self.found = spare_capacity.inseparable(list(room.vms.values()), bonds, self.names)

    def most(self, memory: int, vcpus: int) -> tuple[int, int]:
        """Return how many more VMs with one disk fit: after the loss of any one node, and without that reserve."""
        vm = VmNeeds("new", memory + overhead(1), vcpus)
        plain = self.search(vm, self.nodes, self.bound(vm, self.nodes))
        most = plain
        for lost in self.names:
            rest = [node for node in self.nodes if node.name != lost]
            if most and not self.fits(vm, most, rest):
                most = self.search(vm, rest, most - 1)
        return most, plain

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
        found = [*self.found, *(Inseparable([one], frozenset(self.names)) for one in new)]
        return not spare_capacity.homeless(found, nodes, self.bonds, self.domains)
