# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The settings of a machine in an OVF description that are not devices, in the extensions of each product. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from xml.etree import ElementTree as ET

from ...base.resource import Object, ResourceError
from . import guest_hardware
from .guest_hardware import OLD_WINDOWS, UNIX, WINDOWS
from .ovf_storage import properties
from .ovf_xml import Fields, attributes, is_off, is_on

# oVirt's BiosType in an OVF, which is one less than in its API.
OVIRT_I440FX, OVIRT_UEFI, OVIRT_SECURE = "0", "2", "3"
# The numbers of Windows in CIM_OperatingSystem.OSType.
WINDOWS_IDS = {"58", "67", "69", "70", "71", "72", "73", "74", "75", "76", "77", "103", "105"}
# Those of Linux, its distributions, FreeBSD and Solaris.
UNIX_IDS = {str(number) for number in (29, 36, 42, *range(78, 87), *range(88, 102), *range(106, 110))}
# The chipset by the beginning of VirtualSystemType, unless the machine names its own.
CHIPSETS = {"vmx": "440BX", "virtualbox": "PIIX3", "hvm": "i440FX", "xen": "i440FX"}
OTHER_PROCESSOR = re.compile(r"(?<![a-z])(?:arm(?:64)?|aarch64|ppc64(?:le)?|s390x)(?![a-z])", re.IGNORECASE)
# The keys of VMware and XenCenter that are carried over, or only concern the old hypervisor.
KNOWN_KEYS = re.compile(
    r"firmware|bootOptions\.efiSecureBootEnabled|uefi\.secureBoot\.enabled|nvram|(?:cpu|memory)Hot\w+|virtualICH7M\w+"
    r"|(?:tools|powerOpInfo|slotInfo|connectable|svga|pciBridge\d+|hpet0|vmci0|sched|migrate|vmware\.tools|numa)\..+"
    r"|.+\.pciSlotNumber|virtualHW\..+|simultaneousThreads|vmotion\..+|monitor\.phys_bits_used|softPowerOff"
    r"|HVM_\w+|platform|recommendations|reference_label|hardware_platform_version|VM_has_vendor_device",
    re.IGNORECASE,
)
# The parts of a machine that are read, or only describe it.
KNOWN_SECTIONS = {
    *("AnnotationSection", "BootOrderSection", "EulaSection", "OperatingSystemSection", "ProductSection"),
    *("StorageSection", "VirtualHardwareSection"),
}
# oVirt has its settings as elements of the machine. Most concern its scheduler; these reach the guest.
OVIRT_GUEST = ("CustomProperties", "CustomCpuName", "VmInit", "SerialNumberPolicy", "CustomSerialNumber")
# The hardware of VirtualBox that is read, or that every VM has here in some form.
VIRTUALBOX = {
    *("CPU", "Memory", "Firmware", "BIOS", "Boot", "RTC", "TrustedPlatformModule", "Network", "StorageControllers"),
    *("Chipset", "Platform", "Paravirt", "HPET", "IO", "HID", "USB", "Display", "RemoteDisplay", "AudioAdapter"),
    *("Clipboard", "DragAndDrop", "Guest", "GuestProperties", "Frontend", "Groups", "VideoCapture", "Recording"),
}


def is_used(element: ET.Element) -> bool:
    """Whether a setting of VirtualBox, or an entry of such a list, has values and isn't switched off."""
    return any(one.attrib and not is_off(one.get("enabled")) for one in (element, *element))


def keyed(system: ET.Element) -> Fields:
    """The settings of the whole machine that VMware and XenCenter write as keys and values."""
    found: Fields = {}
    for one in next(system.iter("VirtualHardwareSection"), ()):
        if one.tag in {"Config", "ExtraConfig"}:
            found[one.get("key", "")] = one.get("value", "")
        elif one.tag == "VirtualSystemOtherConfigurationData":
            found[one.get("Name", "")] = one.findtext("Value") or ""
    return found


def is_tpm(item: Fields) -> bool:
    """Whether an item is the TPM of VMware or oVirt."""
    return "vtpm" in item.get("ResourceSubType", "").lower() or item.get("Type") == "tpm"


def system_words(system: ET.Element) -> str:
    """All that names the operating system."""
    parts = [part for name in ("OperatingSystemSection", "OSType") for part in list(system.iter(name))[:1]]
    return "\n".join(word for part in parts for one in part.iter() for word in (one.text or "", *one.attrib.values()))


def is_windows(system: ET.Element) -> bool:
    """Whether the operating system is Windows. Its number only counts if it has no name."""
    return bool(WINDOWS.search(system_words(system))) or any(
        one.get("id") in WINDOWS_IDS and "osType" not in one.attrib and one.find("Description") is None
        for one in system.iterfind("OperatingSystemSection")
    )


def time_offset(keys: Fields) -> str:
    """The seconds by which XenCenter says that the clock differs from UTC."""
    return "".join(re.findall(r"\btimeoffset=([^;]*)", keys.get("platform", ""))[:1]).strip()


