# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The nodes and VMs as the inventory declares them, with what the nodes have reported. Pure.

Private to the collection.
"""

from __future__ import annotations

import copy
from collections.abc import Callable, Collection, Hashable
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any, TypeVar

from ...module_utils.base.problem import INVALID
from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.base.units import natural
from ...module_utils.engines.pools.capabilities import CAPABILITIES, CEPH, Capabilities
from ..common import ip
from ..common.schema import DEFAULT_POOL, POOLS, Problems, nearest
from .plan_types import LeasePlan, MirrorSites
from .store import StoreKind, store_kind, store_of

HOME = "vms"
MOST_HOSTS = {"nodes": 256, "vms": 20_000}
T = TypeVar("T")


@dataclass
class Machine:
    """A node or a VM. `address` is ansible_host as an IP address, `reached` is ansible_host as written.

    `user` and `key_file` are those with which Ansible logs in. `given` names the variables that the inventory sets; the
    others in `vars` have their defaults. `flavoured` are those of them that a VM has from its flavour. `storage` is a
    node's storage address if the inventory does not set one. `nics` and `disks` are those of `vm.options` and
    `vm.disks`, once they are needed.
    """

    name: str
    vars: Object
    reached: str
    address: ip.Address | None
    user: str | None = None
    key_file: str | None = None
    given: frozenset[str] = frozenset()
    facts: Object | None = None
    storage: str | None = None
    flavoured: frozenset[str] = frozenset()
    nics: list[Object] | None = field(default=None, init=False, compare=False)
    disks: list[Object] | None = field(default=None, init=False, compare=False)

    def get(self, variable: str) -> Any:
        """A variable, or its default."""
        return self.vars.get(variable)

    @property
    def interfaces(self) -> list[Object]:
        """The links that a node has now; none if it did not answer."""
        return list((self.facts or {}).get("interfaces", []))

    @property
    def pools(self) -> dict[str, Object]:
        """The settings of a node's pools outside Ceph, by name. A witness has none."""
        declared = {} if self.get("ha_witness") else self.get(POOLS) or {}
        return {name: one for name, one in declared.items() if one["kind"] in CAPABILITIES}

    @property
    def pool_reports(self) -> dict[str, Object]:
        """What a node reports about the pools outside Ceph that it has now."""
        return (self.facts or {}).get("pools") or {}

    @property
    def ha(self) -> Object:
        """What a node reports about high availability; nothing if it did not answer."""
        return (self.facts or {}).get("ha") or {}


