# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A virtual machine of another libvirt host: what is carried over, what is named, and what is refused. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from xml.etree import ElementTree as ET

from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.engines.image import guest_hardware
from ...module_utils.engines.libvirt import vlans
from ...module_utils.engines.libvirt.from_xml import disk_to_dict, is_disk, nics_of

# For each element, the children that are carried over, or only concern the old host. All others are named.
KNOWN = {
    "domain": "name uuid title description metadata memory currentMemory maxMemory vcpu vcpus os features cpu clock "
    "on_poweroff on_reboot on_crash on_lockfailure pm devices seclabel resource iothreads iothreadids",
    "os": "type loader nvram firmware boot bootmenu bios",
    "features": "acpi apic pae hap privnet vmport smm vmcoreinfo pvspinlock",
    "cpu": "model vendor cache feature",
    "devices": "emulator disk controller interface console input graphics video memballoon rng tpm audio hub panic",
    "disk": "driver source target address alias boot backingStore",
    "interface": "mac source target model address alias boot link vlan driver rom",
}
# The variable that does the same here.
VARIABLES = {
    "cputune": "vm_pinned_cpus",
    "hostdev": "vm_pci_devices and vm_usb_devices",
    "hyperv": "vm_hyperv",
    "iotune": "iops and bandwidth in vm_disks",
    "filterref": "groups in vm_nics",
    "memoryBacking": "vm_hugepages",
    "mtu": "mtu in vm_nics",
    "numatune": "vm_numa_nodes",
    "watchdog": "vm_watchdog",
}
# What a machine must not have, and why.
REFUSED = {
    "os/kernel": "it boots a kernel of its host; install a boot loader on its disk, and remove <kernel>",
    "bootloader": "its host loads its kernel; install a boot loader on its disk, and remove <bootloader>",
    "devices/hostdev[@type='scsi']": "it has a SCSI device of its host, whose data wouldn't be copied; attach it as a "
    "<disk>, or remove it",
    "devices/hostdev[@type='scsi_host']": "it has a SCSI adapter of its host, whose data wouldn't be copied; attach "
    "each LUN as a <disk>, or remove it",
    "devices/hostdev/boot": "it boots from a device of its host; copy its system to a <disk>, and remove the device",
    "devices/memory[@model='nvdimm']": "it has an NVDIMM, whose data wouldn't be copied; move the data to a <disk>, "
    "and remove the NVDIMM",
}
REFUSED_DISKS = {
    ".//encryption": "is encrypted by its host (LUKS); decrypt it with qemu-img convert, and attach the result",
    "source/slices": "is only a part of a file; copy it to a file of its own, and attach that",
}
# These have no driver for SATA. virt-manager notes the system, by its ID in libosinfo.
OLD_WINDOWS = re.compile(r"microsoft\.com/win/(?:xp|2k|2k3|2k3r2)$")
# QEMU's formats that hold the whole disk of a guest.
FORMATS = {"raw", "qcow2", "qcow", "qed", "vmdk", "vdi", "vpc", "vhdx"}


def from_libvirt(text: str) -> Object:
    """Return the machine that `virsh dumpxml` describes. Raise ResourceError if it can't be imported."""
    try:
        return described(ET.fromstring(text))
    except (ET.ParseError, ValueError) as error:
        raise ResourceError(
            f"The old host didn't answer with the XML of a domain ({error}); try 'virsh dumpxml' there."
        ) from error


def described(root: ET.Element) -> Object:
    """Return the machine of a domain."""
    name, clock, vcpu = root.findtext("name", ""), root.find("clock"), root.find("vcpu")
    refuse_unbootable(name, root)
    drives = [one for one in root.findall("devices/disk") if is_disk(one) or one.get("device") == "lun"]
    offset = {} if clock is None else clock.attrib
    return {
        "name": name,
        "description": "\n\n".join(filter(None, map(root.findtext, ("title", "description")))),
        "vcpus": 1 if vcpu is None else int(vcpu.get("current") or vcpu.text or 1),
        # A balloon may hold back a part of it for the moment.
        "memory": memory(name, root.find("memory")),
        **firmware(root),
        "tpm": root.find("devices/tpm") is not None,
        "clock": "localtime" if "localtime" in (offset.get("offset"), offset.get("basis")) else "utc",
        "needs_ide": any(OLD_WINDOWS.search(one.get("id", "")) for one in root.iterfind("metadata//{*}os")),
        # The VM boots from its first disk.
        "disks": [disk(name, one, root) for one in sorted(drives, key=boot_place)],
        "nics": [interface(nic, element) for nic, element in in_slot_order(nics_of(root))],
        "notes": list(dict.fromkeys([*left_behind(root), *other_boot_device(root), *changed(root)])),
    }


