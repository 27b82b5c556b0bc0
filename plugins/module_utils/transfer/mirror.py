# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Move a disk while QEMU has it open.

QEMU copies the disk and repeats all writes on the new one. For the switch the guest is paused: nothing is written, so
both disks are alike until the definition of the VM names the new one. A VM that restarts meanwhile has the right data.

Private to the collection.
"""

from __future__ import annotations

import time
from contextlib import suppress
from typing import Any
from xml.etree import ElementTree as ET

from ansible_collections.cairn.hci.plugins.module_utils.command import LOOK, wait
from ansible_collections.cairn.hci.plugins.module_utils.libvirt.arrival import resume_guest
from ansible_collections.cairn.hci.plugins.module_utils.libvirt.connection import binding, explained
from ansible_collections.cairn.hci.plugins.module_utils.libvirt.elements import child
from ansible_collections.cairn.hci.plugins.module_utils.libvirt.from_xml import disks_of, source_of
from ansible_collections.cairn.hci.plugins.module_utils.libvirt.to_xml import put_source
from ansible_collections.cairn.hci.plugins.module_utils.operations.claims import confirm
from ansible_collections.cairn.hci.plugins.module_utils.pools.copying import unfinished
from ansible_collections.cairn.hci.plugins.module_utils.pools.names import split
from ansible_collections.cairn.hci.plugins.module_utils.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.snapshot.find import FoundVm
from ansible_collections.cairn.hci.plugins.module_utils.transfer.definition import DiskMove, discard_image, source_place

# Seconds that the guest may be paused for the switch. Usually it takes a tenth of a second.
LONGEST_PAUSE = 10
# The storage may not answer for a while.
DEFINITION_SECONDS = 600


def mirror_place(mirror: ET.Element) -> str:
    """Return where QEMU copies a disk."""
    disk = ET.Element("disk", {"type": mirror.get("type", "")})
    disk.extend(mirror.findall("source"))
    return source_place(source_of(disk))


def stop_copy(vm: FoundVm, place: str) -> None:
    """Let QEMU give up copying a disk of a VM to a place, if it does."""
    if vm.domain is None:
        return
    with explained(f"{vm.name}: copy of a disk to {place}"):
        for disk, element in disks_of(ET.fromstring(vm.domain.XMLDesc())):
            mirror = element.find("mirror")
            if mirror is not None and mirror_place(mirror) == place:
                vm.domain.blockJobAbort(disk["target"], 0)


class LiveMove(DiskMove):
    """The move of a disk of a domain that runs."""

    def run(self) -> None:
        """Copy, switch and clean up; continue what an earlier run has begun."""
        libvirt, domain = binding(), self.vm.domain
        with explained(f"{self.vm.name}: move of the disk {self.disk['name']}"):
            target = self.target(self.old)
            if target:
                if not self.copies(target):
                    self.start(target)
                self.await_copy(target)
                confirm(self.vm.name)
                running = domain.state()[0] == libvirt.VIR_DOMAIN_RUNNING
                self.switch(target, running=running)
            elif self.target(self.new):
                # An earlier run died during the switch.
                self.define()
                with suppress(libvirt.libvirtError):
                    resume_guest(domain)
            else:
                raise ResourceError(f"{self.vm.name}: the running VM doesn't have the disk {self.old}; restart it.")
        self.finish()

    def live(self) -> ET.Element:
        """Return the running domain's XML."""
        return ET.fromstring(self.vm.domain.XMLDesc())

    def target(self, place: str) -> str:
        """Return the device name of the running domain's disk at a place; empty if it has none."""
        return next((disk["target"] for disk, _element in disks_of(self.live()) if source_place(disk) == place), "")

    def mirror(self, target: str) -> Any:
        """Return the copy that QEMU is making of a disk; None if there is none."""
        return self.live().find(f"devices/disk/target[@dev='{target}']/../mirror")

    def copies(self, target: str) -> bool:
        """Whether QEMU is copying the disk to the new image. Raise ResourceError if it is busy with something else."""
        mirror = self.mirror(target)
        if mirror is None:
            if self.vm.domain.blockJobInfo(target, 0):
                raise ResourceError(f"{self.vm.name}: QEMU is busy with the disk {self.disk['name']}; try again later.")
            return False
        if mirror_place(mirror) != self.new:
            raise ResourceError(f"{self.vm.name}: its disk {self.disk['name']} is already being copied elsewhere.")
        return True

    def start(self, target: str) -> None:
        """Create the new image and begin to copy."""
        libvirt, (pool, name) = binding(), split(self.new)
        if self.begun():
            discard_image(self.storage, self.new)
        size, used, _physical = self.vm.domain.blockInfo(target)
        if self.can.disk_type == "block":
            # QEMU also writes the zeros there.
            self.check_room(size)
        else:
            self.check_room(used if self.old.startswith("/") or split(self.old)[0] in self.storage.declared else None)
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
        self.vm.domain.blockCopy(target, ET.tostring(element, "unicode"), None, flags)

    def await_copy(self, target: str) -> None:
        """Wait until both disks are alike. Raise ResourceError if QEMU has given up."""
        while True:
            mirror = self.mirror(target)
            if mirror is None:
                raise ResourceError(
                    f"{self.vm.name}: QEMU stopped copying the disk {self.disk['name']}, which stays where it was; see "
                    f"/var/log/libvirt/qemu/{self.vm.name}.log on {self.vm.node}, and run this again."
                )
            if mirror.get("ready") == "yes":
                return
            time.sleep(4 * LOOK)

    def switch(self, target: str, *, running: bool) -> None:
        """Let the VM use the new disk, and change its definition, while the guest is paused.

        It stays paused while the definition can't be written: if it restarted then, it would get its old disk.
        """
        libvirt, domain, alike = binding(), self.vm.domain, True
        if running:
            domain.suspend()
        try:
            deadline = time.monotonic() + LONGEST_PAUSE
            while (job := domain.blockJobInfo(target, 0)) and job["cur"] != job["end"]:
                if time.monotonic() > deadline:
                    raise ResourceError(
                        f"{self.vm.name}: the copy of its disk {self.disk['name']} can't keep up with the guest's "
                        "writes; run this again when it writes less."
                    )
                time.sleep(LOOK / 5)
            domain.blockJobAbort(target, libvirt.VIR_DOMAIN_BLOCK_JOB_ABORT_PIVOT)
            alike = False
            alike = wait(self.defined, DEFINITION_SECONDS)
        finally:
            if running and alike:
                resume_guest(domain)
        if not alike:
            raise ResourceError(
                f"{self.vm.name} is paused: its definition can't be written. See 'ceph status', then run this again."
            )

    def defined(self) -> bool:
        """Change the definition; return whether that was possible."""
        try:
            self.define()
        except (ResourceError, binding().libvirtError):
            return False
        return True
