# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a node has of an OSD: its daemon, directory and volumes, even if its disk is gone.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor

from ...base import command
from ...base.resource import Change, Object, ResourceError, remove
from ..ceph import report as ceph_report
from ..ceph.connection import CephResource
from ..disk import block_device, lvm, lvm_metadata
from . import create as osd_create
from . import overwrite
from .device import osdmap, own_fsid

UNIT = re.compile(r"ceph-volume@lvm-(\d+)-([0-9a-f-]{36})\.service")
DIRECTORY = re.compile(r"ceph-(\d+)")
# The volumes that each value of the option wipe erases.
WIPED: dict[str, tuple[str, ...]] = {"nothing": (), "db": ("db",), "all": ("db", "block")}


def pieces(fsid: str | None) -> list[Object]:
    """Return the parts of the cluster's OSDs: `id`, `uuid`, `disk`, `kind`, `volume` (None without LVM)."""
    found = []
    for osd in ceph_report.osd_labels():
        if osd["ceph_fsid"] == fsid and lvm_metadata.read(osd["device"]) is None:
            raw = {"id": osd["id"], "uuid": osd["osd_uuid"], "disk": osd["device"]}
            found.append(raw | {"kind": "block", "volume": None, "encrypted": False})
    for path in block_device.disks_and_partitions():
        for volume in (lvm_metadata.read(path) or {}).get("volumes", []):
            tags = volume["tags"]
            if tags.get("ceph.cluster_fsid") == fsid and tags.get("ceph.osd_id", "").isdigit():
                osd = {"id": int(tags["ceph.osd_id"]), "uuid": tags.get("ceph.osd_fsid"), "disk": path}
                kind = {"kind": tags.get("ceph.type"), "encrypted": tags.get("ceph.encrypted") == "1"}
                found.append(osd | kind | {"volume": volume})
    return found


def traces() -> dict[int, set[str]]:
    """Return the IDs of OSDs that have units or directories on this node, with the uuids in the names of the units."""
    found: dict[int, set[str]] = {}
    for path in osd_create.WANTED.glob("ceph-volume@lvm-*"):
        if match := UNIT.fullmatch(path.name):
            found.setdefault(int(match[1]), set()).add(match[2])
    for path in osd_create.OSDS.glob("ceph-*"):
        if match := DIRECTORY.fullmatch(path.name):
            found.setdefault(int(match[1]), set())
    return found


def to_dict(ident: int, uuids: Iterable[str], parts: list[Object], unit: Object, enabled: bool) -> Object:
    """Describe what the node has of an OSD; `data` and `db` are the disks with its volumes."""
    own = [part for part in parts if part["id"] == ident]
    return {
        "id": ident,
        "uuids": sorted({*uuids, *(part["uuid"] for part in own if part["uuid"])}),
        "running": unit["running"],
        "enabled": enabled,
        "directory": (osd_create.OSDS / f"ceph-{ident}").exists(),
        "data": sorted({part["disk"] for part in own if part["kind"] == "block"}),
        "db": sorted({part["disk"] for part in own if part["kind"] == "db"}),
        "encrypted": any(part["encrypted"] for part in own),
    }