def refuse_unbootable(name: str, root: ET.Element) -> None:
    """Raise ResourceError for a machine that wouldn't boot here, or would arrive without a part of its data."""
    system = root.find("os/type")
    kind, processor = ("hvm", "x86_64") if system is None else (system.text, system.get("arch", "x86_64"))
    if (kind or "").strip() != "hvm" or processor not in {"x86_64", "i686"}:
        raise ResourceError(
            f"{name}: it is a guest of the type {kind} for {processor}, but VMs here are PCs (hvm, x86_64); install a "
            "new VM, and copy its data."
        )
    for path, fault in REFUSED.items():
        # Xen's description of a PC may have an empty one.
        if any(len(one) or one.attrib or (one.text or "").strip() for one in root.iterfind(path)):
            raise ResourceError(f"{name}: {fault} with virsh edit.")


def memory(name: str, element: ET.Element | None) -> int:
    """Return the bytes in <memory>."""
    unit = re.fullmatch(r"([kmgt]?)(|ib|b|bytes?)", "" if element is None else element.get("unit", "KiB").lower())
    if element is None or unit is None or int(element.text or 0) <= 0:
        raise ResourceError(f"{name}: its XML has no valid <memory>; correct it with virsh edit.")
    return int(int(element.text or 0) * (1000 if unit[2] == "b" else 1024) ** " kmgt".index(unit[1] or " "))


def firmware(root: ET.Element) -> Object:
    """Return the firmware, and whether it enforces Secure Boot, which takes both the ability and the keys."""
    loader = root.find("os/loader")
    named = loader is not None and (
        loader.get("type") == "pflash" or re.search("ovmf|edk2|efi", loader.text or "", re.I)
    )
    uefi = bool(named) or root.find("os[@firmware='efi']") is not None
    features = {one.get("name"): one.get("enabled") for one in root.iterfind("os/firmware/feature")}
    template = next((one.get("template") for one in root.iterfind("os/nvram")), None)
    able = root.find("os/loader[@secure='yes']") is not None or features.get("secure-boot") == "yes"
    keys = not template or re.search(r"[.-]ms[.-]|secboot", template)
    enrolled = features["enrolled-keys"] == "yes" if "enrolled-keys" in features else able and keys
    return {"firmware": "uefi" if uefi else "bios", "secure_boot": uefi and bool(enrolled)}


def boot_place(element: ET.Element) -> tuple[bool, int]:
    """A key that sorts disks by their boot order. Without one, libvirt lists the boot disk first."""
    order = disk_to_dict(element)["boot_order"]
    return not order, order


def disk(name: str, element: ET.Element, root: ET.Element) -> Object:
    """Return a disk. In a storage pool, its `place` is the name of its volume."""
    found = disk_to_dict(element)
    source = next((one.attrib for one in element.iterfind("source")), {})
    pool = source.get("pool") if element.get("type") == "volume" else None
    place = source.get("volume") if pool else found.get("file") or found.get("device")
    sectors = next((one.get("logical_block_size", "512") for one in element.iterfind("blockio")), "512")
    faults = [fault for path, fault in REFUSED_DISKS.items() if element.find(path) is not None]
    if element.find("shareable") is not None and not found["readonly"]:
        faults.append(
            "is shared with other machines, which could write while it is copied; stop them, and remove <shareable/> "
            "with virsh edit"
        )
    if not place:
        faults.append("is neither a file nor a block device; export the disk to a file and import that")
    if found["format"] not in FORMATS:
        faults.append(f"has the format {found['format']}; convert it with qemu-img convert, and attach the result")
    if sectors != "512":
        faults.append(f"has sectors of {sectors} bytes, but disks here have 512; copy its files to such a disk")
    if faults:
        raise ResourceError(f"{name}: its disk {found['target']} {faults[0]}.")
    emulated = found["bus"] == "scsi" and not has_virtio_scsi(element, root)
    kept = {"place": place, "format": found["format"], "bus": "sata" if emulated else found["bus"]}
    kept |= {"controller": "SCSI"} if emulated else {}
    return kept | {"name": found["target"]} | ({"pool": pool} if pool else {})


def has_virtio_scsi(element: ET.Element, root: ET.Element) -> bool:
    """Whether a SCSI disk is on a controller of virtio. Without a model, libvirt emulates one of LSI."""
    index = next((one.get("controller", "0") for one in element.iterfind("address")), "0")
    controllers = (one for one in root.iterfind("devices/controller[@type='scsi']") if one.get("index", "0") == index)
    return any(one.get("model", "").startswith("virtio") for one in controllers)


def in_slot_order(nics: list[tuple[Object, ET.Element]]) -> list[tuple[Object, ET.Element]]:
    """Sort interfaces as the guest counts them. One that was plugged in later may have an earlier slot."""

    def slot(pair: tuple[Object, ET.Element]) -> list[int]:
        addresses = pair[1].iterfind("address[@type='pci']")
        return [int(one.get(key, "0"), 16) for one in addresses for key in ("domain", "bus", "slot", "function")]

    return sorted(nics, key=slot) if all(map(slot, nics)) else nics


