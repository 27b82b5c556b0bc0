# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a virtual machine in ova.xml, the description in an XVA: records of XAPI's database. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from ...base.resource import Object, ResourceError, given
from . import guest_hardware
from .format import in_sectors
from .guest_hardware import OLD_WINDOWS, UNIX, WINDOWS
from .ovf import MOST_NICS, with_colons
from .ovf_storage import MOST_DRIVES
from .ovf_xml import is_off, number
from .xapi_values import Value

# The keys of `platform` that are carried over, that every VM has here in some form, or that only concern Xen.
KNOWN_PLATFORM = re.compile(
    r"secureboot|vtpm|tpm_version|timeoffset|acpi\w*|apic|nx|pae|hpet|viridian\w*|vga|videoram|usb|usb_tablet|nic_type"
    r"|device[-_](?:id|model)|revision|featureset|xenguest|vcpu-unrestricted"
)
KNOWN_XENSTORE = {"vm-data", "vm-data/mmio-hole-size"}
DEVICES = {"VGPUs": "virtual GPU", "VUSBs": "USB device"}


class Description:
    """The records of an export, which refer to each other by IDs such as Ref:7."""

    def __init__(self, data: bytes) -> None:
        """Raise ResourceError with the rest of a sentence that begins with the file's name."""
        try:
            objects = Value.parse(data)["objects"].entries()
        except ValueError as error:
            raise ResourceError(f"has an ova.xml that can't be read ({error}); export the VM again") from error
        self.records = {one["id"].text: one["snapshot"] for one in objects}
        self.vms = [one["snapshot"] for one in objects if one["class"].text == "VM"]
        # The folder of a disk has the name of its ID. Only its UUID is the same in each export.
        self.disks = {
            one["id"].text: one["snapshot"]["uuid"].text or one["id"].text
            for one in objects
            if one["class"].text == "VDI"
        }

    def follow(self, reference: Value) -> Value:
        """Return the record with this ID; empty if it isn't included."""
        return self.records.get(reference.text, Value(None))

    def choose(self, name: str) -> Value:
        """Return the VM with this name or UUID; without a name, the only one besides its snapshots."""
        if not self.vms:
            raise ResourceError("describes 0 machines instead of one; export the VM again")
        found = [vm for vm in self.vms if name in {"", vm["name_label"].text, vm["uuid"].text}]
        found = [vm for vm in found if not vm["is_a_snapshot"].on] or found
        if len(found) == 1:
            return found[0]
        fault = f"has no single machine {name!r}" if name else f"describes {len(found)} machines"
        listed = ", ".join(f"{vm['uuid'].text} ({vm['name_label'].text!r})" for vm in self.vms[:20])
        raise ResourceError(f"{fault}; import one at a time, with source_vm set to one of {listed}")

    def devices(self, vm: Value, kind: str, place: str, most: int) -> list[Value]:
        """Return the VBDs or VIFs of a VM, in the order in which the guest sees them."""
        references = vm[kind].entries()
        if len(references) > most:
            raise ResourceError(f"has {len(references)} {kind}, and the limit is {most}; remove some")
        if missing := [one.text for one in references if one.text not in self.records]:
            raise ResourceError(f"has a device {missing[0]!r} that it doesn't describe; export the VM again")
        return sorted(map(self.follow, references), key=lambda device: slot(device[place]))

    def is_cd(self, drive: Value) -> bool:
        """Whether a drive has a medium that XAPI doesn't export."""
        store = self.follow(self.follow(drive["VDI"])["SR"])
        return drive["type"].text.upper() == "CD" or store["content_type"].text == "iso"

    def drives(self, vm: Value) -> list[Value]:
        """Return the drives that aren't empty."""
        return [one for one in self.devices(vm, "VBDs", "userdevice", MOST_DRIVES) if not one["empty"].on]

    def hard_drives(self, vm: Value) -> list[Value]:
        """Return the drives with a disk. Xen's firmware boots from the first."""
        return [one for one in self.drives(vm) if not self.is_cd(one)]

    def interfaces(self, vm: Value) -> list[Value]:
        """Return the VIFs."""
        return self.devices(vm, "VIFs", "device", MOST_NICS)

    def machine(self, vm: Value) -> Object:
        """Return a VM as the module appliance_info does, but without the place of its disks."""
        words = system_words(vm, self.follow(vm["guest_metrics"]))
        system = platform(vm, words)
        disks = [self.disk(drive) for drive in self.hard_drives(vm)]
        if len({disk["export"] for disk in disks}) < len(disks):
            raise ResourceError("has the same disk in two drives; detach one of them")
        model = {"model": "e1000"} if system["needs_ide"] and vm["platform"]["nic_type"].text == "e1000" else {}
        notes = [*state_notes(vm), *self.drive_notes(vm), *self.interface_notes(vm), *setting_notes(vm)]
        notes += platform_notes(vm, words)
        return {
            "name": vm["name_label"].text,
            **given(
                description=vm["name_description"].text or None, tags=[one.text for one in vm["tags"].entries()] or None
            ),
            "vcpus": number(vm["VCPUs_at_startup"].text or None, "number of processors"),
            "memory": number(vm["memory_static_max"].text or None, "memory"),
            **system,
            "disks": disks,
            "cdroms": [],
            "nics": [self.nic(one) | model for one in self.interfaces(vm)],
            "notes": list(dict.fromkeys(notes)),
        }

    def disk(self, drive: Value) -> Object:
        """Return the disk in a drive."""
        if drive["VDI"].text not in self.disks:
            raise ResourceError(f"has a disk {drive['VDI'].text!r} that it doesn't describe; export the VM again")
        size = number(self.follow(drive["VDI"])["virtual_size"].text or None, "size of a disk")
        return {"format": "xva", "export": self.disks[drive["VDI"].text], "length": size, "size": in_sectors(size)}

    def nic(self, interface: Value) -> Object:
        """Return an interface. One whose traffic Xen drops is disconnected."""
        network, mode = self.follow(interface["network"]), interface["locking_mode"].text
        mode = network["default_locking_mode"].text if mode == "network_default" else mode
        found = {"mac": with_colons(interface["MAC"].text), "network": network["name_label"].text}
        return found | ({"link": False} if mode == "disabled" else {})

    def drive_notes(self, vm: Value) -> Iterator[str]:
        """Name each disk and CD that doesn't stay what it is."""
        for drive in self.drives(vm):
            disk = self.follow(drive["VDI"])
            name = disk["name_label"].text
            if self.is_cd(drive):
                yield f"Its CD {name!r} is not carried over; see vm_cdroms."
                continue
            if disk["sharable"].on:
                yield f"Its disk {name!r} is shared with other machines; it gets a copy of its own."
            if drive["mode"].text == "RO" or disk["on_boot"].text == "reset":
                yield f"Its disk {name!r} is read-only, or reset at each start; here it keeps what the guest writes."
            if drive["qos_algorithm_type"].text:
                yield f"The I/O priority of its disk {name!r} is not carried over."
        if marked := [place for place, drive in enumerate(self.hard_drives(vm), 1) if drive["bootable"].on]:
            if 1 not in marked:
                yield f"It boots from its first disk, although disk {marked[0]} is marked as bootable; see boot_disk."
            if "c" not in (vm["HVM_boot_params"]["order"].text or "c"):
                yield "It only boots from the network or a CD; here it boots from its disk."

    def interface_notes(self, vm: Value) -> Iterator[str]:
        """Name the settings of interfaces that aren't carried over."""
        for one in self.interfaces(vm):
            lost = {
                "locked addresses": one["locking_mode"].text == "locked",
                "rate limit": one["qos_algorithm_type"].text,
                "MTU": self.follow(one["network"])["MTU"].number not in {0, 1500},
                "addresses that the guest tools set": "Static"
                in {one["ipv4_configuration_mode"].text, one["ipv6_configuration_mode"].text},
            }
            if names := [name for name, there in lost.items() if there]:
                yield f"These settings of its interface {one['MAC'].text} are not carried over: {', '.join(names)}."


