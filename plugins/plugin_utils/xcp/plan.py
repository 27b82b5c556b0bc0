# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""From the facts of a pool to the storage VMs that suit it, as variables of an inventory. Pure.

Private to the collection.
"""

from __future__ import annotations

import math
import re
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from itertools import chain, islice

from ...module_utils.base.resource import Object
from ...module_utils.base.units import format_size, human
from ..bootstrap.proposal import REPLICAS
from ..capacity.reserve import GIB, OSD_EXCESS, USUAL_RESERVE
from ..common import ip
from ..common.schema import Problems, some
from ..services.plan import MEMORY
from . import passthrough, vms
from .dom0 import PLAIN_NAME, Disk
from .facts import Host, Pool

MANAGER, CLIENT = "cairn-console", "xcp"
MANAGER_SIZE = {"disk": "20GiB", "memory": "2GiB", "vcpus": 2}
NODE_DISK = "32GiB"
# Debian, a monitor, the metadata server and NFS.
NODE_MEMORY = USUAL_RESERVE + GIB + MEMORY["mds"] + MEMORY["nfs"]
# The memory target of an OSD in GiB, the best first.
OSD_TARGETS = (4, 3, 2)
# Ceph warns at 85 % of a disk, and the disks don't fill evenly.
QUOTA_SHARE = 0.75
CANDIDATES = 48


@dataclass(frozen=True)
class Cluster:
    """What an inventory says: the variables of nodes and manager by name, and the share with its NFS clients."""

    nodes: dict[str, Object] = field(default_factory=dict)
    managers: dict[str, Object] = field(default_factory=dict)
    address: str = ""
    quota: str = ""
    clients: list[str] = field(default_factory=list)

    @property
    def vms(self) -> list[Object]:
        """The options of xapi_cloud_vm. A host without xcp_vm is a machine of its own."""
        return [
            {"name": name, "address": one["ansible_host"], "controllers": [], **one["xcp_vm"]}
            for name, one in (self.nodes | self.managers).items()
            if "xcp_vm" in one
        ]

    @property
    def addresses(self) -> list[str]:
        """All of its addresses."""
        hosts = [str(one["ansible_host"]) for one in (self.nodes | self.managers).values()]
        return [*hosts, *filter(None, [self.address])]


@dataclass(frozen=True)
class Wishes:
    """What people have named: hosts by address, free addresses, and controllers as HOST/ADDRESS."""

    servers: list[str]
    addresses: list[str] = field(default_factory=list)
    controllers: list[str] = field(default_factory=list)

    def controllers_of(self, host: Host) -> list[str]:
        """The controllers that are named for a host."""
        pairs, names = (one.partition("/") for one in self.controllers), (host.name, host.address)
        return list(dict.fromkeys(address.lower() for name, _slash, address in pairs if name in names))


def new_hosts(pool: Pool, old: Cluster, wishes: Wishes) -> list[Host]:
    """The named hosts that have no storage VM yet."""
    served = {one.get("xcp_vm", {}).get("host") for one in old.nodes.values()}
    return [host for host in pool.hosts.values() if host.address in wishes.servers and host.uuid not in served]


def check_wishes(pool: Pool, old: Cluster, wishes: Wishes) -> Iterator[str]:
    """What is wrong before any host has been asked for its disks."""
    yield from passthrough.check_pool(pool)
    known, new = [host.address for host in pool.hosts.values()], new_hosts(pool, old, wishes)
    for stranger in (one for one in wishes.servers if one not in known):
        yield f"servers: {stranger} is not a host of this pool, which has {some(known, 8)}; join it to the pool first."
    for name in (vm["name"] for vm in old.vms if vm["host"] not in pool.hosts):
        yield f"{name}: its host is not in this pool; remove the node with remove_node.yml, or use another inventory."
    if not old.nodes and len(wishes.servers) < REPLICAS:
        yield f"servers: Ceph keeps {REPLICAS} copies, each on another host; name at least {REPLICAS} hosts."
    if len({host.lan.own.network for host in pool.hosts.values()}) > 1:
        yield "The hosts' management addresses are in different networks; put them into one, where NFS can move."
    if not old.nodes and (made := [guest.name for guest in pool.guests if guest.mark]):
        yield f"The pool already has {some(made)}; pass the inventory of their cluster with -e inventory=FOLDER."
    names = {name for host in pool.hosts.values() for name in (host.name, host.address)}
    for one in (one for one in wishes.controllers if one.partition("/")[0] not in names or "/" not in one):
        example = (new or list(pool.hosts.values()))[0].address
        yield f"controllers: {one} names no host and controller; write it like {example}/0000:04:00.0."
    yield from _contradictions(pool, old, wishes)


def _contradictions(pool: Pool, old: Cluster, wishes: Wishes) -> Iterator[str]:
    """The wishes that come too late, because the inventory counts."""
    remedy = "leave this out, or correct the inventory"
    for vm in (vm for vm in old.vms if vm["controllers"] and vm["host"] in pool.hosts):
        if (named := wishes.controllers_of(pool.hosts[vm["host"]])) and set(named) != set(vm["controllers"]):
            yield f"controllers: the inventory already gives {some(vm['controllers'])} to {vm['name']}; {remedy}."
    if old.nodes and not new_hosts(pool, old, wishes) and not set(wishes.addresses) <= set(old.addresses):
        yield f"addresses: the inventory already has {some(old.addresses, 8)}; {remedy}."


def candidates(pool: Pool, wishes: Wishes) -> list[str]:
    """The addresses to try: those that people have named, or else the next ones after the hosts'."""
    if wishes.addresses:
        return [one for one in wishes.addresses if ip.address(one)]
    last = max(host.lan.own for host in pool.hosts.values())
    first, end = int(last.network.network_address) + 1, int(last.network.broadcast_address)
    numbers = chain(range(int(last.ip) + 1, end), range(int(last.ip) - 1, first - 1, -1))
    return [str(type(last.ip)(number)) for number in islice(numbers, CANDIDATES)]


