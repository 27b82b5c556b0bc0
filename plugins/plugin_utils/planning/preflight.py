# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""From the inventory and the nodes' answers to the plan: `refused`, `declared`, `read`, then `check`. It asks no node.

Private to the collection.
"""

from __future__ import annotations

import gc
import uuid
from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, replace
from functools import partial
from typing import Any, TypeAlias

from ...module_utils.base.problem import Problem, mistake
from ...module_utils.base.units import natural
from ...module_utils.cluster.health.nodes import silent
from ...module_utils.cluster.pacemaker.sleep import wake_first
from ..cluster import etcd, kernel_options, manager, members, networks, nodes, syslog
from ..cluster.ceph import check_external, check_strangers
from ..cluster.checks import check as check_inventory
from ..cluster.inventory import Inventory, attempt, first_pool, forget_doubles, known
from ..cluster.networks import VmNetworks
from ..cluster.plan_types import Plan
from ..common.schema import Problems, Schema
from ..guest_networks import bgp, dns, leases
from ..guest_networks import checks as guest_networks
from ..ha import checks as ha_checks
from ..internals.inventory import manager_of
from ..read import duplicates, inventory_sources, reader
from ..services import checks as services
from ..storage import growth, kinds, settings
from ..storage.osds import plan_osds
from ..storage.pairs import Pairs
from ..vm import backup, hardware, identity, labels, mirror, relocation, storage_vms
from ..vm import options as vm_options
from ..vm.candidates import nodes_of_others
from ..vm.disks import known_images, needed_images, wanted_images
from ..vm.holders import Holders
from ..vm.plan import base_name, base_versions
from . import adoption, controller, firewall, inherited, pci, quotas, values
from .plan import build, cluster
from .room import Room, node_rooms

# The result of node_info by node: {"node": facts}, or a failure.
Answers: TypeAlias = Mapping[str, Mapping[str, Any] | None]
# Tries URLs from a node. It returns a sentence for each that fails.
Fetch: TypeAlias = Callable[[list[str]], Mapping[str, str]]
# They need nodes whose own variables are right.
CLUSTER_CHECKS = (
    *(check_external, etcd.check, adoption.check, networks.check, settings.check),
    *(bgp.check, dns.check, members.check, kernel_options.check, kinds.check),
)


@dataclass(frozen=True)
class Options:
    """What a run is about; see the module preflight. It is `limited` if --limit leaves nodes out.

    Without `read_images`, a file in vm_images is not read, and counts as the version that the cluster has.
    """

    leaving: frozenset[str] = frozenset()
    moving: frozenset[str] = frozenset()
    receiving: frozenset[str] = frozenset()
    empty_disks: frozenset[str] = frozenset()
    unfinished: frozenset[str] = frozenset()
    new_manager: bool = False
    installing: bool = False
    upgrading: bool = False
    repairing: bool = False
    restoring: bool = False
    adopting: bool = False
    limited: bool = False
    check_mode: bool = False
    read_images: bool = True


@contextmanager
def without_collector() -> Iterator[None]:
    """Pause Python's garbage collector, which would look at the growing plan again and again, and find nothing."""
    running = gc.isenabled()
    gc.disable()
    try:
        yield
    finally:
        if running:
            gc.enable()


def refused(hostvars: Mapping[str, Any], groups: Mapping[str, list[str]], answers: Iterable[Any] = ()) -> list[Problem]:
    """Why nothing is checked: the inventory is too large or half-read, or another run has the lock on a node."""
    source = manager_of(hostvars)
    return (
        [Problem("too_large", text=text) for text in reader.too_large(groups)]
        or (inventory_sources.unread_parts(source) if source else [])
        or [Problem("locked", text=one["msg"]) for one in answers if one and "holder" in one][:1]
    )


def declared(
    hostvars: Mapping[str, Any], groups: Mapping[str, list[str]], schema: Schema, options: Options, problems: Problems
) -> Inventory:
    """The inventory as it is written."""
    hosts = reader.Reader(hostvars, schema, problems)
    inventory = Inventory(
        hosts.machines(sorted(set(groups.get("nodes", [])) - options.leaving, key=natural), reader.NODE_ROLES),
        hosts.machines(groups.get("vms", [])),
        storage_vms=list(groups.get("storage_vms", [])),
        leaving=options.leaving,
        managers=hosts.managers(groups.get("manager", [])),
        twice=duplicates.check(reader.inventory_files(hostvars), problems),
        limited=options.limited,
        moving=options.moving,
        empty_disks=options.empty_disks,
        new_manager=options.new_manager,
        restoring=options.restoring,
        unfinished=options.unfinished,
        groups=labels.groups_by_host(groups),
    )
    hosts.check_places(groups)
    inventory.quota_vms = quotas.read(inventory, groups, problems)
    inventory.ssh_keys = controller.ssh_keys(inventory.vms.values())
    return inventory


