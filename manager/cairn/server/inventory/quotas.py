"""The quotas of a commit, and whether the next one grows beyond them.

Preflight compares the inventory with the cluster, which lacks what is committed and not yet applied. So each commit is
also compared with the one before it. The main branch moves one commit at a time, so no two can spend the same rest.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Collection, Iterator
from dataclasses import dataclass
from functools import partial

from ansible_collections.cairn.hci.plugins.plugin_utils.capacity import quotas
from ansible_collections.cairn.hci.plugins.plugin_utils.capacity.quotas import Use, size_or_zero
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.inventory import (
    Inventory,
    Machine,
    default_pool,
    or_none,
    pools,
)
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.origin import origin
from ansible_collections.cairn.hci.plugins.plugin_utils.vm.positions import disk_names

from cairn.models import Allowance, Problem, Quota, Vm
from cairn.server.inventory.declared import Declared, disks_of

# The variables that decide what a VM takes.
COUNTED = ("vm_state", "vm_vcpus", "vm_memory", "vm_disks", "vm_image", "vm_from")


@dataclass(frozen=True)
class Live:
    """What only the cluster knows. The hook of a push can't ask it."""

    size: Callable[[str], int] = lambda _image: 0  # of pool/name; 0 if it is unknown
    undeclared: Callable[[str], Vm | None] = lambda _name: None  # a VM that exists, and is new to the inventory


def quotas_in(declared: Declared, *, limits_of: Declared | None = None) -> list[quotas.Quota]:
    """Return the quotas of a commit, or those of another one with the VMs that they would count in this."""
    written = next(iter((limits_of or declared).nodes.values()), {}).get(quotas.VARIABLE)
    return quotas.quotas_of(written, declared.groups, quotas.tenants_of(declared.users or [])) if written else []


def only_for(declared: Declared, vms: set[str], names: Collection[str]) -> list[str]:
    """Return the quotas that count none but these VMs. One without any VM must have one of the `names`."""
    found = quotas_in(declared)
    return [one.name for one in found if vms.issuperset(one.members) and (one.members or one.name in names)]


class Meter:
    """Tells what the VMs of a commit take."""

    def __init__(self, declared: Declared, live: Live) -> None:
        nodes = Inventory({name: Machine(name, values, name, None) for name, values in declared.nodes.items()}, {})
        self.vms, self.live = declared.vms, live
        self.pools, self.default_pool = [*pools(nodes), *nodes.storage_pools], default_pool(nodes)

    def use(self, name: str) -> Use:
        """Return what a VM takes; nothing if the commit doesn't have it."""
        values = self.vms.get(name)
        if not values or values["vm_state"] != "present":
            return Use()
        use, disks = Use.of_vm(values["vm_vcpus"], size_or_zero(values["vm_memory"])), disks_of(values)
        source = or_none(origin, Machine(name, values, name, None))
        for disk, called in zip(disks, disk_names(disks), strict=True):
            there = self._size(name, called) or (self._size(source.vm, called) if source else 0)
            use.add_disk(called, disk.get("pool") or self.default_pool, max(size_or_zero(disk.get("size")), there))
        return use

    def _size(self, vm: str, disk: str) -> int:
        return max((self.live.size(f"{pool}/{vm}.{disk}") for pool in self.pools), default=0)

    def total(self, quota: quotas.Quota) -> Counter[str]:
        """Return what the VMs of a quota take together."""
        return quotas.total(map(self.use, quota.members))


def _existing(vm: Vm | None) -> Use:
    """Return what a VM of the cluster takes."""
    use = Use.of_vm(vm.vcpus, vm.memory) if vm else Use()
    for disk in vm.disks if vm else []:
        use.add_disk(disk.name, disk.pool, disk.size)
    return use


def _without_renamed(vms: list[str], before: Declared, after: Declared) -> list[str]:
    """Leave out each new VM that is like one that is gone, and that one. The disks still have the old name."""
    gone, renamed = defaultdict[str, list[str]](list), set[str]()
    for vm in (vm for vm in vms if vm not in after.vms):
        gone[repr([before.vms[vm][name] for name in COUNTED])].append(vm)
    for vm in (vm for vm in vms if vm not in before.vms):
        if alike := gone[repr([after.vms[vm][name] for name in COUNTED])]:
            renamed |= {vm, alike.pop()}
    return [vm for vm in vms if vm not in renamed]


def exceeded(before: Declared, after: Declared, live: Live) -> Iterator[Problem]:
    """Yield what a commit adds beyond its quotas. A VM that only joins a group, or gets another name, adds nothing."""
    if not (found := quotas_in(after)) or any(one.fatal for one in before.findings):
        return
    old, new = Meter(before, live), Meter(after, live)
    for quota, earlier in zip(found, quotas_in(before, limits_of=after), strict=True):
        differing = [vm for vm in {*quota.members, *earlier.members} if before.vms.get(vm) != after.vms.get(vm)]
        own = [vm for vm in sorted(differing) if vm in quota.members or vm not in after.vms]
        changed = {
            vm: (old.use(vm) if vm in before.vms else _existing(live.undeclared(vm)), new.use(vm))
            for vm in _without_renamed(own, before, after)
        }
        for one in quotas.refusals(quota, changed, partial(new.total, quota)):
            yield Problem(text=one.text, about=one.about, field=one.field, page=one.page)


def described(quota: quotas.Quota, meter: Meter) -> Quota:
    """Return a quota with what is left of it."""
    used = meter.total(quota)
    each = {
        kind: Allowance(limit=limit, used=used[kind], left=max(0, limit - used[kind]))
        for kind, limit in quota.limits.items()
    }
    disks = {kind.removeprefix(quotas.POOL): one for kind, one in each.items() if kind.startswith(quotas.POOL)}
    return Quota(
        name=quota.name,
        vms=each.get(quotas.VMS),
        cpus=each.get(quotas.CPUS),
        memory=each.get(quotas.MEMORY),
        disks=disks,
    )
