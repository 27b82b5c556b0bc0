# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The devices of a pool's volume group.

Private to the collection.
"""

from __future__ import annotations

import uuid
from dataclasses import dataclass, replace

from ....base.resource import Object, ResourceError
from ....base.units import MIB
from .group import Group
from .pool import EXTENT, each, whole_extents

# It begins the UUID of our physical volumes, so that one in no group is known as the work of an interrupted run.
OURS = "cairnX"
# Room for the group's metadata, with the notes of all volumes. LVM's default is enough for only some hundred of them.
METADATA = 128 * MIB
# Less new room is not worth a change, and may be what LVM has rounded off.
LEAST_GROWTH = 64 * MIB


@dataclass(frozen=True)
class Member:
    """A physical volume, with what it says about its group."""

    ours: bool
    group: str
    group_id: str
    tags: tuple[str, ...]
    devices: int  # of the group
    grown: bool  # the device is larger than LVM knows

    @property
    def unfinished(self) -> bool:
        """Whether a run was interrupted before it had added it to its group."""
        return self.ours and not self.group


def inspect(group: Group, path: str) -> Member | None:
    """Return the physical volume on a device; None if it has none."""
    columns = ("pv_uuid", "vg_name", "vg_uuid", "vg_tags", "pv_count", "pv_size", "pe_start", "dev_size")
    for row in replace(group, devices=(path,)).report("pvs", columns):
        unused = int(row["dev_size"]) - int(row["pe_start"]) - int(row["pv_size"])
        own = row["pv_uuid"].startswith(OURS), row["vg_name"], row["vg_uuid"], tuple(row["vg_tags"].split(","))
        return Member(*own, int(row["pv_count"]), unused >= LEAST_GROWTH)
    return None


def check_sectors(new: list[Object], sector: int, variable: str) -> None:
    """Raise ResourceError unless devices fit each other, and a group with this `sector` (0 for a new one). Pure."""
    for device in new:
        if device.get("sector") != (usual := sector or new[0].get("sector")):
            raise ResourceError(
                f"{variable}: {device['path']} has sectors of {device['sector']} bytes, but the pool's other devices "
                f"have {usual}, and LVM can't mix them; format it alike, or give it a pool of its own."
            )


def add(group: Group, devices: list[Object], exists: bool, tags: list[str], *options: str) -> None:
    """Add empty devices to a group. Unless that `exists`, create it with `tags` and `options`."""
    for device in devices:
        identity = ("--uuid", (OURS + uuid.uuid4().hex)[:32], "--norestorefile")
        room = min(METADATA, whole_extents(device["size"] // 128))
        group.run("pvcreate", *identity, "--metadatasize", f"{room}b", device["path"])
    paths = [device["path"] for device in devices]
    if not exists:
        group.run(
            "vgcreate", "--physicalextentsize", f"{EXTENT}b", *each("--addtag", tags), *options, group.name, *paths
        )
    elif paths:
        group.run("vgextend", group.name, *paths)