def _addresses(pool: Pool, wishes: Wishes, taken: set[str], count: int, problems: Problems) -> list[str]:
    """So many free addresses, or a problem."""
    lans = [host.lan for host in pool.hosts.values()]
    taken = taken | {one for lan in lans for one in (str(lan.own.ip), lan.gateway, *lan.name_servers)}
    network, named = lans[0].own.network, wishes.addresses
    for one in named:
        if (address := ip.address(one)) is None or not ip.usable(network, address):
            problems.add("", f"addresses: {one} is not an address in the hosts' network, {network}; correct it.")
        elif one in taken or named.count(one) > 1:
            problems.add("", f"addresses: {one} is in use; choose another one.")
    free = named or [one for one in candidates(pool, wishes) if one not in taken][:count]
    if len(free) != count:
        what = "each new storage VM, and in a new cluster then the manager and NFS"
        problems.add("", f"addresses: name {count} free ones in {network} with -e addresses=A,B: one for {what}.")
    return free


def _controllers(host: Host, wishes: Wishes, problems: Problems) -> list[str]:
    """The controllers that people have named for a host, or else all that it can spare."""
    if not (chosen := wishes.controllers_of(host)):
        uses = {address: passthrough.use_of(host, address) for address in host.controllers}
        chosen = [address for address, use in uses.items() if not use]
        if not chosen and not list(passthrough.check_host(host)):
            reasons = "; ".join(f"{address} {use}" for address, use in uses.items()) or "XAPI lists none"
            remedy = "add one, or erase its disks with 'wipefs --all'"
            problems.add(host.name, f"it has no disk controller to spare ({reasons}); {remedy}.")
    problems.extend(host.name, passthrough.check_controllers(host, chosen))
    for disk in (disk for address in chosen for disk in host.disks_of(address) if not disk.name):
        problems.add(host.name, f"the disk {disk.kernel} has no name in /dev/disk/by-id; choose another controller.")
    return chosen


def _store(host: Host) -> str:
    """The UUID of the local storage repository that has the most room."""
    return max((one for one in host.repositories if one.local), key=lambda one: one.free).uuid


def _node(host: Host, address: str, controllers: list[str], disks: list[Disk]) -> Object:
    """The variables of a storage VM. OSDs get less memory if it would take half of the host, or all that is free."""
    room = min(host.memory / 2, host.free / (1 + vms.OVERHEAD))
    sizes = {gib: NODE_MEMORY + math.ceil(len(disks) * gib * (1 + OSD_EXCESS)) * GIB for gib in OSD_TARGETS}
    target = next((gib for gib, size in sizes.items() if size <= room), OSD_TARGETS[-1])
    vm = {"host": host.uuid, "sr": _store(host), "controllers": controllers, "disk": NODE_DISK}
    return {
        "ansible_host": address,
        "ceph_osd_devices": [disk.name for disk in disks],
        "ceph_osd_memory": f"{target}GiB",
        "xcp_vm": vm | {"memory": format_size(sizes[target]), "vcpus": min(host.cpus, 3 + len(disks))},
    }


def node_name(host: Host, taken: set[str]) -> str:
    """The name of a host's storage VM. Hosts may have any name, and all the same."""
    word = re.sub(r"[^a-z0-9]+", "-", host.name.lower().partition(".")[0])[:40].strip("-")
    name = f"cairn-{word}"
    return name if word and name not in taken else f"cairn-{host.address.replace('.', '-')}"


