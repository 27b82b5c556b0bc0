# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The disks of new VMs as clones of another VM's disks.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.operations.claiming import ClaimsChanged
from ansible_collections.cairn.hci.plugins.module_utils.operations.pairs import Operation
from ansible_collections.cairn.hci.plugins.module_utils.pools.names import ORIGIN, path_of, split
from ansible_collections.cairn.hci.plugins.module_utils.rbd import options as rbd_options
from ansible_collections.cairn.hci.plugins.module_utils.rbd.plan import plan_new
from ansible_collections.cairn.hci.plugins.module_utils.rbd.write import Maker
from ansible_collections.cairn.hci.plugins.module_utils.resource import Change, Object, ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.snapshot.find import disk_of
from ansible_collections.cairn.hci.plugins.module_utils.snapshot.records import (
    find_image,
    list_snapshots,
    open_image,
    refuse_unfinished,
)
from ansible_collections.cairn.hci.plugins.module_utils.snapshot.resource import FinderResource
from ansible_collections.cairn.hci.plugins.module_utils.snapshot.take import check_disks_of, take

# State outside the disks: UEFI variables and the TPM. A guest whose disk is encrypted needs it.
STATE = ("nvram", "tpm")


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
        found = {
            item["name"]: {"name": item["name"], "vm": item["vm"]}
            for item in items
            if find_image(finder.pools, image_of(item, item["disks"][0]))
        }
        origins = {item["vm"] for item in items if item["name"] not in found}
        self.records = list_snapshots(finder.pools, origins) if origins else {}
        self.vms = finder.find(origins) if origins else {}
        return found

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Check that the origin has what is to be cloned."""
        if current:
            return []
        name, vm, snapshot = wanted["name"], wanted["vm"], wanted["snapshot"]
        if snapshot:
            if not (one := self.record(vm, snapshot)) or not one["complete"]:
                raise ResourceError(f"{name} can't be cloned: {vm} has no complete snapshot {snapshot}; see vm_from.")
            disks = one["disks"]
        else:
            if vm not in self.vms:
                raise ResourceError(f"{name} can't be cloned: no node that answers has a VM {vm}; see vm_from.")
            check_disks_of(self.vms[vm])
            disks = list(self.vms[vm].images)
        refuse_unfinished(self.connected().pools, disks)
        for image in self.images(wanted, disks, snapshot or "new"):
            self.creation(image)
        return [Change("disks", None, [path_of(image) for image in self.images(wanted, disks, "new")], "create")]

    def record(self, vm: str, name: str) -> Object | None:
        """Return the record of a snapshot."""
        return next((one for one in self.records.get(vm, []) if one["name"] == name), None)

    def images(self, wanted: Object, disks: list[str], snapshot: str) -> list[Object]:
        """Return the options of the images to create, the first disk last."""
        origins = {disk_of(wanted["vm"], path): path for path in disks}
        own = [disk for disk in wanted["disks"] if disk["name"] in origins]
        own += [{"name": name, "pool": split(origins[name])[0]} for name in STATE if name in origins]
        if not own or own[0]["name"] != wanted["disks"][0]["name"]:
            raise ResourceError(
                f"{wanted['name']} can't be cloned: {wanted['vm']} has no disk {wanted['disks'][0]['name']}, only "
                f"{', '.join(origins)}; name the disks of {wanted['name']} like these in vm_disks."
            )
        return [
            rbd_options.normalise(
                {
                    "pool": disk["pool"],
                    "name": f"{wanted['name']}.{disk['name']}",
                    "size": disk.get("size"),
                    "clone_of": f"{origins[disk['name']]}@{snapshot}",
                }
            )
            for disk in reversed(own)
        ]

    def creation(self, image: Object) -> list[Change]:
        """Return the changes that create an image. Raise ResourceError if it would be smaller than its origin."""
        with open_image(self.connected().pools, image["parent"].partition("@")[0], read_only=True) as origin:
            return plan_new(f"Image {path_of(image)}", image, origin.size())

    def own_snapshot(self, wanted: Object) -> str:
        """Return the name of the snapshot to take, or of that from which an interrupted run has made disks.

        An earlier VM of the same name may have left one, with old data.
        """
        pools, name = self.connected().pools, f"clone-{wanted['name']}"
        there = {one["name"] for one in self.records.get(wanted["vm"], [])}
        for image in self.images(wanted, list(self.vms[wanted["vm"]].images), name):
            if find_image(pools, path_of(image)):
                begun = (pools.parent_of(image) or "").rpartition("@")[2]
                return begun if begun in there else name
        return next(
            one for one in (name, *(f"{name}-{number}" for number in range(2, len(there) + 3))) if one not in there
        )

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Take a snapshot unless one is given, and clone its disks."""
        finder, vm = self.connected(), wanted["vm"]
        snapshot = wanted["snapshot"] or self.own_snapshot(wanted)
        one = self.record(vm, snapshot) or take(
            finder, finder.get(vm), snapshot, reason=f"{wanted['name']} is its clone"
        )
        for image in self.images(wanted, one["disks"], snapshot):
            parent = image["parent"].partition("@")[0]
            with open_image(finder.pools, parent) as origin:
                if not origin.is_protected_snap(snapshot):
                    origin.protect_snap(snapshot)
            if not find_image(finder.pools, path_of(image)):
                with finder.pools.explained(path_of(image)):
                    Maker(finder.pools).create(image, self.creation(image), None)
            elif finder.pools.parent_of(image) != image["parent"]:
                raise ResourceError(f"Image {path_of(image)} already exists; remove it, or choose another name.")
            with open_image(finder.pools, path_of(image)) as clone:
                forget_past(clone)


def image_of(item: Object, disk: Object) -> str:
    """Return the image of a new VM's disk."""
    return f"{disk['pool']}/{item['name']}.{disk['name']}"


def forget_past(clone: Any) -> None:
    """Remove what a clone has inherited: notes about the snapshots, backups and copies of its origin."""
    for key, _value in list(clone.metadata_list()):
        if key.startswith("cairn.") and key != ORIGIN:
            clone.metadata_remove(key)
