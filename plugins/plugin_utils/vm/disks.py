# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The disks of the inventory's VMs: which exist, which can't be seen, and the errors in them. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from ...module_utils.base.problem import coded, mistake
from ...module_utils.base.resource import Object
from ...module_utils.base.units import format_size, parse_size
from ...module_utils.cluster.health.vms import lost_remedy
from ...module_utils.engines.pools.pool import Copies
from ..cluster.inventory import Inventory, Machine, default_pool, homes, is_blind, or_none, pools
from ..common.schema import Problems, nearest, some
from . import guest, past
from .origin import BACKUP, origin
from .positions import disk_names

SHRINKS = "shrinks"


def written_disks(vm: Machine) -> list[Object]:
    """The disks of a VM as the inventory describes them; vm_image alone is one, too."""
    found: list[Object] = vm.get("vm_disks") or ([{}] if vm.get("vm_image") else [])
    return found


def vm_disks(vm: Machine, inventory: Inventory) -> list[Object]:
    """The disks of a VM with their names, images and pools; other options are passed on unchanged."""
    if vm.disks is None:
        written = written_disks(vm)
        vm.disks = [
            disk
            | {
                "name": name,
                "image": disk.get("image") or (vm.get("vm_image") if number == 0 else None),
                "pool": disk.get("pool") or default_pool(inventory),
            }
            for number, (disk, name) in enumerate(zip(written, disk_names(written), strict=True))
        ]
    return vm.disks


def known_images(inventory: Inventory) -> dict[str, int]:
    """The sizes of the existing volumes, without those of pools that no node could list."""
    return inventory.volumes


def disk_exists(vm: Machine, disk: Object, inventory: Inventory) -> bool:
    """Whether a disk is known to exist, in its pool or in another one, from which it will be moved.

    If that can't be known, or a disk of its VM is lost, nothing may be made in its place.
    """
    return bool(disk_pools(vm, disk, inventory)) or bool(why_left_alone(vm.name, inventory))


def silent_pools(inventory: Inventory) -> dict[str, list[str]]:
    """The declared pools outside Ceph that may have volumes of which no node tells, with the nodes that have tried."""
    found = {}
    for pool, can in inventory.storage_pools.items():
        reports = {name: node.pool_reports[pool] for name, node in inventory.nodes.items() if pool in node.pool_reports}
        silent = [name for name, report in reports.items() if report["volumes"] is None]
        if silent and (can.local or len(silent) == len(reports)):
            found[pool] = silent
    return found


def _unready(inventory: Inventory, pool: str) -> list[str]:
    """The nodes that have yet to set up a pool which others have. A reinstalled one may still have its volumes."""
    nodes = [node for node in inventory.nodes.values() if pool in node.pools]
    unready = [node.name for node in nodes if pool not in node.pool_reports]
    return unready if len(unready) < len(nodes) else []


def _unheard(inventory: Inventory, pool: str, nodes: Iterable[str]) -> list[str]:
    """Those of these nodes that don't tell their volumes in a pool."""
    reports = {name: inventory.nodes[name].pool_reports if name in inventory.nodes else {} for name in nodes}
    return [name for name, own in reports.items() if own.get(pool, {}).get("volumes") is None]


def _paired(inventory: Inventory) -> dict[str, tuple[str, Copies]]:
    """The pool and the pair of each VM that has volumes there, or may have. Another one can still get any pair."""
    having = {path.rpartition(".")[0] for path in inventory.volume_nodes}
    found = {}
    for pool in (pool for pool, can in inventory.storage_pools.items() if can.paired):
        told = (node.pool_reports.get(pool, {}).get("pairs") for node in inventory.nodes.values())
        for vm, one in next(filter(None, told), {}).items():
            copies = Copies(tuple(one["pair"]), one["owner"], tuple(one["current"]))
            if f"{pool}/{vm}" in having or len(_unheard(inventory, pool, copies.current)) == len(copies.current):
                found[vm] = (pool, copies)
    return found


def settled_pairs(inventory: Inventory) -> dict[str, Copies]:
    """The pair of each VM that has volumes in a mirrored pool."""
    return {vm: copies for vm, (_pool, copies) in inventory.once(_paired).items()}