@dataclass
class Inventory:
    """Everything that the plan is based on. `images` are those of vm_images, by name.

    `vm_devices` has the addresses of each VM's PCI devices, `kept_devices` the selectors of those by node.
    `storage_vms` are the VMs that run the OSDs of their node, `osd_disks` the disks of the node that each of them gets.
    `twice`: a host is defined twice, so another one may be missing. `absent` are the cluster nodes that the inventory
    leaves out, see `members.absent`. `leaving` are nodes that are being removed: everything is planned as if the
    inventory did not have them. `managers` is the group `manager`, whose hosts may be VMs, too. `mirror` has the
    names of this and the second cluster, `away` the VMs that belong to that one now. `limited`: this run leaves out
    some nodes. `moving` are nodes that leave and join again with another address. `dotted_disks` are images with a
    dot in the disk's name that may stay. `spare_macs` are those of `vm.macs`, once they are needed.
    `leases` is the plan for addresses from pools. `others` are the VMs that an excerpt of the inventory leaves out; see
    `vm.footprint`. `quota_vms` has the VMs of each quota, `arriving` a sentence for each that another cluster sends.
    """

    nodes: dict[str, Machine]
    vms: dict[str, Machine]
    images: dict[str, Object] = field(default_factory=dict)
    ssh_keys: list[str] = field(default_factory=list)
    twice: bool = False
    vm_devices: dict[str, list[str]] = field(default_factory=dict)
    kept_devices: dict[str, list[Object]] = field(default_factory=dict)
    storage_vms: list[str] = field(default_factory=list)
    osd_disks: dict[str, list[Object]] = field(default_factory=dict)
    absent: dict[str, Object] = field(default_factory=dict)
    leaving: frozenset[str] = frozenset()
    managers: dict[str, Machine] = field(default_factory=dict)
    mirror: MirrorSites | None = None
    away: dict[str, str] = field(default_factory=dict)
    arriving: dict[str, str] = field(default_factory=dict)
    limited: bool = False
    moving: frozenset[str] = frozenset()
    dotted_disks: set[str] = field(default_factory=set)
    spare_macs: dict[tuple[str, str], str] | None = None
    leases: LeasePlan | None = None
    others: dict[str, Machine] = field(default_factory=dict)
    quota_vms: dict[str, Collection[str]] = field(default_factory=dict)
    # The groups of each host.
    groups: dict[str, list[str]] = field(default_factory=dict)
    # The lost volumes that this run was asked to replace, such as web1.disk1; with `new_manager`, the manager's.
    empty_disks: frozenset[str] = frozenset()
    new_manager: bool = False
    # This run makes a VM from a backup.
    restoring: bool = False
    # The VMs that the manager has begun to rename.
    unfinished: frozenset[str] = frozenset()
    _results: dict[tuple[Hashable, ...], Any] = field(default_factory=dict, init=False, compare=False)

    def once(self, find: Callable[..., T], *arguments: Hashable) -> T:
        """The result of `find(inventory, *arguments)`. VMs that ask the same about the nodes share one answer."""
        key = (find, *arguments)
        if key not in self._results:
            self._results[key] = find(self, *arguments)
        found: T = self._results[key]
        return found

    def with_others(self) -> Inventory:
        """The inventory as it is now, with `others` among its VMs: for what all VMs take of the cluster together."""
        if not self.others:
            return self
        found = copy.copy(self)
        found.vms, found.others = self.others | self.vms, {}
        return found

    def cluster(self, variable: str) -> Any:
        """The value of a variable that is the same on all nodes."""
        return next(iter(self.nodes.values())).vars.get(variable) if self.nodes else None

    def everyone(self) -> list[str]:
        """All nodes of the cluster, with those that the inventory leaves out."""
        return sorted([*self.nodes, *self.absent], key=natural)

    @property
    def domains(self) -> dict[str, str]:
        """The failure domain of each node."""
        return {name: node.get("ha_failure_domain") or name for name, node in self.nodes.items()}

    @property
    def across_domains(self) -> bool:
        """Whether the cluster has to survive the loss of a whole failure domain."""
        return bool(self.cluster("ha_survive") == "domain")

    @cached_property
    def store(self) -> StoreKind:
        """The kind of store that the cluster has, or will get."""
        nodes = self.nodes.values()
        return store_kind([one.get for one in nodes], [one.facts for one in nodes if one.facts])

    @property
    def has_ceph(self) -> bool:
        """Whether the cluster has Ceph, or will get it. Otherwise, its records are in etcd."""
        return self.store.name == "Ceph"

    @cached_property
    def witnesses(self) -> list[str]:
        """The nodes that only vote."""
        return [name for name, node in self.nodes.items() if node.get("ha_witness")]

    def lacks(self, name: str) -> str:
        """Why a name is not that of a node, and the remedy."""
        if name in self.leaving:
            return f"{name} is being removed; name another node, or none."
        return f"{name} is not in the group nodes; {nearest(name, self.nodes)}"

    @cached_property
    def image_pools(self) -> set[str]:
        """The pools with volumes, also those that the inventory doesn't have."""
        answers = (node.facts.get("images") for node in self.nodes.values() if node.facts)
        return {image.partition("/")[0] for image in (*next(filter(None, answers), {}), *self.volume_nodes)}

    @cached_property
    def storage_pools(self) -> dict[str, Capabilities]:
        """What each declared pool outside Ceph can do."""
        kinds = {name: one["kind"] for node in self.nodes.values() for name, one in node.pools.items()}
        return {name: CAPABILITIES[kind] for name, kind in kinds.items()}

    def can(self, pool: str) -> Capabilities:
        """What a pool can do."""
        return self.storage_pools.get(pool) or CAPABILITIES[CEPH]

    @cached_property
    def volume_nodes(self) -> dict[str, dict[str, int]]:
        """The volumes outside Ceph by `pool/name`: the nodes that have each, and its size there."""
        found: dict[str, dict[str, int]] = {}
        for node in self.nodes.values():
            for pool, report in node.pool_reports.items():
                for name, size in (report["volumes"] or {}).items():
                    found.setdefault(f"{pool}/{name}", {})[node.name] = size
        return found

    @cached_property
    def volumes(self) -> dict[str, int]:
        """The sizes of the volumes in all pools that have answered. The nodes' image files count as the home's."""
        sizes = {path: max(sizes.values()) for path, sizes in self.volume_nodes.items()}
        return self.rbd_images | {f"{HOME}/{name}": 0 for name in self.image_nodes} | sizes

    @cached_property
    def image_nodes(self) -> dict[str, list[str]]:
        """Without Ceph: the nodes that have each base image."""
        found: dict[str, list[str]] = {}
        for node in self.nodes.values():
            for name in (node.facts or {}).get("image_files", ()):
                found.setdefault(name, []).append(node.name)
        return found

    def answered(self) -> bool:
        """Whether all nodes answered. If not, nothing can be called missing: a silent node may have it."""
        return self._answered

    @cached_property
    def _answered(self) -> bool:
        return all(node.facts for node in self.nodes.values())

    @cached_property
    def rbd_images(self) -> dict[str, int]:
        """The sizes of the existing RBD images; empty if no node could list them."""
        listed = (node.facts.get("images") for node in self.nodes.values() if node.facts)
        return next((images for images in listed if images is not None), {})

    @property
    def isolated(self) -> dict[str, Object]:
        """The isolated networks, by name."""
        return self.cluster("network_isolated") or {}

    @property
    def routers(self) -> dict[str, Object]:
        """The routers of isolated networks, by name."""
        return self.cluster("network_routers") or {}

    @property
    def balancers(self) -> dict[str, Object]:
        """The load balancers, by name."""
        return self.cluster("network_balancers") or {}

    @property
    def security_groups(self) -> dict[str, Object]:
        """The security groups, by name."""
        return self.cluster("network_security_groups") or {}

    def networks(self) -> set[str]:
        """The declared bridges, overlays and isolated networks."""
        return self.bridges() | self.isolated.keys()

    def bridges(self) -> set[str]:
        """The declared bridges and overlays."""
        return {
            name
            for node in self.nodes.values()
            for variable in ("network_bridges", "network_overlays")
            for name in node.get(variable) or {}
        }

    def present(self) -> list[Machine]:
        """The VMs that should exist."""
        return [vm for vm in self.vms.values() if vm.get("vm_state") == "present"]

    def ordinary_vms(self) -> list[Machine]:
        """The VMs that should exist and have their disks in the cluster."""
        return [vm for vm in self.present() if vm.name not in self.storage_vms]

    def osd_vms(self) -> list[Machine]:
        """The VMs that should exist and run OSDs; they have their own disk on their node."""
        return [vm for vm in self.present() if vm.name in self.storage_vms]

    def having(self, network: str) -> list[Machine]:
        """The nodes that have a network: as a declared bridge or overlay, or as an existing bridge."""
        return [
            node
            for node in self.nodes.values()
            if network in self.isolated
            or network in node.get("network_bridges")
            or network in (node.get("network_overlays") or {})
            or network in (node.facts or {}).get("bridges", [])
        ]


