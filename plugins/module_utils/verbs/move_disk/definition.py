# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What both ways of moving a disk have in common: the note, the definition that names the disk, and both volumes.

One write decides a move. For a VM of one node, it is that of its definition. For one that the cluster may start
anywhere, it is `decided` in the note: a start that comes first counts itself there and so ends the move, and one
that comes later takes the note's definition.

Private to the collection.
"""

from __future__ import annotations

import re
from contextlib import suppress
from dataclasses import replace
from typing import Any
from xml.etree import ElementTree as ET

from ...base.command import wait
from ...base.resource import Object, ResourceError
from ...cluster.operations import work
from ...cluster.vms import registry
from ...cluster.volumes.creation import discard, require_node
from ...engines.libvirt.arrival import end_switch
from ...engines.libvirt.connection import binding, explained
from ...engines.libvirt.elements import child
from ...engines.libvirt.from_xml import DISK_ALIAS, disks_of, source_of
from ...engines.libvirt.power import Guest
from ...engines.libvirt.to_xml import put_io, put_source
from ...engines.pools.capabilities import DIRECT
from ...engines.pools.names import DEFINITION, ORIGIN, RECORD, split
from ...engines.pools.places import place_of
from ...engines.pools.pool import Elsewhere, VolumeBusy, VolumeMissing
from ...engines.pools.storage import Storage
from ..snapshot.find import FoundVm, VmFinder
from ..snapshot.rollback import power_of

# Seconds until Ceph forgets a client that has closed, or lost, an image.
FORGET = 45


def source_place(disk: Object) -> str:
    """Where the data of a disk in a definition is."""
    return f"{disk['pool']}/{disk['image']}" if disk.get("image") else disk.get("file") or disk.get("device") or ""


def places_in(text: str) -> dict[str, str]:
    """Return the device name of each disk of a domain, by its place."""
    return {source_place(disk): disk["target"] for disk, _element in disks_of(ET.fromstring(text))}


def mirror_place(mirror: ET.Element) -> str:
    """Return where QEMU copies a disk."""
    disk = ET.Element("disk", {"type": mirror.get("type", "")})
    disk.extend(mirror.findall("source"))
    return source_place(source_of(disk))


def keeps_snapshots(storage: Storage, old: str, new: str) -> bool:
    """Whether a disk that nobody uses takes its snapshots along."""
    return all(storage.can(split(path)[0]).linked_clones for path in (old, new))


def domain_of(finder: VmFinder, vm: FoundVm) -> Any:
    """Return the libvirt domain of a VM that belongs to one node."""
    if vm.domain is not None:
        return vm.domain
    libvirt = binding()
    for node in sorted(finder.nodes):
        with suppress(libvirt.libvirtError):
            return finder.connection(node).lookupByName(vm.name)
    raise ResourceError(f"{vm.name}: no node that answers has its definition.")


def decide(finder: VmFinder, vm: FoundVm, note: work.Note) -> None:
    """Make the new volume the VM's disk. Raise Overtaken if the VM was started since `note` was read."""

    def decided(now: work.Note) -> work.Note:
        if now.details["starts"] != note.details["starts"] and not now.details["decided"]:
            raise work.Overtaken(f"{vm.name} was started meanwhile, so its disk stays where it was; run this again.")
        return replace(now, details=now.details | {"decided": True})

    if vm.managed:
        work.amend(finder.store, note, decided)
        registry.write_definitions(finder.store, {vm.name: note.details["definition"]}, [])
    else:
        with explained(f"domain {vm.name}"):
            domain_of(finder, vm).connect().defineXML(note.details["definition"])


def settle(finder: VmFinder, note: work.Note) -> None:
    """Finish a move that was decided or whose guest has the new volume, and undo any other."""
    storage, old, new = finder.storage, note.details["old"], note.details["new"]
    if note.hold != work.Hold.NOTHING:
        if (is_moved := settle_guest(finder, note)) and not old.startswith("/") and keeps_snapshots(storage, old, new):
            require_node(storage, note, [note.details["first"]])
            correct_records(storage, note.details["first"], old, new)
        note = work.advance(finder.store, note, work.Hold.NOTHING, decided=is_moved)
    require_node(storage, note, [path for path in (old, new) if not path.startswith("/")])
    if not note.details["decided"]:
        # Somebody may have resumed the guest on it with virsh.
        if note.details.get("switching"):
            to_trash(storage, new)
        discard(storage, new)
    elif not old.startswith("/"):
        to_trash(storage, old)


