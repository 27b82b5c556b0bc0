# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses the node of each VM: deterministic, and never more than a node can hold. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from ansible_collections.cairn.hci.plugins.module_utils.balance.rooms import Rooms
from ansible_collections.cairn.hci.plugins.module_utils.problem import mistake, record_of
from ansible_collections.cairn.hci.plugins.module_utils.resource import Refusal
from ansible_collections.cairn.hci.plugins.module_utils.units import human

# The variables that say how much the nodes may promise.
MEMORY_LIMIT = "libvirt_memory_overcommit"
CPU_LIMIT = "libvirt_cpu_overcommit"


@dataclass(frozen=True)
class VmNeeds:
    """What a VM needs. `node` is where it must run (vm_node), `home` where its domain is, `among` where it can run.

    `memory` includes what QEMU itself uses.
    `settled`: it is already there and needs no more than it has, so it is never refused.
    `tied`: its disks are on its node, so it goes down with that one.
    `pair`: it runs on the first of these nodes, and fails over to the second. That is a `new_pair` until it has disks.
    """

    name: str
    memory: int
    vcpus: int
    node: str | None = None
    home: str | None = None
    among: frozenset[str] | None = None
    settled: bool = False
    tied: bool = False
    pair: tuple[str, ...] = ()
    new_pair: bool = False


@dataclass
class NodeRoom:
    """What a node has left for VMs: memory in bytes, and vcpus."""

    name: str
    memory: int
    vcpus: float

    def holds(self, vm: VmNeeds) -> bool:
        """Whether there is room for the VM."""
        return vm.memory <= self.memory and vm.vcpus <= self.vcpus

    def take(self, vm: VmNeeds) -> None:
        """Reserve the room for the VM."""
        self.memory -= vm.memory
        self.vcpus -= vm.vcpus


def rooms_of(nodes: Iterable[NodeRoom], domains: Mapping[str, str], *, spread: bool) -> Rooms:
    """Copy the room of nodes, to fill it."""
    return Rooms([(node.name, node.memory, node.vcpus) for node in nodes], domains, spread=spread)


def check_sizes(nodes: list[NodeRoom], vms: list[VmNeeds]) -> list[str]:
    """The errors about VMs that would not even fit on an empty node, and about the total of all VMs."""
    errors = []
    new = [vm for vm in vms if not vm.settled]
    for vm in new:
        if any(node.holds(vm) for node in nodes if vm.among is None or node.name in vm.among):
            continue
        if able := [node for node in nodes if vm.among is None or node.name in vm.among]:
            memory, vcpus = max(node.memory for node in able), max(node.vcpus for node in able)
            errors.append(
                mistake(
                    "",
                    f"{vm.name}: it needs {human(vm.memory)} of memory (with QEMU's own) and {vm.vcpus} vcpus, but "
                    f"nodes have at most {human(memory)} and {vcpus:g} vcpus for VMs; make the VM smaller.",
                    about=vm.name,
                )
            )
    for what, needed, there, text, limit in (
        (" of memory", sum(vm.memory for vm in vms), sum(node.memory for node in nodes), human, MEMORY_LIMIT),
        (" vcpus", sum(vm.vcpus for vm in vms), int(sum(node.vcpus for node in nodes)), str, CPU_LIMIT),
    ):
        if needed > there and new and not errors:
            errors.append(
                f"All VMs together need {text(needed)}{what}, but the cluster has only {text(there)} for VMs; "
                f"make VMs smaller, add a node, or raise {limit}."
            )
    return errors


def place(nodes: list[NodeRoom], vms: list[VmNeeds]) -> dict[str, str]:
    """Return the node of each VM. Raise ResourceError with a sentence for each VM without room.

    VMs with vm_node come first, then existing ones, which stay. The others are spread, the largest first, each to the
    node with the most free memory.
    """
    left = {node.name: NodeRoom(node.name, node.memory, node.vcpus) for node in nodes}
    errors = check_sizes(nodes, vms)
    if errors:
        raise Refusal([record_of(one) for one in errors])
    placed: dict[str, str] = {}
    fixed = [vm for vm in vms if vm.node or vm.home in left]
    for vm in sorted(fixed, key=lambda vm: (vm.node is None, vm.name)):
        node = left[vm.node or str(vm.home)]
        if not (vm.settled or node.holds(vm)):
            errors.append(_no_room(vm, node))
            continue
        node.take(vm)
        placed[vm.name] = node.name
    rest = sorted(
        (vm for vm in vms if not (vm.node or vm.home in left)), key=lambda vm: (-vm.memory, -vm.vcpus, vm.name)
    )
    for spread in (True, False):
        found, homeless = _fill(left, rest, spread)
        if not homeless:
            break
    errors += [
        mistake(
            "",
            f"{vm.name}: no node has {human(vm.memory)} of memory and {vm.vcpus} vcpus left; make VMs smaller, move "
            f"some with vm_node, add a node, raise {MEMORY_LIMIT}, or raise {CPU_LIMIT}.",
            about=vm.name,
        )
        for vm in homeless
    ]
    if errors:
        raise Refusal([record_of(one) for one in errors])
    return placed | found


def _fill(left: dict[str, NodeRoom], vms: list[VmNeeds], spread: bool) -> tuple[dict[str, str], list[VmNeeds]]:
    """Place each VM on the node with the most free memory (`spread`), or where it fits most tightly."""
    placed: dict[str, str] = {}
    homeless = []
    rooms = rooms_of(left.values(), {}, spread=spread)
    for vm in vms:
        if node := rooms.take(vm.memory, vm.vcpus, vm.among):
            placed[vm.name] = node
        else:
            homeless.append(vm)
    return placed, homeless


def _no_room(vm: VmNeeds, node: NodeRoom) -> str:
    """The error about a VM that does not fit where it must run."""
    why = "vm_node" if vm.node else "its current node"
    return mistake(
        "",
        f"{vm.name}: it needs {human(vm.memory)} of memory and {vm.vcpus} vcpus, but {node.name} ({why}) has only "
        f"{human(max(node.memory, 0))} and {max(node.vcpus, 0):g} left; make VMs smaller, raise "
        f"{MEMORY_LIMIT if vm.memory > node.memory else CPU_LIMIT}, or stop it and set another vm_node.",
        about=vm.name,
    )
