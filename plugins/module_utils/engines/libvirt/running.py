# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make live changes to an existing domain.

Private to the collection.
"""

from __future__ import annotations

import socket
from collections.abc import Callable
from typing import Any
from xml.etree import ElementTree as ET

from ...base.command import wait
from ...base.resource import Change, Object, ResourceError, warn
from ...base.units import parse_size
from ..pools.pool import Pool
from ..pools.storage import Storage
from .connection import explained
from .elements import put_attribute
from .from_xml import disk_to_dict, disks_of, hostdev_address, is_cdrom, nic_to_dict, nics_of, to_dict, usb_devices
from .hardware import io_thread
from .plan import LIVE_FIELDS
from .power import Guest
from .pull import end_backup
from .to_xml import put_nic, scsi_controller

# Seconds for a guest to release a device.
RELEASE = 30.0
# Seconds for a guest to notice added vcpus.
ONLINE = 5.0
# libvirt's names for the I/O limits; each can have a burst.
LIMITS = {"iops": "total_iops_sec", "bandwidth": "total_bytes_sec"}


def found(root: ET.Element, kind: str, field: str, value: str) -> ET.Element | None:
    """The disk or NIC in a domain's XML with this value of a field."""
    items = disks_of(root) if kind == "disks" else nics_of(root)
    return next((element for item, element in items if item[field] == value), None)