def chipset(system: ET.Element) -> str:
    """The chipset; empty if it is Q35 (ICH9) or unknown."""
    if (system.findtext(".//BiosType") or "").strip() == OVIRT_I440FX:
        return "i440FX"
    family = (system.findtext(".//VirtualSystemType") or "").strip().lower()
    usual = next((name for start, name in CHIPSETS.items() if family.startswith(start)), "")
    return "" if next(attributes(system, "Chipset"), {}).get("type") == "ICH9" else usual


def changed(system: ET.Element) -> Iterator[str]:
    """Name what is guessed about its platform, or is different here."""
    if name := chipset(system):
        yield guest_hardware.chipset_note(name)
    numbered = any(one.get("id") in UNIX_IDS for one in system.iterfind("OperatingSystemSection"))
    if not (numbered or is_windows(system) or UNIX.search(system_words(system))):
        yield guest_hardware.UNKNOWN_SYSTEM
    yield from guest_hardware.offset_notes(time_offset(keyed(system)))


def refuse_unbootable(system: ET.Element, keys: Fields) -> None:
    """Raise ResourceError for a machine that no PC can start."""
    named = [system_words(system), *(one.get("architecture", "") for one in attributes(system, "Platform"))]
    if other := OTHER_PROCESSOR.search("\n".join(named)):
        raise ResourceError(f"is for {other[0]} processors, but VMs here are x86; get the appliance for x86-64")
    if not keys.get("HVM_boot_policy") and (keys.get("PV_bootloader") or keys.get("PV_kernel")):
        raise ResourceError(
            "is a paravirtualized guest of Xen, which can't boot by itself; convert it to HVM, and export it again"
        )
    if system.findtext("KernelUrl"):
        raise ResourceError("boots a kernel of its host; install a boot loader on its disk, and export it again")


def platform(system: ET.Element, items: list[Fields]) -> Object:
    """Return the firmware, Secure Boot, TPM and clock. Raise ResourceError for a machine that can't boot here."""
    keys, ovirt, words = keyed(system), (system.findtext(".//BiosType") or "").strip(), system_words(system)
    refuse_unbootable(system, keys)
    uefi = (
        any(one.get("key") == "firmware" and one.get("value", "").lower() == "efi" for one in system.iter("Config"))
        or keys.get("firmware", "").lower() == "efi"
        or any(one.get("type", "").upper().startswith("EFI") for one in attributes(system, "Firmware"))
        or ovirt in {OVIRT_UEFI, OVIRT_SECURE, "4"}
        or "firmware=uefi" in keys.get("HVM_boot_params", "")
    )
    secure = (
        any(is_on(keys.get(key)) for key in ("bootOptions.efiSecureBootEnabled", "uefi.secureBoot.enabled"))
        or ovirt == OVIRT_SECURE
        or "secureboot=true" in keys.get("platform", "")
    )
    chips = (one.get("type", "None") != "None" for one in attributes(system, "TrustedPlatformModule"))
    local = is_windows(system) or guest_hardware.is_time_zone(time_offset(keys))
    # Windows keeps local time in the hardware's clock, unless VirtualBox says otherwise.
    clock = next(attributes(system, "RTC"), {}).get("localOrUTC", "local" if local else "UTC")
    return {
        "firmware": "uefi" if uefi else "bios",
        "secure_boot": uefi and secure,
        "tpm": any(map(is_tpm, items)) or any(chips),
        "clock": "localtime" if clock == "local" else "utc",
        "needs_ide": bool(OLD_WINDOWS.search(words)),
    }


def others(root: ET.Element, system: ET.Element) -> Iterator[str]:
    """Name the settings that aren't carried over."""
    keys = [key for key, value in keyed(system).items() if value and not is_off(value)]
    names = [key for key in keys if not KNOWN_KEYS.fullmatch(key)]
    names += [one.tag for one in system if one.tag.endswith("Section") and one.tag not in KNOWN_SECTIONS]
    names += [one.tag for one in system if one.tag in OVIRT_GUEST and ((one.text or "").strip() or one.attrib)]
    names += [one.tag for one in system.iterfind("Machine/Hardware/*") if is_used(one) and one.tag not in VIRTUALBOX]
    names += [tag for tag in ("Forwarding", "NestedHWVirt", "DeviceFilter") if any(map(is_used, system.iter(tag)))]
    names += [one.get("name", "") for one in attributes(system, "ExtraDataItem") if "Internal" in one.get("name", "")]
    names += ["TimeOffset"] if any(one.get("value", "0") != "0" for one in attributes(system, "TimeOffset")) else []
    names += [] if re.fullmatch(r"\s*((Etc/)?(GMT|UTC))?\s*", system.findtext("TimeZone") or "") else ["TimeZone"]
    if names:
        yield f"These settings are not carried over: {', '.join(dict.fromkeys(names))}."
    if asked := dict(properties(system)):
        yield (
            f"It expects these properties from its hypervisor, and gets none: {', '.join(asked)}. Set its addresses "
            "and passwords on its console."
        )
    if (count := sum(1 for _one in root.iter("VirtualSystem"))) > 1:
        yield f"It is one of {count} machines of the appliance; their start order is not carried over."
