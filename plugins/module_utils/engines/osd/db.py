# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fast devices for the databases (block.db) of a node's OSDs, and each OSD's share of them. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterable

from ...base.problem import mistake
from ...base.resource import Object, ResourceError
from ...base.units import format_size
from ..disk import eligibility
from ..disk.lvm import GROUP
from . import selection

VARIABLE = "ceph_osd_db_devices"
# The unit in which LVM allocates space, and the space that its metadata takes on a device.
EXTENT = 4 << 20


def allowed(device: Object, fsid: str | None) -> bool:
    """Whether `disk.eligibility` allows a device. One that has databases of the cluster already keeps them."""
    return not eligibility.passed_over(device) or any(
        ours(one, fsid) for one in (device["lvm"] or {}).get("volumes", [])
    )


def select(devices: list[Object], fsid: str | None) -> list[Object]:
    """Return the devices that may have databases. Raise ResourceError for two paths of one disk."""
    chosen = [device for device in devices if allowed(device, fsid)]
    selection.check_paths(chosen)
    return chosen


def db_verdict(device: Object, fsid: str | None, wipe: list[str]) -> str:
    """Return KEEP for a device with databases of this cluster, ENROL for an empty one, ERASE if that is allowed.

    Raise ResourceError for all others.
    """
    lvm = device["lvm"]
    if lvm and (lvm["group"] or "").startswith(GROUP) and all(ours(volume, fsid) for volume in lvm["volumes"]):
        return selection.KEEP
    # Other tools name their groups freely, and put more into them.
    if _in_use(device, fsid):
        return selection.KEEP
    own = selection.finished(device, fsid, None)
    if own:
        raise ResourceError(
            f"{device['path']} is the data disk of osd.{own[0]['id']}; remove it from {VARIABLE}, or remove that OSD "
            f"with playbooks/remove_osd.yml -e osd={own[0]['id']} -e wipe=true."
        )
    return selection.claim(device, fsid, wipe, VARIABLE)


def ours(volume: Object, fsid: str | None) -> bool:
    """Whether a volume is a database of this cluster, or was created to become one."""
    tags = volume["tags"]
    if "ceph.osd_id" in tags:
        return bool(tags.get("ceph.type") == "db" and tags.get("ceph.cluster_fsid") == fsid)
    return selection.debris(volume)


def _in_use(device: Object, fsid: str | None) -> bool:
    """Whether a device has the database of an OSD of the cluster."""
    return any(ours(one, fsid) and "ceph.osd_id" in one["tags"] for one in (device["lvm"] or {}).get("volumes", []))


def db_capacity(device: Object, osds: dict[str, Object] | None, gone: Iterable[int] = ()) -> tuple[int, int]:
    """Return the size of a device, and its free space without the OSDs in `gone`, in bytes."""
    tags = [volume["tags"] for volume in (device["lvm"] or {}).get("volumes", [])]
    if device["lvm"] and (
        (device["lvm"]["group"] or "").startswith(GROUP) or any("ceph.osd_id" in one for one in tags)
    ):
        return device["lvm"]["size"], selection.free_after(device, osds, gone)
    size = (device["size"] - EXTENT) // EXTENT * EXTENT
    return size, size


def allocate(capacities: dict[str, tuple[int, int]], slots: int, new: int, wanted: int | None) -> list[tuple[str, int]]:
    """Choose the device and size in bytes for `new` databases; `capacities` has each device's size and free space.

    `slots` is the total number of databases on the devices, which get equal shares unless a size is `wanted`. Raise
    ResourceError if there is not enough room for all.
    """
    each = -(-slots // len(capacities)) if capacities else 1
    free = {path: left for path, (_size, left) in capacities.items()}
    chosen = []
    for _index in range(new):
        path = max(free, key=lambda name: free[name])
        size = (wanted or capacities[path][0] // each) // EXTENT * EXTENT
        if size < EXTENT or free[path] < size:
            raise ResourceError(
                mistake(
                    VARIABLE,
                    f"{VARIABLE} ({', '.join(free)}): no device has more than {format_size(free[path])} free, but each "
                    f"new OSD needs {format_size(size)} for its database; add a device, or lower ceph_osd_db_size.",
                )
            )
        free[path] -= size
        chosen.append((path, size))
    return chosen
