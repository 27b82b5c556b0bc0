# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The room of the nodes for VMs, and whether the VMs fit into it. Pure.

VMs should leave each node its advised reserve, and huge pages only count for the VMs that use them. If the VMs only fit
into the least reserve, a cluster that exists, or one of small nodes, gets a warning and that room.

Private to the collection.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, field, replace
from functools import cache
from itertools import islice
from types import MappingProxyType

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object
from ...module_utils.base.units import format_size, human, parse_size
from ...module_utils.cluster.capacity.model import NodeSize
from ...module_utils.cluster.capacity.rooms import Rooms
from ...module_utils.engines.libvirt.options import overhead
from ..capacity.placement import MEMORY_LIMIT, VmNeeds, place
from ..capacity.reserve import GIB, advised_reserve, least_reserve, overcommitted
from ..capacity.spare_capacity import MOST_SENTENCES, short_seconds
from ..cluster.inventory import Inventory, Machine, attempt, cluster_exists, homes
from ..cluster.monitors import monitors
from ..common.schema import Problems
from ..ha.checks import check_room
from ..ha.plan import protected
from ..services.plan import service_memory
from ..vm import storage_vms
from ..vm.backup import restic_memory
from ..vm.candidates import needs_of
from ..vm.disks import settled_pairs, written_disks

# Nodes with no more memory are for trying things out.
SMALL_NODE = 32 * GIB
PAGE = "docs/handbook/vms/sizes.md"


@dataclass(frozen=True)
class Placement:
    """The node of each VM that is bound to one, the other VMs, and the room that is left for those.

    `holders` has the nodes that have the local disks of VMs, and `pairs` the two with mirrored ones.
    """

    placed: dict[str, str]
    free: list[VmNeeds]
    left: list[NodeSize]
    holders: dict[str, str] = field(default_factory=dict)
    pairs: dict[str, list[str]] = field(default_factory=dict)


def room_for_vms(node: Machine, facts: Object, reserve: int, declared: set[str]) -> NodeSize:
    """The room for VMs of the inventory: a node's resources without its `reserve`, and without other domains."""
    domain = node.get("ha_failure_domain") or node.name
    if node.get("ha_witness"):
        return NodeSize(node.name, 0, 0, 0, domain)
    others = [one for one in facts["domains"] if one["active"] and one["name"] not in declared]
    memory = facts["memory"] - reserve - sum(one["memory"] + overhead() for one in others)
    vcpus = facts["cpus"] * node.get("libvirt_cpu_overcommit") - sum(one["vcpus"] for one in others)
    return NodeSize(node.name, memory, vcpus, facts["cpus"], domain)


def room_for_pacemaker(room: NodeSize, inventory: Inventory) -> NodeSize:
    """Give back what the cluster's VMs outside the inventory take, as it counts them itself. They are transient."""
    domains = (inventory.nodes[room.name].facts or {})["domains"]
    own = [one for one in domains if one.get("transient") and one["name"] not in inventory.vms]
    memory, vcpus = sum(one["memory"] + overhead() for one in own), sum(one["vcpus"] for one in own)
    return replace(room, memory=room.memory + memory, vcpus=room.vcpus + vcpus)


def huge_pages(node: Machine) -> dict[str, int]:
    """The bytes that a node has reserved in huge pages, by their size."""
    return {size: count * parse_size(size) for size, count in (node.facts or {}).get("hugepages", {}).items()}


