# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node's block devices: which ones a pattern matches, and what is on them.

Private to the collection.
"""

from __future__ import annotations

import errno
import fcntl
import glob
import json
import os
import re
import stat
from fnmatch import fnmatch
from pathlib import Path

from ...base.command import run
from ...base.resource import NotInstalled, Object, ResourceError
from ...base.units import parse_size
from . import bluestore, lvm_metadata
from . import content as disk_content
from . import lvm as disk_lvm
from .lsblk import disk_type, sysfs_attribute

MAGIC = re.compile(r"[*?[]")
VIRTUAL = re.compile(r"(loop|ram|zram|sr|fd|dm-|md|nbd|rbd)\d*")
BLKRRPART = 0x125F
# Where BlueStore keeps copies of its label on large devices (since Ceph 19).
LABELS = (0, 1 << 30, 10 << 30, 100 << 30, 1000 << 30)
ERASE = 10 << 20


def kernel_name(path: str) -> str | None:
    """Return the kernel's name of the block device at `path`, following links; None if there is none."""
    try:
        status = os.stat(path)
    except OSError:
        return None
    if not stat.S_ISBLK(status.st_mode):
        return None
    number = f"{os.major(status.st_rdev)}:{os.minor(status.st_rdev)}"
    return os.path.basename(os.path.realpath(f"/sys/dev/block/{number}"))


def matching_devices(patterns: list[str], variable: str = "ceph_osd_devices") -> dict[str, str]:
    """Return the devices that match the patterns: kernel name -> the first path that matched.

    A pattern that begins with `!` excludes what it matches. Wildcards match only whole disks and, directly in /dev, no
    virtual devices; partitions and virtual devices must be named in full. Raise ResourceError for a full name that is
    not a block device; `variable` is the variable that contains it.
    """
    found: dict[str, str] = {}
    for pattern in (one for one in patterns if not one.startswith("!")):
        exact = not MAGIC.search(pattern)
        for path in [pattern] if exact else sorted(glob.glob(pattern)):
            kernel = kernel_name(path)
            if kernel is None and exact:
                raise ResourceError(f"{path} is not a block device on this node: correct {variable}.")
            if kernel and (exact or whole(kernel, os.path.dirname(pattern))):
                found.setdefault(kernel, path)
    without = [pattern[1:] for pattern in patterns if pattern.startswith("!")]
    return {
        kernel: path
        for kernel, path in found.items()
        if not any(fnmatch(one, pattern) for one in (path, *aliases(kernel)) for pattern in without)
    }


def disks_and_partitions() -> list[str]:
    """Return all disks and partitions that can hold an OSD, by the kernel's names."""
    found = sorted(entry.name for entry in Path("/sys/class/block").glob("*"))
    other = re.compile(r"(ram|zram|sr|fd|dm-|nbd|rbd)\d+.*")
    return [f"/dev/{name}" for name in found if not other.fullmatch(name) and os.path.exists(f"/dev/{name}")]


def whole(kernel: str, directory: str) -> bool:
    """Whether wildcards in a directory match a device: only whole disks, and in /dev no virtual ones."""
    if os.path.exists(f"/sys/class/block/{kernel}/partition"):
        return False
    return directory != "/dev" or VIRTUAL.fullmatch(kernel) is None


def aliases(kernel: str) -> list[str]:
    """Return all names of a device, starting with those that stay the same when disks are added."""
    links = [path for path in sorted(glob.glob("/dev/disk/by-*/*")) if kernel_name(path) == kernel]
    order = ("/dev/disk/by-id/", "/dev/disk/by-path/")
    links.sort(key=lambda path: next((n for n, start in enumerate(order) if path.startswith(start)), len(order)))
    return [*links, f"/dev/{kernel}"]


def mounts(numbers: set[str]) -> list[str]:
    """Return where the devices with these numbers (major:minor) are mounted."""
    text = Path("/proc/self/mountinfo").read_text(encoding="utf-8")
    return [fields[4] for fields in map(str.split, text.splitlines()) if fields[2] in numbers]