class CephOsdDaemon(CephResource):
    """One object per OSD, by ID."""

    plural = "daemons"
    key = "id"

    def __init__(self, params: Object) -> None:
        """Keep the parameters."""
        super().__init__(params)
        self.lock = ceph_report.Lock(params["timeout"])
        self.parts: list[Object] = []
        self.known: dict[str, Object] = {}
        self.failing: set[str] = set()

    def open(self) -> None:
        """Wait for an earlier run that is still working on this node, then connect."""
        self.lock.take()
        super().open()

    def close(self) -> None:
        """Disconnect, and release the lock."""
        super().close()
        self.lock.release()

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return what the node has of the OSDs, by ID."""
        self.known = osdmap(self.cluster.command({"prefix": "osd dump"}), [])
        self.parts, named = pieces(own_fsid(self.params["conf"])), traces()
        there = {*named, *(part["id"] for part in self.parts)}
        ids = there if wanted is None else there & {int(item["id"]) for item in wanted}
        return {
            str(ident): to_dict(
                ident,
                named.get(ident, ()),
                self.parts,
                command.unit_state(f"ceph-osd@{ident}"),
                bool(osd_create.osd_units(ident)),
            )
            for ident in sorted(ids)
        }

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Overwrite old data, then start, stop or remove an OSD. Raise ResourceError if the cluster still needs it."""
        if current is None:
            return []
        disks = sorted({part["disk"] for part in self.readable(wanted)})
        return [*([Change("old_data", disks, None, "overwrite")] if disks else []), *self.plan_daemon(current, wanted)]

    def readable(self, wanted: Object) -> list[Object]:
        """Return the parts to overwrite: those of OSDs with this ID that the cluster has given up, with their keys."""
        own = [part for part in self.parts if wanted.get("overwrite") and part["id"] == wanted["id"]]
        former = [part for part in own if part["uuid"] and part["uuid"] not in self.known]
        return [part for part in former if not (part["encrypted"] or overwrite.is_done(part))]

    def plan_daemon(self, current: Object, wanted: Object) -> list[Change]:
        """Start, stop or remove an OSD."""
        if wanted["state"] == "present":
            target = wanted.get("running")
            same = target is None or target == current["running"]
            return [] if same else [Change("running", current["running"], target)]
        ident = current["id"]
        self.check(ident, wanted)
        kinds = WIPED[wanted["wipe"]]
        wiped = ("db" in kinds and current["db"]) or ("block" in kinds and current["data"])
        return remove() if wiped or current["running"] or current["enabled"] or current["directory"] else []

    def check(self, ident: int, wanted: Object) -> None:
        """Raise ResourceError for an OSD that is up, or that is in the cluster's map and would be erased."""
        known = next((osd for osd in self.known.values() if osd["id"] == ident), None)
        if known and wanted["wipe"] != "nothing":
            raise ResourceError(
                f"osd.{ident} is still in the cluster's map; destroy or purge it first, for example with "
                "playbooks/remove_osd.yml."
            )
        if known and known["up"]:
            raise ResourceError(f"osd.{ident} is up; stop it first, with running: false.")

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """Overwrite all disks at the same time, because each may take hours, and before their labels go."""
        parts = [part for _current, wanted, _changes in work for part in self.readable(wanted)]
        with ThreadPoolExecutor(max(1, len(parts))) as pool:
            list(pool.map(self.overwrite_part, parts))
        super().apply_all(work)

    def overwrite_part(self, part: Object) -> None:
        """Overwrite a part of an OSD. A disk that fails must not keep its OSD from being removed or replaced."""
        try:
            overwrite.overwrite(part)
        except (OSError, ResourceError) as error:
            self.failing.add(part["disk"])
            self.warnings.append(
                f"{part['disk']} can't be erased ({error}), so it may still have data of osd.{part['id']}; destroy the "
                "disk instead of giving it away."
            )

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Carry out the rest of the plan; safe to run again."""
        found = current or {}
        ident = found["id"]
        if wanted["state"] == "present":
            if wanted["running"] is not None:
                command.run("systemctl", "start" if wanted["running"] else "stop", f"ceph-osd@{ident}", seconds=300)
            return
        osd_create.stop_osd(ident)
        own = [part for part in self.parts if part["id"] == ident]
        for part in own:
            # With its label, a failing disk is not taken for an empty one.
            self.take_away(part, part["disk"] not in self.failing and part["kind"] in WIPED[wanted["wipe"]])
        for name in (name for uuid in found["uuids"] for name in lvm.stale_volumes(uuid)):
            lvm.drop_device(name)

    def take_away(self, part: Object, wipe: bool) -> None:
        """Erase a part of an OSD, or only deactivate its volume."""
        if part["volume"] is None:
            if wipe:
                block_device.erase(block_device.describe(part["disk"]))
            return
        if not wipe:
            lvm.deactivate(part["volume"])
            return
        lvm.remove_volume(part["volume"])
        left = lvm_metadata.read(part["disk"])
        if left and not left["volumes"] and left["group"]:
            lvm.remove_group(left["group"], part["disk"])
