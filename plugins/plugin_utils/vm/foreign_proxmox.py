# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A virtual machine of Proxmox VE (qm.conf(5)): what is carried over, what is named, and what is refused. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from urllib.parse import unquote

from ...module_utils.base.resource import Object, ResourceError
from ...module_utils.base.units import MIB, natural
from ...module_utils.engines.image import guest_hardware
from ...module_utils.engines.libvirt import vlans
from ...module_utils.engines.libvirt.tuning import number_list
from .trunks import numbers_in

Settings = dict[str, str]
DRIVE = re.compile(r"(virtio|scsi|sata|ide)[0-9]{1,3}")
NIC = re.compile(r"net[0-9]{1,3}")
# The settings that are carried over, or only concern the old host. All others are named.
KNOWN = re.compile(
    r"name|description|tags|meta|digest|parent|lock|template|protection|onboot|arch|ostype|bios|boot|bootdisk|cores"
    r"|sockets|vcpus|memory|balloon|shares|scsihw|localtime|machine|agent|tablet|vga|keyboard|hotplug|kvm|acpi|vmgenid"
    r"|efidisk0|tpmstate0|rng0|cpuunits|vmstatestorage|migrate_\w+|cdrom"
)
CLOUD_INIT = re.compile(r"ci(?:user|password|type|custom|upgrade)|ipconfig\d+|nameserver|searchdomain|sshkeys")
KNOWN_OF_DRIVE = {"file", "volume", "size", "format", "media", "cache", "aio", "iothread", "discard", "ssd", "backup"}
KNOWN_OF_DRIVE |= {"replicate", "shared", "detect_zeroes", "queues", "rerror", "werror"}
KNOWN_OF_NIC = {"model", "macaddr", "bridge", "tag", "link_down", "queues"}
MAC = re.compile(r"[0-9a-f]{2}(?::[0-9a-f]{2}){5}", re.IGNORECASE)
# The variable that does the same here.
VARIABLES = {
    "affinity": "vm_pinned_cpus",
    "cpu": "vm_cpu_model",
    "hostpci": "vm_pci_devices",
    "hugepages": "vm_hugepages",
    "startup": "vm_start_after",
    "usb": "vm_usb_devices",
    "watchdog": "vm_watchdog",
}
OFF = {"0", "no", "off", "false"}


def from_proxmox(text: str) -> Object:
    """Return the machine that `qm config` describes. Raise ResourceError if it can't be imported.

    The `place` of a disk is the name of its volume, or a path.
    """
    # In a configuration file, snapshots and pending changes follow in sections.
    current = re.split(r"^\[", text, maxsplit=1, flags=re.MULTILINE)[0]
    pairs = (re.fullmatch(r"([\w-]+):(.*)", line) for line in current.splitlines())
    settings = {pair[1]: pair[2].strip() for pair in pairs if pair}
    try:
        return described(settings)
    except ResourceError as error:
        raise ResourceError(f"{settings.get('name') or 'The old machine'}: {error}.") from error


def options(value: str, first: str = "file") -> Settings:
    """The options in a value such as `store:disk,size=8G`; the one without a name is `first`."""
    pairs = (one.partition("=") for one in value.split(",") if one)
    return {key if equals else first: text if equals else key for key, equals, text in pairs}


def count(text: str, what: str) -> int:
    """A positive number. Raise ResourceError for anything else."""
    if not re.fullmatch(r"[0-9]{1,9}", text) or not int(text):
        raise ResourceError(f"it has {text!r} as {what}, which is not a positive number; correct it with qm set")
    return int(text)


def described(settings: Settings) -> Object:
    """Return the machine with these settings."""
    if settings.get("arch", "x86_64") != "x86_64":
        raise ResourceError(f"it is for {settings['arch']}, but VMs here are x86; install a new VM, and copy its data")
    if settings.get("vmstate") or settings.get("lock", "").startswith("suspend"):
        raise ResourceError("it is hibernated, so its disks lack what is in its memory; resume it first")
    if re.search(r"(?:^|\s)--?(?:kernel|drive|blockdev|hd[a-d])\s", settings.get("args", "")):
        raise ResourceError("its args have a kernel or a disk, which wouldn't be copied; attach disks with qm set")
    system, uefi = settings.get("ostype", ""), settings.get("bios") == "ovmf"
    cores, sockets = (count(settings.get(key, "1"), key) for key in ("cores", "sockets"))
    keys = options(settings.get("efidisk0", "")).get("pre-enrolled-keys", "0")
    plugged = settings.get("vcpus", "0")
    return {
        "name": settings.get("name", ""),
        "description": unquote(settings.get("description", "")),
        "tags": re.findall(r"[^;,\s]+", settings.get("tags", "")),
        "protected": settings.get("protection", "0") not in OFF,
        "vcpus": cores * sockets if plugged == "0" else count(plugged, "vcpus"),
        "memory": count(options(settings.get("memory", ""), "current").get("current", "512"), "memory") * MIB,
        "firmware": "uefi" if uefi else "bios",
        "secure_boot": uefi and keys not in OFF,
        "tpm": "tpmstate0" in settings,
        "clock": "utc" if settings.get("localtime", "1" if system[:1] == "w" else "0") in OFF else "localtime",
        "needs_ide": system in {"wxp", "w2k", "w2k3"},
        "disks": list(disks(settings)),
        "nics": [interface(key, settings[key]) for key in sorted(filter(NIC.fullmatch, settings), key=natural)],
        "notes": list(dict.fromkeys([*left_behind(settings), *of_platform(settings, sockets), *of_devices(settings)])),
    }


def boot_order(settings: Settings) -> list[str]:
    """The devices that it boots from. Before version 6.3, Proxmox named the disk in a setting of its own."""
    return re.findall(r"\b[a-z]+\d+", f"{settings.get('boot', '')} {settings.get('bootdisk', '')}")