def is_held(path: str) -> bool:
    """Whether the kernel holds the device: mounted in any namespace, swap, RAID or device-mapper."""
    try:
        os.close(os.open(path, os.O_RDONLY | os.O_EXCL))
    except OSError as error:
        return error.errno == errno.EBUSY
    return False


def signatures(path: str) -> list[str]:
    """Return the partition tables, file systems and other contents that libblkid finds, `unreadable` for a bad disk."""
    try:
        found = json.loads(run("wipefs", "--no-act", "--json", path) or "{}")
    except NotInstalled:
        raise
    except ResourceError:
        return ["unreadable"]
    return sorted({entry["type"] for entry in found.get("signatures", [])})


def sector_size(path: str) -> int:
    """Return the bytes of the smallest write that a device takes; 0 if there is no such device."""
    entry = Path(f"/sys/class/block/{kernel_name(path)}")
    disk = entry.resolve().parent if (entry / "partition").exists() else entry
    return int(sysfs_attribute(disk, "queue/logical_block_size") or 0)


def describe(path: str) -> Object:
    """Describe a device and its content; `content` is a digest of that, see `disk.content`.

    `label` is that of an OSD directly on the device. `lvm` is the result of `lvm_metadata.parse`, None without LVM;
    its volumes have their labels.
    """
    kernel = kernel_name(path)
    entry = Path(f"/sys/class/block/{kernel}")
    partitions = sorted(child.name for child in entry.glob(f"{kernel}*") if (child / "partition").exists())
    holders = sorted(child.name for child in entry.glob("holders/*"))
    numbers = {sysfs_attribute(one, "dev") for one in (entry, *(entry / part for part in partitions))}
    label = bluestore.read(path)
    lvm = lvm_on(path)
    disk = entry.resolve().parent if (entry / "partition").exists() else entry
    starts = [volume["start"] for volume in (lvm or {}).get("volumes", [])]
    used = bool(label or lvm or partitions or holders)
    return {
        "path": path,
        "kernel": kernel,
        "aliases": aliases(str(kernel)),
        "size": int(sysfs_attribute(entry, "size") or 0) * 512,
        "sector": sector_size(path),
        "type": disk_type(str(kernel), sysfs_attribute(disk, "queue/rotational") == "1"),
        "partitions": partitions,
        "holders": holders,
        "mounts": mounts(numbers - {""}),
        "busy": is_held(path),
        "label": label,
        "lvm": lvm,
        "signatures": [] if used else signatures(path),
        "content": disk_content.content_digest(Path(path), starts + disk_content.partitions(entry)),
    }


def lvm_on(path: str) -> Object | None:
    """Return what LVM has on a device, and what is on its volumes; None without LVM."""
    lvm = lvm_metadata.read(path)
    if lvm is None:
        return None
    kernels = disk_lvm.active_devices()
    return lvm | {"volumes": [disk_lvm.looked_into(volume, kernels, is_held) for volume in lvm["volumes"]]}


def matches_filter(device: Object, wanted: Object) -> bool:
    """Whether a device matches a filter: type, size_min, size_max."""
    low, high = wanted.get("size_min"), wanted.get("size_max")
    return not (
        (wanted.get("type") and device["type"] != wanted["type"])
        or (low and device["size"] < parse_size(low, "size_min"))
        or (high and device["size"] > parse_size(high, "size_max"))
    )


def erase(device: Object) -> None:
    """Erase a device: signatures on it and its partitions, OSD labels, partition table."""
    kernel, path = device["kernel"], device["path"]
    run("wipefs", "--all", "--force", *[f"/dev/{part}" for part in device["partitions"]], path)
    with open(path, "r+b", buffering=0) as file:
        for offset in LABELS:
            if offset < device["size"]:
                file.seek(offset)
                file.write(bytes(min(ERASE, device["size"] - offset)))
        os.fsync(file.fileno())
        if device["partitions"]:
            try:
                fcntl.ioctl(file, BLKRRPART)
            except OSError as error:
                raise ResourceError(
                    f"{path} is erased, but the kernel still uses its old partitions ({kernel}): reboot the node."
                ) from error
