# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses the node of each VM: deterministic, and never more than a node can hold. Pure.

Private to the collection.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import ClassVar

from ...module_utils.base.problem import mistake, record_of
from ...module_utils.base.resource import Refusal
from ...module_utils.base.units import human
from ...module_utils.cluster.capacity.model import ApartLabel, NodeSize, fits
from ...module_utils.cluster.capacity.rooms import Rooms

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
    # Labels only count where VMs are joined into groups; see spare_capacity.py.
    apart: ClassVar[tuple[ApartLabel, ...]] = ()


def check_sizes(nodes: list[NodeSize], vms: list[VmNeeds]) -> list[str]:
    """The errors about VMs that would not even fit on an empty node, and about the total of all VMs."""
    errors = []
    new = [vm for vm in vms if not vm.settled]
    for vm in new:
        if any(fits(vm, node) for node in nodes if vm.among is None or node.name in vm.among):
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


def place(nodes: list[NodeSize], vms: list[VmNeeds]) -> dict[str, str]:
    """Return the node of each VM. Raise ResourceError with a sentence for each VM without room.

    VMs with vm_node come first, then existing ones, which stay. The others are spread, the largest first, each to the
    node with the most free memory.
    """
    rooms = Rooms(nodes)
    errors = check_sizes(nodes, vms)
    if errors:
        raise Refusal([record_of(one) for one in errors])
    placed: dict[str, str] = {}
    fixed = [vm for vm in vms if vm.node or vm.home in rooms.nodes]
    for vm in sorted(fixed, key=lambda vm: (vm.node is None, vm.name)):
        node = vm.node or str(vm.home)
        if not (vm.settled or rooms.holds(vm, node)):
            errors.append(_no_room(vm, rooms, node))
            continue
        rooms.take(vm, node)
        placed[vm.name] = node
    rest = [vm for vm in vms if not (vm.node or vm.home in rooms.nodes)]
    rest.sort(key=lambda vm: (-vm.memory, -vm.vcpus, vm.name))
    found = list(rooms.places(rest))
    if not all(node for _vm, node in found):
        found = list(rooms.places(rest, spread=False))
    errors += [
        mistake(
            "",
            f"{vm.name}: no node has {human(vm.memory)} of memory and {vm.vcpus} vcpus left; make VMs smaller, "
            f"move some with vm_node, add a node, raise {MEMORY_LIMIT}, or raise {CPU_LIMIT}.",
            about=vm.name,
        )
        for vm, node in found
        if not node
    ]
    if errors:
        raise Refusal([record_of(one) for one in errors])
    return placed | {vm.name: node for vm, node in found if node}


def _no_room(vm: VmNeeds, rooms: Rooms, node: str) -> str:
    """The error about a VM that does not fit where it must run."""
    why, memory = "vm_node" if vm.node else "its current node", rooms.memory[node]
    return mistake(
        "",
        f"{vm.name}: it needs {human(vm.memory)} of memory and {vm.vcpus} vcpus, but {node} ({why}) has only "
        f"{human(max(memory, 0))} and {max(rooms.vcpus[node], 0):g} left; make VMs smaller, raise "
        f"{MEMORY_LIMIT if vm.memory > memory else CPU_LIMIT}, or stop it and set another vm_node.",
        about=vm.name,
    )