def settle_guest(finder: VmFinder, note: work.Note) -> bool:
    """Let guest and definition have the same volume, and the guest its power. Return whether it is the new one."""
    new, vm = note.details["new"], finder.find([note.vm]).get(note.vm)
    if vm is None:
        raise Elsewhere(f"No node that answers has {note.vm}.")
    if vm.node is not None and vm.domain is None:
        raise ResourceError(f"{vm.name}: the libvirt of {vm.node}, where it runs, does not answer.")
    with explained(f"domain {vm.name}"):
        live = "<domain/>" if vm.domain is None else vm.domain.XMLDesc()
        is_moved = note.details["decided"] or new in places_in(vm.text) or new in places_in(live)
        if is_moved and new not in places_in(vm.text):
            decide(finder, vm, note)
        for disk, element in disks_of(ET.fromstring(live)):
            if (mirror := element.find("mirror")) is not None and mirror_place(mirror) == new:
                if mirror.get("abort") == "pivot":
                    raise ResourceError(f"{vm.name}: QEMU is still switching to {new}.")
                vm.domain.blockJobAbort(disk["target"], 0)
        if vm.domain is not None:
            # A domain that was off only had QEMU open its disks.
            if note.details["power"] == "stopped" and not vm.managed and Guest(vm.domain).power() == "paused":
                vm.domain.destroy()
            else:
                end_switch(vm.domain, resume=note.details["power"] == "running")
    return bool(is_moved)


def to_trash(storage: Storage, path: str) -> None:
    """Move a volume to the trash, if it exists, as soon as QEMU has let go of it."""
    pool, name = split(path)

    def trashed() -> bool:
        try:
            storage[pool].release(name)
            storage[pool].trash(name)
        except VolumeMissing:
            return True
        except VolumeBusy:
            return False
        return True

    if storage.exists(path):
        wait(trashed, FORGET, f"The volume {path} did not come out of use")


def correct_records(storage: Storage, first: str, old: str, new: str) -> None:
    """Write a disk's new place into the records of the VM's snapshots, which its `first` disk has."""
    if storage.exists(first):
        with storage.volume(first) as image:
            for key, value in image.notes().items():
                if key.startswith((RECORD, DEFINITION)) and old in value:
                    image.set_note(key, re.sub(f"(?<=['\"]){re.escape(old)}(?=['\"])", new, value))


class DiskMove:
    """The move of one disk from `old` (`pool/image` or a path) to the image that `disk` describes."""

    def __init__(self, finder: VmFinder, vm: FoundVm, old: str, disk: Object) -> None:
        """Keep what to move."""
        self.finder, self.vm, self.old = finder, vm, old
        self.storage = finder.storage
        self.new = f"{disk['pool']}/{disk['image']}"
        self.can = self.storage.can(disk["pool"])
        self.disk = disk | {"place": place_of(self.can, self.new)}
        # From which snapshot the inventory would have cloned it.
        self.marks = {ORIGIN: disk["clone_of"]} if disk.get("clone_of") else {}
        first = next((path for path in vm.images[:1] if path != old), self.new)
        details = {"old": old, "new": self.new, "first": first, "definition": self.definition(), "power": power_of(vm)}
        self.note = work.Note(vm.name, work.Job.MOVE, work.Hold.OPERATIONS, details | {"decided": False, "starts": 0})

    def run(self) -> None:
        """Copy, decide, and tidy up."""
        work.begin(self.finder.store, self.note)
        try:
            self.copy()
        except ResourceError:
            with suppress(ResourceError):
                self.end()
            raise
        self.end()

    def copy(self) -> None:
        """Fill the new volume, and decide the move."""
        raise NotImplementedError

    def end(self) -> None:
        """Go on from wherever the move has got to."""
        settle(self.finder, work.reread(self.finder.store, self.note))
        work.end(self.finder.store, self.note)

    def used(self) -> int:
        """Return the bytes of the old volume that may have data."""
        with self.storage.volume(self.old, read_only=True) as image:
            return sum(length for _at, length in image.extents())

    def check_room(self, need: int) -> None:
        """Raise ResourceError if so many bytes don't fit into the new pool."""
        what = f"Moving the disk {self.disk['name']} of {self.vm.name}"
        self.storage[split(self.new)[0]].refuse_overfill(need, what)

    def put_marks(self, name: str) -> None:
        """Write the notes of the new volume."""
        with self.storage[split(self.new)[0]].open(name) as image:
            image.set_notes(self.marks)

    def definition(self) -> str:
        """Return the definition of the VM with the new volume."""
        root = ET.fromstring(self.vm.text)
        element = next(element for disk, element in disks_of(root) if source_place(disk) == self.old)
        put_source(element, self.disk)
        put_io(element, self.disk)
        driver = child(element, "driver", name="qemu", type=self.can.format)
        if self.disk["place"] and driver.get("cache") not in DIRECT:
            driver.set("cache", "none")
        child(element, "alias", name=DISK_ALIAS + self.disk["name"])
        return ET.tostring(root, "unicode")
