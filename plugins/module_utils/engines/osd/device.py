# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The OSDs of a node.

Private to the collection.
"""

from __future__ import annotations

from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from ...base import command
from ...base.resource import Change, Object, ResourceError, warn
from ..ceph import report as ceph_report
from ..ceph.connection import CephResource, Cluster
from ..disk import attachment, block_device
from . import create as osd_create
from . import db, selection, volumes

PARALLEL = 4


def osdmap(dump: Object, tree: list[Object]) -> dict[str, Object]:
    """Return the OSDs in the cluster's map by uuid; `booted` is whether the OSD of this uuid has ever been up.

    An OSD that is recreated with the ID of a destroyed one is `new`, too. Destroyed OSDs have no uuid.
    """
    classes = {entry["id"]: entry.get("device_class") or None for entry in tree}
    return {
        osd["uuid"]: {
            "id": osd["osd"],
            "up": bool(osd["up"]),
            "booted": bool(osd["up"] or (osd["up_from"] and "new" not in osd.get("state", []))),
            "class": classes.get(osd["osd"]),
        }
        for osd in dump["osds"]
        if "destroyed" not in osd.get("state", [])
    }


def own_fsid(path: str) -> str | None:
    """Return the fsid in this node's ceph.conf."""
    conf = Path(path)
    fsid: str | None = ceph_report.parse_conf(conf.read_text(encoding="utf-8") if conf.exists() else "")["fsid"]
    return fsid


def layout(wanted: Object) -> Object:
    """Return the wanted layout of a device's OSDs; see `selection.verdict`."""
    db = wanted.get("db_devices")
    target = {"encrypted": wanted.get("encrypted"), "per_device": wanted.get("per_device")}
    return target | {"db": None if db is None else bool(db)}


def to_dict(device: Object, kept: list[Object], osds: dict[str, Object], boot: bool) -> Object | None:
    """Describe the OSDs on a device; None if it has none that the cluster knows."""
    if not kept:
        return None
    found = [osds[osd["osd_uuid"]] for osd in kept]
    classes = sorted({str(osd["class"]) for osd in found if osd["class"]})
    return {
        "device": device["path"],
        "ids": [osd["id"] for osd in found],
        "uuids": [osd["osd_uuid"] for osd in kept],
        "class": ",".join(classes) or None,
        "up": all(osd["up"] for osd in found),
        "enabled": boot,
        "lvm": all(osd["volume"] is not None for osd in kept),
        "encrypted": any(osd["encrypted"] for osd in kept),
        "db": any(osd["db"] for osd in kept),
    }


