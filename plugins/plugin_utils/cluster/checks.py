# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Check the inventory as a whole: names, the number of nodes, and variables that must be equal. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import ResourceError
from ...module_utils.base.units import parse_size
from ...module_utils.engines.pools.names import MEMORY, PROOF
from ..common import ip
from ..common.notations import mac_address
from ..common.schema import DEFAULT_POOL, POOLS, Problems, nearest, some
from .inventory import Inventory, Machine, pools
from .monitors import monitors

# Variables that must have the same value on all nodes.
CLUSTER_WIDE = (
    "ceph_ansible",
    "ceph_external",
    "ceph_monitors",
    "ceph_copies",
    "ceph_pools",
    "ceph_keys",
    "ceph_config",
    "ceph_out_after",
    "ceph_overcommit",
    "ceph_traffic_encrypted",
    DEFAULT_POOL,
    "network_overlays",
    "network_isolated",
    "network_routers",
    "network_security_groups",
    "network_balancers",
    "network_bgp",
    "network_evpn",
    "network_dns",
    "network_firewall",
    "network_trusted_vms",
    "network_one_by_one",
    "libvirt_guests",
    "ha_enabled",
    "ha_fencing",
    "ha_storage_fencing",
    "ha_watchdog_timeout",
    "ha_silence_seconds",
    "ha_token_ms",
    "ha_storage_timeout",
    "ha_remote_timeout",
    "ha_start_timeout",
    "ha_members_max",
    "ha_spare",
    "ha_survive",
    "ha_migration_network",
    "ha_migrations",
    "ha_migration_pause_ms",
    "ha_migration_streams",
    "ha_drain_restarts",
    "ha_balance",
    "mirror_sites",
    "mirror_secret",
    "mirror_interval",
    "monitoring_exporters",
    "services_clients",
    "services_shares",
    "services_pools",
    "services_address",
    "services_nfs_lease",
    "services_s3_name",
    "services_s3_certificate",
    "services_s3_key",
    "services_running",
    "backup_repository",
    "backup_password",
    "backup_environment",
    "backup_append_only",
    "backup_replaces",
    "backup_window",
    "backup_rate",
    "backup_check_days",
    "backup_memory",
    "preflight_all_roles",
    "preflight_allow_few_nodes",
    "preflight_max_clock_skew",
    "preflight_quotas",
)
NODE_NAME = re.compile(r"[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*", re.IGNORECASE)
_VM_NAME = re.compile(r"[a-z0-9][a-z0-9._-]*", re.IGNORECASE)
# A disk's image is called VM.DISK. With a dot in its name, it could be that of another VM.
_DISK_NAME = re.compile(r"[a-z0-9_-]+", re.IGNORECASE)
# Ansible means the machine that it runs on.
_CONTROLLER = {"127.0.0.1", "::1", "localhost"}
# What our plays and tasks run on. Ansible prefers a host to a group of the same name, so a VM would get their tasks.
_TARGETS = {"all", "nodes", "vms", "import_host"}
NAME_IT = "give it a name, and put the address in ansible_host."
_RENAME = " If the VM exists, also run playbooks/vm/rename.yml."


def _check_hostnames(inventory: Inventory, problems: Problems) -> None:
    """Check that the names of the nodes make valid and unique hostnames."""
    short: dict[str, str] = {}
    for name in inventory.nodes:
        if not NODE_NAME.fullmatch(name):
            problems.add(name, "a node's name becomes its hostname; use only letters, digits and hyphens.")
        other = short.setdefault(name.partition(".")[0].lower(), name)
        if ip.address(name):
            (problems.warn if other == name else problems.add)(name, f"a node's name becomes its hostname; {NAME_IT}")
        elif other != name:
            text = f"The nodes {other} and {name} have the same hostname; rename one of them."
            problems.add("", mistake("", text, among=(other, name)))


def check_names(inventory: Inventory, problems: Problems) -> None:
    """Check that names are valid and unique."""
    _check_hostnames(inventory, problems)
    for name in inventory.vms:
        if not _VM_NAME.fullmatch(name):
            problems.add(
                name, "a VM's name may contain only letters, digits, dots, hyphens and underscores; rename it."
            )
        if name.startswith(PROOF):
            problems.add(name, f"{PROOF} stands for tests of backups, whose disks are deleted afterwards; rename it.")
    for name in sorted(_CONTROLLER & (inventory.nodes.keys() | inventory.vms.keys())):
        problems.add(name, "this name means the machine that runs Ansible; rename it.")
    for name in sorted(_TARGETS & (inventory.nodes.keys() | inventory.vms.keys())):
        problems.add(
            name, "the playbooks use this name for other hosts; rename it." + _RENAME * (name in inventory.vms)
        )
    for name in inventory.nodes.keys() & inventory.vms.keys():
        problems.add(name, "it is in the group nodes and in the group vms; remove it from one.")


