# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Nodes, VMs and their rules, as everything sees them that asks whether VMs fit, and where they would go. Pure.

Preflight fills this model from the inventory, and all others from the running cluster. Memory is in bytes.

Private to the collection.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from math import inf
from typing import NamedTuple, Protocol

from ...base.units import MIB

# The node of a VM that doesn't run.
NOWHERE = ""


class HasSize(Protocol):
    """What a node has, or what VMs need."""

    @property
    def memory(self) -> int:
        """The bytes of memory; for a VM, with what QEMU itself uses."""

    @property
    def vcpus(self) -> float:
        """The number of vcpus. Overcommitting can give a node a fraction."""


class Needs(HasSize, Protocol):
    """All that decides where VMs can start."""

    @property
    def among(self) -> frozenset[str] | None:
        """The nodes that can run them; None if all can."""

    @property
    def apart(self) -> tuple[ApartLabel, ...]:
        """Their labels of vm_apart."""


class Size(NamedTuple):
    """Memory and vcpus that belong to nothing in particular. Where nobody counts vcpus, they are infinite."""

    memory: int = 0
    vcpus: float = 0


def total(parts: Sequence[HasSize]) -> Size:
    """Return the sum of sizes."""
    return Size(sum(one.memory for one in parts), sum(one.vcpus for one in parts))


def fits(needed: HasSize, left: HasSize) -> bool:
    """Whether there is room for something."""
    return needed.memory <= left.memory and needed.vcpus <= left.vcpus


def in_words(size: HasSize) -> str:
    """Return a size as text."""
    memory = f"{max(size.memory, 0) // MIB} MiB"
    return memory if size.vcpus == inf else f"{memory} and {max(size.vcpus, 0):g} vcpus"


@dataclass(frozen=True)
class NodeSize:
    """A node that can take VMs. `memory` and `vcpus` are what it has for them.

    `load` is the number of its `cpus` that VMs outside the plan keep busy. `fails_with_domain` is ha_survive: domain.
    """

    name: str
    memory: int
    vcpus: float
    cpus: int
    domain: str
    load: float = 0.0
    fails_with_domain: bool = False


@dataclass(frozen=True)
class ApartLabel:
    """A label of vm_apart, as a VM carries it."""

    name: str
    by_domain: bool = False
    strict: bool = False

    def place(self, node: NodeSize) -> tuple[str, str]:
        """Return what a VM on a node occupies, so that no other VM with the label can."""
        return self.name, node.domain if self.by_domain else node.name


@dataclass(frozen=True)
class Affinity:
    """A label with all its VMs, which run on different nodes (or failure domains), or on the same node.

    Unless it is `strict`, it is only a wish.
    """

    label: str
    vms: frozenset[str]
    apart: bool
    by_domain: bool = False
    strict: bool = True


@dataclass(frozen=True)
class VmGroup:
    """VMs that stay together; usually a single one. `load` is the number of CPUs that they keep busy.

    They can start on the nodes `among`, or on all. They are not migrated to the nodes in `avoid`.
    """

    names: tuple[str, ...]
    node: str
    memory: int
    vcpus: float
    load: float = 0.0
    among: frozenset[str] | None = None
    avoid: frozenset[str] = frozenset()
    apart: tuple[ApartLabel, ...] = ()

    def runs_on(self, node: str) -> bool:
        """Whether the VMs can start on a node."""
        return self.among is None or node in self.among

    def may_stay_down(self, lost: frozenset[str]) -> bool:
        """Whether rules may keep the VMs from restarting after the loss of these nodes."""
        limited = self.among is not None and self.among <= lost
        return self.node in lost and (limited or any(label.strict for label in self.apart))


def companions(vms: Iterable[VmGroup], rules: Iterable[Affinity]) -> list[list[VmGroup]]:
    """Give single VMs their labels of vm_apart, and return them in the lists that vm_together joins."""
    by_name = {vm.names[0]: vm for vm in vms}
    together: dict[str, set[str]] = {}
    labels = defaultdict[str, list[ApartLabel]](list)
    for rule in rules:
        there = [name for name in rule.vms if name in by_name]
        if rule.apart:
            for name in there:
                labels[name].append(ApartLabel(rule.label, rule.by_domain, rule.strict))
        else:
            union = set[str]().union(*(together.get(name, {name}) for name in there))
            together |= dict.fromkeys(union, union)
    least = {id(names): min(names) for names in {id(names): names for names in together.values()}.values()}
    first = {name: least[id(names)] for name, names in together.items()}
    found: dict[str, list[VmGroup]] = {name: [] for name in by_name if first.get(name, name) == name}
    for name, vm in by_name.items():
        found[first.get(name, name)].append(replace(vm, apart=tuple(labels[name])) if name in labels else vm)
    return list(found.values())


def joined(vms: Sequence[VmGroup]) -> VmGroup:
    """Return one group with the needs and the limits of several, on the node of the first."""
    if len(vms) == 1:
        return vms[0]
    limits = [vm.among for vm in vms if vm.among is not None]
    return VmGroup(
        tuple(sorted(name for vm in vms for name in vm.names)),
        vms[0].node,
        *total(vms),
        load=sum(vm.load for vm in vms),
        among=limits[0].intersection(*limits) if limits else None,
        avoid=frozenset().union(*(vm.avoid for vm in vms)),
        apart=tuple(dict.fromkeys(label for vm in vms for label in vm.apart)),
    )


def inseparable(vms: Iterable[VmGroup], rules: Iterable[Affinity]) -> list[VmGroup]:
    """Return single VMs in the groups in which they are placed."""
    return [joined(own) for own in companions(vms, rules)]
