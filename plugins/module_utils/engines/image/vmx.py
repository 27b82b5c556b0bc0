# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A VM of VMware as its files have it: the .vmx, and the descriptors of its disks ("Virtual Disk Format 5.0").

Private to the collection.
"""

from __future__ import annotations

import os
import posixpath
import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass

from ...base.resource import Object, ResourceError, given
from ...base.units import MIB
from . import guest_hardware
from .format import HEAD, SECTOR, SPLIT_VMDK, sparse_size, vmdk_size
from .ovf import MOST_NICS, with_colons
from .ovf_settings import KNOWN_KEYS, OTHER_PROCESSOR
from .ovf_xml import Fields, is_off, is_on, number, position
from .parts import Part, find_part, in_utf8, parts_beside
from .truncation import refuse_missing_end

# One line, as open-vm-tools reads it in lib/dict/dictll.c: a value ends at its second quote, or else at a remark.
SETTING = re.compile(r'^[ \t]*([\w.:-]+)[ \t]*=[ \t]*(?:"([^"\r\n]*)|([^#\r\n]*))', re.MULTILINE)
EXTENT = re.compile(r'(?:RW|RDONLY|NOACCESS)\s+(\d{1,15})\s+(\w+)(?:\s+"([^"]*)"(?:\s+(\d{1,15}))?)?\s*(?:#.*)?')
# What is left of the line of an extent, however it was damaged.
LIKE_EXTENT = re.compile(r'(?:RW|RDONLY|NOACCESS)\b|[^#="]*".*\.vmdk"')
# In the order in which VMware's firmware tries them.
BUSES = ("ide", "scsi", "sata", "nvme")
SHARED_BUSES = ("physical", "virtual")
DRIVE = re.compile(rf"({'|'.join(BUSES)})(\d{{1,2}}):(\d{{1,3}})")
OTHER_DEVICE = re.compile(r"(?:serial|parallel|pcipassthru|nvdimm|precisionclock)\d+|sound|usb\.autoconnect.*")
# The settings that are read, describe the file, or only concern the old hypervisor.
KNOWN = re.compile(
    r"(?:ide|scsi|sata|nvme|ethernet|floppy|serial|parallel|pcipassthru|nvdimm|precisionclock)\d.*"
    r"|(?:usb|ehci|sound|vtpm|uuid|vc|vm|vmx|mks|gui|log|guestinfo|guestos|powertype|toolscripts|toolsinstallmanager"
    r"|monitor|checkpoint|remotedisplay|bios|mem|cpuid|vcpu|vmxstats|viv|disk|ctk|numvcpus|memsize|displayname"
    r"|annotation|config|cleanshutdown|extendedconfigfile|\.encoding|replay|vmware|ctkenabled|chipset"
    r"|(?:host|guest|user)cpuid|ftcpt|vmci|guestosaltname)(?:[._:].*)?"
)
SNAPSHOT = "is a snapshot or a linked clone; delete the VM's snapshots, or make a full clone"
RAW_DEVICE = "is a raw device (RDM); move it into a virtual disk"
ENCRYPTED = "is encrypted; decrypt the VM"
VSAN = "is on vSAN or a vVol, which has no files to read; move it to a VMFS or NFS datastore"
LARGE_SECTORS = "has sectors of more than 512 bytes, unlike disks here; copy its data to a disk with such sectors"
SHARED = "is shared with other VMs; detach it"
NONPERSISTENT = "forgets its changes when the VM is off; make it persistent"


@dataclass(frozen=True)
class Extent:
    """A file with a part of a disk. The sizes are in bytes."""

    size: int
    sparse: bool
    name: str
    offset: int


@dataclass(frozen=True)
class Descriptor:
    """The small file of a disk. VMware changes `content` when a VM that has started first writes to the disk."""

    content: str
    extents: tuple[Extent, ...]


def text_of(data: bytes) -> str:
    """Return the text of a file that names its own encoding."""
    data = in_utf8(data)
    if named := re.search(rb'encoding *= *"(?:windows-(\d+)[\d-]*|(shift_jis|gbk|big5))"', data, re.IGNORECASE):
        with suppress(LookupError):
            return data.decode((named[2] or b"cp" + named[1]).decode(), "replace")
    return data.decode(errors="replace")


def settings(text: str) -> Fields:
    """Return the settings of a .vmx or a descriptor. The case of a key means nothing, and |22 is a quote."""
    found = ((key.lower(), quoted or plain.strip()) for key, quoted, plain in SETTING.findall(text))
    return {key: re.sub(r"\|([0-7][0-9A-F])", lambda code: chr(int(code[1], 16)), value) for key, value in found}


def parse_descriptor(data: bytes) -> Descriptor:
    """Raise ResourceError, with the rest of a sentence that begins with the disk, unless it is all in plain files."""
    keys = settings(text := text_of(data))
    found = [EXTENT.fullmatch(line) for line in map(str.strip, re.split(r"[\n\0]", text)) if LIKE_EXTENT.match(line)]
    lines = [one.groups("") for one in found if one]
    kinds = {kind for _size, kind, _name, _offset in lines}
    if keys.get("parentcid", "ffffffff").lower() != "ffffffff" or kinds & {"VMFSSPARSE", "SESPARSE"}:
        raise ResourceError(SNAPSHOT)
    if any(key.startswith("encryption") for key in keys):
        raise ResourceError(ENCRYPTED)
    if keys.get("ddb.logicalsectorsize", str(SECTOR)) != str(SECTOR):
        raise ResourceError(LARGE_SECTORS)
    if kinds & {"VMFSRDM", "VMFSRAW"} or "device" in keys.get("createtype", "").lower():
        raise ResourceError(RAW_DEVICE)
    if any("://" in name for _size, _kind, name, _offset in lines):
        raise ResourceError(VSAN)
    if len(lines) < len(found):
        raise ResourceError("has a damaged line for one of its files; copy it again")
    if not kinds or not (kinds <= {"VMFS", "FLAT"} or kinds == {"SPARSE"}):
        raise ResourceError("is not in a VMDK format that can be read; export the VM as OVA")
    extents = (
        Extent(int(size) * SECTOR, kind == "SPARSE", name, position(at) * SECTOR) for size, kind, name, at in lines
    )
    return Descriptor(keys.get("cid", ""), tuple(extents))


def platform(system: str, *, uefi: bool, secure_boot: bool, sockets: int) -> Object:
    """Return what follows from the firmware, and from VMware's name of the operating system."""
    windows = bool(guest_hardware.WINDOWS.search(system))
    known = windows or guest_hardware.UNIX.search(system)
    notes = [guest_hardware.chipset_note("440BX"), *guest_hardware.socket_notes(sockets)]
    return {
        "firmware": "uefi" if uefi else "bios",
        "secure_boot": uefi and secure_boot,
        "clock": "localtime" if windows else "utc",
        "needs_ide": bool(guest_hardware.OLD_WINDOWS.search(system)),
        "notes": notes + ([] if known else [guest_hardware.UNKNOWN_SYSTEM]),
    }