class Domain(Guest):
    """One domain."""

    def xml(self, *, inactive: bool) -> ET.Element:
        """The XML of the configuration or of the running domain."""
        return ET.fromstring(self.domain.XMLDesc(self.libvirt.VIR_DOMAIN_XML_INACTIVE if inactive else 0))

    def undefine(self) -> None:
        """Remove the configuration, including NVRAM, saved state and metadata of snapshots.

        Disks are never touched, nor is the state of a virtual TPM, which may hold the keys of disks.
        """
        lib = self.libvirt
        flags = lib.VIR_DOMAIN_UNDEFINE_MANAGED_SAVE | lib.VIR_DOMAIN_UNDEFINE_SNAPSHOTS_METADATA
        root = self.xml(inactive=True)
        if to_dict(root)["firmware"] == "uefi":
            flags |= lib.VIR_DOMAIN_UNDEFINE_NVRAM
        if root.find("devices/tpm") is not None:
            # Both libvirt and its binding have this since 8.9.
            flags |= getattr(lib, "VIR_DOMAIN_UNDEFINE_KEEP_TPM", 0)
        self.domain.undefineFlags(flags)

    # -- live changes

    def change(self, changes: list[Change], live: Object) -> None:
        """Make the live changes in the running domain. Its configuration has already been changed."""
        touched: dict[tuple[str, str], list[str]] = {}
        verbs: dict[str, Callable[[str, str, Change], None]] = {
            "plug": self.plug,
            "unplug": self.unplug,
            "grow": self.grow,
        }
        for change in changes:
            if change.restart:
                continue
            kind, _dot, rest = change.field.partition(".")
            name, _dot, field = rest.partition(".")
            with explained(f"domain {self.name}: {change.field} of the running domain"):
                if kind not in LIVE_FIELDS:
                    self.scalar(kind, change.after, live)
                elif change.action in verbs:
                    verbs[change.action](kind, name, change)
                elif field in LIVE_FIELDS[kind]:
                    touched.setdefault((kind, name), []).append(field)
        for (kind, name), fields in touched.items():
            with explained(f"domain {self.name}: {kind}.{name} of the running domain"):
                self.limits(name, fields) if kind == "disks" else self.move(name, fields)

    def scalar(self, field: str, value: Any, live: Object) -> None:
        """Change an option with a single value."""
        lib, now = self.libvirt, self.libvirt.VIR_DOMAIN_AFFECT_LIVE
        if field == "title":
            self.domain.setMetadata(lib.VIR_DOMAIN_METADATA_TITLE, value or None, None, None, now)
        elif field == "description":
            self.domain.setMetadata(lib.VIR_DOMAIN_METADATA_DESCRIPTION, value or None, None, None, now)
        elif field == "vcpus":
            self.vcpus(value, live["vcpus"])
        elif field == "memory":
            self.memory(parse_size(value) // 1024, live["facts"]["total"])
        elif field in {"pci_devices", "usb_devices", "cdroms"}:
            {"pci_devices": self.plug_pci, "usb_devices": self.plug_usb, "cdroms": self.change_media}[field]()

    def plug_pci(self) -> None:
        """Plug in the PCI devices of the configuration; a running guest never loses one."""
        there = {hostdev_address(device) for device in self.xml(inactive=False).iterfind("devices/hostdev")}
        for device in self.xml(inactive=True).iterfind("devices/hostdev"):
            if hostdev_address(device) not in {"", *there}:
                self.attach(device)

    def change_media(self) -> None:
        """Change the media of the CD drives."""
        for drive in self.xml(inactive=True).iterfind("devices/disk"):
            if is_cdrom(drive):
                self.domain.updateDeviceFlags(ET.tostring(drive, "unicode"), self.libvirt.VIR_DOMAIN_AFFECT_LIVE)

    def plug_usb(self) -> None:
        """Plug and unplug USB devices, as the configuration says."""
        now = self.libvirt.VIR_DOMAIN_AFFECT_LIVE
        wanted, there = (
            {
                name: one
                for one in self.xml(inactive=inactive).iterfind("devices/hostdev")
                for name in usb_devices([one])
            }
            for inactive in (True, False)
        )
        for name in there.keys() - wanted.keys():
            self.domain.detachDeviceFlags(ET.tostring(there[name], "unicode"), now)
        for name in wanted.keys() - there.keys():
            self.attach(wanted[name])

    def vcpus(self, value: int, before: int) -> None:
        """Plug or unplug vcpus. If the guest keeps one, that is not an error: the change waits for a restart."""
        try:
            self.domain.setVcpusFlags(value, self.libvirt.VIR_DOMAIN_AFFECT_LIVE)
        except self.libvirt.libvirtError:
            if value > before:
                raise
        if value > before and not wait(lambda: self.vcpus_online(value), ONLINE):
            warn(f"{self.name}: its system does not use the added vCPUs yet; restart it if that lasts.")

    def vcpus_online(self, value: int) -> bool:
        """Let the guest agent switch on added vcpus, which some systems leave off. Without an agent, nobody knows."""
        lib = self.libvirt
        try:
            self.domain.setVcpusFlags(value, lib.VIR_DOMAIN_VCPU_GUEST)
        except lib.libvirtError as error:
            # The agent answers, but its system has not found them.
            return bool(error.get_error_code() != lib.VIR_ERR_INTERNAL_ERROR)
        return True

    def memory(self, size: int, total: int) -> None:
        """Set the memory, in KiB: the balloon covers what is plugged in, a new DIMM adds the rest."""
        now = self.libvirt.VIR_DOMAIN_AFFECT_LIVE
        if size > total:
            dimm = f"<target><size unit='KiB'>{size - total}</size><node>0</node></target>"
            self.domain.attachDeviceFlags(f"<memory model='dimm'>{dimm}</memory>", now)
        self.domain.setMemoryFlags(size, now)

    def configured(self, kind: str, name: str) -> ET.Element:
        """The disk or NIC in the configuration, which has already been changed."""
        element = found(self.xml(inactive=True), kind, "name", name)
        if element is None:
            raise ResourceError(f"domain {self.name}: {kind}.{name} disappeared while it was being changed; run again.")
        return element

    def running(self, kind: str, name: str) -> ET.Element | None:
        """The disk or NIC in the running domain, found by target or address because its alias may be outdated."""
        root = self.xml(inactive=False)
        key = "target" if kind == "disks" else "mac"
        item = found(self.xml(inactive=True), kind, "name", name)
        if item is None:
            return found(root, kind, "name", name)
        value = disk_to_dict(item)[key] if kind == "disks" else nic_to_dict(item, 0)[key]
        return found(root, kind, key, value)

    def plug(self, kind: str, name: str, change: Change) -> None:
        """Plug in a disk or NIC, and first a SCSI controller if it needs one."""
        element, root = self.configured(kind, name), self.xml(inactive=False)
        if change.after.get("bus") == "scsi" and root.find("devices/controller[@type='scsi']") is None:
            self.attach(scsi_controller(root))
        if not io_thread(root):
            # Its configuration may have one that waits for the next start.
            put_attribute(element, "driver", "iothread", "")
        if pool := self.own_pool(change.after):
            pool.acquire(change.after["image"])
        self.attach(element)

    def own_pool(self, item: Object) -> Pool | None:
        """The pool of a volume that this node has to acquire. libvirt's hook only does that when a domain starts."""
        if (
            not item.get("place")
            or self.domain.connect().getHostname().partition(".")[0] != socket.gethostname().partition(".")[0]
        ):
            return None
        return Storage()[item["pool"]]

    def attach(self, element: ET.Element) -> None:
        """Plug in a device, in its configured slot if that is free."""
        now = self.libvirt.VIR_DOMAIN_AFFECT_LIVE
        try:
            self.domain.attachDeviceFlags(ET.tostring(element, "unicode"), now)
        except self.libvirt.libvirtError:
            address = element.find("address")
            if address is None:
                raise
            element.remove(address)
            self.domain.attachDeviceFlags(ET.tostring(element, "unicode"), now)

    def unplug(self, kind: str, name: str, change: Change) -> None:
        """Unplug a disk or NIC and wait until the guest has released it."""
        key = "target" if kind == "disks" else "mac"
        self.release(kind, name, key, change.before[key])
        if pool := self.own_pool(change.before):
            pool.release(change.before["image"])

    def release(self, kind: str, name: str, key: str, value: str) -> None:
        """Unplug the device whose `key` is `value`. Raise ResourceError if the guest doesn't release it."""
        element = found(self.xml(inactive=False), kind, key, value)
        if element is None:
            return
        if element.tag == "disk":
            end_backup(self.domain)
        self.domain.detachDeviceFlags(ET.tostring(element, "unicode"), self.libvirt.VIR_DOMAIN_AFFECT_LIVE)
        if not wait(lambda: found(self.xml(inactive=False), kind, key, value) is None, RELEASE):
            raise ResourceError(
                f"domain {self.name}: the guest did not release {kind}.{name} within {RELEASE:g} s; run again "
                "when it has booted and no longer uses it, or restart it."
            )

    def grow(self, kind: str, name: str, change: Change) -> None:
        """Tell QEMU and the guest the new size of a disk."""
        element = self.running(kind, name)
        if element is not None:
            disk = disk_to_dict(element)
            if pool := self.own_pool(disk):
                pool.acquire(disk["image"])
            end_backup(self.domain)
            self.domain.blockResize(
                disk["target"], parse_size(change.after), self.libvirt.VIR_DOMAIN_BLOCK_RESIZE_BYTES
            )

    def limits(self, name: str, fields: list[str]) -> None:
        """Set the changed I/O limits of a disk, from its configuration."""
        element = self.running("disks", name)
        if element is not None:
            config = self.configured("disks", name)
            tags = [tag for field in fields for tag in (LIMITS[field], f"{LIMITS[field]}_max")]
            limits = {tag: int(config.findtext(f"iotune/{tag}", "0")) for tag in tags}
            target = disk_to_dict(element)["target"]
            self.domain.setBlockIoTune(target, limits, self.libvirt.VIR_DOMAIN_AFFECT_LIVE)

    def move(self, name: str, fields: list[str]) -> None:
        """Change the bridge, network, port, VLAN or link of a NIC."""
        element = self.running("nics", name)
        if element is None:
            return
        configured = self.configured("nics", name)
        item = nic_to_dict(configured, 0)
        if "port" in fields:
            # libvirt can't move a NIC from or to a virtual switch.
            self.release("nics", name, "mac", item["mac"])
            self.attach(configured)
            return
        put_nic(element, nic_to_dict(element, 0), {field: item.get(field) for field in fields})
        self.domain.updateDeviceFlags(ET.tostring(element, "unicode"), self.libvirt.VIR_DOMAIN_AFFECT_LIVE)