def _unheard_pair(inventory: Inventory, vm: str) -> str:
    """Why the disks of a VM with a pair are not all known; empty if they are."""
    if vm not in (paired := inventory.once(_paired)):
        return ""
    pool, copies = paired[vm]
    away = _unheard(inventory, pool, copies.pair)
    return f"the pool {pool} doesn't answer on {some(away)}, where it has a copy" if away else ""


def why_left_alone(vm: str, inventory: Inventory) -> str:
    """Why a run must leave a VM alone; empty if it need not."""
    if reason := inventory.arriving.get(vm) or inventory.once(_with_unseen_disks).get(vm):
        return reason
    if job := inventory.once(past.half_changed).get(vm):
        return f"its {job} has not ended; see the status, and run this again"
    lost = lost_volumes(vm, inventory)
    return f"it has lost {', '.join(lost)}; {lost_remedy(vm, lost)}" if lost else ""


def out_of_reach(inventory: Inventory) -> list[str]:
    """The VMs that a run must leave alone."""
    return sorted({*inventory.arriving, *(vm for vm in inventory.vms if why_left_alone(vm, inventory))})


def _missing(inventory: Inventory) -> dict[str, list[str]]:
    """The disks, UEFI variables and TPMs that VMs have had and still need, and that no pool lists."""
    found = {}
    for vm in inventory.ordinary_vms() if inventory.answered() and not is_blind(inventory) else ():
        disks = disk_names(written_disks(vm))
        there = inventory.once(past.stored).get(vm.name, ())
        gone = {name for name in past.had(vm.name, disks, inventory) if name not in there}
        # The name of an old disk may have a dot.
        gone = {name for name in gone if not disk_pools(vm, {"name": name}, inventory)}
        missing = [name for name in (*disks, *guest.state_names(vm)) if name in gone]
        if missing and vm.name not in inventory.once(past.half_changed):
            found[vm.name] = missing
    return found


def lost_volumes(vm: str, inventory: Inventory) -> list[str]:
    """The volumes that a VM has lost, and that this run neither restores nor was asked to replace."""
    missing = inventory.once(_missing).get(vm)
    # The disks of a VM that belongs to the second cluster may not have arrived yet.
    if not missing or vm in inventory.away or vm in inventory.once(_with_unseen_disks):
        return []
    machine = inventory.vms[vm]
    if _is_restored(machine, inventory) and vm_disks(machine, inventory)[0]["name"] in missing:
        return []
    return [name for name in missing if not _is_given_up(vm, name, inventory)]


def _is_restored(vm: Machine, inventory: Inventory) -> bool:
    """Whether a VM without disks is to come from a backup. Another VM's only says how it once began."""
    source = or_none(origin, vm) if _awaits_copy(vm, inventory) else None
    if source is None or source.kind != BACKUP:
        return False
    if inventory.restoring:
        return source.vm == vm.name or source.point is not None
    # What is left is newer than the backup, and only replaced on request.
    needed = {*(disk["name"] for disk in vm_disks(vm, inventory)), *guest.state_names(vm)}
    return source.vm == vm.name and needed.isdisjoint(inventory.once(past.stored).get(vm.name, ()))


def _is_given_up(vm: str, name: str, inventory: Inventory) -> bool:
    """Whether somebody has asked for an empty volume in the place of a lost one."""
    return f"{vm}.{name}" in inventory.empty_disks or (inventory.new_manager and vm in inventory.managers)


def given_up(vm: str, inventory: Inventory) -> list[str]:
    """The lost volumes of a VM that this run creates again."""
    return [name for name in inventory.once(_missing).get(vm, ()) if _is_given_up(vm, name, inventory)]


