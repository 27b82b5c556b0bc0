"""What is left of the quotas, in sentences for the fields of a form."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import replace

from ansible_collections.cairn.hci.plugins.plugin_utils.capacity.quotas import holders, tenants_of

from cairn.models import Allowance, Quota
from cairn.server.access.scope import quotas_for
from cairn.server.inventory.inherited import inherited
from cairn.server.web.fields import Field
from cairn.server.web.view import View
from cairn.words import count, names, size

# The limits that each field draws on.
LIMITS = {
    "name": ["vms"],
    "vm_vcpus": ["cpus"],
    "vm_memory": ["memory"],
    "vm_flavour": ["cpus", "memory"],
    "vm_disks": ["disks"],
    "size": ["disks"],
}


def _bytes(one: Allowance) -> str:
    return size(one.left) if one.left else "0 GiB"


def _left(quota: Quota, limits: Collection[str]) -> Iterator[str]:
    """Yield what is left of some limits."""
    if quota.vms and "vms" in limits:
        yield count(quota.vms.left, "VM")
    if quota.cpus and "cpus" in limits:
        yield count(quota.cpus.left, "CPU")
    if quota.memory and "memory" in limits:
        yield f"{_bytes(quota.memory)} of memory"
    for pool, one in quota.disks.items() if "disks" in limits else ():
        yield f"{_bytes(one)} in the pool {pool}"


def _sentences(view: View, quotas: list[Quota], within: Collection[str]) -> dict[str, str]:
    """Return the sentences by field, about the quotas for one of these VMs and groups."""
    declared = view.parts.inventory.declared()
    tenants = tenants_of(declared.users or [])
    own = [one for one in quotas if any(name in within for name in holders(one.name, declared.groups, tenants))]
    return {
        field: " ".join(
            f"The quota of {one.name} has {names(left, len(left))} left."
            for one in own
            if (left := list(_left(one, limits)))
        )
        for field, limits in LIMITS.items()
    }


def for_new_vm(view: View, groups: Collection[str]) -> dict[str, str]:
    """Return the sentences by field for a new VM in one of some groups."""
    quotas = quotas_for(view.user, view.parts)
    within = {name for group in (groups if quotas else ()) for name in inherited(view.parts.inventory, group).groups}
    return _sentences(view, quotas, within)


def with_quotas(view: View, host: str, fields: dict[str, Field]) -> dict[str, Field]:
    """Return the fields of a VM or group, each with what is left for it."""
    if LIMITS.keys().isdisjoint(fields):
        return fields
    declared = view.parts.inventory.declared()
    within = {name for vm in declared.groups.get(host, [host]) for name in (vm, *declared.order.get(vm, []))}
    said = _sentences(view, quotas_for(view.user, view.parts), within)
    # The name of a disk is not that of a new VM.
    return {name: one if name == "name" else replace(one, quota=said.get(name, "")) for name, one in fields.items()}
