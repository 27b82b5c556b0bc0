# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The two nodes of each VM with disks in a mirrored pool. Pure.

A pair is chosen once, for a VM without volumes. From then on the pool's records say which it is.

Private to the collection.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Sequence

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object
from ...module_utils.base.units import parse_size
from ...module_utils.cluster.capacity.model import NodeSize
from ...module_utils.engines.disk import eligibility
from ...module_utils.engines.libvirt.options import overhead
from ..cluster.inventory import Inventory, Machine
from ..common.schema import Problems, some
from ..ha.plan import protected
from ..vm.disks import settled_pairs, written_disks
from ..vm.holders import Holders, paired_pools
from .growth import growth

CHANGE = "playbooks/vm/pair.yml"


def memory_of(vm: Machine) -> int:
    """The bytes that a VM takes of its node."""
    return parse_size(vm.get("vm_memory")) + overhead(len(written_disks(vm)))


def sectors_of(inventory: Inventory, pool: str) -> dict[str, int]:
    """The sector size of each node's devices for a pool, where that is known."""
    described = {name: (node.facts or {}).get("pool_devices", {}).get(pool) for name, node in inventory.nodes.items()}
    devices = ((name, one) for name, own in described.items() if own for one in own["devices"])
    return {name: one["sector"] for name, one in devices if one.get("sector") and not eligibility.passed_over(one)}


