# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read a virtual machine in OVF (DMTF DSP0243), as VMware, VirtualBox, oVirt, XenCenter and others write it. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from xml.etree import ElementTree as ET

from ...base.resource import Object, ResourceError, given
from . import guest_hardware, ovf_settings
from .ovf_storage import CDS, FLOPPY, Storage, has_disk
from .ovf_xml import Fields, attributes, factor, fields_of, is_off, is_on, number, position, read_envelope

# Resource types (DMTF DSP1033).
CPU, MEMORY, NIC = "3", "4", "10"
# What every VM has here in some form: controllers for IDE, SCSI, SATA and USB, and a screen (26 in oVirt).
BUILT_IN = {"5", "6", "20", "23", "24", "26"}
DEVICES = {"14": "floppy disk", "21": "serial port", "22": "parallel port", "35": "sound card"}
# oVirt's kinds of devices that only serve its own management.
PLUMBING = {"balloon", "channel", "console", "controller", "graphics", "redir", "rng", "video"}
MOST_NICS = 64


def parse_ovf(data: bytes, name: str = "") -> Object:
    """Return the machine, or of several the one with this name.

    Raise ResourceError with the rest of a sentence that begins with the file's name.
    """
    root = read_envelope(data)
    system = chosen_system(root, name)
    size = default_size(root)
    items = default_items(system, size)
    storage = Storage(root, system, items)
    platform = ovf_settings.platform(system, items)
    nics = list(described_nics(system, items, old_windows=platform["needs_ide"]))
    if len(nics) > MOST_NICS:
        raise ResourceError(f"has {len(nics)} network interfaces, and the limit is {MOST_NICS}; remove some")
    memory = amount(items, MEMORY)
    machine = {
        "name": name_of(system),
        **given(description=description_of(system) or None),
        "vcpus": processors(amount(items, CPU)),
        "memory": number(memory.get("VirtualQuantity"), "memory") * factor(memory.get("AllocationUnits") or "MB"),
        **platform,
        "disks": storage.disks(),
        "cdroms": storage.cdroms(),
        "nics": nics,
        "files": {file.get("href", ""): file for file in storage.files.values()},
    }
    notes = [*storage.notes(), *other_devices(items), *ovf_settings.others(root, system)]
    notes += [*ovf_settings.changed(system), *guest_hardware.socket_notes(socket_count(amount(items, CPU)))]
    notes += [f"Of its deployment sizes, it gets {size!r}."] if size else []
    return machine | {"notes": list(dict.fromkeys(notes))}


def name_of(system: ET.Element) -> str:
    """The name of a machine."""
    return (system.findtext("Name") or system.get("id") or "").strip()


def description_of(system: ET.Element) -> str:
    """What people have noted about a machine. oVirt has it outside the standard's section."""
    texts = (system.findtext(path) or "" for path in ("AnnotationSection/Annotation", "Description", "Comment"))
    return "\n\n".join(dict.fromkeys(text.strip() for text in texts if text.strip()))


def chosen_system(root: ET.Element, name: str) -> ET.Element:
    """Return the machine with this name or ID, or without a name the only one."""
    systems = list(root.iter("VirtualSystem"))
    if not systems:
        raise ResourceError("describes 0 machines instead of one; export the machine again")
    found = [one for one in systems if not name or one.get("id") == name]
    found = found or [one for one in systems if name_of(one) == name]
    if len(found) == 1:
        return found[0]
    names = [name_of(one) for one in systems]
    names = names if len(set(names)) == len(names) else [one.get("id", "") for one in systems]
    fault = f"has no single machine {name!r}" if name else f"describes {len(systems)} machines"
    listed = ", ".join(map(repr, names[:20])) + (", ..." if len(names) > 20 else "")
    raise ResourceError(f"{fault}; import one at a time, with source_vm set to one of {listed}")


def default_size(root: ET.Element) -> str:
    """Return the default configuration (deployment size), or else the first."""
    offered = [one.attrib for one in root.iterfind("DeploymentOptionSection/Configuration")]
    return min(offered, key=lambda one: not is_on(one.get("default")), default={}).get("id", "")


