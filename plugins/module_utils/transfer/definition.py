# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What both ways of moving a disk have in common: the definition that names it, and the new and the old image.

Private to the collection.
"""

from __future__ import annotations

from contextlib import suppress
from typing import Any
from xml.etree import ElementTree as ET

from ansible_collections.cairn.hci.plugins.module_utils.command import wait
from ansible_collections.cairn.hci.plugins.module_utils.libvirt.connection import binding
from ansible_collections.cairn.hci.plugins.module_utils.libvirt.elements import child
from ansible_collections.cairn.hci.plugins.module_utils.libvirt.from_xml import DISK_ALIAS, disks_of
from ansible_collections.cairn.hci.plugins.module_utils.libvirt.to_xml import put_io, put_source
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker import registry
from ansible_collections.cairn.hci.plugins.module_utils.pools.capabilities import DIRECT
from ansible_collections.cairn.hci.plugins.module_utils.pools.names import ORIGIN, split
from ansible_collections.cairn.hci.plugins.module_utils.pools.places import place_of
from ansible_collections.cairn.hci.plugins.module_utils.pools.pool import VolumeBusy, VolumeMissing
from ansible_collections.cairn.hci.plugins.module_utils.pools.storage import Storage
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.snapshot.find import FoundVm, VmFinder

# The metadata key of an image that is, or was, being filled from another disk, whose place is its value.
MOVED_FROM = "cairn.moved_from"
# Seconds until Ceph forgets a client that has closed, or lost, an image.
FORGET = 45


def source_place(disk: Object) -> str:
    """Where the data of a disk in a definition is."""
    return f"{disk['pool']}/{disk['image']}" if disk.get("image") else disk.get("file") or disk.get("device") or ""


def keeps_snapshots(storage: Storage, old: str, new: str) -> bool:
    """Whether a disk that nobody uses takes its snapshots along."""
    return all(storage.can(split(path)[0]).linked_clones for path in (old, new))


def read_mark(storage: Storage, path: str) -> str:
    """Return from where an image is being filled, or was until a moment ago; empty if it isn't, or doesn't exist."""
    if not storage.exists(path):
        return ""
    with storage.volume(path, read_only=True) as image:
        return image.notes().get(MOVED_FROM, "")


def discard_image(storage: Storage, path: str) -> None:
    """Delete an unfinished image with its snapshots, if it exists."""
    pool, name = split(path)
    if name in storage[pool].volumes():
        storage[pool].release(name)
        storage[pool].remove(name)


class DiskMove:
    """The move of one disk from `old` (`pool/image` or a path) to the image that `disk` describes."""

    def __init__(self, finder: VmFinder, vm: FoundVm, old: str, disk: Object) -> None:
        """Keep what to move."""
        self.finder, self.vm, self.old = finder, vm, old
        self.storage = finder.storage
        self.new = f"{disk['pool']}/{disk['image']}"
        self.can = self.storage.can(disk["pool"])
        self.disk = disk | {"place": place_of(self.can, self.new)}

    def begun(self) -> bool:
        """Whether an earlier run has begun to fill the new image. Raise ResourceError if it is something else."""
        pool, name = split(self.new)
        if name not in self.storage[pool].volumes():
            return False
        if read_mark(self.storage, self.new) != self.old:
            raise ResourceError(
                f"{self.vm.name}: its disk {self.disk['name']} can't move to {self.new}, because there is another "
                "image of this name; rename or remove that one."
            )
        return True

    def marks(self) -> dict[str, str]:
        """The notes of a new image: that it is unfinished, and from which one the inventory would have cloned it."""
        return {MOVED_FROM: self.old} | ({ORIGIN: self.disk["clone_of"]} if self.disk.get("clone_of") else {})

    def put_marks(self, name: str) -> None:
        """Write those notes."""
        with self.storage[split(self.new)[0]].open(name) as image:
            for key, text in self.marks().items():
                image.set_note(key, text)

    def check_room(self, used: int | None = None) -> None:
        """Raise ResourceError if the disk doesn't fit into its new pool. Without `used`, the old one is asked."""
        if used is None:
            with self.storage.volume(self.old, read_only=True) as image:
                used = sum(length for _at, length in image.extents())
        what = f"Moving the disk {self.disk['name']} of {self.vm.name}"
        self.storage[split(self.new)[0]].refuse_overfill(used, what)

    def define(self) -> None:
        """Change the definition of the VM: from now on, the new image is its disk."""
        root = ET.fromstring(self.vm.text)
        element = next(element for disk, element in disks_of(root) if source_place(disk) == self.old)
        put_source(element, self.disk)
        put_io(element, self.disk)
        driver = child(element, "driver", name="qemu", type=self.can.format)
        if self.disk["place"] and driver.get("cache") not in DIRECT:
            driver.set("cache", "none")
        child(element, "alias", name=DISK_ALIAS + self.disk["name"])
        text = ET.tostring(root, "unicode")
        if self.vm.managed:
            registry.write_definitions(self.finder.store, {self.vm.name: text}, [])
        else:
            self.domain().connect().defineXML(text)

    def domain(self) -> Any:
        """Return the libvirt domain of a VM that belongs to one node."""
        if self.vm.domain is not None:
            return self.vm.domain
        libvirt = binding()
        for node in sorted(self.finder.nodes):
            with suppress(libvirt.libvirtError):
                return self.finder.connection(node).lookupByName(self.vm.name)
        raise ResourceError(f"{self.vm.name}: no node that answers has its definition.")

    def finish(self) -> None:
        """Move the old image to the trash, and remove the mark of the new one. Files of a node are left alone."""
        if not self.old.startswith("/"):
            wait(self.trashed, FORGET, f"{self.old}, the old disk of {self.vm.name}, did not come out of use")
        with self.storage.volume(self.new) as image:
            image.remove_note(MOVED_FROM)

    def trashed(self) -> bool:
        """Move the old image to the trash; return whether it is gone."""
        pool, name = split(self.old)
        try:
            self.storage[pool].release(name)
            self.storage[pool].trash(name)
        except VolumeMissing:
            return True
        except VolumeBusy:
            return False
        return True