class Room:
    """The VMs that should exist, and the nodes. `among` has the nodes that can run each VM, `devices` the OSDs."""

    def __init__(
        self,
        inventory: Inventory,
        among: dict[str, frozenset[str]],
        devices: dict[str, list[Object]],
        tied: Collection[str] = (),
        pairs: Mapping[str, list[str]] = MappingProxyType({}),
    ) -> None:
        """Work out what each VM needs. The `tied` ones have local disks, and others have `pairs`."""
        self.inventory, vms = inventory, inventory.vms
        self.nodes = {name: node for name, node in inventory.nodes.items() if node.facts}
        # The memory of a storage VM includes that of its OSDs.
        self.osds = {
            name: 0 if storage_vms.given_away(node) else sum(device["osds"] for device in devices[name])
            for name, node in self.nodes.items()
        }
        self.real = {
            name: (node.facts or {})["memory"] - least_reserve(node.vars, self.osds[name])
            for name, node in self.nodes.items()
            if node.get("libvirt_memory_overcommit") > 1
        }
        self.among = self.holding(among)
        allowed = {name: nodes & {vms[name].get("vm_node")} or nodes for name, nodes in among.items()}
        self.too_large = [vms[name] for name, nodes in allowed.items() if nodes.isdisjoint(self.among[name])]
        self.free = {name for name in among if protected(vms[name], inventory)}
        self.needs = [self.with_pair(vm, pairs[vm.name]) if vm.name in pairs else vm for vm in self.needs_of_all(tied)]
        self.page_of = {
            name: format_size(parse_size(size)) for name in among if (size := vms[name].get("vm_hugepages"))
        }
        self.paged = {name: parse_size(vms[name].get("vm_memory")) for name in self.page_of}
        self.with_devices = Counter[str]()
        for vm in inventory.present():
            if inventory.vm_devices.get(vm.name) and vm.name not in self.paged:
                self.with_devices[vm.get("vm_node")] += parse_size(vm.get("vm_memory"))

    def needs_of_all(self, tied: Collection[str]) -> list[VmNeeds]:
        """What each VM needs, and where it can run."""
        vms, places = self.inventory.vms, homes(self.inventory)
        # A VM that can't move would keep its node from sleeping.
        sleepers = {name for name, node in self.inventory.nodes.items() if node.get("ha_sleep")}
        awake = {nodes: nodes - sleepers for nodes in set(self.among.values())}
        needs = (
            needs_of(vms[name], places[name], nodes, False)
            if name in self.free
            else needs_of(vms[name], places[name], awake[nodes])
            for name, nodes in self.among.items()
        )
        return [replace(vm, tied=True) if vm.name in tied else vm for vm in needs]

    def with_pair(self, vm: VmNeeds, pair: list[str]) -> VmNeeds:
        """The needs of a VM with a pair."""
        return replace(vm, pair=tuple(pair), new_pair=vm.name not in self.inventory.once(settled_pairs))

    def warn_of_pairs(self, found: Placement, problems: Problems) -> None:
        """Say which failovers lack room until VMs migrate within their pairs. That is usual after a failure."""
        if self.inventory.cluster("ha_spare") and not self.inventory.absent:
            for sentence in islice(short_seconds(found.left, found.free, only_new=False), MOST_SENTENCES):
                problems.warn("", sentence)

    def settle(self, problems: Problems) -> Placement | None:
        """Place the VMs within the advised reserves if they fit, or else within the least ones."""
        for vm in self.too_large:
            text = f"vm_memory: {vm.get('vm_memory')} is more than any of its nodes has; lower it."
            problems.add(
                vm.name, mistake("vm_memory", f"{text} libvirt_memory_overcommit only makes room for more VMs.")
            )
        if self.too_large:
            return None
        advised = self.advised_reserves()
        short = Problems()
        found = self.advised(advised, short)
        if found is not None and not short:
            return found
        wrong = Problems()
        least = {name: least_reserve(node.vars, self.osds[name]) for name, node in self.nodes.items()}
        found = self.fit(self.rooms(least), self.needs, wrong)
        problems.take(wrong)
        if not wrong:
            tell = problems.warn if cluster_exists(self.inventory) or self.is_small() else problems.add
            tell("", self.shortage(short.sentences()[0], max(advised.values())))
        return found

    def holding(self, among: dict[str, frozenset[str]]) -> dict[str, frozenset[str]]:
        """Those of each VM's nodes that really have its memory. Overcommitting only makes room for more VMs."""

        @cache
        def large_enough(nodes: frozenset[str], needed: int) -> frozenset[str]:
            small = {name for name, room in self.real.items() if needed > room}
            return nodes - small if small else nodes

        if not self.real:
            return among
        needs = (needs_of(self.inventory.vms[name], {}, nodes) for name, nodes in among.items())
        return {vm.name: large_enough(among[vm.name], vm.memory) for vm in needs}

    def is_small(self) -> bool:
        """Whether a node that runs VMs is too small to expect the advised reserve of it."""
        servers = [node for name, node in self.nodes.items() if name not in self.inventory.witnesses]
        return any((node.facts or {})["memory"] <= SMALL_NODE for node in servers)

    def shortage(self, reason: str, reserve: int) -> str:
        """The sentence about VMs that fit only into the least reserves."""
        systems = "systems, Ceph" if "osd" in self.inventory.store.daemons else "systems"
        return (
            f"The VMs leave the nodes less memory than their {systems} and huge pages need (up to {human(reserve)} "
            f"and the pages, see {PAGE}), so a full node may swap or kill a VM. With that reserve: {reason}"
        )

    def advised_reserves(self) -> dict[str, int]:
        """What each node should keep from VMs, besides its huge pages."""
        mons = monitors(self.inventory) if "mon" in self.inventory.store.daemons else []
        restic = restic_memory(self.inventory)
        return {
            name: advised_reserve(node.vars, self.osds[name], (node.facts or {})["memory"], monitor=name in mons)
            + restic
            for name, node in self.nodes.items()
        }

    def rooms(self, reserves: dict[str, int]) -> list[NodeSize]:
        """The room of each node beside these reserves and the services for others, with what it overcommits."""
        declared, services, advised = set(self.inventory.vms), service_memory(self.inventory), self.advised_reserves()
        found = []
        for name, node in self.nodes.items():
            served = services.get(name, 0)
            more = overcommitted(node.vars, (node.facts or {})["memory"] - advised[name] - served - self.locked(node))
            found.append(room_for_vms(node, node.facts or {}, reserves[name] + served - more, declared))
        return found

    def locked(self, node: Machine) -> int:
        """The memory that never returns to a node: huge pages, and that of VMs with PCI devices, like storage VMs."""
        return sum(huge_pages(node).values()) + self.with_devices[node.name]

    def fit(self, nodes: list[NodeSize], needs: list[VmNeeds], problems: Problems) -> Placement | None:
        """Place VMs, and check that they also fit after a failure."""
        placed = attempt(problems, "", place, nodes, needs)
        if placed is None:
            return None
        rooms = Rooms(nodes)
        for vm in needs:
            if vm.name not in self.free:
                rooms.take(vm, placed[vm.name])
        free, left = [vm for vm in needs if vm.name in self.free], rooms.left()
        check_room(self.inventory, free, left, problems)
        return Placement({name: node for name, node in placed.items() if name not in self.free}, free, left)

    def advised(self, reserves: dict[str, int], problems: Problems) -> Placement | None:
        """Place the VMs in ordinary memory beside these reserves, and in huge pages of each size."""
        reserves = {name: reserves[name] + sum(huge_pages(node).values()) for name, node in self.nodes.items()}
        paged = self.paged
        ordinary = [replace(vm, memory=vm.memory - paged[vm.name]) if vm.name in paged else vm for vm in self.needs]
        found = self.fit(self.rooms(reserves), ordinary, problems)
        if found is None:
            return None
        for size in sorted(set(self.page_of.values())):
            found = self.with_pages(found, size, problems)
        found = replace(found, free=[vm for vm in self.needs if vm.name in self.free])
        problems.extend("", self.overfull(found))
        return found

    def with_pages(self, found: Placement, size: str, problems: Problems) -> Placement:
        """Check the huge pages of one size. The placer knows one kind of memory, and gets those that VMs can use."""
        needs = [
            replace(vm, memory=self.paged[vm.name], vcpus=0, node=found.placed.get(vm.name))
            for vm in self.needs
            if self.page_of.get(vm.name) == size
        ]
        pages = [replace(one, memory=huge_pages(self.nodes[one.name]).get(size, 0), vcpus=0) for one in found.left]
        short = Problems()
        paged = self.fit(pages, needs, short)
        # Huge pages are not overcommitted.
        sentences = (one.replace(f"raise {MEMORY_LIMIT}", "reserve more pages") for one in short.sentences())
        problems.extend("", (f"In huge pages of {size}: {sentence}" for sentence in sentences))
        wanted = Counter[frozenset[str] | None]()
        for vm in needs:
            wanted[vm.among] += vm.memory if vm.name in self.free else 0
        left = []
        for room, own in zip(found.left, paged.left if paged else pages, strict=True):
            usable = sum(memory for among, memory in wanted.items() if room.name in (among or self.nodes))
            left.append(replace(room, memory=room.memory + max(0, min(own.memory, usable))))
        return replace(found, left=left)

    def overfull(self, found: Placement) -> Iterator[str]:
        """The nodes that have less room than their VMs take now. The cluster would move some of them."""
        taken = dict.fromkeys(self.nodes, 0)
        disks = {vm.name: len(written_disks(self.inventory.vms[vm.name])) for vm in found.free}
        for name, node in self.nodes.items():
            for domain in (node.facts or {})["domains"]:
                if domain["active"] and domain["name"] in disks:
                    taken[name] += domain["memory"] + overhead(disks[domain["name"]])
        for room in found.left:
            if (excess := taken[room.name] - room.memory) > 0 and room.name not in self.inventory.witnesses:
                more = ", or lower ceph_osd_memory" if self.inventory.store.takes("ceph_osd_memory") else ""
                yield f"{room.name} has {human(excess)} too little; move or shrink VMs{more}."


def node_rooms(inventory: Inventory, devices: dict[str, list[Object]]) -> list[NodeSize]:
    """What each node has for the VMs of the inventory, beside its advised reserve."""
    room = Room(inventory, {}, devices)
    return room.rooms(room.advised_reserves())
