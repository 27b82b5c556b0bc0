# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Select PCI devices, and explain why one can't be passed through to a guest. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable

from ...base.resource import Object, ResourceError

IDENTITY = re.compile(r"[0-9a-f]{4}:[0-9a-f]{4}", re.IGNORECASE)
CLASS = re.compile(r"class=([0-9a-f]{4})", re.IGNORECASE)
VFIO = "vfio-pci"
BY_ID = "/dev/disk/by-id/"

PCI_ADDRESS = re.compile(r"(?:([0-9a-f]{4}):)?([0-9a-f]{2}:[01][0-9a-f]\.[0-7])")


def pci_address(text: str) -> str | None:
    """Return a PCI address with its domain, in lower case, or None if `text` isn't one."""
    found = PCI_ADDRESS.fullmatch(text.lower())
    return found and f"{found[1] or '0000'}:{found[2]}"


def is_behind_vmd(device: Object) -> bool:
    """Whether a device is behind Intel's Volume Management Device, whose PCI domains begin at 10000."""
    return int(device["address"].partition(":")[0], 16) > 0xFFFF


def matching(selector: str, found: list[Object], kernel: str | None) -> list[Object]:
    """The devices that match a selector: an address, vendor:device, class=NNNN, or a disk (`kernel` is its name)."""
    if selector.startswith("/dev/"):
        return [one for one in found if kernel in one["disks"]]
    if address := pci_address(selector):
        return [one for one in found if one["address"] == address]
    if IDENTITY.fullmatch(selector):
        return [one for one in found if one["id"] == selector.lower()]
    if wanted_class := CLASS.fullmatch(selector):
        return [one for one in found if one["class"] == wanted_class[1].lower()]
    raise ResourceError(
        f"PCI device {selector!r}: not a valid selector; use an address (0000:03:00.0), vendor:device (144d:a80a), "
        "class=0108, or a disk behind the device (/dev/disk/by-id/...)."
    )


def lasting_names(device: Object) -> set[str]:
    """The persistent names of a reserved device's disks; the kernel names may belong to other disks by now."""
    names = (name for disk in device["kept_disks"] for name in disk["aliases"])
    return {name for name in names if name.startswith(BY_ID)}


def pick(selector: str, found: list[Object], kernel: str | None) -> Object | None:
    """Return the device that matches a selector, or None. Raise ResourceError if several match."""
    noted = [one for one in found if one["kept_for"] == selector or selector in lasting_names(one)]
    chosen = noted or matching(selector, found, kernel)
    if len(chosen) > 1:
        addresses = ", ".join(one["address"] for one in chosen)
        raise ResourceError(f"PCI device {selector}: {len(chosen)} match ({addresses}); choose one by its address.")
    return chosen[0] if chosen else None


def why_not_given(device: Object, found: Iterable[Object], given: Collection[str], no_iommu: str | None) -> str | None:
    """Return why a device can't be passed through, or None if it can.

    `found` are the node's devices, `given` the addresses of all that are passed through. `no_iommu` is the message for
    a node without an IOMMU, or None if it is about to get one.
    """
    if device["iommu_group"] is None and no_iommu and not is_behind_vmd(device):
        return no_iommu
    return "; ".join(obstacle(device, found, given)) or None


def obstacle(device: Object, found: Iterable[Object], given: Collection[str]) -> tuple[str, ...]:
    """Return why an IOMMU can't give a device to a guest, and the remedy; nothing if it can."""
    if is_behind_vmd(device):
        return "it is behind Intel's VMD, which hides it from the IOMMU", "disable VMD for its slot in the firmware."
    if device.get("identity_mapped"):
        return "the firmware reserves memory for it (RMRR)", "choose another device, or ask the server's maker."
    if device["uses"]:
        return ", ".join(device["uses"]), "free it first or choose another device."
    others = set(device["group_devices"]) - set(given)
    stay = [one for one in found if one["address"] in others and one["driver"] not in (None, VFIO)]
    names = ", ".join(f"{one['address']} ({one['driver']})" for one in stay)
    why = f"its IOMMU group {device['iommu_group']} also contains {names}"
    return (why, "pass all of them through, or move the device to another slot.") if stay else ()
