# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make a base image of one disk of a VM or of its snapshot. It is a copy, so neither needs the other afterwards.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import re
import uuid
from collections.abc import Callable
from contextlib import nullcontext
from functools import partial

from ...base.resource import Change, Object, ResourceError
from ...cluster.operations import work
from ...cluster.operations.claiming import ClaimsFirst
from ...cluster.operations.claims import confirm
from ...cluster.operations.conflicts import Operation
from ...cluster.volumes import base_images, creation
from ...engines.libvirt.connection import explained
from ...engines.pools.capabilities import STORED
from ...engines.pools.copying import filled
from ...engines.pools.names import BASE_SNAPSHOT, UNFINISHED, made_name, split
from ...engines.pools.pool import Pool, QemuImage
from .clone import STATE
from .find import VmFinder, disk_of
from .records import list_snapshots, refuse_unfinished
from .resource import FinderResource
from .take import check_disks_of, remove_snapshots, take

NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9._-]{0,59}")


def pool_of_images(finder: VmFinder) -> Pool | None:
    """Return the pool of the base images; None if they are files on the nodes."""
    return None if finder.storage.can(finder.pool) is STORED else finder.storage[finder.pool]


def exists(finder: VmFinder, name: str) -> bool:
    """Whether the cluster has a base image."""
    if pool := pool_of_images(finder):
        return name in pool.volumes()
    for node in sorted(finder.nodes):
        # A node that doesn't answer may have it, and two images of one name must not differ.
        with explained(f"Image {name} on {node}"):
            if base_images.find(finder.connection(node), name) is not None:
                return True
    return False


def discard_unfinished(finder: VmFinder, name: str) -> None:
    """Delete half a base image, which may have its snapshot already. Of a file, the node's next image does that."""
    if pool := pool_of_images(finder):
        creation.discard(finder.storage, f"{pool.name}/{name}{UNFINISHED}")


def copy(finder: VmFinder, name: str, source: QemuImage, check: Callable[[], None]) -> None:
    """Make a base image. It gets its name when it is complete, and `check` has raised nothing."""
    if (pool := pool_of_images(finder)) is None:
        base_images.add(name, source, check)
        return
    discard_unfinished(finder, name)
    with filled(pool, name, source, {}), pool.open(name + UNFINISHED) as volume:
        volume.take_snapshot(BASE_SNAPSHOT)
        volume.protect(BASE_SNAPSHOT)
        check()
        confirm(name)


def settle(finder: VmFinder, note: work.Note) -> None:
    """Remove the snapshot that was taken for an image, and what there is of an image that is not complete."""
    if (vm := finder.find([note.vm]).get(note.vm)) is not None:
        finder.require_here(vm)
    else:
        creation.require_node(finder.storage, note, note.details["volumes"])
    discard_unfinished(finder, note.details["names"][1])
    remove_snapshots(finder.storage, note.vm, [note.subject], finder)


class MadeImages(ClaimsFirst, FinderResource):
    """Images for new VMs. Each has a `name`, a `vm`, and perhaps a `snapshot` and a `disk`."""

    plural = "images"

    def operations(self) -> dict[str, Operation]:
        """The image's name is claimed, too, so that two VMs aren't copied into one image."""
        return {name: Operation.IMAGE for item in self.wanted for name in (item["vm"], made_name(item["name"]))}

    def expand(self, items: list[Object]) -> list[Object]:
        """Refuse a name that no image can have."""
        for name in (item["name"] for item in items if not NAME.fullmatch(item["name"])):
            raise ResourceError(
                f"Image {name!r}: give a name of up to 60 letters, digits, dots, hyphens or underscores."
            )
        return items

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the images that exist, and find the VMs."""
        finder, items = self.connected(), wanted or []
        self.vms = finder.find({item["vm"] for item in items})
        return {item["name"]: {"name": item["name"]} for item in items if exists(finder, made_name(item["name"]))}

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """An image never changes, because VMs may be its clones."""
        if current:
            self.warnings.append(f"The image {wanted['name']} exists already, and stays as it is.")
            return []
        return [Change("source", None, self.source_of(wanted), "create")]

    def source_of(self, wanted: Object) -> str:
        """Return the volume to copy. Raise ResourceError if it can't be."""
        name, snapshot = wanted["vm"], wanted["snapshot"]
        if (vm := self.vms.get(name)) is None:
            raise ResourceError(f"{name}: no node that answers has this VM.")
        check_disks_of(vm)
        self.require_reach(vm)
        paths = list(vm.images)
        if snapshot:
            there = list_snapshots(self.storage, [name]).get(name, [])
            paths = next((one["disks"] for one in there if one["name"] == snapshot and one["complete"]), [])
            if not paths:
                raise ResourceError(f"{name} has no complete snapshot {snapshot}; see 'cairn run snapshots'.")
        else:
            self.connected().require_off(vm, "made into an image")
        disks = {disk: path for path in paths if (disk := disk_of(name, path)) not in STATE}
        if (path := disks.get(wanted["disk"] or next(iter(disks), ""))) is None:
            raise ResourceError(f"{name} has no disk {wanted['disk']}; choose one of {', '.join(disks) or 'its own'}.")
        if len(disks) > 1 and not wanted["disk"]:
            self.warnings.append(f"{wanted['name']} only has the first disk of {name}, {disk_of(name, path)}.")
        refuse_unfinished(self.storage, [path])
        return path

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Copy from a snapshot, which is taken for that if none is given. A VM that can't have one is off."""
        finder, vm, name = self.connected(), self.vms[wanted["vm"]], made_name(wanted["name"])
        own, (pool, disk) = f"image-{uuid.uuid4().hex[:8]}", split(changes[0].after)
        snapshot = wanted["snapshot"] or (own if finder.can_snapshot(vm) else None)
        details = {"names": [vm.name, name], "volumes": list(vm.images)}
        note = work.Note(vm.name, work.Job.IMAGE, work.Hold.NOTHING, details, own)
        with work.doing(finder.store, [note], partial(settle, finder, note)):
            if snapshot == own:
                reason = f"The image {wanted['name']} is being made of it"
                if why := take(finder, vm, own, by=self.params["by"], reason=reason)["why"]:
                    self.warnings.append(f"{wanted['name']} is as after a power cut of {vm.name}: {why}.")
            with (
                nullcontext(lambda: None) if snapshot else finder.kept_off(vm, "made into an image") as check,
                self.storage[pool].qemu_image(disk, snapshot) as source,
            ):
                copy(finder, name, source, check)
            settle(finder, note)