def usable(sizes: list[int]) -> int:
    """The bytes that fit on hosts with so much space, if each copy is on another host."""
    ordered = sorted(sizes, reverse=True)
    return min(sum(ordered[full:]) // (REPLICAS - full) for full in range(REPLICAS))


def _disks(hosts: list[Host], chosen: dict[str, list[str]], problems: Problems) -> dict[str, list[Disk]]:
    """The disks of each host that become OSDs."""
    found = {
        host.uuid: [disk for disk in host.disks or [] if disk.behind.intersection(chosen[host.uuid])] for host in hosts
    }
    for name, count in Counter(disk.name for disks in found.values() for disk in disks if disk.name).items():
        if count > 1:
            problems.add("", f"The disk {name} is attached more than once; choose other controllers.")
    for host in hosts:
        stores = [one.uuid for one in host.repositories if one.local]
        if not stores:
            problems.add(host.name, "it has no local storage repository for its storage VM; create one.")
        # Ansible would run a template in the inventory on this machine.
        if odd := [one for one in (host.uuid, *stores, *host.controllers) if not PLAIN_NAME.fullmatch(one)]:
            problems.add(host.name, f"it reports {odd[0]!r}, which is not a plain name; check that it runs XCP-ng.")
    return found


def propose(pool: Pool, old: Cluster, wishes: Wishes, answering: set[str], problems: Problems) -> Cluster:
    """Return the cluster with a storage VM on each new host. It is only complete if there are no problems."""
    hosts = new_hosts(pool, old, wishes)
    chosen = {host.uuid: _controllers(host, wishes, problems) for host in hosts}
    disks, count = _disks(hosts, chosen, problems), len(hosts) + (0 if old.nodes else 2)
    free = _addresses(pool, wishes, answering | set(old.addresses), count, problems) if hosts else []
    if problems:
        return old
    nodes = dict(old.nodes)
    for host, address in zip(hosts, free, strict=False):
        name = node_name(host, {*nodes, *old.managers, MANAGER})
        nodes[name] = _node(host, address, chosen[host.uuid], disks[host.uuid])
    # Each host of the pool mounts a shared repository, also one without a storage VM.
    clients = list(dict.fromkeys([*old.clients, *(str(host.lan.own.ip) for host in pool.hosts.values())]))
    cluster = replace(old, nodes=nodes, clients=clients)
    if not old.nodes:
        home = max(hosts, key=lambda host: host.free)
        manager = {"ansible_host": free[-2], "xcp_vm": {"host": home.uuid, "sr": _store(home), **MANAGER_SIZE}}
        quota = max(1, int(usable([sum(disk.size for disk in one) for one in disks.values()]) * QUOTA_SHARE / GIB))
        cluster = replace(cluster, managers={MANAGER: manager}, address=free[-1], quota=f"{quota}GiB")
    check(pool, cluster, problems)
    return cluster


def rebooted(pool: Pool, cluster: Cluster) -> list[Host]:
    """The hosts that still have a controller of their storage VM."""
    return [pool.host(vm["host"]) for vm in cluster.vms if pool.host(vm["host"]).keeps(vm["controllers"])]


def check(pool: Pool, cluster: Cluster, problems: Problems) -> None:
    """Check all that the modules would refuse later, when hosts have already been rebooted."""
    for vm in cluster.vms:
        host = pool.host(vm["host"])
        if kept := host.keeps(vm["controllers"]):
            problems.extend(
                host.name, [*passthrough.check_controllers(host, kept), *passthrough.check_reboot(pool, host)]
            )
    vms.check(pool, cluster.vms, problems)


def consequences(pool: Pool, cluster: Cluster) -> Iterator[str]:
    """What a yes does."""
    for vm in cluster.vms:
        host = pool.host(vm["host"])
        for address in host.keeps(vm["controllers"]):
            disks = ", ".join(f"{disk.kernel} ({human(disk.size)})" for disk in host.disks_of(address))
            yield f"- {host.name} gives up {address} ({host.controllers[address].title}). Ceph overwrites {disks}."
        if not (there := pool.ours(vm["name"])):
            size = f"{vm['vcpus']} vCPUs, {vm['memory']} of memory and {vm['disk']} of local storage"
            yield f"- {host.name} gets the VM {vm['name']} at {vm['address']}, with {size}."
        elif there.power == "Halted":
            yield f"- {vm['name']} is started."
    if hosts := rebooted(pool, cluster):
        yield f"- REBOOTED, one at a time: {', '.join(host.name for host in hosts)}. Their VMs migrate away and back."
    if not pool.autostart:
        others = [guest.name for guest in pool.guests if guest.autostart and not guest.mark]
        also = f" That includes {some(others)}." if others else ""
        yield f"- From now on, hosts start the VMs that have auto_poweron when they boot.{also}"
    yield "- site.yml sets up Ceph, NFS and the manager, as far as they are missing."
    yield f"- All hosts get the shared storage repository cairn-{CLIENT}, at {cluster.address}, for {cluster.quota}."
