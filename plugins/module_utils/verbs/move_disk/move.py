# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move the disks of VMs to where the inventory wants them: to another pool of any kind, or from a node's files.

A VM that runs keeps running. Its definition says which disk is the right one, at any moment: it changes while the VM
stands still for a moment with both disks alike, and the old disk goes only after that.

Private to the collection.
"""

from __future__ import annotations

from xml.etree import ElementTree as ET

from ...base.resource import Change, Object, ResourceError
from ...cluster.operations import work
from ...cluster.operations.claiming import ClaimsChanged
from ...cluster.operations.conflicts import Operation
from ...engines.libvirt.connection import explained
from ...engines.libvirt.from_xml import disks_of
from ...engines.libvirt.secret import guests_key
from ...engines.pools.capabilities import DIRECT
from ...engines.pools.names import split
from ...engines.pools.pool import Elsewhere
from ...engines.pools.storage import StorageResource
from ..snapshot.find import FoundVm, VmFinder
from ..snapshot.records import list_snapshots
from .block_copy import ColdMove, LiveMove
from .copy import Copy
from .definition import keeps_snapshots, source_place

# Snapshots of this kind were made by people; schedules replace the others.
PRECIOUS = "manual"


def partners(wanted: list[Object], current: list[Object]) -> list[tuple[Object, Object | None]]:
    """Pair the disks by name. Those of a domain that others have created have no names, so their order counts."""
    names = {disk["name"]: disk for disk in current}
    unnamed = [disk for disk in current if disk["name"] == disk["target"]]
    return [(disk, names.get(disk["name"]) or (unnamed.pop(0) if unnamed else None)) for disk in wanted]


class DiskPlaces(ClaimsChanged, StorageResource):
    """Where the disks of VMs are."""

    plural = "vms"

    def __init__(self, params: Object) -> None:
        """Keep the parameters."""
        super().__init__(params)
        self.finder: VmFinder
        self.found: dict[str, FoundVm] = {}

    def open(self) -> None:
        """Connect."""
        self.storage.open(cache=False)
        self.finder = VmFinder(self.storage, self.params["pool"], self.params["nodes"])

    def close(self) -> None:
        """Disconnect."""
        if hasattr(self, "finder"):
            self.finder.close()
        super().close()

    def operation(self, item: Object, changes: list[Change]) -> Operation:
        """All of its changes belong to a move."""
        return Operation.MOVE

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the VMs that exist, with the place of each disk according to their definitions."""
        self.found = self.finder.find([item["name"] for item in wanted or []])
        moving = {note.vm for note in work.notes(self.finder.store, self.found) if note.job == work.Job.MOVE}
        return {name: self.describe(vm) | {"moving": name in moving} for name, vm in self.found.items()}

    def describe(self, vm: FoundVm) -> Object:
        """Describe a VM."""
        there = list_snapshots(self.storage, [vm.name]).get(vm.name, [])
        return {
            "name": vm.name,
            "running": vm.node is not None,
            "disks": [disk for disk, _element in disks_of(ET.fromstring(vm.text))],
            "snapshots": [one["name"] for one in there if one["kind"] == PRECIOUS],
        }

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Move each disk that is elsewhere. Raise ResourceError if that would lose somebody's snapshot."""
        if current is None:
            return []
        pairs = partners(wanted["disks"], current["disks"])
        places = {disk["name"]: (source_place(now or disk), source_place(disk)) for disk, now in pairs}
        changes = [Change(f"disks.{name}", old, new, "move") for name, (old, new) in places.items() if old != new]
        if changes and current["running"] and current["snapshots"]:
            raise ResourceError(
                f"{current['name']}: its disks can't move while it runs, because its snapshot "
                f"{current['snapshots'][0]} would be lost: stop the VM, or remove the snapshot."
            )
        for change in changes:
            if current["snapshots"] and not keeps_snapshots(self.storage, change.before, change.after):
                raise ResourceError(
                    f"{current['name']}: {change.before} can't move to {change.after}, because snapshots only move "
                    f"within Ceph: remove its snapshot {current['snapshots'][0]} first."
                )
        if changes and current["name"] in self.found:
            self.check_node(self.found[current["name"]], [disk["pool"] for disk in wanted["disks"]])
            self.refuse_caches(self.found[current["name"]], changes)
            # What an interrupted move has left is gone before this one gets its claim.
            for change in () if current["moving"] else changes:
                if self.storage.exists(change.after):
                    raise ResourceError(
                        f"{current['name']}: {change.before} can't move to {change.after}, because there is another "
                        "image of this name; rename or remove that one."
                    )
        return changes

    def refuse_caches(self, vm: FoundVm, changes: list[Change]) -> None:
        """The target of a copy gets the cache mode of the running disk, and libvirt can't change that."""
        leaving = [one for one in changes if self.storage.can(split(one.after)[0]).disk_type != "network"]
        if vm.domain is None or not leaving:
            return
        with explained(f"domain {vm.name}"):
            caches = {source_place(disk): disk["cache"] for disk, _one in disks_of(ET.fromstring(vm.domain.XMLDesc()))}
        for change in leaving:
            if (cache := caches.get(change.before)) not in (None, *DIRECT):
                raise ResourceError(
                    f"{vm.name}: its disk {change.field.removeprefix('disks.')} can't move to {split(change.after)[0]} "
                    f"while the VM runs, because it would keep the cache mode {cache}, which loses writes if that pool "
                    "gets full. Stop the VM for the move; or first give the disk 'cache: none', and restart the VM."
                )

    def check_node(self, vm: FoundVm, pools: list[str]) -> None:
        """Raise ResourceError unless this node can prepare and give up the volumes of a VM."""
        self.finder.require_here(vm)
        for pool in {*pools, *(split(path)[0] for path in vm.images)}:
            can = self.storage.can(pool)
            if (can.disk_type == "block" or not can.shared) and vm.node not in (None, self.finder.own):
                raise Elsewhere(
                    f"{vm.name}: {pool} is {can.title}, so only {vm.node} can move its disks; run this there."
                )
            if pool in self.storage.capabilities:
                self.storage[pool].status()

    def predict(self, current: Object | None, wanted: Object, changes: list[Change]) -> Object | None:
        """Return the VM with its disks where they will be."""
        return None if current is None else {"name": current["name"], "disks": wanted["disks"]}

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Move the disks of one VM, one after the other."""
        options = {disk["name"]: disk for disk in wanted["disks"]}
        for change in changes:
            disk = options[change.field.removeprefix("disks.")] | self.access()
            self.move(self.finder.get(wanted["name"]), change.before, disk)

    def access(self) -> Object:
        """How libvirt opens RBD images; others ignore it."""
        if self.params["ceph_secret_uuid"] is None:
            return guests_key(self.finder.connection(self.finder.own), self.params["ceph_user"])
        return {"ceph_user": self.params["ceph_user"], "ceph_secret_uuid": self.params["ceph_secret_uuid"]}

    def move(self, vm: FoundVm, old: str, disk: Object) -> None:
        """Move one disk."""
        if vm.node is not None and vm.domain is None:
            raise ResourceError(f"{vm.name}: the libvirt of {vm.node}, where it runs, does not answer.")
        kind = LiveMove if vm.domain is not None else ColdMove if old.startswith("/") else Copy
        kind(self.finder, vm, old, disk).run()
