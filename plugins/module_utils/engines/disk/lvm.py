# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Inspect, create and remove logical volumes.

Private to the collection.
"""

from __future__ import annotations

import os
import uuid
from collections.abc import Callable
from pathlib import Path

from ...base.command import run
from ...base.resource import Object, ResourceError
from . import bluestore
from .lsblk import sysfs_attribute

BLOCKS = Path("/sys/class/block")
# The same prefixes as ceph-volume uses; the uuid of an OSD is in the names of its volumes.
GROUP, BLOCK, DB = "ceph-", "osd-block-", "osd-db-"
HEAD = 16 << 20


def active_devices() -> dict[str, str]:
    """Return the active device-mapper devices: uuid -> kernel name."""
    return {sysfs_attribute(entry, "dm/uuid"): entry.name for entry in BLOCKS.glob("dm-*")}


def opened(kernel: str) -> list[str]:
    """Return the encrypted devices that are open on a volume, by kernel name."""
    holders = sorted(entry.name for entry in (BLOCKS / kernel / "holders").glob("*"))
    return [name for name in holders if sysfs_attribute(BLOCKS / name, "dm/uuid").startswith("CRYPT-")]


def looked_into(volume: Object, kernels: dict[str, str], busy: Callable[[str], bool]) -> Object:
    """Return a volume with its kernel name (None if inactive), whether it is in use, and the label on it."""
    kernel = kernels.get(volume["dm_uuid"])
    top = next(iter(opened(kernel)), kernel) if kernel else None
    label = bluestore.read(f"/dev/{top}") if top else None
    return volume | {"kernel": kernel, "busy": bool(kernel) and busy(f"/dev/{kernel}"), "label": label}


def create_group(path: str) -> str:
    """Create a volume group on an empty device, and return its name."""
    name = f"{GROUP}{uuid.uuid4()}"
    run("vgcreate", "--yes", name, path)
    return name


def create_volume(group: str, name: str, extents: int, path: str) -> str:
    """Create a volume on a device of a group; return it as group/name, as ceph-volume expects it."""
    command = ["lvcreate", "--yes", "--wipesignatures", "y", "--extents", str(extents), "--name", name, group, path]
    run(*command)
    return f"{group}/{name}"


def close(kernel: str) -> None:
    """Close the encrypted devices that are open on a volume."""
    for name in opened(kernel):
        run("cryptsetup", "close", sysfs_attribute(BLOCKS / name, "dm/name"))


def reopen(volume: Object) -> str | None:
    """Activate a volume without the encryption on top of it; return its kernel name."""
    run("lvchange", "--yes", "--activate", "y", f"{volume['group']}/{volume['name']}")
    kernel = active_devices().get(volume["dm_uuid"])
    if kernel:
        close(kernel)
    return kernel


def remove_volume(volume: Object) -> None:
    """Erase and remove a volume, which must no longer be in use."""
    if kernel := reopen(volume):
        try:
            # O_EXCL: refused while something uses it.
            handle = os.open(f"/dev/{kernel}", os.O_WRONLY | os.O_EXCL)
            with open(handle, "wb", buffering=0) as file:
                file.write(bytes(min(HEAD, volume["size"])))
                os.fsync(handle)
        except OSError as error:
            raise ResourceError(
                f"The volume {volume['group']}/{volume['name']} can't be erased: {error}; stop what uses it, or pull "
                "its disk if that is dead."
            ) from error
    run("lvremove", "--yes", f"{volume['group']}/{volume['name']}")


def remove_group(group: str, path: str) -> None:
    """Remove a group without volumes, and LVM from its device."""
    # Without --yes, which would also remove volumes on other devices of the group.
    run("vgremove", group)
    run("pvremove", "--yes", path)


def deactivate(volume: Object) -> None:
    """Deactivate a volume, so that its disk can be pulled."""
    kernel = active_devices().get(volume["dm_uuid"])
    if kernel:
        close(kernel)
        run("lvchange", "--yes", "--activate", "n", f"{volume['group']}/{volume['name']}")


def stale_volumes(osd_uuid: str) -> list[str]:
    """Return the names of an OSD's volumes that are active although their disk is gone, with open devices first."""
    part = f"{BLOCK}{osd_uuid}".replace("-", "--")
    found = []
    for kernel in active_devices().values():
        name = sysfs_attribute(BLOCKS / kernel, "dm/name")
        if name.endswith(part):
            found += [*(sysfs_attribute(BLOCKS / top, "dm/name") for top in opened(kernel)), name]
    return found


def drop_device(name: str) -> None:
    """Remove a device-mapper device that has lost its disk."""
    try:
        run("dmsetup", "remove", "--retry", name)
    except ResourceError:
        # Still open: from now on every access fails, and the device disappears with its last user.
        run("dmsetup", "remove", "--force", "--deferred", name)