class Pairs:
    """`nodes` has the pair of each VM: first the node that works on its disks, on which a new VM also starts.

    It narrows what the `holders` allow to the pairs. `able` has the nodes that could be in each VM's pair, and `single`
    the VMs whose second node is not in the cluster now.
    """

    def __init__(
        self, inventory: Inventory, holders: Holders, rooms: Callable[[], list[NodeSize]], problems: Problems
    ) -> None:
        """Find or choose the pairs, those of the largest new VMs first. `rooms` is only asked if there are any."""
        self.inventory, self.holders = inventory, holders
        self.nodes: dict[str, list[str]] = {}
        self.able: dict[str, frozenset[str]] = {}
        self.single: set[str] = set()
        if not any(can.paired for can in inventory.storage_pools.values()):
            return
        sectors = {pool: sectors_of(inventory, pool) for pool, can in inventory.storage_pools.items() if can.paired}
        self.mixed = {pool: sizes for pool, sizes in sectors.items() if len(set(sizes.values())) > 1}
        self.size = {room.name: max(room.memory, 1) for room in rooms()}
        # What the VMs that run now take, and those that get their pairs.
        self.used = Counter[str]()
        for name, node in inventory.nodes.items():
            domains = (one for one in (node.facts or {})["domains"] if one["active"] and one["name"] in inventory.vms)
            self.used[name] = sum(one["memory"] + overhead() for one in domains)
        # The memory that a node would take over from each other node, and the bytes that this run adds to its pools.
        self.takes = defaultdict[str, Counter[str]](Counter)
        self.added = defaultdict[str, Counter[str]](Counter)
        self.growth, self.labels = growth(inventory), Counter[tuple[str, str, str]]()
        self.all_new = {pool: added.total() for pool, added in self.growth.items()}
        vms = [vm for vm in inventory.ordinary_vms() if vm.name in holders.among and paired_pools(vm, inventory)]
        settled = inventory.once(settled_pairs)
        for vm in (vm for vm in vms if vm.name in settled):
            problems.extend(vm.name, self.keep(vm, settled[vm.name].pair))
            if vm.name in self.single:
                problems.warn(vm.name, f"it has no copy on a second node now; give it another with {CHANGE}.")
        new = [vm for vm in vms if vm.name not in settled]
        for vm in sorted(new, key=lambda vm: (not vm.get("vm_pair"), -memory_of(vm), vm.name)):
            problems.extend(vm.name, self.choose(vm))
        self.warn_of_domains(problems)

    def warn_of_domains(self, problems: Problems) -> None:
        """Say which VMs have both copies in one failure domain, although another one could have the second."""
        domains = self.inventory.domains
        for vm, able in self.able.items():
            first, second = self.nodes[vm]
            if (own := domains[first]) == domains.get(second) and any(domains[name] != own for name in able):
                problems.warn(
                    vm, f"both its copies are in the failure domain {own}; see vm_pair, or move one with {CHANGE}."
                )

    def candidates(self, vm: Machine) -> list[str]:
        """The nodes that have the networks and the pools of a VM, in their order."""
        pools, among = paired_pools(vm, self.inventory), self.holders.among[vm.name]
        return [name for name, node in self.inventory.nodes.items() if name in among and pools <= node.pools.keys()]

    def keep(self, vm: Machine, pair: Sequence[str]) -> Iterator[str]:
        """Note the pair that a VM has, or say why its variables don't allow that."""
        both, wanted, able = " and ".join(pair), vm.get("vm_pair"), self.candidates(vm)
        first = vm.get("vm_node") or self.holders.nodes.get(vm.name, pair[0])
        if wanted and set(wanted) != set(pair):
            yield mistake("vm_pair", f"vm_pair: its copies are on {both}; name these, or move one with {CHANGE} first.")
        elif first not in pair:
            variable = "vm_node" if vm.get("vm_node") else "vm_disks"
            yield mistake(variable, f"{variable}: its copies are on {both}, not on {first}; see {CHANGE}.")
        elif out := [name for name in pair if name in self.inventory.nodes and name not in able]:
            yield mistake(
                "vm_nodes",
                f"its copies are on {both}, but vm_nodes, its networks or its pools rule out {out[0]}; allow that "
                f"node, or move the copy with {CHANGE} first.",
            )
        elif first in able:
            self.take(vm, first, pair[1] if first == pair[0] else pair[0], able)
        else:
            # Both nodes are missing, so the VM is left alone, and needs no room.
            self.nodes[vm.name] = list(pair)
            del self.holders.among[vm.name]

    def choose(self, vm: Machine) -> Iterator[str]:
        """Give a VM its pair. One that exists, or is a clone, keeps the node on which its data is."""
        able, wanted, pools = self.candidates(vm), vm.get("vm_pair"), paired_pools(vm, self.inventory)
        first = self.holders.nodes.get(vm.name) or vm.get("vm_node")
        nodes = wanted or [name for name in able if not any(self.report(name, pool).get("error") for pool in pools)]
        lacks = f"its networks and the pool {' and '.join(sorted(pools))}"
        if out := [name for name in wanted if name not in able]:
            yield mistake("vm_pair", f"vm_pair: {out[0]} is not among its nodes with {lacks} ({some(able) or 'none'}).")
        elif first and first not in nodes:
            variable, remedy = ("vm_pair", "name it") if wanted else ("vm_disks", "give it the pool")
            yield mistake(
                variable, f"{variable}: its disks must be made on {first}, which can't have a copy; {remedy} there."
            )
        elif len(nodes) < 2:
            yield mistake(
                "vm_disks",
                f"vm_disks: it needs two nodes with {lacks}, but has {some(nodes) or 'none'}; add the pool to "
                "storage_pools of another node, or allow more in vm_nodes.",
            )
        else:
            fitting = [name for name in nodes if not self.mixed or self.partners(vm, name, nodes)] or nodes
            first = first or (wanted[0] if wanted else min(fitting, key=lambda name: self.rank_first(vm, name)))
            if others := self.partners(vm, first, nodes):
                self.take(vm, first, min(others, key=lambda name: self.rank_second(vm, first, name)), able)
            else:
                text = f"none of its other nodes has the same sector size as {first}, so it would keep losing a copy"
                yield mistake("vm_pair", f"vm_pair: {text}; name two nodes whose devices are formatted alike.")

    def report(self, node: str, pool: str) -> Object:
        """What a node says of a pool; nothing if it has yet to set it up."""
        return self.inventory.nodes[node].pool_reports.get(pool, {})

    def disk_used(self, vm: Machine, node: str) -> float:
        """The share of a node's fullest pool that would be taken with a copy of this VM."""
        shares = []
        for pool in paired_pools(vm, self.inventory):
            # One that is not set up yet is taken to have just the room for all new disks.
            room = self.report(node, pool)
            size, free = (room["size"], room["free"]) if room.get("size") else [self.all_new.get(pool) or 1] * 2
            shares.append(1 - (free - self.added[pool][node] - self.growth[pool][vm.name]) / size)
        return float(max(shares))

    def partners(self, vm: Machine, node: str, nodes: Sequence[str]) -> list[str]:
        """Those other nodes that are not known to have another sector size. The pool refuses any other pair."""
        found = [name for name in nodes if name != node]
        for sectors in (self.mixed[pool] for pool in paired_pools(vm, self.inventory) & self.mixed.keys()):
            found = [name for name in found if len({sectors.get(name), sectors.get(node)} - {None}) < 2]
        return found

    def rank_first(self, vm: Machine, node: str) -> tuple[object, ...]:
        """Order the nodes on which a VM could start: by its wishes, by the room for failovers, by how full they are."""
        used, disk = self.used[node] + memory_of(vm), self.disk_used(vm, node)
        lacking = max(used + max(self.takes[node].values(), default=0) - self.size[node], 0)
        return disk > 1, *self.holders.wishes(vm, node), lacking, used / self.size[node] + disk

    def rank_second(self, vm: Machine, first: str, node: str) -> tuple[object, ...]:
        """Order the nodes for its second copy. They spread, so that all nodes share the VMs of a lost one."""
        taken_over, disk = self.takes[node][first] + memory_of(vm), self.disk_used(vm, node)
        lacking = max(self.used[node] + taken_over - self.size[node], 0)
        domain, own = (self.inventory.nodes[name].get("ha_failure_domain") or name for name in (node, first))
        together = sum(self.labels[one] for one in self.holders.places(vm, node) if one[0] == "vm_together")
        return (
            disk > 1,
            -together,
            domain == own,
            lacking,
            *self.holders.wishes(vm, node),
            taken_over / self.size[node] + disk,
        )

    def take(self, vm: Machine, first: str, second: str, able: list[str]) -> None:
        """Note the pair of a VM, and what it takes of both nodes."""
        there = frozenset(self.inventory.nodes.keys() & {first, second})
        self.nodes[vm.name] = [first, second]
        self.able[vm.name] = frozenset(able).intersection([first, second, *self.partners(vm, first, able)])
        self.holders.nodes[vm.name] = first
        self.holders.among[vm.name] = there if protected(vm, self.inventory) else frozenset([first])
        self.holders.labels.update(self.holders.places(vm, first))
        self.takes[second][first] += memory_of(vm)
        if not self.holders.homes[vm.name].get(first, {}).get("active"):
            self.used[first] += memory_of(vm)
        for pool in paired_pools(vm, self.inventory):
            self.added[pool].update(dict.fromkeys(there, self.growth[pool][vm.name]))
        if second in there:
            self.labels.update(self.holders.places(vm, second))
        else:
            self.single.add(vm.name)
