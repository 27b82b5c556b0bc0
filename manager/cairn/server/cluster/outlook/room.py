"""What VMs need, and what nodes have for them, according to Pacemaker's CIB."""

from __future__ import annotations

from dataclasses import replace
from functools import cached_property

from ansible_collections.cairn.hci.plugins.module_utils.capacity.failover import Failover
from ansible_collections.cairn.hci.plugins.module_utils.capacity.model import NodeSize
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker import moves
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker.capacity import Capacity, unmeasured

from cairn.server.cluster.news.pacemaker import Status


class Room(Capacity):
    """The capacity with the state of nodes and VMs."""

    def __init__(self, status: Status) -> None:
        super().__init__(status.cib, status.vms)
        self.status = status

    @cached_property
    def usable(self) -> dict[str, NodeSize]:
        """The nodes that can take VMs now."""
        names = (name for name, node in self.status.nodes.items() if moves.takes_vms(node))
        return {name: self.nodes[name] for name in names if name in self.nodes}

    @cached_property
    def places(self) -> dict[str, str]:
        """Where each VM runs."""
        found = ((vm, moves.running_on(one)) for vm, one in self.running.items())
        return {vm: node for vm, node in found if node}

    @cached_property
    def leaving(self) -> set[str]:
        """The VMs that still run, but are being stopped or removed."""
        return {vm for vm in self.places if vm not in self.sizes or self.running[vm]["target_role"] == "Stopped"}

    @cached_property
    def wanted(self) -> int:
        """The memory of all VMs that run."""
        return sum(self.size(vm).memory for vm in self.places)

    @cached_property
    def failover(self) -> Failover:
        """Where the VMs would restart. Nodes that take none have no room for that."""
        nodes = [self.usable.get(name) or replace(self.node(name), memory=0, vcpus=0) for name in self.status.nodes]
        at = {vm: node for vm, node in self.places.items() if vm in self.sizes and node in self.status.nodes}
        return Failover(nodes, self.groups(at, unmeasured(self.status.nodes), wishes=False))
