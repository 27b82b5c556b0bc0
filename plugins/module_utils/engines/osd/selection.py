# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which devices become OSDs, which are kept, and which are refused. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterable
from itertools import combinations

from ...base.problem import mistake
from ...base.resource import Object, ResourceError
from ..disk import content as disk_content
from ..disk import eligibility, erasing
from ..disk.block_device import matches_filter
from ..disk.lvm import BLOCK, DB, GROUP

KEEP, ENROL, ERASE, FINISH = "keep", "enrol", "erase", "finish"


def may_erase(device: Object, wipe: list[str]) -> bool:
    """Whether ceph_osd_wipe names the device's present content."""
    return disk_content.consented(device["aliases"], device["content"], wipe)


def osds_on(device: Object) -> list[Object]:
    """Return the OSDs on a device, each with `encrypted`, `db` (whether it has one) and `volume` (None without LVM).

    Encrypted volumes can't be read, so LVM's tags come first. `ready` is None if unknown.
    """
    own = {"encrypted": False, "db": False, "volume": None}
    found = [device["label"] | own] if device["label"] else []
    for volume in (device["lvm"] or {}).get("volumes", []):
        tags, label = volume["tags"], volume["label"]
        if tags.get("ceph.type") == "block" and "ceph.osd_id" in tags:
            osd = {
                "osd_uuid": tags.get("ceph.osd_fsid"),
                "ceph_fsid": tags.get("ceph.cluster_fsid"),
                "id": int(tags["ceph.osd_id"]) if tags["ceph.osd_id"].isdigit() else None,
                "ready": label["ready"] if label else None,
            }
            kind = {"encrypted": tags.get("ceph.encrypted") == "1", "db": bool(tags.get("ceph.db_uuid"))}
            found.append(osd | kind | {"volume": volume})
        elif label and label["main"] and "ceph.type" not in tags:
            found.append(label | own | {"volume": volume})
    return found


def interrupted(osd: Object, osds: dict[str, Object] | None) -> bool:
    """Whether the creation of an OSD was interrupted: it has never been up, and its label is incomplete."""
    known = (osds or {}).get(osd["osd_uuid"])
    return bool(known and not known["booted"] and not osd["ready"])


def finished(device: Object, fsid: str | None, osds: dict[str, Object] | None) -> list[Object]:
    """Return the OSDs on a device that the cluster knows and that are complete."""
    return [
        osd
        for osd in osds_on(device)
        if fsid is not None and osd["ceph_fsid"] == fsid
        if osds is None or (osd["osd_uuid"] in osds and not interrupted(osd, osds))
    ]


def debris(volume: Object) -> bool:
    """Whether a volume was created for an OSD and is still empty: ceph-volume writes its tags before the data."""
    made = volume["group"].startswith(GROUP) and volume["name"].startswith((BLOCK, DB))
    return made and "ceph.osd_id" not in volume["tags"] and not (volume["label"] or {}).get("ready")


def begun(device: Object, osds: dict[str, Object] | None) -> list[Object]:
    """Return the OSDs in the osdmap whose creation on this device was interrupted."""
    uuids = [osd["osd_uuid"] for osd in osds_on(device) if interrupted(osd, osds)]
    there = (device["lvm"] or {}).get("volumes", [])
    uuids += [volume["name"].removeprefix(BLOCK) for volume in there if debris(volume)]
    return [known for uuid in uuids if (known := (osds or {}).get(uuid)) and not known["booted"]]


def leftovers(device: Object, osds: dict[str, Object] | None) -> list[Object]:
    """Return the volumes that an interrupted run left on a device."""
    cut = [osd["volume"]["name"] for osd in osds_on(device) if osd["volume"] and interrupted(osd, osds)]
    return [
        volume
        for volume in (device["lvm"] or {}).get("volumes", [])
        if debris(volume) or volume["name"] in cut or _db_of_interrupted(volume, osds)
    ]


def _db_of_interrupted(volume: Object, osds: dict[str, Object] | None) -> bool:
    tags = volume["tags"]
    known = (osds or {}).get(tags.get("ceph.osd_fsid", ""))
    return bool(tags.get("ceph.type") == "db" and known and known.get("cut"))


