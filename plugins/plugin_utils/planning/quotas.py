# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the quotas, and what the inventory adds to the VMs that the nodes report. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from functools import partial

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object, ResourceError
from ..capacity import quotas
from ..capacity.quotas import VARIABLE, Use, size_or_zero
from ..cluster.inventory import Inventory, Machine, answers, cluster_exists, or_none, pools
from ..common.schema import Problems, nearest
from ..vm.disks import is_copied, vm_disks, why_left_alone
from ..vm.origin import origin
from ..vm.plan import SEED
from .footprint import QUOTAS


def read(inventory: Inventory, groups: Mapping[str, list[str]], problems: Problems) -> dict[str, Collection[str]]:
    """The VMs of each quota. Report those that are for nobody."""
    written = inventory.cluster(VARIABLE) or {}
    tenants = quotas.tenants_of(user for one in inventory.managers.values() for user in one.get("manager_users") or [])
    for name in written:
        path = f"{VARIABLE}.{name}"
        if name not in groups and name not in tenants:
            remedy = nearest(name, {*groups, *tenants} - {"all", "ungrouped", "nodes"})
            problems.add("", mistake(path, f"{path}: {name} is neither a group nor a tenant; {remedy}"))
        elif groups.get(name) and inventory.vms.keys().isdisjoint(groups[name]) and name != "all":
            text = f"{path}: no host of the group {name} is in the group vms; make it a child of vms, or remove this."
            problems.add("", mistake(path, text))
    return {quota.name: quota.members for quota in quotas.quotas_of(written, groups, tenants)}


def check_limits(inventory: Inventory, problems: Problems) -> None:
    """Check what the types of the options don't."""
    for name, options in (inventory.cluster(VARIABLE) or {}).items():
        path = f"{VARIABLE}.{name}"
        if all(value in (None, {}) for value in options.values()) and not problems.mentions(path):
            problems.add("", mistake(path, f"{path} limits nothing; set vms, cpus, memory or disks, or remove it."))
        problems.extend("", _wrong_limits(path, options, inventory))


def _wrong_limits(path: str, options: Object, inventory: Inventory) -> Iterator[str]:
    for kind in (quotas.VMS, quotas.CPUS):
        if (options[kind] or 0) < 0:
            yield mistake(f"{path}.{kind}", f"{path}.{kind} is {options[kind]}; write 0 or more, or leave it out.")
    there = [*pools(inventory), *inventory.storage_pools]
    for pool, value in (options["disks"] or {}).items():
        where = f"{path}.disks.{pool}"
        if str(pool) not in there:
            yield mistake(where, f"{where}: there is no pool {pool}; {nearest(str(pool), there)}")
        try:
            quotas.pool_limit(value, where)
        except ResourceError as error:
            yield mistake(where, str(error))


def _defined(inventory: Inventory) -> dict[str, Object | None]:
    """The CPUs and memory with which each VM of the cluster starts next; None if its definition doesn't tell."""
    facts = answers(inventory)
    found = {domain["name"]: domain.get("next_size") or domain for one in facts for domain in one["domains"]}
    return found | next((one["vm_sizes"] for one in facts if one.get("vm_sizes") is not None), {})


def _volume(inventory: Inventory, vm: str, disk: str) -> tuple[str, int]:
    """The pool and size of a disk that exists; no pool and 0 otherwise."""
    sizes = {pool: inventory.volumes.get(f"{pool}/{vm}.{disk}") for pool in sorted(inventory.image_pools)}
    return next(((pool, size) for pool, size in sizes.items() if size is not None), ("", 0))


def _wanted(vm: Machine, inventory: Inventory) -> Use:
    """What a VM takes after this run. A copy is at least as large as its origin."""
    if vm.get("vm_state") != "present":
        return Use()
    use = Use.of_vm(vm.get("vm_vcpus"), size_or_zero(vm.get("vm_memory")))
    source = or_none(origin, vm) if is_copied(vm, inventory) else None
    for disk in vm_disks(vm, inventory):
        there = _volume(inventory, source.vm if source else vm.name, disk["name"])[1]
        use.add_disk(disk["name"], disk["pool"], max(size_or_zero(disk.get("size")), there))
    return use


def _existing(vm: Machine, wanted: Use, inventory: Inventory) -> Use:
    """What a VM takes now. Where the nodes can't tell, that is what it should take."""
    if vm.name in inventory.away or why_left_alone(vm.name, inventory):
        return wanted
    defined, disks = inventory.once(_defined), Use()
    for disk in vm_disks(vm, inventory):
        pool, size = _volume(inventory, vm.name, disk["name"])
        if pool:  # While it moves, it is in two.
            moved = f"{disk['pool']}/{vm.name}.{disk['name']}" in inventory.volumes
            disks.add_disk(disk["name"], disk["pool"] if moved else pool, size)
    # Its node may be away or reinstalled. A VM that was removed can have left its disks, but no seed.
    remains = _volume(inventory, vm.name, SEED)[0] or (inventory.absent and disks.amounts)
    if definition := defined.get(vm.name):
        use = Use.of_vm(definition["vcpus"], definition["memory"])
    elif vm.name in defined or remains:
        use = Use.of_vm(vm.get("vm_vcpus"), size_or_zero(vm.get("vm_memory")))
    else:
        # The disks of a removed VM are no longer counted, so they would be added.
        return Use()
    return Use(use.amounts + disks.amounts, disks.unsized)


def check(inventory: Inventory, problems: Problems, *, only_warn: bool) -> None:
    """Report the VMs that are new or grow beyond a quota."""
    # While the store doesn't answer, everything looks new.
    if cluster_exists(inventory) and all(facts.get("images") is None for facts in answers(inventory)):
        return
    whole = inventory.with_others()
    for holder, members in inventory.quota_vms.items():
        quota = quotas.Quota(holder, quotas.limits_of(inventory.cluster(VARIABLE)[holder]), members)
        others = [name for name, vm in inventory.others.items() if quota.name in vm.get(QUOTAS)]
        wanted = {name: _wanted(whole.vms[name], whole) for name in (*quota.members, *others)}
        uses = {name: (_existing(whole.vms[name], use, whole), use) for name, use in wanted.items()}
        for problem in quotas.refusals(quota, uses, partial(quotas.total, wanted.values())):
            if only_warn:
                problems.warn("", problem.text)
            else:
                problems.add("", problem)
