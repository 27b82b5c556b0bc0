# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read the description of a virtual machine in OVF (DMTF DSP0243), as VMware, VirtualBox and others write it. Pure.

Elements are found by their names without namespace, because these differ between versions and products.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from xml.etree import ElementTree as ET

from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, ResourceError

# Resource types (DMTF DSP1033).
CPU, MEMORY, NIC = "3", "4", "10"
# A disk drive, and a logical disk.
DISKS = {"17", "31"}
# oVirt's BiosType with UEFI, and with Secure Boot.
OVIRT_UEFI = {"3", "4"}
WORDS = {"byte": 0, "kilobyte": 10, "megabyte": 20, "gigabyte": 30, "terabyte": 40}
SHORT = {"b": 0, "kb": 10, "mb": 20, "gb": 30, "tb": 40, "kib": 10, "mib": 20, "gib": 30, "tib": 40}


def local(name: str) -> str:
    """A name without its namespace."""
    return name.rpartition("}")[2]


def below(element: ET.Element, name: str) -> Iterator[ET.Element]:
    """All descendants with this name."""
    return (one for one in element.iter() if local(one.tag) == name)


def fields_of(element: ET.Element) -> dict[str, str]:
    """The attributes by their names without namespace."""
    return {local(name): value for name, value in element.attrib.items()}


def factor(unit: str) -> int:
    """The bytes in a unit such as `byte * 2^20`, `MegaBytes` or `GB`. Raise ResourceError for others."""
    text = re.sub(r"\s", "", unit).lower()
    match = re.fullmatch(r"([a-z]*?)s?(?:\*(2|10)\^(\d{1,2}))?", text)
    word = WORDS.get(match[1]) if match else None
    if word is None and text in SHORT:
        return int(2 ** SHORT[text])
    if match is None or word is None:
        raise ResourceError(f"has a size in the unknown unit {unit!r}")
    return int(2**word * (int(match[2]) ** int(match[3]) if match[2] else 1))


def number(text: str | None, what: str) -> int:
    """A positive number. Raise ResourceError for anything else."""
    if not re.fullmatch(r"\s*\d{1,19}\s*", text or "") or not int(text or 0):
        raise ResourceError(f"has {text!r} as {what}, which is not a positive number")
    return int(text or 0)


def parse_ovf(data: bytes) -> Object:
    """Return the machine. Raise ResourceError with the rest of a sentence that begins with the file's name."""
    if b"\0" in data:
        raise ResourceError("is not an OVF description in UTF-8")
    if b"<!DOCTYPE" in data or b"<!ENTITY" in data:
        raise ResourceError("is not an OVF description: it has a DTD")
    try:
        root = ET.fromstring(data)
    except ET.ParseError as error:
        raise ResourceError(f"is not an OVF description: {error}") from error
    systems = list(below(root, "VirtualSystem"))
    if local(root.tag) != "Envelope" or len(systems) != 1:
        raise ResourceError(f"describes {len(systems)} machines instead of one; export each machine by itself")
    items = default_items(root, systems[0])
    # An item of the configuration takes precedence over a general one.
    ranked = sorted(items, key=lambda item: "configuration" not in item)
    amounts = {kind: next((item for item in ranked if item.get("ResourceType") == kind), {}) for kind in (CPU, MEMORY)}
    memory = amounts[MEMORY]
    return {
        "name": (systems[0].findtext("{*}Name") or fields_of(systems[0]).get("id", "")).strip(),
        "vcpus": number(amounts[CPU].get("VirtualQuantity", "1"), "number of processors"),
        "memory": number(memory.get("VirtualQuantity"), "memory") * factor(memory.get("AllocationUnits") or "MB"),
        "firmware": "uefi" if has_uefi(systems[0]) else "bios",
        "clock": "localtime" if has_windows(systems[0]) else "utc",
        "disks": list(described_disks(root, items)),
        "nics": list(described_nics(systems[0], items)),
    }