def read(inventory: Inventory, answers: Answers, options: Options, problems: Problems) -> Inventory:
    """Add the nodes' answers and the images to an inventory, and return it. Empty facts mean that nothing is known."""
    reasons = {name: controller.answer(node, answers.get(name)) for name, node in inventory.nodes.items()}
    for name, reason in reasons.items():
        if reason is not None and name not in inventory.vms:
            asleep = known(inventory, "peers").get(name, {}).get("asleep")
            why = nodes.explain_silence(inventory.nodes[name], reason)
            problems.add("", wake_first(name) if asleep else silent(name, {}, why))
    forget_doubles(inventory)
    adoption.complete_adoption(inventory, consented=options.adopting)
    members.complete_nodes(inventory)
    settings.complete_encryption(inventory)
    relocation.complete(inventory, options.receiving, problems)
    hosts = [*inventory.vms.values(), *inventory.nodes.values()]
    there = known_images(inventory) if inventory.answered() else None
    # After a fire, all disks come from backups. The inventory does, too, without its images.
    needed = {name for vm in inventory.present() for name in needed_images(vm, inventory)}
    made = (
        controller.made_images(there, first_pool(inventory), are_files=not inventory.store.home.linked_clones)
        if there
        else {}
    )
    inventory.images = made | controller.images(hosts, there, problems, needed=needed if inventory.vms else None)
    return inventory


def check(inventory: Inventory, options: Options, problems: Problems, fetch: Fetch | None = None) -> Plan | None:
    """Check everything that the available data allows. Return the plan if all nodes answered, and there is no error."""
    if check_strangers(inventory, problems) or etcd.check_store(inventory, problems):
        return None
    reader.show_warnings(inherited.check(inventory, problems))
    bad = problems.hosts()
    storage_vms.complete_storage_vms(inventory, problems, bad)
    check_inventory(inventory, problems, bad)
    values.check(inventory, problems, bad)
    ha_checks.check(inventory, problems, bad)
    for one in (manager.check, syslog.check, backup.check, quotas.check_limits):
        one(inventory, problems)
    if not inventory.nodes:
        return None
    nodes.check(inventory, problems, bad)
    nodes.check_installed(inventory, problems, installing=options.installing)
    if not options.upgrading:
        nodes.check_upgraded(inventory, problems)
    if any(node.facts for node in inventory.nodes.values()):  # Otherwise, nobody knows which images are imported.
        _examine(inventory, options, problems, fetch)
    if bad & inventory.nodes.keys():
        return None
    for one in CLUSTER_CHECKS:
        one(inventory, problems)
    if problems.hosts() & inventory.nodes.keys():
        return None
    kinds.check_vms(inventory, problems)
    mirror.complete_mirror(inventory, problems)
    leases.complete_addresses(inventory, problems, check_mode=options.check_mode)
    storage_vms.check(inventory, problems, problems.hosts())
    among = vm_options.check(inventory, VmNetworks(inventory), problems, problems.hosts())
    hardware.check(inventory, problems)
    identity.check(inventory, problems)
    labels.check(inventory, problems)
    guest_networks.check(inventory, problems)
    services.check(inventory, problems, upgrading=options.upgrading)
    firewall.check(inventory, problems)
    pci.complete_devices(inventory, problems)
    pci.check(inventory, problems)
    return plan(inventory, among, options, problems) if inventory.answered() else None


def plan(inventory: Inventory, among: dict[str, frozenset[str]], options: Options, problems: Problems) -> Plan | None:
    """The plan, or None after an error. `among` contains the nodes that can run each VM."""
    store = attempt(problems, "", cluster, inventory, str(uuid.uuid4()))
    if store is None:
        return None
    # A cluster that doesn't exist yet has no OSDs, even if labels on disks contain its ID.
    devices = plan_osds(inventory, store["fsid"] if store["exists"] else None, problems)
    # A disk without room must not keep anybody from repairing or adding storage.
    other_work = inventory.leaving or options.repairing or options.upgrading
    if not problems:
        growth.check(inventory, devices, problems.warn if other_work else problems.add)
    quotas.check(inventory, problems, only_warn=bool(other_work) and not options.restoring)
    kinds.check_devices(inventory, devices, problems)
    kinds.check_own_devices(inventory, problems)
    holders = Holders(inventory.with_others(), nodes_of_others(inventory, problems) | among, problems)
    pairs = Pairs(inventory.with_others(), holders, partial(node_rooms, inventory.with_others(), devices), problems)
    if not problems:
        kinds.check_room(inventory, holders.nodes, pairs.nodes, problems.warn if other_work else problems.add)
    room = Room(inventory.with_others(), holders.among, devices, holders.tied.keys() | pairs.single, pairs.nodes)
    where = room.settle(problems)
    if where is None or problems:
        return None
    room.warn_of_pairs(where, problems)
    return attempt(
        problems,
        "",
        build,
        inventory,
        store,
        devices,
        replace(where, holders=holders.nodes, pairs=pairs.nodes),
        room.among | room.holding(holders.tied | pairs.able),
    )


def _examine(inventory: Inventory, options: Options, problems: Problems, fetch: Fetch | None) -> None:
    """Check the images that are still to be imported: files on the controller, URLs from a node."""
    there = known_images(inventory)
    pool, local = first_pool(inventory), storage_vms.wanted_local_images(inventory)
    urls = {}
    for name in dict.fromkeys([*local, *wanted_images(inventory)]):
        image = inventory.images[name]
        imported = name not in local and image["sha256"] and f"{pool}/{base_name(name, image)}" in there
        if imported or problems.mentions(f"vm_images.{name}"):
            continue
        if image["path"] and not options.read_images:
            image["sha256"] = image["sha256"] or next(iter(base_versions(name, there)), "0" * 64)
        elif image["path"]:
            attempt(problems, "", controller.examine, name, image)
        elif image["url"]:
            urls[image["url"]] = name
    for url, failure in (fetch(list(urls)) if urls and fetch else {}).items():
        problems.add("", mistake("vm_images", f"vm_images.{urls[url]}.url: {failure}; correct it."))