def other_settings(pairs: Iterable[tuple[str, str]]) -> Iterator[str]:
    """Name the settings that are in use, and aren't carried over. Their values may be secret."""
    used = [key for key, value in pairs if value and not is_off(value)]
    if names := [key for key in used if not KNOWN.fullmatch(key.lower()) and not KNOWN_KEYS.fullmatch(key)]:
        yield f"These settings are not carried over: {', '.join(names)}."


def extent_part(extent: Extent, folder: str, parts: dict[str, Part]) -> Part:
    """Return where an extent is. Raise ResourceError unless it is complete."""
    if not (name := find_part(parts, folder, extent.name)):
        raise ResourceError(f"lacks {extent.name!r}; copy all files of the VM into one folder, without links")
    whole = parts[name]
    if not extent.sparse:
        if whole.length < extent.offset + extent.size:
            raise ResourceError(f"has {extent.name!r} truncated; copy the file again")
        return Part(whole.path, extent.offset, extent.size)
    head = whole.read(0, SECTOR)
    if len(head) < SECTOR or not head.startswith(b"KDMV") or sparse_size(head) != extent.size or not extent.size:
        raise ResourceError(f"has {extent.name!r} damaged; copy the file again")
    refuse_missing_end("vmdk", whole.read, whole.length)
    return whole