def volume(value: str) -> str:
    """What is in a drive; empty if nothing."""
    drive = options(value)
    found = drive.get("file") or drive.get("volume", "")
    return "" if found == "none" else found


def is_disk(key: str, value: str) -> bool:
    """Whether a setting is a disk, not a CD drive or that of cloud-init."""
    medium = volume(value) if DRIVE.fullmatch(key) else ""
    return bool(medium) and options(value).get("media") != "cdrom" and not re.search(r"\d-cloudinit\b", medium)


def disks(settings: Settings) -> Iterator[Object]:
    """Yield the disks: what it boots from first, then by name and number."""
    order = {key: place for place, key in enumerate(dict.fromkeys(boot_order(settings)))}
    keys = [key for key, value in settings.items() if is_disk(key, value)]
    for key in sorted(keys, key=lambda key: (order.get(key, len(order)), natural(key))):
        bus = key.rstrip("0123456789")
        emulated = bus == "scsi" and not settings.get("scsihw", "lsi").startswith("virtio")
        disk = {"place": volume(settings[key]), "name": key, "bus": "sata" if emulated else bus}
        disk |= {"controller": "SCSI"} if emulated else {}
        kind = options(settings[key]).get("format")
        yield disk | ({"format": kind} if kind in {"raw", "qcow2", "qcow", "qed", "vmdk"} else {})


def nic_options(value: str) -> Settings:
    """The options of an interface, in which `virtio=MAC` is short for model and address."""
    found: Settings = {}
    for key, text in options(value, "model").items():
        found |= {"model": key, "macaddr": text} if key != "macaddr" and MAC.fullmatch(text) else {key: text}
    return found


def interface(key: str, value: str) -> Object:
    """Return an interface. Raise ResourceError for invalid VLANs."""
    nic = nic_options(value)
    found: Object = {"mac": nic.get("macaddr", "").lower(), "network": nic.get("bridge", ""), "model": nic.get("model")}
    found["link"] = nic.get("link_down", "0") in OFF
    found |= {"vlan": count(nic["tag"], f"VLAN of {key}")} if nic.get("tag") else {}
    tagged = set(numbers_in(nic["trunks"].split(";"), f"the trunks of {key}")) if nic.get("trunks") else set()
    tagged.discard(found.get("vlan") or vlans.DEFAULT)
    return found | ({"vlans": number_list(",".join(map(str, tagged))).split(",")} if tagged else {})


def left_behind(settings: Settings) -> Iterator[str]:
    """Name each setting that isn't known, without its value, which may be a secret."""
    for key, value in settings.items():
        kind = key.rstrip("0123456789")
        if CLOUD_INIT.fullmatch(key) or (DRIVE.fullmatch(key) and "cloudinit" in value and not is_disk(key, value)):
            yield (
                "Its cloud-init drive and settings are not carried over, so cloud-init may reset its network to DHCP; "
                "to keep it, create /etc/cloud/cloud-init.disabled in the guest before the import."
            )
        elif kind == "unused":
            yield f"Its detached disk {volume(value)} is not copied."
        elif key == "smbios1":
            yield "Its SMBIOS UUID (smbios1) is not carried over; software that is licensed to it may ask again."
        elif key == "acpi" and value in OFF:
            yield "It has ACPI switched off, but VMs here have it."
        elif (key, value) == ("serial0", "socket"):
            continue
        elif not (KNOWN.fullmatch(key) or DRIVE.fullmatch(key) or NIC.fullmatch(key) or value == "0"):
            yield f"Its setting {key} is not carried over" + (f"; see {VARIABLES[kind]}." if kind in VARIABLES else ".")
    if "parent" in settings:
        yield "Its snapshots are not copied."


def of_platform(settings: Settings, sockets: int) -> Iterator[str]:
    """Name the values of known settings that are different here. Proxmox's default chipset is i440FX."""
    machine = options(settings.get("machine", ""), "type")
    if "q35" not in machine.pop("type", ""):
        yield guest_hardware.chipset_note("i440FX")
    if machine:
        yield f"Of its machine, these options are not carried over: {', '.join(machine)}."
    yield from guest_hardware.socket_notes(sockets)
    yield from guest_hardware.graphics_notes(options(settings.get("vga", ""), "type").get("type", ""))
    if settings.get("ostype", "").startswith("w") and settings.get("vmgenid", "0") != "0":
        yield "Its VM generation ID (vmgenid) is not carried over; a domain controller of Windows notices that."


def of_devices(settings: Settings) -> Iterator[str]:
    """Name what is different about its drives and interfaces."""
    for key, value in settings.items():
        found, known = (nic_options(value), KNOWN_OF_NIC) if NIC.fullmatch(key) else (options(value), KNOWN_OF_DRIVE)
        others = [name for name, text in found.items() if name not in known and text not in OFF]
        if NIC.fullmatch(key) or is_disk(key, value):
            if others:
                yield f"Of its device {key}, these options are not carried over: {', '.join(others)}."
        elif (DRIVE.fullmatch(key) or key == "cdrom") and volume(value) and "cloudinit" not in value:
            yield f"The medium {volume(value)} in its CD drive is not carried over; see vm_cdroms."
    filled = (key for key in boot_order(settings) if volume(settings.get(key, "")) or NIC.fullmatch(key))
    if (first := next(filled, None)) and not is_disk(first, settings.get(first, "")):
        yield f"It boots from {first} first; here it boots from its disk."
    hard = {key for key, value in settings.items() if is_disk(key, value)}
    yield from guest_hardware.boot_notes(len(hard), is_named=not hard.isdisjoint(boot_order(settings)))
