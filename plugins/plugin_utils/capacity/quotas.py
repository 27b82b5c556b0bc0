# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What VMs take of a quota, and which growth it refuses. Preflight and the manager both count with this. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any

from ...module_utils.base.problem import Problem
from ...module_utils.base.resource import ResourceError
from ...module_utils.base.units import format_size, parse_size
from ..common.schema import some

VARIABLE = "preflight_quotas"
PAGE = "vms/quotas"
# What a quota limits. The name of a pool follows POOL.
VMS = "vms"
CPUS = "cpus"
MEMORY = "memory"
POOL = "disks/"
# A refusal is about its quota, whose name follows this. The name of a VM has no slash.
ABOUT = "quota/"
FIELDS = {VMS: "name", CPUS: "vm_vcpus", MEMORY: "vm_memory"}


@dataclass(frozen=True)
class Quota:
    """The limits of some VMs together, by what they limit."""

    name: str
    limits: Mapping[str, int]
    members: Collection[str]


@dataclass
class Use:
    """What one VM takes. `unsized` has the disks whose size nobody can tell, each with its pool."""

    amounts: Counter[str] = field(default_factory=Counter)
    unsized: dict[str, str] = field(default_factory=dict)

    @classmethod
    def of_vm(cls, cpus: int, memory: int) -> Use:
        """Return that of a VM without disks."""
        return cls(Counter({VMS: 1, CPUS: cpus, MEMORY: memory}))

    def add_disk(self, name: str, pool: str, size: int) -> None:
        """Count a disk; a size of 0 is unknown."""
        self.amounts[POOL + pool] += size
        if not size:
            self.unsized[name] = pool


def size_or_zero(text: object) -> int:
    """The bytes of a size; 0 if it is none, which another check reports."""
    with suppress(ResourceError):
        return parse_size(text)
    return 0


def pool_limit(value: object, path: str = "size") -> int:
    """The bytes that a quota allows in a pool; 0 closes it. Raise ResourceError if that is no size."""
    return 0 if str(value) == "0" else parse_size(value, path)


def limits_of(options: Mapping[str, Any]) -> dict[str, int]:
    """The usable limits in one entry of the variable."""
    found = {kind: options[kind] for kind in (VMS, CPUS) if isinstance(options.get(kind), int) and options[kind] >= 0}
    if memory := size_or_zero(options.get(MEMORY)):
        found[MEMORY] = memory
    for pool, value in (options.get("disks") or {}).items():
        with suppress(ResourceError):
            found[f"{POOL}{pool}"] = pool_limit(value)
    return found


def tenants_of(users: Iterable[Mapping[str, Any]]) -> dict[str, list[str]]:
    """The VMs and groups of each user who is limited to some."""
    return {user["name"]: user["vms"] for user in users if user.get("name") and user.get("vms") is not None}


def holders(name: str, groups: Collection[str], tenants: Mapping[str, list[str]]) -> list[str]:
    """The groups and VMs that a quota is for: the group with its name, or else those of that tenant."""
    return [name] if name in groups else tenants.get(name, [])


def quotas_of(
    written: Mapping[str, Any], groups: Mapping[str, list[str]], tenants: Mapping[str, list[str]]
) -> list[Quota]:
    """The quotas in the variable, with their VMs. A storage VM is a part of its node, and counts for none."""
    counted = set(groups.get("vms", [])).difference(groups.get("storage_vms", []))
    return [
        Quota(
            name,
            limits_of(options),
            counted.intersection(vm for one in holders(name, groups, tenants) for vm in groups.get(one, [one])),
        )
        for name, options in written.items()
    ]


def total(uses: Iterable[Use]) -> Counter[str]:
    """What VMs take together."""
    found = Counter[str]()
    for use in uses:
        found.update(use.amounts)
    return found


def refusals(
    quota: Quota, changed: Mapping[str, tuple[Use, Use]], wanted: Callable[[], Counter[str]]
) -> Iterator[Problem]:
    """Why a quota refuses a change.

    `changed` has what VMs take before and after, and `wanted` adds up what all of the quota's take afterwards. Whatever
    doesn't grow in sum is accepted, however far it is over its limit.
    """
    before, after = (total(pair[side] for pair in changed.values()) for side in (0, 1))
    growing = [kind for kind in quota.limits if after[kind] > before[kind]]
    sums = wanted() if growing else Counter[str]()
    for kind in growing:
        if sums[kind] > quota.limits[kind]:
            vms = sorted(vm for vm, (old, new) in changed.items() if new.amounts[kind] > old.amounts[kind])
            yield _problem(quota, vms, FIELDS.get(kind, "vm_disks"), _excess(quota, kind, sums[kind]))
    for vm, (old, new) in sorted(changed.items()):
        for disk, pool in new.unsized.items():
            if POOL + pool in quota.limits and old.unsized.get(disk) != pool:
                text = f"the quota of {quota.name} limits the pool {pool}, so {disk} needs a size; set it in vm_disks."
                yield _problem(quota, [vm], "vm_disks", text)


def _problem(quota: Quota, vms: list[str], variable: str, text: str) -> Problem:
    return Problem("quota", about=ABOUT + quota.name, field=variable, text=f"{some(vms)}: {text}", page=PAGE)


def _excess(quota: Quota, kind: str, wanted: int) -> str:
    """The sentence about a limit that would be exceeded."""
    limit = quota.limits[kind]
    if kind in (VMS, CPUS):
        what = ("VM" if kind == VMS else "CPU") + ("" if wanted == 1 else "s")
        need, allowed = f"{wanted} {what}", str(limit)
    else:
        what = "of memory" if kind == MEMORY else f"of disks in the pool {kind.removeprefix(POOL)}"
        need, allowed = f"{_exact(wanted)} {what}", _exact(limit) if limit else "none"
    remedy = "remove another VM" if kind == VMS else "ask for less, free some elsewhere"
    return f"{quota.name} would have {need}, but its quota allows {allowed}; {remedy}, or have the quota raised."


def _exact(size: int) -> str:
    """A size without rounding, which could make it look like its limit."""
    text = format_size(size)
    number = text.rstrip("KMGTiB")
    return f"{number} {text.removeprefix(number)}"
