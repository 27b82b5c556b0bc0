# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The nodes that hold VMs with disks in pools that only one node reaches. Pure.

Such a VM runs where its volumes are. A new one gets a node here, because its disks are made before it is started.
A shared block device is only active on the node that runs its VM, so that node works on it, too.

Private to the collection.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object
from ...module_utils.base.units import parse_size
from ..cluster.inventory import Inventory, Machine, homes, or_none
from ..common.schema import Problems, some
from .disks import is_copied, settled_pairs, vm_disks
from .origin import VM, origin

LABELS = ("vm_together", "vm_apart")


def local_pools(vm: Machine, inventory: Inventory) -> set[str]:
    """The pools that will tie a VM to a node."""
    disks = vm_disks(vm, inventory) if inventory.storage_pools else ()
    return {disk["pool"] for disk in disks if inventory.can(disk["pool"]).local}


def paired_pools(vm: Machine, inventory: Inventory) -> set[str]:
    """The pools that will tie a VM to two nodes; see storage/pairs.py."""
    disks = vm_disks(vm, inventory) if inventory.storage_pools else ()
    return {disk["pool"] for disk in disks if inventory.can(disk["pool"]).paired}


def _having(inventory: Inventory, pools: frozenset[str]) -> frozenset[str]:
    """The nodes that have all of these pools."""
    return frozenset(name for name, node in inventory.nodes.items() if pools <= node.pools.keys())


def _with_volumes(inventory: Inventory) -> dict[str, list[str]]:
    """The nodes whose own pools have disks of each VM. An interrupted migration leaves them on two.

    Of a pair, it is the node that runs the VM, or else the last one to have run it, if that is there and current.
    """
    found: dict[str, dict[str, None]] = {}
    for path, nodes in inventory.volume_nodes.items():
        pool, _slash, name = path.partition("/")
        if inventory.can(pool).local:
            found.setdefault(name.rpartition(".")[0], {}).update(dict.fromkeys(nodes))
    places = homes(inventory)
    for vm, copies in inventory.once(settled_pairs).items():
        running = [node for node, one in places.get(vm, {}).items() if one["active"] and not one.get("paused")]
        order = [*running, *sorted(copies.current, key=lambda node: node != copies.owner), *copies.pair]
        if node := next((node for node in order if node in copies.pair and node in inventory.nodes), None):
            found.setdefault(vm, {node: None})
    return {vm: list(nodes) for vm, nodes in found.items()}


