"""What VMs need, and what nodes have for them, according to Pacemaker's CIB."""

from __future__ import annotations

from functools import cached_property
from xml.etree.ElementTree import Element

from ansible_collections.cairn.hci.plugins.module_utils.pacemaker import moves
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker.cib import vm_of
from ansible_collections.cairn.hci.plugins.module_utils.units import MIB
from ansible_collections.cairn.hci.plugins.plugin_utils.capacity.placement import NodeRoom, VmNeeds

from cairn.server.cluster.news.pacemaker import Status


class Room:
    """Read in one pass, because a large CIB has thousands of elements."""

    def __init__(self, status: Status) -> None:
        self.status = status

    @cached_property
    def nodes(self) -> dict[str, NodeRoom]:
        """What each node that can take VMs now has for them in all."""
        names = [name for name, node in self.status.nodes.items() if moves.takes_vms(node)]
        found = {one.get("uname", ""): one for one in self.status.cib.iterfind("configuration/nodes/node")}
        return {name: NodeRoom(name, *amounts(found[name])) for name in names if name in found}

    @cached_property
    def vms(self) -> dict[str, VmNeeds]:
        """What each VM needs, whether it runs or not."""
        among = {vm: frozenset(nodes) for vm, nodes in moves.allowed_nodes(self.status.cib).items()}
        return {
            vm: VmNeeds(vm, *amounts(one), among=among.get(vm))
            for one in self.status.cib.iterfind("configuration/resources/primitive")
            if (vm := vm_of(one.get("id", ""))) is not None
        }

    @cached_property
    def places(self) -> dict[str, str]:
        """Where each VM runs."""
        found = ((vm, moves.running_on(one)) for vm, one in self.status.vms.items())
        return {vm: node for vm, node in found if node}

    @cached_property
    def leaving(self) -> set[str]:
        """The VMs that still run, but are being stopped or removed."""
        return {vm for vm in self.places if vm not in self.vms or self.status.vms[vm]["target_role"] == "Stopped"}

    @cached_property
    def guests(self) -> dict[str, list[VmNeeds]]:
        """The VMs that run on each node."""
        found: dict[str, list[VmNeeds]] = {}
        for vm, node in self.places.items():
            if vm in self.vms:
                found.setdefault(node, []).append(self.vms[vm])
        return found

    @cached_property
    def wanted(self) -> int:
        """The memory of all VMs that run."""
        return sum(vm.memory for vms in self.guests.values() for vm in vms)

    @cached_property
    def free(self) -> dict[str, NodeRoom]:
        """What each node that can take VMs now has left."""
        left = {name: NodeRoom(name, node.memory, node.vcpus) for name, node in self.nodes.items()}
        for vm, node in self.places.items():
            if node in left and vm in self.vms:
                left[node].take(self.vms[vm])
        return left


def amounts(element: Element) -> tuple[int, int]:
    """Return the memory in bytes and the vcpus of a node or VM."""
    size = moves.size(element)
    return size.get("memory", 0) * MIB, size.get("vcpus", 0)
