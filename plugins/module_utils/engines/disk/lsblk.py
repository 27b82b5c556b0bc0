# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The disks of a node, as `lsblk --json` and sysfs report them.

Private to the collection.
"""

from __future__ import annotations

import json
import os
from collections.abc import Iterator
from pathlib import Path

from ...base.command import output
from ...base.resource import Object

COLUMNS = "NAME,PATH,TYPE,SIZE,ROTA,RO,FSTYPE,PTTYPE,MOUNTPOINTS,MODEL,SERIAL,WWN,TRAN"
DISKS = {"disk", "loop"}


def disk_type(kernel: str, rotational: bool) -> str:
    """Return the type of a disk: nvme, ssd or hdd."""
    if kernel.startswith("nvme"):
        return "nvme"
    return "hdd" if rotational else "ssd"


def sysfs_attribute(entry: Path, name: str) -> str:
    """Return an attribute of a device in sysfs; empty if it has none."""
    try:
        return (entry / name).read_text(encoding="utf-8").strip()
    except OSError:
        return ""


def descendants(device: Object) -> Iterator[Object]:
    """Yield partitions, logical volumes and all other devices on a device, depth first."""
    for child in device.get("children", []):
        yield child
        yield from descendants(child)


def disk(device: Object, by_device: dict[str, list[str]]) -> Object:
    """Describe one disk, and what is on it."""
    below = list(descendants(device))
    return {
        "path": device["path"],
        "links": sorted(by_device.get(device["path"], [])),
        "type": disk_type(device["name"], device["rota"]),
        "size": int(device["size"]),
        "read_only": bool(device["ro"]),
        "model": (device.get("model") or "").strip(),
        "serial": device.get("serial") or "",
        "wwn": device.get("wwn") or "",
        "transport": device.get("tran") or "",
        "signature": device.get("fstype") or device.get("pttype"),
        "partitions": [child["path"] for child in below if child["type"] == "part"],
        "holders": [child["path"] for child in below if child["type"] != "part"],
        "mounts": [mount for entry in (device, *below) for mount in entry.get("mountpoints", []) if mount],
    }


def parse(text: str, by_device: dict[str, list[str]], nodes: set[str]) -> list[Object]:
    """Return the disks among `nodes`, the devices in /dev; in a container, lsblk also lists those of the host."""
    devices = json.loads(text or '{"blockdevices": []}')["blockdevices"]
    return [
        disk(device, by_device)
        for device in devices
        if device["type"] in DISKS and int(device["size"]) and device["path"] in nodes
    ]


def links_by_device(directory: Path = Path("/dev/disk")) -> dict[str, list[str]]:
    """Return the links below /dev/disk by the device that they point to."""
    found: dict[str, list[str]] = {}
    for link in directory.glob("by-*/*"):
        found.setdefault(os.path.realpath(link), []).append(str(link))
    return found


def present() -> set[str]:
    """Return the block devices in /dev."""
    return {str(path) for path in Path("/dev").iterdir() if path.is_block_device()}


def read() -> list[Object]:
    """Run lsblk."""
    return parse(output("lsblk", "--json", "--bytes", "--output", COLUMNS), links_by_device(), present())
