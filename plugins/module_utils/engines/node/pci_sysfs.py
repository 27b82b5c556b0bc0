# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Read this node's PCI devices from sysfs, and what it uses them for.

Kernel documentation: ABI/testing/sysfs-bus-pci, driver-api/vfio.rst.

Private to the collection.
"""

from __future__ import annotations

import inspect
import json
import os
from pathlib import Path

from ...base.resource import Object
from ..disk import block_device
from ..disk.lsblk import disk_type
from . import pci_boot, pci_use
from .pci import pci_address
from .pci_boot import BLOCK, DEVICES, disks_behind
from .system import read_text

ROOT = Path("/")
# Bridges (PCI Code and ID Assignment Specification, 1.7) can stay with the kernel if the rest of their group doesn't,
# but only with these drivers. Any other, such as lpc_ich, lacks driver_managed_dma and keeps VFIO from the group.
BRIDGE = "06"
HARMLESS_DRIVERS = (None, "pcieport")
# Where driverctl stores the driver of each device, in files called pci-ADDRESS (formerly ADDRESS).
KEPT = "etc/driverctl.d"
# Drop-in for driverctl's unit of a device, and the program that it runs.
CONDITION = "etc/systemd/system/driverctl@pci-{address}.service.d/cairn.conf"
PROGRAM = "etc/systemd/system/driverctl@pci-{address}.service.d/cairn.py"
# The selector of each reserved device, and its disks, which are invisible while a guest has their controller.
NOTES = "var/lib/cairn/pci"


def link_target(path: Path) -> str | None:
    """The last part of a symbolic link's target."""
    try:
        return os.readlink(path).rpartition("/")[2]
    except OSError:
        return None


def override(entry: Path) -> str | None:
    """The only driver allowed to bind a device, if one is set."""
    text = read_text(entry / "driver_override").strip()
    return None if text in {"", "(null)"} else text


def group(entry: Path) -> tuple[int | None, list[str]]:
    """The number of a device's IOMMU group, and the other devices in it, except plain bridges."""
    number = link_target(entry / "iommu_group")
    if number is None:
        return None, []
    others = (one for one in (entry / "iommu_group/devices").iterdir() if one.name != entry.name)
    return int(number), sorted(one.name for one in others if not is_plain_bridge(one))


def is_plain_bridge(entry: Path) -> bool:
    """Whether a device is a bridge that keeps no other device from guests."""
    return pci_class(entry).startswith(BRIDGE) and link_target(entry / "driver") in HARMLESS_DRIVERS


def pci_class(entry: Path) -> str:
    """Class and subclass as four hexadecimal digits, such as 0108 for an NVMe controller."""
    return read_text(entry / "class").strip().removeprefix("0x")[:4]


def describe_device(entry: Path, root: Path = ROOT) -> Object:
    """One device."""
    number, others = group(entry)
    vendor, product = (read_text(entry / name).strip().removeprefix("0x") for name in ("vendor", "device"))
    return {
        "address": entry.name,
        "id": f"{vendor}:{product}",
        "class": pci_class(entry),
        "driver": link_target(entry / "driver"),
        "override": override(entry),
        "iommu_group": number,
        "group_devices": others,
        # Unlike direct-relaxable, which USB controllers and graphics cards have.
        "identity_mapped": "direct" in read_text(entry / "iommu_group/reserved_regions").split(),
        "disks": disks_behind(entry, root),
        "links": sorted(path.name for path in entry.rglob("net/*") if path.parent.name == "net"),
    }


def pci_devices(root: Path = ROOT) -> list[Object]:
    """All devices except plain bridges, by address."""
    entries = sorted(root.glob(f"{DEVICES}/*"))
    return [describe_device(entry, root) for entry in entries if not is_plain_bridge(entry)]


def report(interfaces: list[Object], root: Path = ROOT) -> list[Object]:
    """All devices except plain bridges, with their uses; `interfaces` as in `node.network`."""
    found = pci_devices(root)
    for one in found:
        one["uses"] = pci_use.uses(one, interfaces, os.environ, root)
        one["kept"] = any((root / KEPT).glob(f"*{one['address']}"))
        noted = read_note(one, root) if one["kept"] else {}
        one |= {"kept_for": noted.get("device"), "kept_disks": noted.get("disks", [])}
    return found


def empty_slot(selector: str, root: Path = ROOT) -> Object | None:
    """A device that is gone, but whose address is still reserved for guests."""
    address = pci_address(selector)
    if address is None or not any((root / KEPT).glob(f"*{address}")):
        return None
    nothing: Object = {"id": None, "class": None, "driver": None, "override": None, "iommu_group": None}
    nothing |= {"group_devices": [], "disks": [], "links": [], "uses": [], "kept_for": None, "kept_disks": []}
    return {"address": address, "kept": True, "identity_mapped": False, **nothing}


def files(selector: str, one: Object, root: Path = ROOT) -> dict[Path, str]:
    """The note about a reserved device, and the files with which driverctl only takes that same one at boot."""
    address, noted = one["address"], read_note(one, root)
    # Disks and some serial numbers are invisible once it is reserved.
    identity = noted.get("identity", {}) | pci_boot.identity(root / DEVICES / address)
    disks = [described(kernel, root) for kernel in one["disks"]] or noted.get("disks", [])
    program, words = PROGRAM.format(address=address), " ".join(map("=".join, sorted(identity.items())))
    command = f"/usr/bin/python3 -IS /{program} {address} {words}"
    return {
        root / NOTES / address: json.dumps({"device": selector, "id": one["id"], "disks": disks, "identity": identity}),
        root / program: inspect.getsource(pci_boot),
        root / CONDITION.format(address=address): f"# Written by cairn.hci.\n[Service]\nExecCondition={command}\n",
    }


def is_outdated(address: str, root: Path = ROOT) -> bool:
    """Whether we have reserved a device with another check at boot than today's."""
    condition, program = (read_text(root / path.format(address=address)) for path in (CONDITION, PROGRAM))
    return bool(condition) and not ("cairn.py" in condition and program == inspect.getsource(pci_boot))


def described(kernel: str, root: Path = ROOT) -> Object:
    """What the note says about a disk: its names, size in bytes and type."""
    entry = root / BLOCK / kernel
    return {
        "aliases": block_device.aliases(kernel),
        "size": int(read_text(entry / "size").strip() or 0) * 512,
        "type": disk_type(kernel, read_text(entry / "queue/rotational").strip() == "1"),
    }


def read_note(one: Object, root: Path = ROOT) -> Object:
    """Read the note about a device; empty if another tool reserved it."""
    text = read_text(root / NOTES / one["address"])
    found: Object = json.loads(text) if text.startswith("{") else {"device": text} if text else {}
    # The slot may hold another card by now, or the slots may be numbered differently.
    same = not found or pci_boot.is_same(root / DEVICES / one["address"], found.get("identity", {}))
    return found if same and found.get("id", one["id"]) == one["id"] else {}
