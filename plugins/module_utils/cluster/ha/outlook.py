# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where VMs run, where they may go, and what the loss of a node would do. Pure.

Private to the collection. The manager asks it.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from functools import cached_property
from xml.etree.ElementTree import Element

from ...base.resource import Object
from ..capacity.failover import Failover
from ..capacity.model import NodeSize
from ..pacemaker import moves
from ..pacemaker.capacity import Capacity, unmeasured


class Outlook(Capacity):
    """The capacity with the state of nodes and VMs."""

    def __init__(self, cib: Element, members: Mapping[str, Object], running: Mapping[str, Object]) -> None:
        """Take the nodes and the VMs as crm_mon shows them."""
        super().__init__(cib, running)
        self.members = members

    @cached_property
    def usable(self) -> dict[str, NodeSize]:
        """The nodes that can take VMs now."""
        names = (name for name, node in self.members.items() if moves.takes_vms(node))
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
        nodes = [self.usable.get(name) or replace(self.node(name), memory=0, vcpus=0) for name in self.members]
        at = {vm: node for vm, node in self.places.items() if vm in self.sizes and node in self.members}
        return Failover(nodes, self.groups(at, unmeasured(self.members), wishes=False))

    @cached_property
    def homes(self) -> dict[str, str]:
        """The node to which each VM returns after a drain."""
        return {vm: node for _identity, vm, node in moves.pulls(self.cib, moves.DRAINED)}

    @cached_property
    def pins(self) -> dict[str, str]:
        """The node that has the local disks of a VM."""
        return moves.pins(self.cib)

    @cached_property
    def pairs(self) -> dict[str, set[str]]:
        """The two nodes that have the copies of a VM in a mirrored pool."""
        return moves.pairs(self.cib)

    @cached_property
    def stale(self) -> dict[str, str]:
        """The node of such a pair whose copy is not current."""
        return moves.stale_copies(self.cib)

    @cached_property
    def closed(self) -> dict[str, set[str]]:
        """The nodes that lack features of the CPU with which a VM runs."""
        return moves.closed_nodes(self.cib)

    @cached_property
    def held_by_hand(self) -> dict[str, str]:
        """The VMs that somebody has moved or banned with the engine's own tools, each with the remedy."""
        return moves.held_by_hand(self.cib)