def default_items(system: ET.Element, size: str) -> list[Fields]:
    """Return the hardware of a configuration. Further hardware sections describe it for other hypervisors."""
    items: list[Fields] = []
    by_id: dict[str, Fields] = {}
    for element in next(system.iter("VirtualHardwareSection"), ()):
        item = fields_of(element)
        only = item.get("configuration", "").split()
        # An item with a bound is a limit, not a device.
        if not element.tag.endswith("Item") or item.get("bound") in {"min", "max"}:
            continue
        if only and size and size not in only:
            continue
        if only and item["InstanceID"] and item["InstanceID"] in by_id:
            by_id[item["InstanceID"]].update(item)
        else:
            by_id.setdefault(item["InstanceID"], item)
            items.append(item)
    return items


def amount(items: list[Fields], kind: str) -> Fields:
    """The item for processors or memory. One of the configuration takes precedence over a general one."""
    found = (item for item in items if item.get("ResourceType") == kind)
    return min(found, key=lambda item: "configuration" not in item, default={})


def processors(item: Fields) -> int:
    """The number of processors; oVirt may only have their topology."""
    if "VirtualQuantity" in item:
        return number(item["VirtualQuantity"], "number of processors")
    sockets, cores, threads = (
        position(item.get(key)) or 1 for key in ("num_of_sockets", "cpu_per_socket", "threads_per_cpu")
    )
    return sockets * cores * threads


def socket_count(item: Fields) -> int:
    """The number of sockets, as oVirt or VMware states it; 0 if they don't."""
    cores = position(item.get("CoresPerSocket"))
    return processors(item) // cores if cores else position(item.get("num_of_sockets"))


def in_slot_order(items: list[Fields]) -> list[Fields]:
    """Sort interfaces as the guest counts them: by their slots, or else by names that differ only in a number."""
    for field in ("AddressOnParent", "Name", "ElementName"):
        names = [re.fullmatch(r"(\D*)([0-9]{1,9})", item.get(field, "")) for item in items]
        slots = {int(name[2]): item for name, item in zip(names, items, strict=True) if name}
        if len(slots) == len(items) and len({name[1] for name in names if name}) == 1:
            return [slots[slot] for slot in sorted(slots)]
    return items


def described_nics(system: ET.Element, items: list[Fields], *, old_windows: bool) -> Iterator[Object]:
    """Yield the interfaces. VirtualBox has more about them in a section of its own, by slot."""
    enabled = (one for one in attributes(system, "Adapter") if is_on(one.get("enabled")))
    adapters = iter(sorted(enabled, key=lambda one: position(one.get("slot"))))
    for item in in_slot_order([item for item in items if item.get("ResourceType") == NIC]):
        adapter = next(adapters, {})
        mac = item.get("Address") or item.get("MACAddress") or adapter.get("MACAddress", "")
        nic: Object = {"mac": with_colons(mac), "network": item.get("Connection", "")}
        model = item.get("ResourceSubType", "").lower()
        # 3 is oVirt's number for it.
        if "virtio" in model or model == "3":
            nic["model"] = "virtio"
        elif old_windows and model == "e1000":
            nic["model"] = model
        switches = (item.get("AutomaticAllocation"), item.get("Linked"), item.get("IsPlugged"), adapter.get("cable"))
        yield nic | ({"link": False} if any(map(is_off, switches)) else {})


def with_colons(mac: str) -> str:
    """Return a MAC address in the usual notation; empty if it has none, or only zeros."""
    digits = re.sub(r"[-:.]", "", mac.lower())
    if not re.fullmatch(r"([0-9a-f]{12})?", digits):
        raise ResourceError(f"has {mac!r} as a MAC address; correct or remove it")
    return ":".join(re.findall("..", digits)) if digits.strip("0") else ""


def other_devices(items: list[Fields]) -> Iterator[str]:
    """Name each device that isn't carried over."""
    for item in items:
        kind, subtype = item.get("ResourceType", ""), item.get("ResourceSubType", "")
        if kind in {CPU, MEMORY, NIC, *CDS, *BUILT_IN} or item.get("Type") in PLUMBING:
            continue
        if has_disk(item) or subtype == "vmware.vmci" or ovf_settings.is_tpm(item):
            continue
        if kind == FLOPPY and not item.get("HostResource"):
            continue
        what = DEVICES.get(kind) or subtype or item.get("Device") or f"resource type {kind}"
        label = item.get("ElementName") or item.get("Caption") or item["InstanceID"]
        yield f"Its device {label!r} ({what}) is not carried over."
