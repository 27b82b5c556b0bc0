# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remove what a node has of a Ceph cluster, for good.

Private to the collection.
"""

from __future__ import annotations

import json
import shutil
from pathlib import Path

from ...base.command import run, stop_unit
from ...base.resource import Change, Object, Resource
from ..ceph import report as ceph_report
from ..disk import block_device, lvm, lvm_metadata
from . import create as osd_create
from .selection import debris

STATE = Path("/var/lib/ceph")
CONFIGURATION = Path("/etc/ceph")


def ceph_units() -> list[str]:
    """Return the units of Ceph's daemons that are loaded or enabled, such as ceph-osd@0.service."""
    listed = json.loads(run("systemctl", "list-units", "--all", "--output=json", "ceph-*@*.service"))
    links = Path("/etc/systemd/system").glob("*.wants/ceph-*@*.service")
    return sorted({unit["unit"] for unit in listed} | {link.name for link in links})


def to_dict(fsid: str, report: Object) -> Object | None:
    """Describe what the node has of the cluster; None if it has nothing."""
    osds = [osd for osd in report["osds"] if osd["ceph_fsid"] == fsid]
    if not osds and fsid not in (report["fsid"], report["mon_fsid"]):
        return None
    return {
        "fsid": fsid,
        "monitor": report["mon_store"],
        "osds": [{"id": o["id"], "device": o["device"]} for o in osds],
    }


class CephPurge(Resource):
    """The part of a cluster that is on this node."""

    plural = "clusters"
    key = "fsid"

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the clusters of which this node has a part."""
        report = ceph_report.report()
        found = {item["fsid"]: to_dict(item["fsid"], report) for item in wanted or []}
        return {fsid: part for fsid, part in found.items() if part is not None}

    def devices(self, fsid: str) -> list[str]:
        """Return the disks with OSDs of the cluster, or with their databases."""
        paths = {osd["device"] for osd in ceph_report.osd_labels() if osd["ceph_fsid"] == fsid}
        for path in block_device.disks_and_partitions():
            tags = [volume["tags"] for volume in (lvm_metadata.read(path) or {}).get("volumes", [])]
            if any(tag.get("ceph.cluster_fsid") == fsid for tag in tags):
                paths.add(path)
        return sorted(paths)

    def empty(self, device: Object, fsid: str) -> None:
        """Erase a disk; if it also has other volumes, erase only those of the cluster."""
        volumes = (device["lvm"] or {"volumes": []})["volumes"]
        ours = [one for one in volumes if one["tags"].get("ceph.cluster_fsid") == fsid or debris(one)]
        if len(ours) == len(volumes):
            osd_create.empty(device)
            return
        for volume in ours:
            lvm.remove_volume(volume)

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Stop the daemons, erase the OSDs, then remove the configuration: an interrupted run can be repeated."""
        if not ceph_report.report()["external"]:
            self.erase(current or {})
        # ceph-ansible would begin the next cluster with it.
        (CONFIGURATION / "monmap").unlink(missing_ok=True)
        # In this order, the node knows to the last that a cluster is external.
        for file in sorted(CONFIGURATION.glob("ceph*")):
            file.unlink()

    def erase(self, current: Object) -> None:
        """Stop the daemons, and erase their data."""
        for unit in ceph_units():
            stop_unit(unit)
        for osd in current["osds"]:
            osd_create.clear(osd["id"])
        fsid = current["fsid"]
        for path in self.devices(fsid):
            self.empty(block_device.describe(path), fsid)
        run("systemctl", "stop", "ceph.target", "ceph-crash.service")
        # Not is_mount(): on an overlay a file has another device number than its directory.
        mounted = {line.split()[1] for line in Path("/proc/self/mounts").read_text(encoding="utf-8").splitlines()}
        for directory in STATE.glob("*/*"):
            if str(directory) in mounted:
                run("umount", str(directory))
            shutil.rmtree(directory) if directory.is_dir() else directory.unlink()