def read_vmdk(name: str, parts: dict[str, Part]) -> Object:
    """Return format, size and place of the disk with this descriptor, which may be a part of its only extent."""
    head = parts[name].read(0, HEAD)
    if head.startswith(b"KDMV"):
        parse_descriptor(head[SECTOR : 21 * SECTOR])
        size, kind, pieces = vmdk_size(head), "vmdk", [parts[name]]
        refuse_missing_end(kind, parts[name].read, parts[name].length)
    else:
        extents = parse_descriptor(parts[name].read(0, MIB)).extents
        pieces = [extent_part(one, posixpath.dirname(name), parts) for one in extents]
        size, kind = sum(one.size for one in extents), SPLIT_VMDK if extents[0].sparse else "raw"
    places = [{"path": one.path, "offset": one.offset, "length": one.length} for one in pieces]
    several = {"length": size, "pieces": places} if len(places) > 1 or kind == SPLIT_VMDK else {}
    return places[0] | several | {"format": kind, "size": size}


def drives(keys: Fields, present: list[str]) -> list[str]:
    """Return the places of disks and CDs, such as scsi0:1; that of the boot disk first."""
    found = [match for match in map(DRIVE.fullmatch, present) if match]
    found.sort(key=lambda match: (BUSES.index(match[1]), int(match[2]), int(match[3])))
    return sorted((match[0] for match in found), key=lambda place: place != boot_place(keys))


def boot_place(keys: Fields) -> str:
    """Return the place of the first disk that the file names to boot from, and that is still there; else empty."""
    named = (one.strip() for one in keys.get("bios.hddorder", "").lower().split(","))
    return next((one for one in named if is_on(keys.get(f"{one}.present")) and not is_cd(one, keys)), "")


def is_cd(place: str, keys: Fields) -> bool:
    """Whether a drive is one for CDs. That of the host may be passed through like a raw disk."""
    kind, file = (keys.get(f"{place}.{key}", "").lower() for key in ("devicetype", "filename"))
    return "cdrom" in kind or file.startswith("/vmfs/devices/cdrom/")


def disk_at(place: str, keys: Fields, folder: str) -> Object:
    """Return a disk. One that VMware has in another folder must be beside the .vmx now."""
    written = keys.get(f"{place}.filename", "")
    reference = written.replace("\\", "/")
    parts = parts_beside(folder, [reference])
    kind, sharing, mode = (keys.get(f"{place}.{key}", "").lower() for key in ("devicetype", "sharing", "mode"))
    try:
        if "passthru" in kind or kind == "rawdisk":
            raise ResourceError(RAW_DEVICE)
        if sharing == "multi-writer" or keys.get(f"{place.partition(':')[0]}.sharedbus", "").lower() in SHARED_BUSES:
            raise ResourceError(SHARED)
        if "nonpersistent" in mode:
            raise ResourceError(NONPERSISTENT)
        moved = posixpath.basename(reference)
        # Disks on two datastores usually have the same name, and then only one can be here.
        twins = [one for key, one in keys.items() if key.endswith(".filename") and re.split(r"[/\\]", one)[-1] == moved]
        if not (name := find_part(parts, "", reference)) and len(twins) > 1:
            raise ResourceError("has the name of another disk; put it into a folder beside the .vmx, and correct that")
        if not (name := name or find_part(parts, "", moved)):
            raise ResourceError("is missing; copy all files of the VM into one folder, without links")
        return read_vmdk(name, parts)
    except ResourceError as error:
        raise ResourceError(f"has the disk {written!r}, which {error}") from error