def check_missing(inventory: Inventory, problems: Problems) -> None:
    """Name the VMs that are left alone. Refuse consent for anything but what is lost now, so that none is kept."""
    for vm in inventory.ordinary_vms():
        if reason := why_left_alone(vm.name, inventory):
            problems.warn(vm.name, f"left alone, because {reason}.")
    unseen = inventory.once(_with_unseen_disks)
    lost = {f"{vm}.{name}" for vm, own in inventory.once(_missing).items() if vm not in unseen for name in own}
    for image in sorted(inventory.empty_disks - lost) if inventory.answered() else ():
        now = f"Lost now: {some(sorted(lost))}" if lost else "No disk is known to be lost now"
        problems.add("", mistake("empty_disks", f"empty_disks: {image} is not a lost disk; leave it out. {now}."))


def _with_unseen_disks(inventory: Inventory) -> dict[str, str]:
    """The VMs with a disk that looks new, but may be in a silent pool or on another node, each with that reason."""
    if inventory.answered() and is_blind(inventory) and _has_vms(inventory):
        reason = f"{inventory.store.name} did not tell which disks exist; run this again"
        return dict.fromkeys((vm.name for vm in inventory.ordinary_vms()), reason)
    return _in_silent_places(inventory)


def _has_vms(inventory: Inventory) -> bool:
    """Whether the cluster may have VMs with disks in a pool. If not, it is still being built."""
    counted = any(node.ha.get("running") for node in inventory.nodes.values())
    return counted or any(inventory.once(past.attached).values())


def _in_silent_places(inventory: Inventory) -> dict[str, str]:
    """Those of these VMs for which a pool outside Ceph is the reason."""
    silent = {
        pool: f"the pool {pool} doesn't answer on {some(nodes)}" for pool, nodes in silent_pools(inventory).items()
    }
    own = {pool for pool, can in inventory.storage_pools.items() if not can.shared}
    local = {pool for pool in own if inventory.can(pool).local}
    if not (silent or own) or not inventory.answered():
        return {}
    missing = sorted({*inventory.absent, *inventory.leaving})
    doubts = dict.fromkeys(sorted(local) if missing else (), f"its disks may be on {some(missing)}") | silent
    defined = inventory.once(past.defined) | inventory.once(past.attached).keys()
    unready, found = {pool: nodes for pool in local if (nodes := _unready(inventory, pool))}, {}
    for vm in inventory.ordinary_vms():
        disks = vm_disks(vm, inventory)
        lacking = [disk["pool"] for disk in disks if not disk_pools(vm, disk, inventory)]
        # A new VM can name its node. The disk of an existing one may be on its way from any pool.
        named = [pool for pool in lacking if pool in (silent if vm.get("vm_node") else doubts)]
        if named or (doubts and lacking and vm.name in defined):
            found[vm.name] = doubts[named[0] if named else min(doubts)]
        elif lacking and (reason := _unheard_pair(inventory, vm.name)):
            found[vm.name] = reason
        elif vm.name in defined and (pool := next(filter(unready.get, lacking), None)):
            found[vm.name] = (
                f"its disks may be on {some(unready[pool])}, where {pool} is not set up yet; run this again"
            )
    return found


def disk_pools(vm: Machine, disk: Object, inventory: Inventory) -> set[str]:
    """The pools that have an image of a disk. There are two while it is moved."""
    there = known_images(inventory)
    return {pool for pool in inventory.image_pools if f"{pool}/{vm.name}.{disk['name']}" in there}


def _awaits_copy(vm: Machine, inventory: Inventory) -> bool:
    """Whether a VM has vm_from and lacks its first disk, which is made last. Nobody has asked for an empty one."""
    disks = vm_disks(vm, inventory)
    if not (vm.get("vm_from") and disks) or f"{vm.name}.{disks[0]['name']}" in inventory.empty_disks:
        return False
    return not disk_pools(vm, disks[0], inventory)


def is_copied(vm: Machine, inventory: Inventory) -> bool:
    """Whether the disks of a VM will come from another VM or a backup."""
    return _awaits_copy(vm, inventory) and not why_left_alone(vm.name, inventory)


def needed_images(vm: Machine, inventory: Inventory) -> list[str]:
    """The images of vm_images that a VM may still need: for a CD drive, or a disk that doesn't exist yet."""
    lacking = [disk for disk in vm_disks(vm, inventory) if disk["image"] and not disk_exists(vm, disk, inventory)]
    return [*(vm.get("vm_cdroms") or []), *(disk["image"] for disk in lacking if not is_copied(vm, inventory))]


