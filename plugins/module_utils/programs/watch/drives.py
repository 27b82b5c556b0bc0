# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The disks of a server: what they are, how well they are, and what uses them."""

from __future__ import annotations

import json
import os
import re
import shutil
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

from ...base.command import run
from ...base.resource import Object
from ...engines.disk import lsblk, smart, smartctl
from .ceph import osd_metadata

OSDS = Path("/var/lib/ceph/osd")
# The links in an OSD's folder, and what they point to.
PARTS = {"block": "osds", "block.db": "databases", "block.wal": "databases"}
# Of the type disk for lsblk, but not in the server.
ELSEWHERE = re.compile(r"(ram|zram|nbd|rbd|fd|zd)\d+")
# Seconds for all disks together, and for a short question.
PATIENCE, BRIEF = 15, 5


def drives(osds: Iterable[int]) -> list[Object]:
    """Return the disks. Of the `osds` that are on none of them, Ceph may remember theirs."""
    shown = run("lsblk", "--json", "--bytes", "--output", f"{lsblk.COLUMNS},MAJ:MIN", seconds=BRIEF * 2)
    there = lsblk.present()
    devices = [one for one in json.loads(shown or "{}").get("blockdevices", []) if one["path"] in there]
    found = describe(devices, used_by_osds())
    paths = [one["device"] for one in found if one["kind"] != "loop"]
    if paths and shutil.which("smartctl"):
        members = [one for one in smartctl.scan(PATIENCE) or [] if one[1] != smartctl.AUTO]
        found = with_health(found, smartctl.reports([*((path, smartctl.AUTO) for path in paths), *members], PATIENCE))
    missing = set(osds).difference(*(one["osds"] for one in found))
    return found + remembered(missing, osd_metadata(missing) if missing else {})


def used_by_osds(folder: Path = OSDS) -> list[tuple[str, str, int]]:
    """Return for each part of each active OSD the number of its device (major:minor), its kind, and the OSD."""
    found = []
    for name, kind in PARTS.items():
        for link in folder.glob(f"*-*/{name}"):
            with suppress(OSError, ValueError):
                device = link.stat().st_rdev
                found.append((f"{os.major(device)}:{os.minor(device)}", kind, int(link.parent.name.rpartition("-")[2])))
    return found


def describe(devices: Iterable[Object], parts: list[tuple[str, str, int]]) -> list[Object]:
    """Return the disks among lsblk's devices. All paths to a disk with multipath are one disk."""
    found: dict[str, Object] = {}
    for device in devices:
        if device["type"] in lsblk.DISKS and int(device["size"]) and not ELSEWHERE.fullmatch(device["name"]):
            whole = next((one["path"] for one in device.get("children", []) if one["type"] == "mpath"), device["path"])
            found.setdefault(whole, drive(device, parts))["paths"].append(device["path"])
    # Other loop devices are mounted images, unless this is a container.
    real = any(one["kind"] != "loop" for one in found.values())
    return [one for one in found.values() if one["kind"] != "loop" or one["osds"] or one["databases"] or not real]


def drive(device: Object, parts: list[tuple[str, str, int]]) -> Object:
    """Describe one disk, with all that is on it, through partitions, RAID, LVM and encryption."""
    disk, loop = lsblk.disk(device, {}), device["type"] == "loop"
    numbers = {one["maj:min"] for one in (device, *lsblk.descendants(device))}
    users = {
        kind: sorted({osd for number, own, osd in parts if own == kind and number in numbers})
        for kind in PARTS.values()
    }
    reason = "A loop device is a file, and has no SMART." if loop else "The node lacks the package smartmontools."
    return {
        **{name: disk[name] for name in ("size", "model", "serial", "transport")},
        **users,
        "device": disk["path"],
        "paths": [],
        "kind": "loop" if loop else disk["type"],
        "mounts": sorted(set(disk["mounts"])),
        "empty": not (disk["signature"] or disk["partitions"] or disk["mounts"] or any(users.values()))
        and all(one["type"] == "mpath" and not one.get("fstype") for one in lsblk.descendants(device)),
        "smart": {"state": "unknown", "reason": reason},
    }


def with_health(found: list[Object], said: Mapping[smartctl.Device, Object]) -> list[Object]:
    """Add what smartctl has said, by device and type, and the members of a RAID controller's volumes."""
    known = {one["device"]: one for one in found}
    for (path, kind), report in said.items():
        own = {"model": smart.model(report), "serial": report.get("serial_number", "")}
        health = smart.health(report)
        if path in known:
            # lsblk cuts a model's name short, and has another number than the label for a SAS disk.
            known[path] = known[path] | {name: text for name, text in own.items() if text} | {"smart": health}
        # A controller also lists the disks that it passes through.
        elif not own["serial"] or own["serial"] not in {one["serial"] for one in known.values()}:
            size = report.get("user_capacity", {}).get("bytes", 0)
            member = smartctl.device_name((path, kind))
            known[member] = {"device": member, "kind": "member", "size": size, "smart": health, "osds": []} | own
    return list(known.values())


def remembered(osds: Iterable[int], told: Mapping[int, Any]) -> list[Object]:
    """Return the disks of OSDs that are not on this server now: gone, dead, or passed to a storage VM."""
    found: dict[str, Object] = {}
    for osd in sorted(osds):
        # Such as Samsung_SSD_870_S5Y1NX0T, which is what a disk's label has, too.
        identity = next(identities(told.get(osd) or {}), "")
        model, _underscore, serial = identity.rpartition("_")
        disk = {"device": "", "kind": "absent", "model": model.replace("_", " "), "serial": serial, "osds": []}
        reason = "The node doesn't see this OSD's disk: it is gone, not activated, or in a storage VM."
        found.setdefault(identity or str(osd), disk | {"smart": {"state": "unknown", "reason": reason}})
        found[identity or str(osd)]["osds"].append(osd)
    return list(found.values())


def identities(told: Object) -> Iterator[str]:
    """Yield Ceph's IDs of the disks that have an OSD's data."""
    for pair in told.get("device_ids", "").split(","):
        device, _equals, identity = pair.partition("=")
        if identity and device in told.get("bluestore_bdev_devices", "").split(","):
            yield identity