def default_items(root: ET.Element, system: ET.Element) -> list[dict[str, str]]:
    """Return the hardware of the default configuration (deployment size), or else of the first."""
    offered = [fields_of(one) for one in root.iterfind("{*}DeploymentOptionSection/{*}Configuration")]
    chosen = min(offered, key=lambda one: one.get("default") not in {"true", "1"}, default={}).get("id")
    items: list[dict[str, str]] = []
    for element in (one for section in below(system, "VirtualHardwareSection") for one in section):
        item = fields_of(element) | {local(field.tag): (field.text or "").strip() for field in element}
        only = item.get("configuration", "").split()
        # An item with a bound is a limit, not a device.
        if not local(element.tag).endswith("Item") or item.get("bound") in {"min", "max"}:
            continue
        if only and chosen and chosen not in only:
            continue
        same = [one for one in items if only and one.get("InstanceID") == item.get("InstanceID", "")]
        if same:
            same[0].update(item)
        else:
            items.append(item)
    return items


def has_uefi(system: ET.Element) -> bool:
    """Whether the machine starts with UEFI, in the extensions of VMware, VirtualBox or oVirt."""
    settings = [fields_of(one) for one in below(system, "Config")]
    return (
        any(one.get("key") == "firmware" and one.get("value", "").lower() == "efi" for one in settings)
        or any(fields_of(one).get("type", "").upper().startswith("EFI") for one in below(system, "Firmware"))
        or any(one.text in OVIRT_UEFI for one in below(system, "BiosType"))
    )


def has_windows(system: ET.Element) -> bool:
    """Whether the machine runs Windows, which keeps local time in the hardware's clock."""
    parts = [one for name in ("OperatingSystemSection", "OSType") for one in below(system, name)]
    words = [word for part in parts for one in part.iter() for word in (one.text or "", *one.attrib.values())]
    return any("windows" in word.lower() for word in words)


def described_nics(system: ET.Element, items: list[dict[str, str]]) -> Iterator[Object]:
    """Yield the interfaces. VirtualBox has their MAC addresses in a section of its own, in the same order."""
    adapters = (one.get("MACAddress", "") for one in below(system, "Adapter") if one.get("enabled") == "true")
    for item in items:
        if item.get("ResourceType") == NIC:
            other = ":".join(re.findall("..", next(adapters, "")))
            yield {"mac": (item.get("Address") or other).lower(), "network": item.get("Connection", "")}


def described_disks(root: ET.Element, items: list[dict[str, str]]) -> Iterator[Object]:
    """Yield the disks in the order in which the machine has them; one without a `file` is empty."""
    files = {one.get("id", ""): one for one in map(fields_of, below(root, "File"))}
    disks = {one.get("diskId", ""): one for one in map(fields_of, below(root, "Disk"))}
    places = {item.get("InstanceID") or item.get("InstanceId"): item for item in items}

    def place(item: dict[str, str]) -> tuple[int, int, int]:
        parent = places.get(item.get("Parent"), {})
        words = (parent.get("ResourceType", ""), parent.get("Address", ""), item.get("AddressOnParent", ""))
        return tuple_of(words)

    for item in sorted((item for item in items if item.get("ResourceType") in DISKS), key=place):
        kind, _slash, name = item.get("HostResource", "").removeprefix("ovf:").strip("/").partition("/")
        disk = disks.get(name) if kind == "disk" else {"fileRef": name}
        if disk is None or (disk.get("fileRef") and disk["fileRef"] not in files):
            raise ResourceError(f"has a disk {item.get('HostResource')!r} that it doesn't describe")
        file = files.get(disk.get("fileRef", ""), {})
        if file.get("compression", "identity") not in {"", "identity"} or file.get("chunkSize"):
            raise ResourceError(f"has {file.get('href')!r} compressed or in pieces; export it without that option")
        # ${name} refers to a property that is asked for at deployment.
        size = None if disk.get("capacity", "").startswith("$") else disk.get("capacity")
        if not size and not file.get("href"):
            raise ResourceError(
                f"has an empty disk {name or item.get('ElementName', '')!r} without a fixed size; "
                "set its ovf:capacity to a number"
            )
        unit = factor(disk.get("capacityAllocationUnits") or "byte")
        yield {
            "file": file.get("href"),
            "size": number(size, "size of a disk") * unit if size else None,
        }


def tuple_of(words: tuple[str, str, str]) -> tuple[int, int, int]:
    """Three numbers to sort by; 0 for what isn't one."""
    first, second, third = (int(word) if word.isdecimal() else 0 for word in words)
    return first, second, third