def interface(nic: Object, element: ET.Element) -> Object:
    """Return an interface."""
    # With macvtap, the host's device stands for the network.
    device = next((source.get("dev") for source in element.findall("source")), None)
    network = nic.get("bridge") or nic.get("network") or device
    found = {"network": network} | {key: nic[key] for key in ("mac", "model", "vlan", "vlans", "link")}
    return found | ({"vlan": unused_vlan(nic)} if nic["vlan"] is None else {})


def unused_vlan(trunk: Object) -> int:
    """The VLAN for the untagged packets of a trunk that has had none. Ours always have one."""
    return max(set(range(1, vlans.LAST + 1)).difference(trunk["vlans"]), default=0)


def is_ordinary(element: ET.Element) -> bool:
    """Whether this is a serial console, or a part of the guest agent or of a SPICE screen."""
    if element.tag == "serial":
        return element.get("type") == "pty"
    agents = {"org.qemu.guest_agent.0", "com.redhat.spice.0"}
    named = any(one.get("name") in agents for one in element.iterfind("target"))
    return (element.tag == "channel" and named) or (element.tag == "redirdev" and element.get("type") == "spicevmc")


def left_behind(root: ET.Element) -> Iterator[str]:
    """Name each element that isn't known, and each medium in a drive."""
    parents = [root, *(one for tag in ("os", "features", "cpu", "devices") for one in root.iterfind(tag))]
    devices = [*filter(is_disk, root.iterfind("devices/disk")), *root.iterfind("devices/interface")]
    for parent in [*parents, *devices]:
        known = KNOWN.get(parent.tag, "").split()
        for one in parent:
            if one.tag in known or (parent.tag == "devices" and is_ordinary(one)):
                continue
            tag = one.tag.rpartition("}")[2]
            what = " ".join([tag, *(f"{key}='{one.get(key)}'" for key in ("type", "name", "model") if one.get(key))])
            hint = f"; see {VARIABLES[tag]}" if tag in VARIABLES else ""
            yield f"<{what}> in <{parent.tag}> is not carried over{hint}."
    for drive in root.iterfind("devices/disk"):
        for source in drive.iterfind("source") if drive.get("device") in {"cdrom", "floppy"} else ():
            if medium := next(filter(None, map(source.get, ("file", "dev", "volume", "name"))), None):
                yield f"The medium {medium} in its {drive.get('device')} drive is not carried over; see vm_cdroms."


def other_boot_device(root: ET.Element) -> Iterator[str]:
    """Name what it boots from, unless that is a disk."""
    first = next((one.get("dev") for one in root.iterfind("os/boot")), "hd")
    for one in root.iterfind("devices/*"):
        if one.find("boot[@order='1']") is not None and one.get("device", one.tag) not in {"disk", "lun"}:
            first = one.get("device", one.tag)
    if first != "hd":
        yield f"It boots from {first} first; here it boots from its disk."


def changed_interfaces(root: ET.Element) -> Iterator[str]:
    """Name what is different about its interfaces."""
    for one in root.iterfind("devices/interface"):
        if one.get("type") not in {"bridge", "network", "direct"}:
            yield f"Its interface of the type {one.get('type')} becomes one on a bridge."
        if (trunk := vlans.to_dict(one))["vlan"] is None:
            yield f"Its trunk gets VLAN {unused_vlan(trunk)} for untagged packets; if you use that, set another vlan."
    for one in root.iterfind("devices/interface/source[@portgroup]"):
        yield f"The VLAN of its port group {one.get('portgroup')} is not carried over; see vlan in vm_nics."


def changed_platform(root: ET.Element) -> Iterator[str]:
    """Name its chipset and graphics cards, if they are different here."""
    for one in root.iterfind("os/type[@machine]"):
        if "q35" not in (machine := one.attrib["machine"]):
            yield guest_hardware.chipset_note("i440FX" if machine.startswith(("pc", "xenfv")) else machine)
    for one in root.iterfind("devices/video/model"):
        yield from guest_hardware.graphics_notes(one.get("type", ""))


def changed(root: ET.Element) -> Iterator[str]:
    """Name the values of known elements that are different here."""
    yield from changed_interfaces(root)
    yield from changed_platform(root)
    if root.find("uuid") is not None:
        yield "Its SMBIOS UUID is not carried over; software that is licensed to it may ask again."
    for one in root.iterfind("clock"):
        if one.get("offset") == "timezone" or one.get("adjustment", "0") not in {"0", "reset"}:
            yield "The offset of its clock is not carried over; see vm_clock."
    if model := root.findtext("cpu/model"):
        yield f"Its CPU model {model} is not carried over; see vm_cpu_model."
    if features := [one.get("name", "") for one in root.iterfind("cpu/feature")]:
        yield f"Its choice of CPU features is not carried over: {', '.join(features)}."
    if len(root.findall("devices/serial")) > 1:
        yield "Of its serial ports, only the first is carried over, as its console."
    if root.find("devices/disk[@device='lun']") is not None:
        yield "Its passed-through LUN becomes a plain disk, without SCSI commands and reservations."