def interface(name: str, keys: Fields) -> Object:
    """Return an interface. A distributed port group only has a key here, and Workstation a kind of connection."""
    own = {key.removeprefix(f"{name}."): value for key, value in keys.items() if key.startswith(f"{name}.")}
    chosen = own.get("addresstype", "").lower() == "static"
    mac = own.get("address") if chosen else own.get("generatedaddress") or own.get("address")
    network = next(filter(None, map(own.get, ("networkname", "dvs.portgroupid", "vnet", "connectiontype"))), "")
    old_windows = guest_hardware.OLD_WINDOWS.search(keys.get("guestos", ""))
    model = {"model": "e1000"} if old_windows and own.get("virtualdev") == "e1000" else {}
    link = {"link": False} if is_off(own.get("startconnected")) else {}
    return {"mac": with_colons(mac or ""), "network": network} | model | link


def refuse_state(keys: Fields, path: str) -> None:
    """Raise ResourceError for a VM whose files don't have all of it."""
    # With a TPM, only its state may be encrypted. The descriptor of each disk tells.
    if any(key.startswith("encryption.keysafe") for key in keys) and not is_on(keys.get("vtpm.present")):
        raise ResourceError(ENCRYPTED)
    if "config.version" not in keys and "virtualhw.version" not in keys:
        raise ResourceError("doesn't have the settings of a VM of VMware; give its .vmx file")
    if other := OTHER_PROCESSOR.search(keys.get("guestos", "")):
        raise ResourceError(f"is for {other[0]} processors, but VMs here are x86")
    if keys.get("checkpoint.vmstate"):
        raise ResourceError("is suspended, so its disks lack what is in its memory; resume it, and shut it down")
    if os.path.lexists(f"{path}.lck"):
        raise ResourceError(f"is in use; shut the VM down, or if this is a copy of one that is off, remove {path}.lck")


def read_vmx(path: str) -> Object:
    """Return the machine. Raise ResourceError with the rest of a sentence that begins with the file's name."""
    keys = settings(text_of(Part(path, 0, os.path.getsize(path)).text()))
    refuse_state(keys, path)
    present = [key.removesuffix(".present") for key, value in keys.items() if key.endswith(".present") and is_on(value)]
    places = drives(keys, present)
    cds = [one for one in places if is_cd(one, keys)]
    disks = [one for one in places if one not in cds]
    cards = sorted((one for one in present if re.fullmatch(r"ethernet\d{1,3}", one)), key=lambda one: int(one[8:]))
    if len(cards) > MOST_NICS:
        raise ResourceError(f"has {len(cards)} network interfaces, and the limit is {MOST_NICS}; remove some")
    vcpus = number(keys.get("numvcpus", "1"), "number of processors")
    machine = platform(
        keys.get("guestos", ""),
        uefi=keys.get("firmware", "").lower() == "efi",
        secure_boot=is_on(keys.get("uefi.secureboot.enabled")),
        sockets=vcpus // (position(keys.get("cpuid.corespersocket")) or 1),
    )
    inserted = [one for one in cds if keys.get(f"{one}.filename", "").lower().endswith(".iso")]
    machine["notes"] += [f"The CD in {one} is not carried over; see vm_cdroms." for one in inserted]
    machine["notes"] += [f"Its device {one} is not carried over." for one in present if OTHER_DEVICE.fullmatch(one)]
    machine["notes"] += guest_hardware.boot_notes(len(disks), is_named=boot_place(keys) in disks)
    machine["notes"] += other_settings(keys.items())
    return machine | {
        "name": keys.get("displayname", ""),
        **given(description=keys.get("annotation") or None),
        "vcpus": vcpus,
        "memory": number(keys.get("memsize"), "memory") * MIB,
        "tpm": "vtpm" in present,
        "disks": [disk_at(one, keys, os.path.dirname(path) or ".") for one in disks],
        "nics": [interface(one, keys) for one in cards],
    }
