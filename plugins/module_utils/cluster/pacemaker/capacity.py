# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fills the model of capacity from the CIB: what nodes have, what VMs need, and their rules. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from functools import cached_property
from types import MappingProxyType
from xml.etree.ElementTree import Element

from ...base.resource import Object
from ...base.units import MIB
from ...engines.libvirt.load import NodeLoad
from ..capacity.model import NOWHERE, Affinity, NodeSize, Size, VmGroup, companions, fits, in_words, joined, total
from . import moves, sleep
from .cib import ALWAYS, VM, ident, vm_of
from .cib_cluster import DOMAIN, SURVIVE


def size_of(element: Element) -> Size:
    """Return the utilization of a resource, or the capacity of a node."""
    found = {pair.get("name"): pair.get("value", "0") for pair in element.iterfind("utilization/nvpair")}
    return Size(int(found.get("memory", 0)) * MIB, int(found.get("vcpus", 0)))


def unmeasured(nodes: Iterable[str]) -> dict[str, NodeLoad]:
    """Return nodes without their load, for questions in which only sizes count."""
    return dict.fromkeys(nodes, NodeLoad(0, {}))


def preferences(cib: Element) -> dict[str, dict[str, int]]:
    """Return the scores of the nodes in each VM's vm_prefer."""
    scores = defaultdict[str, dict[str, int]](dict)
    for one in cib.iterfind("configuration/constraints/rsc_location"):
        if one.get("id", "").startswith(ident("prefer", "")):
            scores[one.get("rsc", "").removeprefix(VM)][one.get("node", "")] = int(one.get("score", "0"))
    return scores


def unwelcome(cib: Element, at: Mapping[str, str], nodes: set[str]) -> dict[str, set[str]]:
    """Return the nodes to which each VM should not move: it would restart there, or vm_prefer ranks them lower."""
    found, scores = defaultdict(set, moves.closed_nodes(cib)), preferences(cib)
    for name in scores.keys() & at.keys():
        own = scores[name]
        found[name] = found[name] | {node for node in nodes if own.get(node, 0) < own.get(at[name], 0)}
    # It is on its way, or an interrupted run has left it there.
    for _id, name, node in moves.pulls(cib, moves.MOVED) + moves.pulls(cib, moves.DRAINED):
        found[name] = nodes if node in nodes else found[name]
    return found


