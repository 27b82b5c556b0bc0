# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a guest finds in its machine besides devices: firmware, Secure Boot, TPM, clock, Hyper-V interfaces. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any
from xml.etree import ElementTree as ET

from ...base.resource import Object, ResourceError
from .elements import child, devices_of, drop_children
from .hardware import enlighten

# What Windows uses of them is faster than emulated hardware: timers, interrupts, spinlocks.
HYPERV = ("relaxed", "vapic", "spinlocks", "vpindex", "runtime", "synic", "stimer", "reset", "ipi")
SPINLOCK_RETRIES = "8191"
HYPERV_CLOCK = "hypervclock"


def firmware(root: ET.Element) -> str:
    """The firmware: `uefi` or `bios`."""
    system, loader = root.find("os"), root.find("os/loader")
    flash = loader is not None and loader.get("type") == "pflash"
    return "uefi" if flash or (system is not None and system.get("firmware") == "efi") else "bios"


def to_dict(root: ET.Element) -> Object:
    """The options that this module sets."""
    clock = root.find("clock")
    return {
        "firmware": firmware(root),
        "secure_boot": root.find("os/loader[@secure='yes']") is not None,
        "tpm": root.find("devices/tpm") is not None,
        "clock": "utc" if clock is None else clock.get("offset", "utc"),
        "hyperv": root.find("features/hyperv") is not None,
    }


def select_firmware(system: ET.Element, *, secure: bool) -> None:
    """Let libvirt select a UEFI firmware, with Microsoft's keys if it checks signatures."""
    drop_children(system, "loader", "firmware")
    system.set("firmware", "efi")
    chosen = ET.SubElement(system, "firmware")
    if secure:
        ET.SubElement(system, "loader", {"secure": "yes"})
        ET.SubElement(chosen, "feature", {"enabled": "yes", "name": "enrolled-keys"})
    ET.SubElement(chosen, "feature", {"enabled": "yes" if secure else "no", "name": "secure-boot"})


def set_firmware(root: ET.Element, value: str) -> None:
    """Set UEFI without Secure Boot, or the machine's BIOS."""
    system = child(root, "os")
    if system.findtext("type") != "hvm":
        raise ResourceError(f"a guest of the type {system.findtext('type')} has no firmware; leave firmware out.")
    if value == "uefi" and root.find("features/acpi") is None:
        raise ResourceError("its XML has no ACPI, which UEFI needs; leave firmware out.")
    drop_children(system, "loader", "nvram", "firmware")
    system.attrib.pop("firmware", None)
    if value == "uefi":
        select_firmware(system, secure=False)


def set_secure_boot(root: ET.Element, value: bool) -> None:
    """Set whether UEFI only starts signed systems. The variables, which have the keys, stay where they are."""
    if value and firmware(root) != "uefi":
        raise ResourceError("Secure Boot needs firmware: uefi.")
    if value and "q35" not in child(child(root, "os"), "type").get("machine", "q35"):
        raise ResourceError("Secure Boot needs machine: q35.")
    if firmware(root) == "uefi":
        select_firmware(child(root, "os"), secure=value)
        for variables in root.iterfind("os/nvram"):
            variables.attrib.pop("template", None)


def set_tpm(root: ET.Element, value: bool) -> None:
    """Add or remove a TPM 2.0. libvirt never deletes its state, which may hold the keys of disks."""
    devices = devices_of(root)
    drop_children(devices, "tpm")
    if value:
        tpm = ET.SubElement(devices, "tpm", {"model": "tpm-crb"})
        ET.SubElement(tpm, "backend", {"type": "emulator", "version": "2.0", "persistent_state": "yes"})


def set_clock(root: ET.Element, value: str) -> None:
    """Set whether the machine's clock shows UTC, or local time as Windows expects."""
    clock = child(root, "clock", offset=value)
    for attribute in ("adjustment", "basis", "timezone", "start"):
        clock.attrib.pop(attribute, None)


def set_hyperv(root: ET.Element, value: bool) -> None:
    """Add or remove the interfaces of Microsoft's hypervisor."""
    features, clock = child(root, "features"), child(root, "clock")
    drop_children(features, "hyperv")
    for timer in clock.findall(f"timer[@name='{HYPERV_CLOCK}']"):
        clock.remove(timer)
    if value:
        found = ET.SubElement(features, "hyperv", {"mode": "custom"})
        for name in HYPERV:
            ET.SubElement(found, name, {"state": "on"})
        child(found, "spinlocks", retries=SPINLOCK_RETRIES)
        ET.SubElement(clock, "timer", {"name": HYPERV_CLOCK, "present": "yes"})
        enlighten(root)


SETTERS: dict[str, Callable[[ET.Element, Any], None]] = {
    "firmware": set_firmware,
    "secure_boot": set_secure_boot,
    "tpm": set_tpm,
    "clock": set_clock,
    "hyperv": set_hyperv,
}