def slot(place: Value) -> int:
    """The position of a device, which is a number, or a name such as xvdb."""
    named = re.fullmatch(r"(?:xvd|hd|sd)([a-z])", place.text)
    return ord(named[1]) - ord("a") if named else place.number


def system_words(vm: Value, guest: Value) -> str:
    """All that names the operating system: the template, and what the guest tools have reported."""
    template = (vm["reference_label"].text, vm["other_config"]["base_template_name"].text)
    return "\n".join((*template, guest["os_version"]["distro"].text, guest["os_version"]["name"].text))


def platform(vm: Value, words: str) -> Object:
    """Return the firmware, Secure Boot, TPM and clock. Raise ResourceError for a machine that can't boot here."""
    kind, flags = vm["domain_type"].text, vm["platform"]
    # Before XenServer 7.5, only the boot policy says it.
    if kind != "hvm" and (kind not in {"", "unspecified"} or not vm["HVM_boot_policy"].text):
        raise ResourceError(
            "is a paravirtualized guest of Xen, which can't boot by itself; install a boot loader on its disk, and "
            "convert it with 'xe vm-param-set domain-type=hvm'"
        )
    local = WINDOWS.search(words) or guest_hardware.is_time_zone(flags["timeoffset"].text)
    uefi = vm["HVM_boot_params"]["firmware"].text == "uefi"
    return {
        "firmware": "uefi" if uefi else "bios",
        "secure_boot": uefi and flags["secureboot"].on,
        "tpm": bool(vm["VTPMs"].entries()) or flags["vtpm"].on,
        "clock": "localtime" if local else "utc",
        "needs_ide": bool(OLD_WINDOWS.search(words)),
    }