def wanted_images(inventory: Inventory) -> list[str]:
    """The images in vm_images from which disks still have to be created, those in CD drives, and those to preload."""
    names = [
        disk["image"]
        for vm in inventory.ordinary_vms()
        if not is_copied(vm, inventory)
        for disk in vm_disks(vm, inventory)
        if disk["image"] in inventory.images and not disk_exists(vm, disk, inventory) and vm.name not in inventory.away
    ]
    names += [name for vm in inventory.ordinary_vms() for name in vm.get("vm_cdroms") if name in inventory.images]
    names += [name for name, image in inventory.images.items() if image.get("preload")]
    return list(dict.fromkeys(names))


def check_disks(vm: Machine, inventory: Inventory) -> Iterator[str]:
    """Check a VM's disks against the images and the existing disks."""
    there = known_images(inventory)
    for number, disk in enumerate(vm_disks(vm, inventory)):
        where = f"vm_disks[{number}]" if vm.get("vm_disks") else "vm_image"
        size = parse_size(disk["size"]) if disk.get("size") else None
        now = there.get(f"{disk['pool']}/{vm.name}.{disk['name']}")
        if size is not None and now is not None and size < now:
            text = f"{where}.size: the disk has {format_size(now)} and can't be shrunk to {disk['size']} without losing"
            yield coded(SHRINKS, mistake(where, f"{text} data; set at least {format_size(now)}."))
        image = inventory.images.get(disk["image"]) if disk["image"] else None
        if is_copied(vm, inventory):
            continue
        if disk["image"] and image is None and now is None and inventory.answered():
            remedy = nearest(disk["image"], inventory.images, "add it.")
            what = "vm_image" if disk["image"] == vm.get("vm_image") else f"{where}.image"
            yield mistake(what, f"{what}: {disk['image']} is not in vm_images; {remedy}")
        least = (image or {}).get("size")
        if size is not None and least and now is None and size < least:
            yield mistake(
                where,
                f"{where}.size: {disk['size']} is smaller than the image {disk['image']} ({format_size(least)}); set "
                f"at least {format_size(least)}.",
            )


def dropped_pools(inventory: Inventory) -> list[str]:
    """The pools that VMs need although the inventory lacks them. Guests only have access to declared ones."""
    declared = {*(inventory.cluster("ceph_pools") or {}), *pools(inventory)}
    declared.update(image.partition("/")[0] for image in inventory.volume_nodes)  # storage/kinds.py checks those.
    images, vms = [image.split("/", 1) for image in known_images(inventory)], homes(inventory)
    # Other pools may have copies that somebody has made by hand.
    safe = {name for pool, name in images if pool in declared}
    needed = {pool for pool, name in images if name.rpartition(".")[0] in vms and name not in safe}
    needed |= inventory.image_pools & {node.ha.get("pool") for node in inventory.nodes.values()}
    return sorted((inventory.image_pools if inventory.cluster("ceph_external") else needed) - declared)


def check_pools(inventory: Inventory, problems: Problems) -> None:
    """Check that no pool with images is removed, and that VMs have a pool for their disks."""
    if not inventory.store.takes("ceph_pools"):
        return
    for name in dropped_pools(inventory):
        problems.add(
            "", mistake("ceph_pools", f"ceph_pools: {name} still has images; list it until they are moved or removed.")
        )
    for name, pool in (inventory.cluster("ceph_pools") or {}).items():
        held = [image.partition("/")[2] for image in known_images(inventory) if image.startswith(f"{name}/")]
        if pool.get("state") == "absent" and held and not pool.get("force"):
            problems.add(
                "",
                mistake(
                    "ceph_pools",
                    f"ceph_pools.{name}: the pool is not empty ({some(sorted(held))}); remove its images first, or set "
                    "force: true to destroy them.",
                ),
            )
    if not pools(inventory) and any(vm_disks(vm, inventory) for vm in inventory.ordinary_vms()) and not problems:
        problems.add(
            "", mistake("ceph_pools", "ceph_pools has no pool for the disks of VMs; add one, such as vms: {}.")
        )
