# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The disks and CDs of a machine in an OVF description. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from xml.etree import ElementTree as ET

from ...base.resource import Object, ResourceError
from .guest_hardware import boot_notes
from .ovf_xml import Fields, attributes, factor, is_off, is_on, number, position

# Resource types (DMTF DSP1033): a disk drive, a storage extent and a logical disk; drives for CD and DVD.
DISKS, CDS = {"17", "19", "31"}, {"15", "16"}
FLOPPY = "14"
MOST_DRIVES = 100
OVIRT_BUSES = {"virtio": "virtio", "virtio_scsi": "scsi"}


def has_disk(item: Fields) -> bool:
    """Whether an item is a disk drive, or another device with a disk, such as an NVDIMM."""
    kind = item.get("ResourceType")
    return kind in DISKS or (kind not in {*CDS, FLOPPY} and "disk/" in item.get("HostResource", "")[:10])


class Storage:
    """The drives of one machine, and what the description says about their media."""

    def __init__(self, root: ET.Element, system: ET.Element, items: list[Fields]) -> None:
        """Raise ResourceError if there are too many drives."""
        self.files = {one.get("id", ""): one for one in attributes(root, "File")}
        self.media = {one.get("diskId", ""): one for one in attributes(root, "Disk")}
        # oVirt's export domains refer to a file by its path.
        ids = {file.get("href"): name for name, file in self.files.items()}
        for one in self.media.values():
            if one.get("fileRef") and one["fileRef"] not in self.files and one["fileRef"] in ids:
                one["fileRef"] = ids[one["fileRef"]]
        self.by_file = {one["fileRef"]: one for one in self.media.values() if one.get("fileRef")}
        self.listed = {name: place for place, name in enumerate(self.media)}
        self.by_id = {item["InstanceID"]: item for item in items if item["InstanceID"]}
        self.boot = list(attributes(system, "BootOrderSection"))
        self.defaults = dict(properties(root)) | dict(properties(system))
        self.alone = sum(1 for _one in root.iter("VirtualSystem")) == 1
        self.hard = [item for item in items if has_disk(item)]
        self.optical = [item for item in items if item.get("ResourceType") in CDS and item.get("HostResource")]
        if (count := len(self.hard) + len(self.optical)) > MOST_DRIVES:
            raise ResourceError(f"has {count} disks and CDs, and the limit is {MOST_DRIVES}; remove some")

    def medium(self, item: Fields) -> Fields | None:
        """The description of what is in a drive: a disk, or only a file. None if there is none."""
        # XenCenter may name the disk only by the ID of its drive.
        reference = (item.get("HostResource") or item["InstanceID"]).removeprefix("ovf:").strip("/")
        kind, _slash, name = reference.partition("/")
        if kind == "file":
            return {"fileRef": name}
        # oVirt writes IMAGE/VOLUME or VOLUME, which is the ID of the disk or of its file.
        known = (self.media[one] for one in (name, reference, reference.rpartition("/")[2]) if one in self.media)
        return next(known, None) or self.by_file.get(reference) or ({"fileRef": name} if name in self.files else None)

    def described(self, item: Fields) -> Fields:
        """The same, but raise ResourceError if there is none, or its file is unknown."""
        found = self.medium(item)
        if found is None or (found.get("fileRef") and not self.files.get(found["fileRef"], {}).get("href")):
            name = item.get("HostResource") or item.get("ElementName") or item["InstanceID"]
            raise ResourceError(f"has a disk {name!r} that it doesn't describe; export it again")
        return found

    def boot_place(self, item: Fields) -> tuple[int, int] | None:
        """Where a disk stands in the boot order of VMware, oVirt or XenCenter; None if the description is silent."""
        for place, entry in enumerate(self.boot):
            if entry.get("instanceId") == item["InstanceID"]:
                return 0, place
        if order := position(item.get("BootOrder")):
            return 1, order
        disk = self.described(item)
        return (2, 0) if is_on(disk.get("boot")) or is_on(disk.get("isBootable")) else None

    def disks(self) -> list[Object]:
        """The disks: first what the machine boots from, then by controller and address.

        The kinds of controllers have no order of their own, so the one with the disk that is listed first leads.
        """

        def controller(item: Fields) -> tuple[str, str]:
            parent = self.by_id.get(item.get("Parent", ""), {})
            return parent.get("ResourceType", ""), parent.get("ResourceSubType", "")

        def place(item: Fields) -> tuple[object, ...]:
            address = self.by_id.get(item.get("Parent", ""), {}).get("Address")
            stated = self.boot_place(item) or (3 if item.get("ResourceType") in DISKS else 4, 0)
            return stated, kinds.index(controller(item)), position(address), position(item.get("AddressOnParent"))

        listed = sorted(self.hard, key=lambda item: self.listed.get(self.described(item).get("diskId", ""), 0))
        kinds = [controller(item) for item in listed]
        return [self.disk(item, controller(item)[1]) for item in sorted(listed, key=place)]

    def disk(self, item: Fields, controller: str) -> Object:
        """One disk; without a `file` it is empty."""
        disk = self.described(item)
        name, file = disk.get("diskId") or item.get("ElementName", ""), self.files.get(disk.get("fileRef", ""), {})
        if disk.get("parentRef"):
            raise ResourceError(
                f"has a disk {name!r} with only the changes to another one; remove the machine's snapshots, and export "
                "it again"
            )
        # Some tools write 0 for a size that only the image knows.
        size = "" if disk.get("capacity") == "0" else disk.get("capacity")
        if size and (variable := re.fullmatch(r"\$\{(.*)\}", size)):
            size = self.defaults.get(variable[1])
        if not size and not file.get("href"):
            raise ResourceError(f"has an empty disk {name!r} without a fixed size; set its ovf:capacity to a number")
        unit = factor(disk.get("capacityAllocationUnits") or "byte")
        found = {"file": file.get("href"), "size": number(size, "size of a disk") * unit if size else None}
        bus = "scsi" if "virtio" in controller.lower() else OVIRT_BUSES.get(disk.get("disk-interface", "").lower())
        return found | ({"bus": bus} if bus else {})

    def cd_file(self, item: Fields) -> str:
        """The file in a connected CD drive; empty if the appliance has none."""
        file = self.files.get((self.medium(item) or {}).get("fileRef", ""), {})
        return "" if is_off(item.get("AutomaticAllocation")) else file.get("href", "")

    def cdroms(self) -> list[Object]:
        """The CDs that come with the appliance."""
        return [{"file": file} for file in map(self.cd_file, self.optical) if file]

    def notes(self) -> Iterator[str]:
        """Name what is guessed, and what is left behind."""
        yield from boot_notes(len(self.hard), is_named=any(map(self.boot_place, self.hard)))
        if self.boot and (first := self.boot[0].get("type", "disk")) != "disk":
            yield f"It boots from {first!r} first; here it boots from its disk, or from a CD if the disk has no system."
        if self.hard and self.cdroms():
            yield "It boots from its CD only if its disk has no system; vm/power.yml can start it from the CD once."
        yield from self.media_notes()

    def media_notes(self) -> Iterator[str]:
        """Name each disk, CD and file that doesn't stay what it is."""
        for item in self.hard:
            if item.get("ResourceType") not in DISKS:
                yield f"Its device {item.get('ElementName') or item['HostResource']!r} becomes a plain disk."
        for item in self.optical:
            if not self.cd_file(item):
                yield f"Its CD {item['HostResource']!r} is disconnected or not included, and is not carried over."
        used = [self.medium(item) or {} for item in self.hard + self.optical]
        for disk in used:
            if is_on(disk.get("shareable")):
                yield f"Its disk {disk.get('diskId')!r} is shared with other machines; it gets a copy of its own."
        files = {disk.get("fileRef") for disk in used}
        for name, file in self.files.items():
            if self.alone and name not in files:
                yield f"Its file {file.get('href')!r} is in no drive, and is not carried over."


def properties(element: ET.Element) -> Iterator[tuple[str, str]]:
    """Yield the name and the default of each property, which is asked for at deployment."""
    for section in element.iter("ProductSection"):
        for one in section.iterfind("Property"):
            parts = (section.get("class"), one.get("key"), section.get("instance"))
            yield ".".join(filter(None, parts)), one.get("value", "")