class CephOsd(CephResource):
    """One object per device; an item of the task may match several."""

    plural = "osds"
    key = "device"

    def __init__(self, params: Object) -> None:
        """Keep the parameters."""
        super().__init__(params)
        self.lock = ceph_report.Lock(params["timeout"])
        self.fsid: str | None = params.get("fsid")
        self.found: dict[str, Object] = {}
        self.osds: dict[str, Object] | None = None
        self.places: dict[str, list[tuple[str, int]]] = {}
        self.slots: dict[str, list[osd_create.Slot]] = {}
        self.ids: list[int] = list(params.get("ids") or [])
        self.taken: dict[str, list[int]] = {}

    def expand(self, items: list[Object]) -> list[Object]:
        """Return one item for each device that matches the patterns and the filter."""
        self.lock.take()
        self.fsid = self.fsid or own_fsid(self.params["conf"])
        chosen = []
        for item in items:
            fast = self.inspect(item.get("db_devices") or [])
            own = item | {"db_devices": None if item.get("db_devices") is None else [one["path"] for one in fast]}
            chosen += [own | {"device": path} for path in self.choose(item, fast)]
        return chosen

    def inspect(self, patterns: list[str]) -> list[Object]:
        """Find and inspect the devices for databases."""
        fast = db.select(attachment.candidates(patterns, db.VARIABLE), self.fsid)
        if not fast and patterns:
            raise ResourceError(f"No disk of this node matches {', '.join(patterns)}: correct {db.VARIABLE}.")
        self.found |= {device["path"]: device for device in fast}
        return fast

    def choose(self, item: Object, fast: list[Object]) -> list[str]:
        """Find and inspect the devices of an item, except those for databases."""
        patterns = item["device"]
        found = attachment.candidates(patterns, "ceph_osd_devices", {device["kernel"] for device in fast})
        if not found and patterns and item["state"] == "present" and not self.ids:
            raise ResourceError(f"No disk of this node matches {', '.join(patterns)}: correct ceph_osd_devices.")
        # The disk to be replaced may still be there, and match the same pattern as the new one.
        wanted = {**(item.get("filter") or {}), "count": None} if self.ids else item.get("filter")
        chosen = selection.select(found, wanted, self.fsid, item.get("wipe") or [])
        selection.check_paths(chosen, fast)
        for device in found:
            if device["size"] and item["state"] == "present" and not selection.allowed(device, self.fsid):
                warn(f"{device['path']} {device['doubt']}, so it is left alone; only its full name selects it.")
        self.found |= {device["path"]: device for device in chosen}
        return [device["path"] for device in chosen]

    def close(self) -> None:
        """Disconnect, and release the lock."""
        super().close()
        self.lock.release()

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the devices with OSDs that the cluster knows."""
        dump = self.cluster.command({"prefix": "osd dump"})
        self.osds = osdmap(dump, self.cluster.command({"prefix": "osd tree"})["nodes"])
        selection.mark(self.found.values(), self.osds)
        self.check([item for item in wanted or [] if item.get("state") == "present"])
        found = {item["device"]: self.to_dict(item["device"]) for item in wanted or []}
        return {path: osd for path, osd in found.items() if osd}

    def to_dict(self, path: str) -> Object | None:
        """Describe the OSDs on a device; None if it has none that the cluster knows."""
        device = self.found.setdefault(path, block_device.describe(path))
        kept = [osd for osd in selection.finished(device, self.fsid, self.osds or {}) if osd["ready"] is not False]
        boot = all(osd_create.enabled(osd["id"], osd["osd_uuid"], bool(osd["volume"])) for osd in kept)
        return to_dict(device, kept, self.osds or {}, boot)

    def check(self, items: list[Object]) -> None:
        """Check before any change that there is room for all databases, and a device for each ID to reuse."""
        # plan() reports the devices that are refused on their own, all at once.
        refused = {item["device"]: reason for item in items if (reason := self.refused(item))}
        good = [item for item in items if item["device"] not in refused]
        self.places = volumes.databases(good, self.found, self.fsid, self.osds, self.ids)
        if self.params.get("ids"):
            self.check_ids(good, refused)

    def check_ids(self, good: list[Object], refused: dict[str, str]) -> None:
        """Raise ResourceError unless there is one new OSD per ID, or the OSDs with these IDs exist already."""
        new = {
            item["device"]: volumes.missing_osds(self.found[item["device"]], item, self.fsid, self.osds)
            for item in good
        }
        free = [path for path, count in new.items() if count]
        kept = [osd for item in good for osd in selection.finished(self.found[item["device"]], self.fsid, self.osds)]
        if sum(new.values()) == len(self.ids) or (not free and {osd["id"] for osd in kept} >= set(self.ids)):
            return
        reasons = "".join(f" {reason}" for reason in refused.values())
        raise ResourceError(
            f"osd.{','.join(map(str, self.ids))} can't be recreated: the number of new OSDs on the matching "
            f"empty disks would be {sum(new.values())}, not {len(self.ids)} ({', '.join(free) or 'none matches'}); "
            f"select the new disk with -e device=PATH.{reasons}"
        )

    def refused(self, item: Object) -> str | None:
        """Return why a device can't be used; None if it can."""
        try:
            self.choice(item)
        except ResourceError as error:
            return str(error)
        return None

    def choice(self, wanted: Object) -> str:
        """Return what to do with a device; see `selection.verdict`."""
        device = self.found[wanted["device"]]
        return selection.verdict(device, self.fsid, self.osds, wanted.get("wipe") or [], layout(wanted))

    def normalise(self, wanted: Object, current: Object | None) -> Object:
        """Raise ResourceError for options that need logical volumes if the kernel does not support them."""
        asked = {
            "ceph_osd_encrypted": wanted.get("encrypted"),
            "ceph_osd_db_devices": wanted.get("db_devices"),
            "ceph_osds_per_device": (wanted.get("per_device") or 1) > 1,
        }
        if any(asked.values()) and not ceph_report.device_mapper():
            names = ", ".join(name for name, value in asked.items() if value)
            raise ResourceError(f"{names}: this node's kernel lacks device-mapper; use another kernel, or do without.")
        return wanted

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Keep, enrol or refuse a device; see `selection.verdict`."""
        if wanted["state"] == "absent":
            if current and wanted.get("wipe"):
                warn(
                    f"{wanted['device']} keeps its data: with state=absent, wipe has no effect. Erase it with "
                    "cairn.hci.ceph_osd_daemon."
                )
            return super().plan(current, wanted)
        device = self.found[wanted["device"]]
        # The disk to be replaced may still be there.
        if self.params.get("ids") and self.refused(wanted):
            return []
        choice = self.choice(wanted)
        if choice == selection.KEEP:
            now = current or {"up": False, "enabled": False, "class": wanted["class"]}
            target = {"up": True, "enabled": True, "class": wanted["class"]}
            return [Change(f, now[f], value) for f, value in target.items() if value is not None and now[f] != value]
        lost = selection.contents(device, self.fsid) if choice != selection.ENROL and current is None else None
        changes = [Change("device", lost, wanted["device"], "create")]
        asked = {"class": wanted["class"], "encrypted": wanted.get("encrypted"), "db": bool(wanted.get("db_devices"))}
        return changes + [Change(field, None, value, "create") for field, value in asked.items() if value]

    def apply_all(self, work: list[tuple[Object | None, Object, list[Change]]]) -> None:
        """Create volumes one by one, then OSDs on several devices in parallel, then wait for all OSDs together."""
        present = [wanted for _current, wanted, _changes in work if wanted["state"] == "present"]
        self.forget(present)
        for wanted in present:
            self.prepare(wanted)
        with ThreadPoolExecutor(max_workers=PARALLEL) as pool:
            jobs = [pool.submit(self.apply, *one) for one in work]
        errors = [str(error) for job in jobs if (error := job.exception()) and isinstance(error, ResourceError)]
        for job in jobs:
            if job.exception() and not isinstance(job.exception(), ResourceError):
                job.result()
        if errors:
            raise ResourceError("\n".join(errors))
        paths = [wanted["device"] for wanted in present]
        for path in paths:
            self.found[path] = block_device.describe(path)
        uuids = {osd["osd_uuid"] for path in paths for osd in selection.osds_on(self.found[path])}
        command.wait(lambda: self.up(uuids), self.params["timeout"], f"Some OSDs on {', '.join(paths)} did not come up")

    def up(self, uuids: set[str]) -> bool:
        """Whether all these OSDs are up in the cluster's map."""
        osds = self.cluster.command({"prefix": "osd dump"})["osds"]
        return uuids <= {osd["uuid"] for osd in osds if osd["up"]}

    def prepare(self, wanted: Object) -> None:
        """Erase a device or remove an interrupted run's leftovers, then create the volumes for its new OSDs."""
        path = wanted["device"]
        device, choice = self.found[path], self.choice(wanted)
        if choice == selection.KEEP:
            return
        if choice == selection.ERASE or (choice == selection.FINISH and not device["lvm"]):
            osd_create.empty(device)
        elif choice == selection.FINISH:
            volumes.clean(device, self.osds)
        self.found[path] = device = block_device.describe(path)
        count = volumes.missing_osds(device, wanted, self.fsid, self.osds)
        self.taken[path], self.ids = self.ids[:count], self.ids[count:]
        if ceph_report.device_mapper():
            places = [self.place(name, size, wanted) for name, size in self.places.get(path, [])]
            self.slots[path] = volumes.make_volumes(device, wanted, places, self.taken[path])

    def place(self, path: str, size: int, wanted: Object) -> tuple[Object, str, int]:
        """Prepare a device for a database; return its volume group, its path and the size of the database."""
        device = block_device.describe(path)
        return volumes.open_database(device, wanted.get("wipe") or [], self.fsid), f"/dev/{device['kernel']}", size

    def forget(self, work: list[Object]) -> None:
        """Purge OSDs whose creation was interrupted; Ceph then assigns their IDs first."""
        for wanted in work:
            for osd in selection.begun(self.found[wanted["device"]], self.osds):
                osd_create.clear(osd["id"])
                self.cluster.command({"prefix": "osd purge-new", "id": osd["id"], "yes_i_really_mean_it": True})
        for path in {path for wanted in work for path in wanted.get("db_devices") or []}:
            if self.found[path]["lvm"]:
                volumes.clean(self.found[path], self.osds)

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Create, start or remove the OSDs of one device; safe to repeat after an interruption at any point."""
        device = self.found[wanted["device"]]
        if wanted["state"] == "absent":
            self.remove(current or {}, wanted)
            return
        if self.slots.get(wanted["device"]):
            # Creating BlueStore on a large disk takes long.
            for slot in self.slots[wanted["device"]]:
                osd_create.make_on_volumes(slot, wanted, 10 * self.params["timeout"])
        elif self.choice(wanted) != selection.KEEP:
            ident = next(iter(self.taken.get(wanted["device"], [])), None)
            osd_create.make_raw(device, wanted, ident, 10 * self.params["timeout"])
        else:
            self.keep(current or {}, wanted, device)

    def keep(self, current: Object, wanted: Object, device: Object) -> None:
        """Start OSDs that are down, even on a reinstalled node, and set their device class."""
        for osd in selection.finished(device, self.fsid, self.osds):
            ident = osd["id"]
            if not (current.get("up") and current.get("enabled")):
                if osd["volume"]:
                    osd_create.start_volume(ident, osd["osd_uuid"])
                else:
                    osd_create.prime(device["path"], ident)
                    osd_create.start_raw(device, ident)
            if wanted["class"] and current.get("class") not in (None, wanted["class"]):
                self.reclass(ident, wanted["class"])

    def reclass(self, ident: int, device_class: str) -> None:
        """Change the device class of an OSD with its own key, because bootstrap-osd is not allowed to."""
        keyring = str(osd_create.OSDS / f"ceph-{ident}" / "keyring")
        with Cluster({**self.params, "client": f"osd.{ident}", "keyring": keyring}) as cluster:
            cluster.command({"prefix": "osd crush rm-device-class", "ids": [str(ident)]})
            command = {"prefix": "osd crush set-device-class", "class": device_class, "ids": [str(ident)]}
            cluster.command(command)

    def remove(self, current: Object, wanted: Object) -> None:
        """Remove the OSDs of a device, once all their data has been moved to others."""
        names = [str(ident) for ident in current["ids"]]
        self.cluster.command({"prefix": "osd out", "ids": names})
        who = ", ".join(f"osd.{name}" for name in names)
        complaint = f"{who} can't be removed yet; run this again to continue: the data was not moved to other OSDs"
        command.wait(lambda: self.safe(names), self.params["timeout"], complaint)
        for ident in current["ids"]:
            osd_create.stop_osd(ident)
            self.cluster.command({"prefix": "osd down", "ids": [str(ident)]})
            # The manager checks once more that no data would be lost.
            self.cluster.command({"prefix": "osd purge", "id": ident, "yes_i_really_mean_it": True}, manager=True)

    def safe(self, names: list[str]) -> bool:
        """Whether these OSDs can be removed without losing data."""
        try:
            answer = self.cluster.command({"prefix": "osd safe-to-destroy", "ids": names}, manager=True)
        except ResourceError:
            return False
        return set(map(int, names)) <= set((answer or {}).get("safe_to_destroy", []))