def answers(inventory: Inventory) -> list[Object]:
    """The nodes' facts, those of the running cluster first because their files are the newest."""
    found = [node.facts for node in inventory.nodes.values() if node.facts]
    return sorted(found, key=lambda facts: not (facts["ha"].get("running") or store_of(facts).running))


def cluster_exists(inventory: Inventory) -> bool:
    """Whether there is a cluster. Nodes that were only prepared for one can still change."""
    return any(holds_cluster(node.facts) for node in inventory.nodes.values() if node.facts)


def is_blind(inventory: Inventory) -> bool:
    """Whether Ceph may have records, but doesn't answer."""
    return cluster_exists(inventory) and all(facts.get("images") is None for facts in answers(inventory))


def holds_cluster(facts: Object) -> bool:
    """Whether a node has the data of a monitor or of etcd, or uses an external Ceph."""
    return bool(store_of(facts).voter or facts["ceph"].get("external"))


def known(inventory: Inventory, kind: str) -> Object:
    """What the nodes know about each other, by name: `hosts`, or one of their facts in `ha`."""
    found: Object = {}
    for facts in answers(inventory):
        found = {**((facts | facts["ha"]).get(kind) or {}), **found}
    return found


def homes(inventory: Inventory) -> dict[str, dict[str, Object]]:
    """Where each VM is defined: VM, node, domain."""
    found: dict[str, dict[str, Object]] = {name: {} for name in inventory.vms}
    for node in inventory.nodes.values():
        for domain in (node.facts or {}).get("domains", []):
            found.setdefault(domain["name"], {})[node.name] = domain
    return found


def forget_doubles(inventory: Inventory) -> None:
    """Drop the facts of a node with the address of another one: they are the other node's."""
    addresses = set()
    for node in inventory.nodes.values():
        if node.address in addresses:
            node.facts = None
        elif node.address is not None:
            addresses.add(node.address)


def pools(inventory: Inventory) -> list[str]:
    """The pools that should exist in Ceph."""
    declared = (inventory.cluster("ceph_pools") or {HOME: {}}) if inventory.has_ceph else {}
    return [name for name, options in declared.items() if options.get("state") != "absent"]


def first_pool(inventory: Inventory) -> str:
    """The home of the records. With Ceph, it is also the pool for the VMs' disks."""
    return next(iter(pools(inventory)), HOME)


def default_pool(inventory: Inventory) -> str:
    """The pool of a disk that names none."""
    if inventory.has_ceph:
        return first_pool(inventory)
    return str(inventory.cluster(DEFAULT_POOL) or next(iter(inventory.storage_pools), HOME))


def attempt(problems: Problems, host: str, check: Callable[..., T], *arguments: Any) -> T | None:
    """Run a check; a ResourceError becomes a problem of the host."""
    try:
        return check(*arguments)
    except ResourceError as error:
        problems.extend(host, (replace(one, code=INVALID) for one in error.problems()))
        return None


def or_none(find: Callable[..., T], *arguments: Any) -> T | None:
    """A function's result; None after a ResourceError, which another check reports."""
    return attempt(Problems(), "", find, *arguments)
