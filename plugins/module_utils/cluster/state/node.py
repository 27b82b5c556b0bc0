# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The one look at a node: all that the plan needs to know of it.

Private to the collection.
"""

from __future__ import annotations

import time

from ...base import library
from ...base.resource import Object, ResourceError
from ...engines.disk import attachment, block_device, lsblk
from ...engines.libvirt import report as libvirt_report
from ...engines.network import links, protection
from ...engines.node import bmc as node_bmc
from ...engines.node import lock as node_lock
from ...engines.node import managed, pci_sysfs, sysctl
from ...engines.node import network as node_network
from ...engines.node import sources as node_sources
from ...engines.node import system as node_system
from ...engines.node import updates as node_updates
from ...engines.ovn import switch as ovn_switch
from ..pacemaker import report as pacemaker_report
from ..sites import report as mirror_report
from ..volumes import base_images as node_images
from . import pools
from .ceph import NO_CLUSTER, daemons
from .store import reader, store_facts

# Packages that conflict: a node is either a cluster member or a remote node.
INSTEAD = {"pacemaker": ("pacemaker-remote",), "pacemaker-remote": ("corosync", "pacemaker")}


def packages(params: Object, release: str) -> Object:
    """Return missing packages, and package sources that can't be reached."""
    needed = params["packages"] + params["release_packages"].get(release, [])
    installed = node_system.installed_packages()
    instead = {name for there, others in INSTEAD.items() if there in installed for name in others}
    missing = sorted({name for name in needed if name not in installed | instead})
    interrupted = {"packages_interrupted": node_system.packages_interrupted()}
    if not missing:
        return {"missing_packages": [], "unreachable_sources": [], **interrupted}
    broken = node_sources.unreachable(params["repositories"])
    return {"missing_packages": missing, "unreachable_sources": broken, **interrupted}


def describe_osd_devices(params: Object, pci_devices: list[Object]) -> Object:
    """Describe the devices for OSDs and for their databases.

    Disks reserved for a guest are skipped without an error, unless another disk has taken over the name.
    """
    away = {name for one in pci_devices for disk in one["kept_disks"] for name in disk["aliases"]}
    try:
        fast = attachment.candidates(params["osd_db_devices"], "ceph_osd_db_devices")
        patterns = [one for one in params["osd_devices"] if one not in away or block_device.kernel_name(one)]
        data = attachment.candidates(patterns, "ceph_osd_devices", {device["kernel"] for device in fast})
        return {"osd_devices": data, "osd_db_devices": fast, "osd_error": None}
    except ResourceError as error:
        return {"osd_devices": [], "osd_db_devices": [], "osd_error": str(error)}


def describe_pool_devices(pool: str, patterns: list[str]) -> Object:
    """Describe the devices that are declared for a pool outside Ceph, or else say what is wrong with the patterns."""
    try:
        return {"devices": attachment.candidates(patterns, f"storage_pools.{pool}.devices"), "error": None}
    except ResourceError as error:
        return {"devices": [], "error": str(error)}


def own_images() -> Object:
    """Return the images that a node of a cluster without Ceph has."""
    return {"image_files": node_images.names_here()} if reader().image_files else {}


def cluster_facts(params: Object, monitors: list[str], *, thorough: bool) -> Object:
    """Return what the node's cluster has, and the VMs of the second one."""
    found = reader().contents(thorough) if params["images"] else NO_CLUSTER
    found = found | own_images() | {"pools": pools.report() if params["images"] else None}
    found["pool_devices"] = {name: describe_pool_devices(name, one) for name, one in params["pool_devices"].items()}
    return {**found, **store_facts(), "mirror": mirror_report.report(params["mirror"], monitors)}


def network_facts() -> Object:
    """Return the node's network, and what cloud-init would write into /etc/hosts."""
    network = node_network.read()
    if network["vlan_filtering"] is None:
        network["vlan_filtering"] = node_system.kernel_filters_vlans()
    return network | {"cloud_init_hosts_block": node_network.cloud_init_hosts_block()}


def effects() -> Object:
    """Return whether that which units have set up is still there. It can get lost while they are active."""
    return {"rules": protection.states(), "sysctl_unapplied": sysctl.unapplied(), "ovn_switch": ovn_switch.report()}


def facts(params: Object) -> Object:
    """Return all information about the node."""
    system, processor = node_system.system(), node_system.processor()
    network = network_facts()
    ceph = daemons()
    installed = packages(params, system["release"])
    pending = bool(installed["missing_packages"]) or installed["packages_interrupted"]
    # A container sees the devices of its host, but can't use them.
    pci_devices = [] if system["container"] else pci_sysfs.report(network["interfaces"])
    services = managed.services(ceph["mon_store"], pending)
    # If systemd hangs, none is reported as running. Then don't ask it about others.
    thorough = params["digest_key"] is not None and any(service["running"] for service in services.values())
    return {
        **system,
        **processor,
        **node_system.guest_memory(),
        "boot": node_system.boot(),
        "memory": node_system.memory(),
        "free_percent": node_system.free_percent(),
        "name_servers": node_system.name_servers(),
        "hosts": node_system.neighbours(),
        "hosts_block": node_system.hosts_block(),
        **network,
        "disks": lsblk.read(),
        "pci_devices": pci_devices,
        "ceph": ceph,
        **describe_osd_devices(params, pci_devices),
        **cluster_facts(params, ceph["monitors"], thorough=thorough),
        **libvirt_report.libvirt(processor["domain_type"]),
        "ha": pacemaker_report.report() | {"bmc": tested(params["bmc"])},
        "files": managed.files(params["digest_key"]) if params["digest_key"] else None,
        "library": library.installed(),
        "links": links.report() if thorough else None,
        "updates": node_updates.due_updates(system["kernel"]) if params["updates"] else None,
        **managed.leavings(),
        "services": services,
        **effects(),
        **installed,
        "unreachable_urls": node_sources.unreachable_urls(params["urls"]),
    }


def vm_facts(params: Object) -> Object:
    """Return only what changes with the VMs, and the playbook that has the cluster's lock."""
    found = libvirt_report.libvirt(None)
    of_cluster = (reader().contents(False) if params["images"] else {}) | own_images()
    of_cluster["protected"] = managed.protected()
    return {**of_cluster, "pools": pools.report(), "domains": found["domains"], "locked_by": node_lock.current_holder()}


def tested(bmc: Object | None) -> Object | None:
    """Return the result of testing another node's BMC."""
    if bmc is None:
        return None
    port = bmc["port"] or {"ipmi": 623, "redfish": 443}[bmc["type"]]
    return {"name": bmc["name"], **node_bmc.check(bmc | {"port": port})}


def refusal(run: Object | None) -> Object | None:
    """Take or renew the lock for a run. Return the failure if another one has it."""
    holder = node_lock.take_lock(run) if run else None
    return {"failed": True, "msg": "Another run has the lock.", "holder": holder} if holder else None


def look(params: Object, _check_mode: bool) -> Object:
    """Return the result of node_info."""
    if params["only_vms"]:
        return {"changed": False, "node": vm_facts(params)}
    if params["only_bmc"]:
        return {"changed": False, "node": {"ha": {"bmc": tested(params["bmc"])}}}
    run = params["run"] if node_lock.is_lockable() else None
    if refused := refusal(run):
        return refused
    clock = time.time()
    node = {**facts(params), "clock": clock, "locked_by": node_lock.current_holder()}
    # That may have taken longer than the lock lasts.
    return refusal(run) or {"changed": False, "locked": bool(run), "node": node}
