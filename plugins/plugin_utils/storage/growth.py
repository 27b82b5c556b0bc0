# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the pools can take the disks that are new or grow. What exists already is never refused. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Callable, Iterator

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import Object
from ...module_utils.base.units import human, parse_size
from ...module_utils.engines.ceph.health import NEARLY_FULL
from ...module_utils.engines.ceph.pool import DATA
from ..cluster.inventory import Inventory, Machine, answers, cluster_exists, or_none
from ..vm.disks import is_copied, known_images, vm_disks
from ..vm.origin import origin
from .pools import PoolPlan

PAGE = "docs/handbook/recovery/full.md"


def _size(vm: Machine, disk: Object, inventory: Inventory) -> int:
    """The size that a disk will have; 0 if only its download or its backup can tell."""
    if disk.get("size"):
        return parse_size(disk["size"])
    source = or_none(origin, vm) if is_copied(vm, inventory) else None
    images, name = known_images(inventory), f"{source.vm if source else vm.name}.{disk['name']}"
    there = max((images.get(f"{pool}/{name}", 0) for pool in inventory.image_pools), default=0)
    return there or inventory.images.get(disk["image"], {}).get("size") or 0


def growth(inventory: Inventory) -> dict[str, Counter[str]]:
    """The bytes that each VM adds to each pool. A disk that moves is new in its pool."""
    images, found = known_images(inventory), defaultdict[str, Counter[str]](Counter)
    for vm in inventory.ordinary_vms():
        for disk in vm_disks(vm, inventory) if vm.name not in inventory.away else ():
            now, size = images.get(f"{disk['pool']}/{vm.name}.{disk['name']}"), _size(vm, disk, inventory)
            if now is None or (disk.get("size") and size > now):
                found[disk["pool"]][vm.name] += size - (now or 0)
    return found


def _refusals(inventory: Inventory, pool: str, more: int, room: Object) -> Iterator[str]:
    """Why a pool can't take more."""
    ratio = inventory.cluster("ceph_overcommit")
    total = more + sum(size for image, size in known_images(inventory).items() if image.startswith(f"{pool}/"))
    # This run sets the declared one before it makes the disks.
    declared = (inventory.cluster("ceph_pools") or {}).get(pool, {}).get("quota")
    quota = parse_size(declared) if declared else room.get("quota")
    size = min(filter(None, (room.get("bytes"), quota)), default=0)
    if room.get("nearly_full") or (quota and room.get("stored", 0) > NEARLY_FULL * quota):
        yield mistake(
            "vm_disks",
            f"vm_disks: the pool {pool} is nearly full, and takes no new or larger disk; make room first ({PAGE}).",
        )
    elif ratio and size and total > ratio * size:
        yield mistake(
            "vm_disks",
            f"vm_disks: the disks in the pool {pool} would add up to {human(total)}, but ceph_overcommit allows "
            f"{ratio:g} times its room of {human(size)}; choose smaller disks, raise it, or add OSDs with --tags ceph.",
        )


def check(inventory: Inventory, devices: dict[str, list[Object]], report: Callable[[str, str], None]) -> None:
    """Report new and larger disks in a pool that is nearly full or oversold. `devices` are the OSDs of each node."""
    seen = next((facts["pool_room"] for facts in answers(inventory) if facts.get("pool_room") is not None), None)
    # While Ceph doesn't answer, every disk looks new.
    if seen is None and cluster_exists(inventory):
        return
    planned = PoolPlan(inventory, devices).rooms() if inventory.cluster("ceph_overcommit") else {}
    # Only that limit adds up the disks of all VMs.
    for pool, added in growth(inventory.with_others() if inventory.cluster("ceph_overcommit") else inventory).items():
        room = (seen or {}).get(pool + DATA) or (seen or {}).get(pool) or {"bytes": planned.get(pool)}
        for sentence in _refusals(inventory, pool, added.total(), room):
            for vm in added:
                report(vm, sentence)