def mark(found: Iterable[Object], osds: dict[str, Object]) -> None:
    """Mark interrupted OSDs in the osdmap with `cut`: their data volumes show it, their databases don't."""
    for device in found:
        for osd in osds_on(device):
            if interrupted(osd, osds):
                osds[osd["osd_uuid"]]["cut"] = True


def unfinished(device: Object, osds: dict[str, Object] | None) -> bool:
    """Whether a device has nothing but the leftovers of an interrupted run."""
    if device["lvm"]:
        left = leftovers(device, osds)
        return (device["lvm"]["group"] or "").startswith(GROUP) and len(left) == len(device["lvm"]["volumes"])
    return bool(device["label"]) and interrupted(device["label"], osds)


def contents(device: Object, fsid: str | None) -> str | None:
    """Describe what would be lost if a device were erased; None if it is empty."""
    osd = next(iter(osds_on(device)), None)
    return _foreign(osd, fsid) if osd else erasing.contents(device)


def _foreign(osd: Object, fsid: str | None) -> str:
    """Describe an OSD that is not part of this cluster."""
    if fsid is not None and osd["ceph_fsid"] == fsid:
        return f"holds osd.{osd['id']} ({osd['osd_uuid']}), which this cluster no longer knows"
    if osd["ready"] is False:
        return "holds an incomplete OSD"
    return f"holds osd.{osd['id']} of another Ceph cluster ({osd['ceph_fsid']})"


def claim(device: Object, fsid: str | None, wipe: list[str], variable: str) -> str:
    """Return ENROL for an empty device, ERASE for one that may be erased. Raise ResourceError for all others."""
    return ERASE if erasing.claim(device, contents(device, fsid), wipe, variable, "ceph_osd_wipe") else ENROL


def verdict(
    device: Object, fsid: str | None, osds: dict[str, Object] | None, wipe: list[str], layout: Object | None = None
) -> str:
    """Return what to do with a device.

    `osds` are those of the osdmap by uuid, None if there is no cluster yet (check mode). `layout` is the wanted layout
    of the OSDs: `encrypted`, `db`, `per_device`, each None to keep it. Raise ResourceError for a device that is in use,
    has content that ceph_osd_wipe does not name, or has OSDs of another layout.
    """
    # It belongs to a storage VM, which inspects it itself.
    if device.get("kept"):
        return KEEP
    kept = finished(device, fsid, osds)
    if kept:
        return keep_or_finish(device, kept, osds, layout or {})
    if unfinished(device, osds):
        return FINISH
    return claim(device, fsid, wipe, "ceph_osd_devices")


def keep_or_finish(device: Object, kept: list[Object], osds: dict[str, Object] | None, layout: Object) -> str:
    """Return KEEP for a device with all its OSDs, FINISH if some are missing. Raise ResourceError for other layouts."""
    path, ids = device["path"], ",".join(str(osd["id"]) for osd in kept)
    remedy = f"recreate it with playbooks/replace_disk.yml -e osd={ids} -e device={path} -e wipe=true"
    for osd in kept:
        if layout.get("encrypted") not in (None, osd["encrypted"]):
            now = str(osd["encrypted"]).lower()
            raise ResourceError(
                f"{path}: osd.{osd['id']} is {'' if osd['encrypted'] else 'not '}encrypted, which can't be changed in "
                f"place; {remedy}, or set ceph_osd_encrypted: {now}."
            )
        if layout.get("db") not in (None, osd["db"]):
            state = "has its db on another device" if osd["db"] else "has no db device"
            raise ResourceError(
                f"{path}: osd.{osd['id']} {state}, which can't be changed in place; {remedy}, or correct "
                "ceph_osd_db_devices."
            )
    wanted = layout.get("per_device") or len(kept)
    if len(kept) == wanted:
        return KEEP
    if (
        len(kept) < wanted
        and device["lvm"]
        and free_after(device, osds) >= (wanted - len(kept)) * share(device, wanted)
    ):
        return FINISH
    raise ResourceError(
        f"{path} has {len(kept)} OSD{'s' if len(kept) > 1 else ''} (osd.{ids}), but ceph_osds_per_device is {wanted}; "
        f"make room with playbooks/remove_osd.yml -e osd={ids} -e wipe=true and run site.yml again, or set "
        f"ceph_osds_per_device: {len(kept)}."
    )


