# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move a disk while QEMU has it open.

QEMU copies the disk and repeats all writes on the new one. For the switch the guest is paused: nothing is written, so
both disks are alike until the definition of the VM names the new one. A VM that restarts meanwhile has the right data.

Private to the collection.
"""

from __future__ import annotations

import json
import time
from typing import Any
from xml.etree import ElementTree as ET

from ...base.command import LOOK, wait
from ...base.resource import ResourceError
from ...base.units import human
from ...cluster.operations import work
from ...cluster.operations.claims import confirm
from ...engines.image.source import qemu_img
from ...engines.libvirt.arrival import begin_switch, end_switch
from ...engines.libvirt.connection import binding, explained
from ...engines.libvirt.elements import child
from ...engines.libvirt.from_xml import disk_to_dict
from ...engines.libvirt.to_xml import put_source
from ...engines.pools.copying import unfinished
from ...engines.pools.names import split
from ...engines.store.interface import StoreSilent
from .definition import DiskMove, decide, domain_of, places_in

# Seconds that the guest may be paused for the switch. Usually it takes a tenth of a second.
LONGEST_PAUSE = 10
# The storage may not answer for a while.
DEFINITION_SECONDS = 600
# A copy may fill so much of a thin pool with zeros, or as much as it has data.
MOST_ZEROS = 256 << 30


class LiveMove(DiskMove):
    """The move of a disk of a domain that runs."""

    def copy(self) -> None:
        """Copy and switch."""
        with explained(f"{self.vm.name}: move of the disk {self.disk['name']}"):
            if not (target := places_in(self.vm.domain.XMLDesc()).get(self.old)):
                raise ResourceError(f"{self.vm.name}: the running VM doesn't have the disk {self.old}; restart it.")
            if self.vm.domain.blockJobInfo(target, 0):
                raise ResourceError(f"{self.vm.name}: QEMU is busy with the disk {self.disk['name']}; try again later.")
            self.start(target)
            self.await_copy(target)
            confirm(self.vm.name)
            self.switch(target)

    def drive(self, target: str) -> Any:
        """Return the `<disk>` of the running domain."""
        return ET.fromstring(self.vm.domain.XMLDesc()).find(f"devices/disk/target[@dev='{target}']/..")

    def data(self, drive: ET.Element) -> int | None:
        """Return the bytes of the disk that may be data; None if only reading all of it would tell.

        libvirt's own figure is right only for a qcow2 file without a backing file. For a device, it begins at 0.
        """
        if self.old.startswith("/"):
            if drive.get("type") == "block":
                return None
            formats = ("-f", disk_to_dict(drive)["format"], "-O", "qcow2", "-o", "cluster_size=1M")
            return int(json.loads(qemu_img("measure", "-U", "--output=json", *formats, self.old))["required"])
        can = self.storage.can(split(self.old)[0])
        if can.disk_type == "file":
            return int(self.vm.domain.blockInfo(disk_to_dict(drive)["target"])[1])
        return self.used() if can.thin or can.paired else None

    def keeps_holes(self, drive: ET.Element) -> bool:
        """Whether QEMU's copy leaves the empty parts empty. It has the options of the running disk."""
        driver = child(drive, "driver")
        # Thin LVM stores each zero that it gets, and so does Ceph without discard.
        if self.can.disk_type == "block" or (self.can.disk_type == "network" and driver.get("discard") != "unmap"):
            return False
        if driver.get("detect_zeroes", "off") != "off":
            return True
        if self.old.startswith("/"):
            return drive.get("type") != "block"
        with self.storage.volume(self.old, read_only=True) as volume:
            return volume.shows_holes()

    def need(self, target: str, size: int) -> int:
        """Return the room that the copy will take. Raise ResourceError if far too much of that would be zeros."""
        if not self.can.thin:
            return size
        data = self.data(drive := self.drive(target))
        if self.keeps_holes(drive):
            return size if data is None else min(data, size)
        # The file of a node has no other way into a pool.
        if size - (data or 0) > max(data or 0, MOST_ZEROS) and not self.old.startswith("/"):
            raise ResourceError(
                f"{self.vm.name}: its disk {self.disk['name']} would take all of its {human(size)} in "
                f"{self.disk['pool']}, because QEMU would write its empty parts, too; stop the VM for the move."
            )
        return size

    def start(self, target: str) -> None:
        """Create the new image and begin to copy."""
        libvirt, (pool, name) = binding(), split(self.new)
        size = self.vm.domain.blockInfo(target)[0]
        self.check_room(self.need(target, size))
        with unfinished(self.storage[pool], name, size) as new:
            self.put_marks(new)
        self.storage[pool].acquire(name)
        with self.storage.volume(self.new, read_only=True) as volume:
            # QEMU only copies between disks of one size, and the pool may have rounded it up.
            if (rounded := volume.size()) > size:
                self.vm.domain.blockResize(target, rounded, libvirt.VIR_DOMAIN_BLOCK_RESIZE_BYTES)
        element = ET.Element("disk", {"device": "disk"})
        child(element, "driver", name="qemu", type=self.can.format)
        put_source(element, self.disk)
        flags = libvirt.VIR_DOMAIN_BLOCK_COPY_REUSE_EXT | libvirt.VIR_DOMAIN_BLOCK_COPY_TRANSIENT_JOB
        # Otherwise, the copy might never catch up with a guest that writes faster than the new pool.
        flags |= libvirt.VIR_DOMAIN_BLOCK_COPY_SYNCHRONOUS_WRITES
        self.vm.domain.blockCopy(target, ET.tostring(element, "unicode"), None, flags)

    def await_copy(self, target: str) -> None:
        """Wait until both disks are alike. Raise ResourceError if QEMU has given up."""
        while True:
            mirror = self.drive(target).find("mirror")
            if mirror is None:
                raise ResourceError(
                    f"{self.vm.name}: QEMU stopped copying the disk {self.disk['name']}, which stays where it was; see "
                    f"/var/log/libvirt/qemu/{self.vm.name}.log on {self.vm.node}, and run this again."
                )
            if mirror.get("ready") == "yes":
                return
            time.sleep(4 * LOOK)

    def switch(self, target: str) -> None:
        """Let the VM use the new disk, and change its definition, while the guest is paused.

        It stays paused while the definition can't be written: if it restarted then, it would get its old disk.
        """
        libvirt, domain = binding(), self.vm.domain
        work.advance(self.finder.store, self.note, work.Hold.OPERATIONS, switching=True)
        begin_switch(domain)
        deadline = time.monotonic() + LONGEST_PAUSE
        while (job := domain.blockJobInfo(target, 0)) and job["cur"] != job["end"]:
            if time.monotonic() > deadline:
                end_switch(domain, resume=self.note.details["power"] == "running")
                raise ResourceError(
                    f"{self.vm.name}: the copy of its disk {self.disk['name']} can't keep up with the guest's "
                    "writes; run this again when it writes less."
                )
            time.sleep(LOOK / 5)
        domain.blockJobAbort(target, libvirt.VIR_DOMAIN_BLOCK_JOB_ABORT_PIVOT)
        if not wait(self.decided, DEFINITION_SECONDS):
            raise ResourceError(f"{self.vm.name} stays paused until its definition can be written; see the status.")
        end_switch(domain, resume=self.note.details["power"] == "running")

    def decided(self) -> bool:
        """Change the definition; return whether the store has answered."""
        try:
            decide(self.finder, self.vm, self.note)
        except StoreSilent:
            return False
        return True


class ColdMove(LiveMove):
    """The move of a disk from the storage of the node where a VM is off. QEMU opens it, but the guest doesn't run."""

    def copy(self) -> None:
        """Start the domain paused. The end of the move ends it."""
        with explained(f"domain {self.vm.name}"):
            domain_of(self.finder, self.vm).createWithFlags(binding().VIR_DOMAIN_START_PAUSED)
        self.vm = self.finder.get(self.vm.name)
        super().copy()