def check_node_count(inventory: Inventory) -> Iterator[str]:
    """Check the number of nodes and monitors."""
    count = len(inventory.nodes) + len(inventory.absent)
    if count < 3 and not inventory.twice and not inventory.cluster("preflight_allow_few_nodes"):
        who = f"Without {some(sorted(inventory.leaving))}, the" if inventory.leaving else "The"
        yield (
            f"{who} group nodes has {count} of the three nodes that a cluster needs to survive the loss of one; add "
            "nodes, or accept the risk with preflight_allow_few_nodes: true."
        )
    chosen = monitors(inventory)
    for name in chosen:
        if name not in inventory.nodes:
            yield mistake("ceph_monitors", f"ceph_monitors: {inventory.lacks(name)}")
    away = [name for name, one in inventory.absent.items() if one["monitor"]]
    chosen += away
    if len(set(chosen)) < len(chosen):
        yield mistake("ceph_monitors", "ceph_monitors lists a node more than once; list each only once.")
    elif chosen and len(chosen) % 2 == 0:
        yield mistake(
            "ceph_monitors",
            f"ceph_monitors has {len(chosen)} monitors ({some(chosen)}), which tolerate no more failures than "
            f"{len(chosen) - 1}; use an odd number{_give_up(away)}.",
        )


def _give_up(monitors: list[str]) -> str:
    """How to replace a monitor whose node is missing."""
    return f", or remove {monitors[0]} for good with playbooks/remove_node.yml" if monitors else ""


def check_cluster_wide(inventory: Inventory) -> Iterator[str]:
    """Check that cluster-wide variables have the same value on all nodes."""
    first, *others = inventory.nodes.values()
    for node in others:
        for name in CLUSTER_WIDE:
            if node.get(name) != first.get(name):
                yield mistake(
                    name, f"{name} differs between {first.name} and {node.name}; set it once, for the group nodes."
                )
        cidrs = [(one.get("network_storage") or {}).get("cidr") for one in (first, node)]
        if cidrs[0] != cidrs[1]:
            yield mistake(
                "network_storage",
                f"network_storage.cidr is {cidrs[0]} on {first.name} and {cidrs[1]} on {node.name}; "
                "set it once, for the group nodes.",
            )


def check_once(
    values: Iterable[tuple[str, object]], what: str, problems: Problems, taken: dict[object, str] | None = None
) -> None:
    """Check that no two machines share a value. `taken` has owners that were already compared with each other."""
    owners = dict(taken or {})
    for owner, value in values:
        other = owners.setdefault(value, owner)
        if other != owner:
            text = f"{other} and {owner} have the same {what} {value}; change one of them."
            problems.add("", mistake("", text, among=(other, owner), value=str(value)))


def check_vm(vm: Machine, inventory: Inventory) -> Iterator[str]:
    """Check a single VM."""
    if inventory.cluster("libvirt_guests") is False and vm.get("vm_state") != "absent":
        yield mistake("libvirt_guests", "libvirt_guests is false, so this cluster runs no VMs; remove the VM.")
    if vm.get("vm_node") and vm.get("vm_node") not in inventory.nodes:
        yield mistake("vm_node", f"vm_node: {inventory.lacks(vm.get('vm_node'))}")
    for name in ("vm_memory", "vm_vcpus"):
        least, most = vm.get(name), vm.get(f"{name}_max")
        if most is not None and (parse_size(most) < parse_size(least) if name == "vm_memory" else most < least):
            yield mistake(f"{name}_max", f"{name}_max {most} is less than {name} {least}; raise it or remove it.")
    if vm.address is not None and not ip.is_host(vm.address):
        yield mistake("ansible_host", f"ansible_host: {vm.address} can't be the address of a host; correct it.")
    for number, nic in enumerate(vm.get("vm_nics")):
        try:
            if nic.get("mac"):
                mac_address(nic["mac"], f"vm_nics[{number}].mac")
        except ResourceError as error:
            yield error.sentence
    yield from check_disk_options(vm, inventory)


def check_disk_options(vm: Machine, inventory: Inventory) -> Iterator[str]:
    """Check that each disk of a VM has a unique name, an existing pool, and a size or an image."""
    there, names = [*pools(inventory), *inventory.storage_pools], set()
    for number, disk in enumerate(vm.get("vm_disks")):
        where, name = f"vm_disks[{number}]", disk.get("name") or f"disk{number}"
        if name in names or name in ("seed", MEMORY):
            yield mistake(where, f"{where}.name: {name!r} is taken; choose another.")
        if not _DISK_NAME.fullmatch(name) and f"{vm.name}.{name}" not in inventory.dotted_disks:
            rename = " If the image exists, stop the VM, and rename the image with 'rbd rename' first."
            first = rename if "." in name and pools(inventory) else ""
            yield mistake(
                where, f"{where}.name: {name!r} is not a valid name; use letters, digits, '-' and '_'.{first}"
            )
        names.add(name)
        image = disk.get("image") or (vm.get("vm_image") if number == 0 else None)
        if not disk.get("size") and not image:
            yield mistake(where, f"{where}.size is missing; set it, or create the disk from an image.")
        if disk.get("pool") and disk["pool"] not in there:
            lists = " or ".join(filter(inventory.store.takes, ["ceph_pools", POOLS]))
            lists = lists if inventory.storage_pools else lists.removesuffix(f" or {POOLS}")
            yield mistake(where, f"{where}.pool: {disk['pool']} is not in {lists}; {nearest(disk['pool'], there)}")


def check(inventory: Inventory, problems: Problems, bad: set[str]) -> None:
    """Run all checks that need no facts; those of a single VM only for VMs not in `bad`."""
    check_names(inventory, problems)
    problems.extend("", check_node_count(inventory))
    if inventory.nodes:
        problems.extend("", check_cluster_wide(inventory))
    for vm in inventory.vms.values():
        if vm.name not in bad:
            problems.extend(vm.name, check_vm(vm, inventory))