def free_after(device: Object, osds: dict[str, Object] | None, gone: Iterable[int] = ()) -> int:
    """Return the free space on a device with LVM without leftovers and the OSDs in `gone`, in bytes."""
    names = {str(ident) for ident in gone}
    old = [volume for volume in device["lvm"]["volumes"] if volume["tags"].get("ceph.osd_id") in names]
    free = {volume["name"]: volume["size"] for volume in [*leftovers(device, osds), *old]}
    return int(device["lvm"]["free"] + sum(free.values()))


def share(device: Object, parts: int) -> int:
    """Return the size of one of several equal parts of a device with LVM, in whole extents."""
    extent = device["lvm"]["extent"]
    return int(device["lvm"]["size"] // extent // parts * extent)


def allowed(device: Object, fsid: str | None) -> bool:
    """Whether `disk.eligibility` allows a device. One that is an OSD of the cluster already stays one."""
    return not eligibility.passed_over(device) or bool(finished(device, fsid, None))


def two_paths(one: Object, other: Object) -> bool:
    """Whether two devices are paths of one disk. With different OSDs they aren't, whatever their firmware says."""
    if not eligibility.two_paths(one, other):
        return False
    mine, theirs = ({osd["osd_uuid"] for osd in osds_on(device)} for device in (one, other))
    return not (mine and theirs and mine.isdisjoint(theirs))


def one_path_each(devices: list[Object], fsid: str | None) -> list[Object]:
    """Return the devices without the further paths of OSDs that exist; a multipath device comes before its paths."""
    kept: list[Object] = []
    for device in sorted(devices, key=lambda one: not one.get("kernel", "").startswith("dm-")):
        if not (any(two_paths(device, one) for one in kept) and finished(device, fsid, None)):
            kept.append(device)
    return [device for device in devices if device in kept]


def check_paths(chosen: list[Object], others: Iterable[Object] = ()) -> None:
    """Raise ResourceError if a chosen device is a second path of another one, or of one of `others`."""
    for one, other in [*combinations(chosen, 2), *((one, other) for one in chosen for other in others)]:
        if two_paths(one, other):
            twins = "" if eligibility.identifier(one, "wwn") else " If they only share a serial, name both in full."
            raise ResourceError(
                f"{other['path']} is a second path of the same disk as {one['path']}; set up multipath-tools and name "
                f"the device in /dev/mapper, or name only one path.{twins}"
            )


def select(devices: list[Object], wanted: Object | None, fsid: str | None, wipe: list[str]) -> list[Object]:
    """Return the devices that match a filter: first those that already are OSDs of the cluster, then free ones by name.

    Without a filter, return all that are allowed. Raise ResourceError if there are fewer than `count`, or for two paths
    of one disk.
    """
    devices = one_path_each([device for device in devices if allowed(device, fsid)], fsid)
    chosen = filtered(devices, wanted, fsid, wipe) if wanted else devices
    check_paths(chosen)
    return chosen


def filtered(devices: list[Object], wanted: Object, fsid: str | None, wipe: list[str]) -> list[Object]:
    """Return the devices that match a filter, and are free or OSDs of the cluster."""
    usable, used = [], []
    for device in devices:
        try:
            choice = verdict(device, fsid, None, wipe) if matches_filter(device, wanted) else None
        except erasing.NotEmpty as error:
            used.append(str(error))
            continue
        except ResourceError:
            continue
        if choice:
            usable.append((choice != KEEP, device["path"], device))
    chosen = [device for *_order, device in sorted(usable, key=lambda entry: entry[:2])]
    count = wanted.get("count")
    if count is not None and len(chosen) < count:
        raise ResourceError(
            mistake(
                "ceph_osd_filter",
                f"ceph_osd_filter requires {count} devices, but this node has only {len(chosen)} that match and are "
                "free " + " ".join([f"({', '.join(device['path'] for device in chosen) or 'none'}).", *used]),
            )
        )
    return chosen[:count]
