# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How a disk is attached to its node: whether it is removable or remote, and which other paths it has.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Container
from pathlib import Path

from ...base.resource import Object
from . import block_device, lsblk
from .eligibility import identifier, same_disk
from .lsblk import sysfs_attribute

BLOCK = Path("/sys/class/block")
# Each with what shows it: the transport, or a part of the device's path in sysfs or of a link in /dev/disk/by-path.
# The virtual media of a BMC are USB devices.
WAYS = {
    "is removable": ({"usb", "mmc", "sbp"}, r"/usb\d|-usb-|/mmc"),
    "is in a storage network": (
        {"iscsi", "fc", "fcoe", "tcp", "rdma", "loop"},
        r"-iscsi-|-fc-|/session\d+/|/rport-\d|/nvme-fabrics/|/block/(rbd|nbd|drbd|rnbd|etherd|scini)",
    ),
    "is a volume of ZFS": (set[str](), r"/block/zd\d"),
}


def disk_of(kernel: str) -> Path:
    """The folder in sysfs of a disk, or of a partition's disk."""
    entry = (BLOCK / kernel).resolve()
    return entry.parent if (entry / "partition").exists() else entry


def is_multipath(kernel: str) -> bool:
    """Whether multipathd has made a device of the paths of one disk."""
    return sysfs_attribute(BLOCK / kernel, "dm/uuid").startswith("mpath-")


def neighbours(entry: Path, kind: str) -> list[str]:
    """The devices that a device is made of (`slaves`), or that are made of it (`holders`)."""
    return sorted(one.name for one in entry.glob(f"{kind}/*"))


def in_a_bay(entry: Path, disk: Object) -> bool:
    """Whether a disk is built in, even if the kernel calls it removable. RDX drives have cartridges.

    The kernel does so for SATA ports that are set to hot plug, and for all volumes of Adaptec's controllers.
    """
    drivers = {(one / "driver").resolve().name for one in entry.parents}
    fixed = disk.get("transport") in {"sata", "sas", "nvme"} or "aacraid" in drivers
    return fixed and "RDX" not in disk.get("model", "")


def is_raid_volume(kernel: str) -> bool:
    """Whether a RAID controller has made a disk of others, and doesn't just pass one through.

    HPE's drivers name its level. Broadcom's and Adaptec's put such volumes on channels of their own.
    """
    device = (BLOCK / kernel / "device").resolve()
    drivers = {(one / "driver").resolve().name for one in device.parents}
    address = re.fullmatch(r"\d+:(\d+):\d+:\d+", device.name)
    if address and "megaraid_sas" in drivers:
        return int(address[1]) >= 2
    if address and "aacraid" in drivers:
        return int(address[1]) == 0
    return sysfs_attribute(device, "raid_level").startswith("RAID")


def way_doubt(kernel: str, disks: dict[str, Object]) -> str | None:
    """Whether a device, or one that it is made of, is removable or remote."""
    entry = disk_of(kernel)
    disk = disks.get(entry.name, {})
    # With NVMe's own multipathing, a namespace belongs to a subsystem, whose controllers have the transports.
    controllers = (entry / "device", *entry.glob("device/nvme*"))
    transports = {disk.get("transport"), *(sysfs_attribute(one, "transport") for one in controllers)}
    way = " ".join([str(entry), *(link for link in disk.get("links", []) if "/by-path/" in link)])
    if sysfs_attribute(entry, "removable") == "1" and not in_a_bay(entry, disk):
        return "is removable"
    found = [text for text, (kinds, pattern) in WAYS.items() if kinds & transports or re.search(pattern, way)]
    found += [text for below in neighbours(entry, "slaves") if (text := way_doubt(below, disks))]
    return next(iter(found), None)


def doubt(kernel: str, disks: dict[str, Object]) -> str | None:
    """Why a device is used only if somebody names it. `disks` is the result of `by_kernel`."""
    entry = BLOCK / kernel
    if found := way_doubt(kernel, disks):
        return found
    if sysfs_attribute(entry, "ro") == "1":
        return "is read-only"
    for holder in filter(is_multipath, neighbours(entry, "holders")):
        return f"is a path of /dev/mapper/{sysfs_attribute(BLOCK / holder, 'dm/name')}"
    return "has no medium" if sysfs_attribute(entry, "size") == "0" else None


def by_kernel() -> dict[str, Object]:
    """The node's disks by the kernel's names."""
    return {Path(disk["path"]).name: disk for disk in lsblk.read()}


def traits(kernel: str, disks: dict[str, Object]) -> Object:
    """What `eligibility` needs to know about a device, and where it is mounted by way of its other paths."""
    entry = disk_of(kernel)
    paths = neighbours(entry, "slaves") if is_multipath(kernel) else [entry.name]
    disk = next((disks[path] for path in paths if path in disks), {})
    others = [name for name, other in disks.items() if name != entry.name and disk and same_disk(disk, other)]
    whole = entry.name == kernel
    return {
        "doubt": doubt(kernel, disks),
        "read_only": sysfs_attribute(BLOCK / kernel, "ro") == "1",
        "wwn": disk.get("wwn", ""),
        "serial": disk.get("serial", ""),
        "other_paths": others if whole else [name + kernel.removeprefix(entry.name) for name in others],
        # Without a WWN, it may be another disk after all.
        "mounts": [mount for name in others for mount in disks[name]["mounts"] if whole and identifier(disk, "wwn")],
    }


def candidates(patterns: list[str], variable: str, without: Container[str] = ()) -> list[Object]:
    """Describe the devices that match the patterns of a variable, except those with the kernel's names in `without`."""
    matched = block_device.matching_devices(patterns, variable)
    disks = by_kernel() if matched else {}
    named = {block_device.kernel_name(one) for one in patterns if not block_device.MAGIC.search(one)}
    found = []
    for kernel, path in matched.items():
        if kernel not in without:
            device, more = block_device.describe(path), traits(kernel, disks)
            mounts = list(dict.fromkeys(device["mounts"] + more["mounts"]))
            found.append(device | more | {"named": kernel in named, "mounts": mounts})
    return found
