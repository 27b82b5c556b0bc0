# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""PCI devices reserved for guests, as a resource: a device is present if the kernel's own driver can't bind it.

Private to the collection.
"""

from __future__ import annotations

from contextlib import suppress

from ...base.command import run
from ...base.resource import Change, Object, Resource, ResourceError
from ..disk.block_device import kernel_name
from . import iommu, pci, pci_sysfs, pci_use
from . import network as node_network
from . import system as node_system


class PciDevices(Resource):
    """This node's devices, by selector."""

    plural = "devices"
    key = "device"

    def __init__(self, params: Object) -> None:
        """Keep the options."""
        super().__init__(params)
        self.found: list[Object] = []
        self.outdated: set[str] = set()

    def open(self) -> None:
        """Read all devices."""
        self.look()

    def look(self) -> None:
        """Read sysfs."""
        self.found = pci_sysfs.report(node_network.read()["interfaces"])
        self.outdated = {one["address"] for one in self.found if pci_sysfs.is_outdated(one["address"], pci_sysfs.ROOT)}

    def pick(self, selector: str) -> Object | None:
        """The device that matches a selector."""
        return pci.pick(selector, self.found, kernel_name(selector) if selector.startswith("/dev/") else None)

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the wanted devices by selector, or all devices by address."""
        if wanted is None:
            return {one["address"]: {"device": one["address"], **one} for one in self.found}
        self.look()
        chosen = {item["device"]: self.pick(item["device"]) for item in wanted}
        for selector in (item["device"] for item in wanted if item.get("state") == "absent"):
            chosen[selector] = chosen[selector] or pci_sysfs.empty_slot(selector, pci_sysfs.ROOT)
        return {selector: {"device": selector, **one} for selector, one in chosen.items() if one}

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Bind or unbind. Raise ResourceError if the device is missing, or can't be passed through or taken back."""
        if current is None:
            raise ResourceError(
                f"PCI device {wanted['device']}: not found on this node; 'lspci -nn' lists its devices."
                if self.found
                else "This node has no PCI devices: a container can't pass any through to guests."
            )
        if wanted["state"] == "absent":
            if current["kept"] and f"/dev/vfio/{current['iommu_group']}" in pci_use.guests(pci_sysfs.ROOT):
                raise ResourceError(
                    f"PCI device {wanted['device']} ({current['address']}): a guest is using it; stop the guest first."
                )
            return [Change("driver", current["driver"], None, "unbind")] if current["kept"] else []
        if current["kept"] and current["driver"] == wanted["driver"]:
            return [Change("boot_check", "outdated", "current", "check")] if current["address"] in self.outdated else []
        given = {one["address"] for item in self.wanted if (one := self.pick(item["device"]))}
        off = iommu.remedy(node_system.boot(), self.found)
        if why := pci.why_not_given(current, self.found, given, off):
            raise ResourceError(f"PCI device {wanted['device']} ({current['address']}): {why}")
        return [Change("driver", current["driver"], wanted["driver"], "bind")]

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Set or remove the driver with driverctl, now and for every boot."""
        device = current or {}
        address, root = device["address"], pci_sysfs.ROOT
        if wanted["state"] == "absent":
            if device["id"]:
                # Without --noprobe, driverctl would fail before removing the override if no driver binds the device.
                run("driverctl", "--noprobe", "unset-override", address)
                with suppress(OSError):
                    (root / "sys/bus/pci/drivers_probe").write_text(address, encoding="utf-8")
            # driverctl ignores devices that are gone.
            own = (root / path.format(address=address) for path in (pci_sysfs.CONDITION, pci_sysfs.PROGRAM))
            for path in (root / pci_sysfs.NOTES / address, *own, *(root / pci_sysfs.KEPT).glob(f"*{address}")):
                path.unlink(missing_ok=True)
            return
        for path, text in pci_sysfs.files(wanted["device"], device, root).items():
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text, encoding="utf-8")
        # That would take the device from a guest that has it.
        if not (device["kept"] and device["driver"] == wanted["driver"]):
            run("driverctl", "set-override", address, wanted["driver"])
