# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where VMs run, where they may go, and what the loss of a node would do. Pure.

Private to the collection. The manager asks it.
"""

from __future__ import annotations

from functools import cached_property

from ..capacity.model import NodeSize, Size
from .capacity import Capacity
from .settling import after_loss
from .view import View


class Outlook(Capacity):
    """The capacity with the state of nodes and VMs."""

    def __init__(self, view: View) -> None:
        """Keep the view."""
        super().__init__(view.table, view.members)
        self.view, self.places = view, view.places

    @cached_property
    def usable(self) -> dict[str, NodeSize]:
        """The nodes that can take VMs now."""
        return {name: self.members.size(name) for name in self.view.takers()}

    @cached_property
    def wanted(self) -> int:
        """The memory of all VMs that run."""
        return sum(self.sizes[vm].memory for vm in self.places)

    @cached_property
    def homes(self) -> dict[str, str]:
        """The node to which each VM returns after a drain."""
        return {name: vm.home for name, vm in self.table.vms.items() if vm.home}

    @cached_property
    def pins(self) -> dict[str, str]:
        """The node that has the local disks of a VM."""
        return {name: vm.pin for name, vm in self.table.vms.items() if vm.pin}

    @cached_property
    def pairs(self) -> dict[str, set[str]]:
        """The two nodes that have the copies of a VM in a mirrored pool."""
        return {name: set(vm.pair) for name, vm in self.table.vms.items() if vm.pair}

    def free(self, node: str) -> Size:
        """Return what a node has left beside the VMs that run there."""
        return self.view.placer.free[node]

    def without(self, node: str) -> dict[str, str]:
        """Return the VMs that the loss of a node would shut down, each with the node where it restarts, if any."""
        return after_loss(self.table, self.members, [node], self.view.now)
