# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fills the model of capacity from the table: what nodes have, what VMs need, and their rules. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from functools import cached_property

from ...engines.libvirt.load import NodeLoad
from ..capacity.model import NOWHERE, Affinity, NodeSize, Size, VmGroup, companions, joined
from .members import Members
from .placer import affinities
from .table import Record, Table


def unmeasured(nodes: Iterable[str]) -> dict[str, NodeLoad]:
    """Return nodes without their load, for questions in which only sizes count."""
    return dict.fromkeys(nodes, NodeLoad(0, {}))


def preferences(vm: Record) -> dict[str, int]:
    """Return a score for each node in vm_prefer."""
    return {node: len(vm.terms.prefer) - rank for rank, node in enumerate(vm.terms.prefer)}


def unwelcome(vm: Record, node: str, nodes: frozenset[str]) -> frozenset[str]:
    """Return the nodes to which balancing should not move a VM from its own."""
    # It is on its way, or has its disks here. Copying those would be more load than it saves.
    if vm.to or vm.home in nodes or vm.pin or not vm.terms.balance:
        return nodes
    scores = preferences(vm)
    return frozenset(vm.closed).union(one for one in nodes if scores and scores.get(one, 0) < scores.get(node, 0))


class Capacity:
    """One version of the table."""

    def __init__(self, table: Table, members: Members) -> None:
        """Each part is worked out only if it is needed: there may be thousands of VMs."""
        self.table, self.members = table, members

    @cached_property
    def sizes(self) -> dict[str, Size]:
        """What each VM needs, whether it runs or not."""
        return {name: Size(vm.terms.memory, vm.terms.vcpus) for name, vm in self.table.vms.items()}

    @cached_property
    def rules(self) -> list[Affinity]:
        """The labels of vm_apart and vm_together."""
        return affinities(self.table.vms)

    def vm(self, name: str, node: str = NOWHERE) -> VmGroup:
        """Return a VM without its labels. One that is not highly available needs nothing."""
        vm = self.table.vms.get(name, Record())
        return VmGroup((name,), node, vm.terms.memory, vm.terms.vcpus, among=vm.allowed)

    def together(self, at: Mapping[str, str]) -> list[list[VmGroup]]:
        """Return the VMs on the nodes `at` with their labels, in the lists that vm_together joins."""
        return companions((self.vm(name, node) for name, node in at.items()), self.rules)

    def measured(self, at: Mapping[str, str], loads: Mapping[str, NodeLoad]) -> list[NodeSize]:
        """Return the nodes in `loads`, each with the load of all domains but the VMs in `at`."""
        others = {name: sum(busy for vm, busy in one.domains.items() if vm not in at) for name, one in loads.items()}
        return [replace(self.members.size(name), cpus=one.cpus, load=others[name]) for name, one in loads.items()]

    def groups(self, at: Mapping[str, str], loads: Mapping[str, NodeLoad]) -> list[VmGroup]:
        """Return the VMs that run on the nodes `at`, with their rules."""
        found, everywhere = [], frozenset(loads)
        for own in companions(self._singles(at, loads), self.rules):
            if all(vm.node == own[0].node for vm in own):
                found.append(joined(own))
            else:
                # VMs that could not be joined stay where they are.
                found += [replace(vm, avoid=everywhere) for vm in own]
        return found

    def _singles(self, at: Mapping[str, str], loads: Mapping[str, NodeLoad]) -> Iterator[VmGroup]:
        """Yield each of these VMs by itself, in the order of their names."""
        everywhere = frozenset(loads)
        for name, node in sorted(at.items()):
            vm = self.table.vms[name]
            allowed = frozenset([vm.pin]) if vm.pin else vm.allowed
            among, load = None if allowed is None else everywhere & allowed, loads[node].domains.get(name, 0)
            yield VmGroup((name,), node, *self.sizes[name], load, among, unwelcome(vm, node, everywhere))
