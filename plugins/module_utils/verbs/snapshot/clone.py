# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The disks of new VMs as clones of another VM's disks.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from contextlib import nullcontext
from dataclasses import dataclass
from functools import partial

from ...base.resource import Change, Object, ResourceError
from ...base.units import format_size, parse_size
from ...cluster.operations import work
from ...cluster.operations.claiming import ClaimsChanged
from ...cluster.operations.conflicts import Operation
from ...cluster.volumes import creation
from ...engines.pools.copying import filled
from ...engines.pools.names import ORIGIN, check_name, split
from ...engines.pools.pool import Volume
from .find import VmFinder, disk_of
from .records import find_image, list_snapshots, refuse_unfinished
from .resource import FinderResource
from .take import check_disks_of, remove_snapshots, take

# State outside the disks: UEFI variables and the TPM. A guest whose disk is encrypted needs it.
STATE = ("nvram", "tpm")
# Of the snapshot that is taken for a clone.
REASON = "{} is its clone"


@dataclass(frozen=True)
class NewDisk:
    """A disk of a clone. `origin` is `pool/name@snapshot`; without a `size`, it has that of its origin."""

    path: str
    origin: str
    size: int | None


class VmClones(ClaimsChanged, FinderResource):
    """Clones, made from the last disk to the first: once that exists, a clone is complete."""

    plural = "clones"

    def __init__(self, params: Object) -> None:
        """Keep the options."""
        super().__init__(params)
        self.records: dict[str, list[Object]] = {}

    def take_claims(self, vms: Mapping[str, Operation]) -> None:
        """Wait for the new VMs and for their origins."""
        origins = {item["vm"]: Operation.CLONE for item in self.wanted if item["name"] in vms}
        super().take_claims(origins | dict(vms))

    def revise(self, vms: set[str]) -> bool:
        """Have the origins read again, even if this process had the new VMs already."""
        super().revise(vms)
        return True

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the new VMs that have their first disk, and read the snapshots of the others' origins."""
        finder, items = self.connected(), wanted or []
        self.storage.refuse_stale(image_of(item, disk) for item in items for disk in item["disks"])
        found = {
            item["name"]: {"name": item["name"], "vm": item["vm"]}
            for item in items
            if find_image(finder.storage, image_of(item, item["disks"][0]))
        }
        origins = {item["vm"] for item in items if item["name"] not in found}
        self.records = list_snapshots(finder.storage, origins) if origins else {}
        self.vms = finder.find(origins) if origins else {}
        return found

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Check that the origin has what is to be cloned."""
        if current:
            return []
        name, vm, snapshot = wanted["name"], wanted["vm"], wanted["snapshot"]
        if vm in self.vms:
            self.require_reach(self.vms[vm])
        if snapshot:
            if not (one := self.record(vm, snapshot)) or not one["complete"]:
                raise ResourceError(f"{name} can't be cloned: {vm} has no complete snapshot {snapshot}; see vm_from.")
            disks = one["disks"]
        else:
            if vm not in self.vms:
                raise ResourceError(f"{name} can't be cloned: no node that answers has a VM {vm}; see vm_from.")
            check_disks_of(self.vms[vm])
            self.connected().require_off(self.vms[vm], "cloned")
            disks = list(self.vms[vm].images)
        refuse_unfinished(self.connected().storage, disks)
        for image in self.images(wanted, disks, snapshot or "new"):
            self.size_of(image)
        return [Change("disks", None, [image.path for image in self.images(wanted, disks, "new")], "create")]

    def record(self, vm: str, name: str) -> Object | None:
        """Return the record of a snapshot."""
        return next((one for one in self.records.get(vm, []) if one["name"] == name), None)

    def images(self, wanted: Object, disks: list[str], snapshot: str) -> list[NewDisk]:
        """Return the disks to create, the first disk last."""
        origins = {disk_of(wanted["vm"], path): path for path in disks}
        own = [disk for disk in wanted["disks"] if disk["name"] in origins]
        own += [{"name": name, "pool": split(origins[name])[0]} for name in STATE if name in origins]
        if not own or own[0]["name"] != wanted["disks"][0]["name"]:
            raise ResourceError(
                f"{wanted['name']} can't be cloned: {wanted['vm']} has no disk {wanted['disks'][0]['name']}, only "
                f"{', '.join(origins)}; name the disks of {wanted['name']} like these in vm_disks."
            )
        for disk in own:
            check_name(disk["pool"], f"{wanted['name']}.{disk['name']}")
        return [
            NewDisk(
                path := image_of(wanted, disk),
                f"{origins[disk['name']]}@{snapshot}",
                None if disk.get("size") is None else parse_size(disk["size"], f"Image {path}: size"),
            )
            for disk in reversed(own)
        ]

    def size_of(self, image: NewDisk) -> int:
        """Return the size of a new disk. Raise ResourceError if it would be smaller than its origin."""
        with self.storage.volume(image.origin.partition("@")[0], read_only=True) as origin:
            least = origin.size()
        if image.size and image.size < least:
            raise ResourceError(
                f"Image {image.path}: {format_size(image.size)} is smaller than {image.origin}, the snapshot to clone "
                f"({format_size(least)}): set at least that size."
            )
        return image.size or least

    def own_snapshot(self, wanted: Object) -> str:
        """Return the name of the snapshot to take. An earlier VM of the same name may have left one, with old data."""
        name = f"clone-{wanted['name']}"
        there = {one["name"] for one in self.records.get(wanted["vm"], [])}
        return next(
            one for one in (name, *(f"{name}-{number}" for number in range(2, len(there) + 3))) if one not in there
        )

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Take a snapshot unless one is given, and clone its disks. A VM that can't have one is off."""
        finder, vm = self.connected(), wanted["vm"]
        own = self.own_snapshot(wanted) if not wanted["snapshot"] and finder.can_snapshot(self.vms[vm]) else ""
        given = self.record(vm, wanted["snapshot"])
        origin = None if given else finder.get(vm)
        disks = list(origin.images) if origin else (given or {})["disks"]
        images = self.images(wanted, disks, wanted["snapshot"] or own)
        if there := [image.path for image in images if find_image(self.storage, image.path)]:
            raise ResourceError(f"Image {there[0]} already exists; remove it, or choose another name.")
        pools = {split(path)[0] for image in images for path in (image.path, image.origin)}
        linked = all(self.storage.can(pool).linked_clones for pool in pools)
        details = {"volumes": [image.path for image in images], "origin": vm, "snapshot": own, "linked": linked}
        note = work.Note(wanted["name"], work.Job.CLONE, work.Hold.START, details)
        # Under another name, the origin would keep the snapshot.
        beside = work.Note(vm, work.Job.CLONE, work.Hold.NOTHING, {"names": [note.vm, vm]}, note.vm)
        with work.doing(finder.store, [note, beside], partial(settle, finder, note)):
            if origin and own:
                take(finder, origin, own, reason=REASON.format(wanted["name"]))
            with finder.kept_off(origin, "cloned") if origin and not own else nullcontext(lambda: None) as check:
                for image in images:
                    self.make(image, check, linked=linked)
            settle(finder, note)

    def make(self, image: NewDisk, check: Callable[[], None], *, linked: bool) -> None:
        """Make a linked clone, or a disk that doesn't need its origin. `check` comes before a copy gets its name."""
        (pool, name), (path, _at, snapshot) = split(image.path), image.origin.partition("@")
        size = self.size_of(image)
        if linked:
            self.storage[pool].clone(name, image.origin, size)
            return
        with (
            self.storage[split(path)[0]].qemu_image(split(path)[1], snapshot or None) as source,
            filled(self.storage[pool], name, source, {ORIGIN: image.origin}, size),
        ):
            check()


def settle(finder: VmFinder, note: work.Note) -> None:
    """Finish a clone that has all its disks, and undo any other. A snapshot that it doesn't need goes."""
    if note.subject:
        if own := work.find(finder.store, note.subject, work.Job.CLONE):
            settle(finder, own)
            work.end(finder.store, own)
        return
    storage, details = finder.storage, note.details
    if is_complete := creation.is_complete(storage, note):
        for path in details["volumes"]:
            with storage.volume(path) as clone:
                forget_past(clone)
    creation.settle(storage, note)
    if details["snapshot"] and not (is_complete and details["linked"]):
        remove_snapshots(storage, details["origin"], [details["snapshot"]], finder)


def image_of(item: Object, disk: Object) -> str:
    """Return the image of a new VM's disk."""
    return f"{disk['pool']}/{item['name']}.{disk['name']}"


def forget_past(clone: Volume) -> None:
    """Remove what a clone has inherited: notes about the snapshots, backups and copies of its origin."""
    for key in clone.notes():
        if key.startswith("cairn.") and key != ORIGIN:
            clone.remove_note(key)