class Capacity:
    """One version of the CIB. Each part is read in one pass, and only if needed: it may have thousands of elements."""

    def __init__(self, cib: Element, running: Mapping[str, Object] = MappingProxyType({})) -> None:
        """`running` has the VMs as crm_mon shows them, for the questions about what is free."""
        self.cib, self.running = cib, running

    @cached_property
    def nodes(self) -> dict[str, NodeSize]:
        """What each node has for VMs in all, whatever its state."""
        with_domain, found = sleep.cluster_property(self.cib, SURVIVE) == "domain", {}
        for one in self.cib.iterfind("configuration/nodes/node"):
            name, pair = one.get("uname", ""), one.find(f"instance_attributes/nvpair[@name='{DOMAIN}']")
            domain = name if pair is None else pair.get("value", "")
            found[name] = NodeSize(name, *size_of(one), 0, domain, fails_with_domain=with_domain)
        return found

    @cached_property
    def sizes(self) -> dict[str, Size]:
        """What each VM needs, whether it runs or not."""
        resources = self.cib.iterfind("configuration/resources//primitive")
        return {vm: size_of(one) for one in resources if (vm := vm_of(one.get("id", ""))) is not None}

    @cached_property
    def allowed(self) -> dict[str, set[str]]:
        """The VMs that only some nodes may run now, with those."""
        return moves.allowed_nodes(self.cib)

    @cached_property
    def rules(self) -> list[Affinity]:
        """The labels of vm_apart and vm_together."""
        found = []
        for kind in ("apart", "domain", "together"):
            for one in self.cib.iterfind("configuration/constraints/rsc_colocation"):
                if (label := one.get("id", "")).startswith(ident(kind, "")):
                    members = [ref.get("id", "") for ref in one.iter("resource_ref")]
                    vms = (name.removeprefix(VM) for name in members or (one.get("rsc", ""), one.get("with-rsc", "")))
                    strict = one.get("score", "").removeprefix("-") == ALWAYS
                    found.append(Affinity(label, frozenset(vms), kind != "together", kind == "domain", strict))
        return found

    @cached_property
    def _taken(self) -> dict[str, Size]:
        """What the VMs take of each node. One that Pacemaker is migrating counts on both."""
        on = defaultdict[str, list[Size]](list)
        for name, vm in self.running.items():
            for node in vm["nodes"]:
                on[node].append(self.size(name))
        return {node: total(sizes) for node, sizes in on.items()}

    def node(self, name: str) -> NodeSize:
        """Return a node. One that site.yml has yet to describe has no room."""
        return self.nodes.get(name) or NodeSize(name, 0, 0, 0, name)

    def size(self, vm: str) -> Size:
        """Return what a VM needs; nothing if somebody has just removed it."""
        return self.sizes.get(vm, Size())

    def free(self, name: str) -> Size:
        """Return what a node has left beside the VMs that run there."""
        node, taken = self.node(name), self._taken.get(name, Size())
        return Size(node.memory - taken.memory, node.vcpus - taken.vcpus)

    def vm(self, name: str, node: str = NOWHERE) -> VmGroup:
        """Return a VM without its labels."""
        allowed = self.allowed.get(name)
        return VmGroup((name,), node, *self.size(name), among=None if allowed is None else frozenset(allowed))

    def together(self, at: Mapping[str, str]) -> list[list[VmGroup]]:
        """Return the VMs on the nodes `at` with their labels, in the lists that vm_together joins."""
        return companions((self.vm(name, node) for name, node in at.items()), self.rules)

    def measured(self, at: Mapping[str, str], loads: Mapping[str, NodeLoad]) -> list[NodeSize]:
        """Return the nodes in `loads`, each with the load of all domains but the VMs in `at`."""
        return [
            replace(self.node(name), cpus=one.cpus, load=sum(busy for vm, busy in one.domains.items() if vm not in at))
            for name, one in loads.items()
        ]

    def groups(self, at: Mapping[str, str], loads: Mapping[str, NodeLoad], *, wishes: bool = True) -> list[VmGroup]:
        """Return the VMs that run on the nodes `at`, with their rules; without `wishes`, only the strict labels."""
        found, everywhere = [], frozenset(loads)
        for own in companions(self._singles(at, loads), [rule for rule in self.rules if wishes or rule.strict]):
            if all(vm.node == own[0].node for vm in own):
                found.append(joined(own))
            else:
                # VMs that could not be joined stay where they are.
                found += [replace(vm, avoid=everywhere) for vm in own]
        return found

    def _singles(self, at: Mapping[str, str], loads: Mapping[str, NodeLoad]) -> Iterator[VmGroup]:
        """Yield each of these VMs by itself, in the order of their names."""
        everywhere, avoid = frozenset(loads), unwelcome(self.cib, at, set(loads))
        # Copying the disks of a pinned VM would be more load than it saves.
        limits = self.allowed | {name: {node} for name, node in moves.pins(self.cib).items()}
        for name, node in sorted(at.items()):
            among = everywhere & limits[name] if name in limits else None
            load = loads[node].domains.get(name, 0)
            yield VmGroup((name,), node, *self.sizes[name], load, among, frozenset(avoid.get(name, ())))

    def why_not(self, vm: str, nodes: Iterable[str]) -> str:
        """Explain why none of these nodes, which can take VMs, can take this one."""
        cib, there, needs = self.cib, list(nodes), self.vm(vm)
        possible = [node for node in there if needs.runs_on(node)]
        if not possible and (pair := moves.pairs(cib).get(vm)):
            if (stale := moves.stale_copies(cib).get(vm)) in there:
                return f"its copy on {stale} is not current; wait until that has caught up, see playbooks/status.yml"
            if pair.isdisjoint(there):
                return f"only {' and '.join(sorted(pair))} have copies of its disks; see playbooks/vm/pair.yml"
        if not possible:
            only = ", ".join(sorted(needs.among or ()))
            return f"only {only} may run it (because of vm_nodes, its networks or its pools)"
        closed = moves.closed_nodes(cib).get(vm, set())
        if closed.issuperset(possible):
            return moves.lacks_features(possible)
        left = {node: self.free(node) for node in possible if node not in closed}
        if not any(fits(needs, free) for free in left.values()):
            rooms = ", ".join(f"{node} has {in_words(free)}" for node, free in left.items())
            return f"it needs {in_words(needs)}, but {rooms} left"
        return moves.held_by_hand(cib).get(vm) or (
            f"there is no place for it next to the other VMs on {' or '.join(left)}, because of free memory, vm_apart, "
            "vm_together, or an earlier failure there ('crm_mon -1')"
        )