class Holders:
    """`nodes` has the node that works on the disks of a VM, if not every node can.

    The `tied` VMs also run only there, as `among` says. `tied` has the nodes to which each could migrate.
    """

    def __init__(self, inventory: Inventory, among: dict[str, frozenset[str]], problems: Problems) -> None:
        """Find or choose the nodes. `among` has those that can run each VM, as far as its networks go."""
        self.inventory, self.among = inventory, dict(among)
        self.nodes: dict[str, str] = {}
        self.tied: dict[str, frozenset[str]] = {}
        if not inventory.storage_pools:
            return
        self.homes, self.copies = homes(inventory), _with_volumes(inventory)
        paths = (path.partition("/") for path in inventory.volume_nodes)
        self.on_blocks = {
            name.rpartition(".")[0] for pool, _slash, name in paths if inventory.can(pool).disk_type == "block"
        }
        self.memory = {name: self.free_memory(node) for name, node in inventory.nodes.items()}
        self.labels = Counter[tuple[str, str, str]]()
        vms = [vm for vm in inventory.vms.values() if vm.name not in inventory.storage_vms]
        for vm in vms:
            if found := self.find(vm):
                problems.extend(vm.name, self.settle(vm, *found))
        new = [vm for vm in vms if vm.name in among and vm.name not in self.nodes and local_pools(vm, inventory)]
        for vm in sorted(new, key=lambda vm: (-parse_size(vm.get("vm_memory")), vm.name)):
            problems.extend(vm.name, self.choose(vm))

    @staticmethod
    def free_memory(node: Machine) -> int:
        """What the running domains leave of a node's memory."""
        facts: Object = node.facts or {}
        return int(facts.get("memory", 0) - sum(one["memory"] for one in facts.get("domains", ()) if one["active"]))

    def find(self, vm: Machine) -> tuple[list[str], str] | None:
        """The nodes to which a VM is tied already, and why. There are several if that is in doubt."""
        there = self.homes[vm.name]
        home = [node for node, domain in there.items() if domain["active"] and not domain.get("paused")] or list(there)
        if copies := self.copies.get(vm.name):
            return [node for node in home if node in copies] or copies, "its local disks are"
        if vm.name not in self.among:
            return None
        source = or_none(origin, vm) if is_copied(vm, self.inventory) else None
        if source and source.kind == VM and (copies := self.copies.get(source.vm)):
            running = [node for node in copies if node in self.homes.get(source.vm, ())]
            return running[:1] or copies, f"the local disks of {source.vm} are"
        if source and source.kind == VM and (user := self.user(source.vm)):
            return [user], f"its origin {source.vm} runs"
        if user := self.user(vm.name, {disk["pool"] for disk in vm_disks(vm, self.inventory)}):
            return [user], "it is"
        # Its disks move into a local pool. If it is off, vm_node can still send it elsewhere.
        stays = home and (there[home[0]]["active"] or not vm.get("vm_node"))
        tying = local_pools(vm, self.inventory) or paired_pools(vm, self.inventory)
        return (home[:1], "it is") if stays and tying else None

    def user(self, vm: str, wanted: Iterable[str] = ()) -> str | None:
        """The node that runs a VM with a disk on a block device, now or in one of the `wanted` pools."""
        blocks = vm in self.on_blocks or any(self.inventory.can(pool).disk_type == "block" for pool in wanted)
        running = [
            (domain.get("paused", False), node) for node, domain in self.homes.get(vm, {}).items() if domain["active"]
        ]
        return min(running)[1] if blocks and running else None

    def settle(self, vm: Machine, nodes: list[str], why: str) -> Iterator[str]:
        """Keep a VM on the node that it is tied to, or say why it can't stay there."""
        node, pools = nodes[0], local_pools(vm, self.inventory)
        remedy = "move it with playbooks/vm/migrate.yml first"
        if len(nodes) > 1:
            yield f"{why} on {some(nodes)}, and nothing tells which are current; delete the older copies."
        elif vm.name in self.among and (lacking := sorted(pools - self.inventory.nodes[node].pools.keys())):
            yield mistake(
                "vm_disks", f"vm_disks: {why} on {node}, which has no pool {lacking[0]}; add it there, or {remedy}."
            )
        elif vm.name in self.among and pools and node not in self.allowed(vm):
            variable = "vm_node" if vm.get("vm_node") else "vm_nodes"
            yield mistake(
                variable, f"{why} on {node}, which {variable} or its networks rule out; allow {node}, or {remedy}."
            )
        else:
            self.hold(vm, node)

    def allowed(self, vm: Machine) -> frozenset[str]:
        """The nodes that the variables of a VM allow."""
        return self.among[vm.name] & {vm.get("vm_node")} if vm.get("vm_node") else self.among[vm.name]

    def choose(self, vm: Machine) -> Iterator[str]:
        """Give a new VM a node with its pools: by its labels, then by vm_prefer, then by free memory."""
        pools, nodes, allowed = local_pools(vm, self.inventory), self.inventory.nodes, self.allowed(vm)
        having = self.inventory.once(_having, frozenset(pools))
        able = [name for name in nodes if name in allowed and name in having]
        if not able:
            yield mistake(
                "vm_disks",
                f"vm_disks: none of its nodes ({some(sorted(allowed))}) has {' and '.join(sorted(pools))} in "
                "storage_pools; add the pool there, or choose other nodes.",
            )
            return
        self.hold(vm, min(able, key=lambda name: (*self.wishes(vm, name), -self.memory[name])))

    def wishes(self, vm: Machine, node: str) -> tuple[int, ...]:
        """Order the nodes by the labels of a VM, and then by vm_prefer."""
        preferred = vm.get("vm_prefer") or []
        together, apart = (sum(self.labels[one] for one in self.places(vm, node) if one[0] == kind) for kind in LABELS)
        wish = preferred.index(node) if node in preferred else len(preferred)
        return -together, apart, bool(self.inventory.nodes[node].get("ha_sleep")), wish

    def places(self, vm: Machine, node: str) -> Iterator[tuple[str, str, str]]:
        """Each label of a VM, with what the VM would occupy on a node."""
        for kind in LABELS:
            by_domain = kind == "vm_apart" and vm.get("vm_apart_by") == "domain"
            place = (by_domain and self.inventory.nodes[node].get("ha_failure_domain")) or node
            yield from ((kind, label, place) for label in vm.get(kind))

    def hold(self, vm: Machine, node: str) -> None:
        """Note the node of a VM. One whose disks leave the local pools in this run is free afterwards."""
        self.nodes[vm.name] = node
        if vm.name in self.among and (pools := local_pools(vm, self.inventory)):
            self.tied[vm.name] = self.among[vm.name] & self.inventory.once(_having, frozenset(pools))
            self.among[vm.name] = frozenset([node])
            self.labels.update(self.places(vm, node))
            if not self.homes[vm.name].get(node, {}).get("active"):
                self.memory[node] -= parse_size(vm.get("vm_memory"))
