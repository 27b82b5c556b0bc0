# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copies VMs to the other cluster.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
from contextlib import ExitStack, suppress
from dataclasses import replace
from datetime import datetime, timedelta

from ...base.basics import read_only_image
from ...base.command import say
from ...base.resource import Object, ResourceError
from ...cluster.operations import identities
from ...cluster.operations.claims import Busy, claim
from ...cluster.operations.conflicts import Operation
from ...cluster.sites.record import RECORD, Held, record_text
from ...engines.ceph.connection import Cluster
from ...engines.pools.ceph.read import Pools, open_image
from ...engines.pools.names import split
from ..snapshot.find import FoundVm, VmFinder
from ..snapshot.passports import Passports
from ..snapshot.records import refuse_unfinished
from ..snapshot.take import remove_snapshots, take, utc_time
from .point import POINT, newest_common, newest_copy, points, taken_at

# The variables with which a VM is declared, in the metadata of its first disk.
INVENTORY = "cairn.inventory"
BY = "cairn-mirror"


class Mirror:
    """The mirrored VMs of this cluster, while it is connected to the other one."""

    def __init__(self, finder: VmFinder, settings: Object, other: Cluster) -> None:
        """Take the VMs of this cluster, the settings, and the connection to the other cluster."""
        self.finder = finder
        self.pools = finder.storage.ceph
        self.rbd = finder.storage.ceph.rbd
        self.settings = settings
        self.there = Pools(other)

    def send(self, vm: FoundVm, disks: list[Held]) -> str | None:
        """Copy a VM to the other cluster if that is due. Return the newest point that it has there."""
        # A VM only changes sides with all its disks.
        vm = vm.including(f"{self.settings['pool']}/{disk.image}" for disk in disks)
        if outside := [path for path in vm.images if split(path)[0] != self.settings["pool"]] or vm.local:
            raise ResourceError(f"its disk {outside[0]} is not in the pool {self.settings['pool']}; move it there")
        refuse_unfinished(self.finder.storage, vm.images)
        names = [split(path)[1] for path in vm.images]
        here, known = [], {disk.image for disk in disks if set(disk.images) == set(names)}
        for path in vm.images:
            with open_image(self.pools, path, read_only=True) as image:
                here.append(points(image))
                # A restored disk has a record, but is new to Ceph.
                if image.mirror_image_get_info()["state"] != self.rbd.RBD_MIRROR_IMAGE_ENABLED:
                    known.discard(split(path)[1])
        if known < set(names):
            with claim({vm.name: Operation.EXPORT}, by=BY, seconds=0):
                self.enable(vm, names, max([disk.term for disk in disks], default=0) or 1)
        self.describe(vm)
        if "identity" in (record := identities.of(self.finder.store, vm.name)):
            Passports(self.finder.storage, self.settings["pool"]).write(vm.name, record, vm.images[:1])
        arrived = self.arrived(names)
        newest = newest_common(here)
        if newest is None or (newest == arrived and self.is_due(newest)):
            try:
                with claim({vm.name: Operation.SNAPSHOT}, by=BY, seconds=0):
                    self.take_point(vm, sorted(set().union(*here) - {newest, arrived}))
            except Busy as busy:
                say(f"{vm.name}: its copy waits for {busy.reason}")
        elif newest != arrived:
            self.push(vm, newest)
        return arrived

    def is_due(self, point: str) -> bool:
        """Whether a point is so old that it is time for the next one."""
        age = datetime.fromisoformat(utc_time()) - datetime.fromisoformat(taken_at(point) or utc_time())
        # The timer isn't exact. A clock that has gone back must not stop the copies.
        return not timedelta() <= age < timedelta(seconds=self.settings["interval"] - 10)

    def enable(self, vm: FoundVm, names: list[str], term: int) -> None:
        """Begin to mirror the disks of a VM.

        A clone would need its base in the other cluster, which probably has an image of that name. So clones become
        independent first, while the VM runs.
        """
        text = record_text(vm.name, self.settings["site"], term, names)
        for path in vm.images:
            with open_image(self.pools, path) as image:
                if self.pools.parent(image):
                    image.flatten()
                image.metadata_set(RECORD, text)
                if image.mirror_image_get_info()["state"] != self.rbd.RBD_MIRROR_IMAGE_ENABLED:
                    image.mirror_image_enable(self.rbd.RBD_MIRROR_IMAGE_MODE_SNAPSHOT)

    def describe(self, vm: FoundVm) -> None:
        """Write the VM's part of the inventory to its first disk, with which it is copied."""
        # Without one, it still has the part with which it came from the other cluster.
        own = self.settings["vms"].get(vm.name)
        text = json.dumps(own, sort_keys=True)
        with open_image(self.pools, vm.images[0]) as first:
            if own and dict(first.metadata_list()).get(INVENTORY) != text:
                first.metadata_set(INVENTORY, text)

    def arrived(self, names: list[str]) -> str | None:
        """Return the point from which the other cluster would start a VM with these disks."""
        pool, images = self.there[self.settings["pool"]], {}
        with ExitStack() as stack:
            for name in names:
                with suppress(self.rbd.ImageNotFound):
                    images[name] = stack.enter_context(read_only_image(self.rbd, pool, name))
            return newest_copy(names, images)[0]

    def take_point(self, vm: FoundVm, old: list[str]) -> None:
        """Take a point on all disks at one moment, remove those that are no longer needed, and have Ceph copy it."""
        # A round can take hours, in which the VM may have started, moved, or got a disk that is not mirrored yet.
        now = self.finder.find([vm.name]).get(vm.name)
        if now is None or not set(now.images) <= set(vm.images):
            return
        vm, point = replace(now, images=vm.images), POINT + utc_time()
        take(self.finder, vm, point, kind="mirror", reason=f"copy for {self.settings['peer']}")
        remove_snapshots(self.finder.storage, vm.name, old)
        self.push(vm, point)

    def push(self, vm: FoundVm, point: str) -> None:
        """Have Ceph copy a point, unless it does so already."""
        for path in vm.images:
            with open_image(self.pools, path) as image:
                number = points(image)[point]
                if not any("mirror" in entry and entry["id"] > number for entry in image.list_snaps()):
                    image.mirror_image_create_snapshot()

    def stop_sending(self, disks: list[Held]) -> None:
        """End the mirroring of a VM; the other cluster removes its copies."""
        pool = self.settings["pool"]
        for disk in (disk for disk in disks if disk.site):
            with claim({disk.vm: Operation.SNAPSHOT}, by=BY, seconds=0):
                with open_image(self.pools, f"{pool}/{disk.image}") as image:
                    old = list(points(image))
                    image.mirror_image_disable(False)
                    image.metadata_remove(RECORD)
                remove_snapshots(self.finder.storage, disk.vm, old)