def platform_notes(vm: Value, words: str) -> Iterator[str]:
    """Name what is guessed about its platform, or is different here."""
    yield guest_hardware.chipset_note("i440FX")
    if not (WINDOWS.search(words) or UNIX.search(words)):
        yield guest_hardware.UNKNOWN_SYSTEM
    yield from guest_hardware.offset_notes(vm["platform"]["timeoffset"].text)


def state_notes(vm: Value) -> Iterator[str]:
    """Name what it means that this is no plain VM that is off, and that it leaves Xen."""
    if vm["is_a_template"].on or vm["is_a_snapshot"].on:
        yield "It is a template or a snapshot, and becomes a VM with the same MAC addresses; its origin must not run."
    if vm["power_state"].text.lower() == "suspended":
        yield "It is suspended, but its memory is not carried over: it starts as after a power cut."
    yield (
        "Xen's devices are gone: in Linux, /dev/xvda gets another name, so /etc/fstab and the boot loader must use "
        "UUIDs or labels. In Windows, remove Xen's guest tools before the import."
    )


def setting_notes(vm: Value) -> Iterator[str]:
    """Name the devices and settings that aren't carried over. Their values may be secrets."""
    for field, what in DEVICES.items():
        if vm[field].entries():
            yield f"Its {what} is not carried over."
    flags = {key: one.text for key, one in vm["platform"].fields().items() if one.text and not is_off(one.text)}
    names = [f"platform:{key}" for key in flags if not KNOWN_PLATFORM.fullmatch(key)]
    names += ["platform:secureboot=auto"] if flags.get("secureboot") == "auto" else []
    names += [f"other-config:{key}" for key in ("pci", "hvm_serial") if vm["other_config"][key].text]
    names += [f"VCPUs-params:{key}" for key in vm["VCPUs_params"].fields()]
    names += [f"xenstore-data:{key}" for key in vm["xenstore_data"].fields() if key not in KNOWN_XENSTORE]
    names += ["bios-strings"] if vm["bios_strings"]["system-manufacturer"].text not in {"", "Xen"} else []
    names += ["ha-restart-priority"] if vm["ha_restart_priority"].text else []
    names += [field.replace("_", "-") for field in ("order", "start_delay", "shutdown_delay") if vm[field].number]
    if names:
        yield f"These settings are not carried over: {', '.join(names)}."
