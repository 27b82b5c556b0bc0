# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create the logical volumes for new OSDs, on data devices and on those for databases.

Private to the collection.
"""

from __future__ import annotations

import uuid
from collections.abc import Collection, Iterable

from ...base.resource import Object
from ...base.units import parse_size
from ..disk import block_device
from ..disk import lvm as disk_lvm
from . import create as osd_create
from . import db, selection


def missing_osds(device: Object, wanted: Object, fsid: str | None, osds: dict[str, Object] | None) -> int:
    """Return how many OSDs a device still lacks."""
    kept = selection.finished(device, fsid, osds)
    return max(0, (wanted.get("per_device") or max(1, len(kept))) - len(kept))


def count_osds(found: Iterable[Object], fsid: str | None, gone: Collection[int]) -> int:
    """Count the OSDs on some devices except those in `gone`. All need a share, also those without a database yet."""
    osds = [osd for device in found for osd in selection.finished(device, fsid, None)]
    return len({osd["osd_uuid"] for osd in osds if osd["id"] not in gone})


def databases(
    items: list[Object],
    found: dict[str, Object],
    fsid: str | None,
    osds: dict[str, Object] | None,
    ids: Collection[int] = (),
) -> dict[str, list[tuple[str, int]]]:
    """Return device and size of each new OSD's database, by data device. The OSDs in `ids` are recreated.

    The task that replaces a disk names only that disk, so the databases of the other OSDs count, too. Raise
    ResourceError if there is not enough room for all, or a device can't be used.
    """
    chosen: dict[str, list[tuple[str, int]]] = {}
    for paths in {tuple(item.get("db_devices") or ()) for item in items}:
        group = [item for item in items if tuple(item.get("db_devices") or ()) == paths]
        if not paths:
            continue
        for path in paths:
            db.db_verdict(found[path], fsid, group[0].get("wipe") or [])
        new = {item["device"]: missing_osds(found[item["device"]], item, fsid, osds) for item in group}
        others = (block_device.describe(path) for path in block_device.disks_and_partitions()) if ids else ()
        slots = max(sum(item.get("per_device") or 1 for item in group), count_osds(others, fsid, ids) + len(ids))
        size = parse_size(group[0]["db_size"], "ceph_osd_db_size") if group[0].get("db_size") else None
        capacities = {path: db.db_capacity(found[path], osds, ids) for path in paths}
        places = db.allocate(capacities, slots, sum(new.values()), size)
        for device, count in new.items():
            chosen[device], places = places[:count], places[count:]
    return chosen


def clean(device: Object, osds: dict[str, Object] | None) -> None:
    """Remove an interrupted run's leftovers from a device, and the volume group if nothing else is in it."""
    left = selection.leftovers(device, osds)
    for volume in left:
        disk_lvm.remove_volume(volume)
    if device["lvm"]["group"] and len(left) == len(device["lvm"]["volumes"]):
        disk_lvm.remove_group(device["lvm"]["group"], f"/dev/{device['kernel']}")


def group_of(device: Object) -> Object:
    """Return what LVM has on a device, creating a volume group if there is none."""
    if not device["lvm"]:
        disk_lvm.create_group(f"/dev/{device['kernel']}")
        device = block_device.describe(device["path"])
    lvm: Object = device["lvm"]
    return lvm


def open_database(device: Object, wipe: list[str], fsid: str | None) -> Object:
    """Prepare a device for databases."""
    if db.db_verdict(device, fsid, wipe) == selection.ERASE:
        osd_create.empty(device)
        device = block_device.describe(device["path"])
    return group_of(device)


def make_volumes(
    device: Object, wanted: Object, places: list[tuple[Object, str, int]], ids: list[int]
) -> list[osd_create.Slot]:
    """Create the volumes for the OSDs that a device lacks; `places` has group, path and size of each database."""
    lvm = group_of(device)
    parts = wanted.get("per_device") or 1
    count = parts - len([volume for volume in lvm["volumes"] if volume["name"].startswith(disk_lvm.BLOCK)])
    slots = []
    for index in range(count):
        osd, db = str(uuid.uuid4()), None
        extents = selection.share({"lvm": lvm}, parts) // lvm["extent"]
        data = disk_lvm.create_volume(lvm["group"], f"{disk_lvm.BLOCK}{osd}", extents, f"/dev/{device['kernel']}")
        if places:
            group, path, size = places[index]
            db = disk_lvm.create_volume(group["group"], f"{disk_lvm.DB}{osd}", size // group["extent"], path)
        slots.append(osd_create.Slot(osd, data, db, ids[index] if index < len(ids) else None))
    return slots
