#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module pci_device_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: pci_device_info
short_description: Return information about the PCI devices of a node
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Returns all devices, with their IOMMU groups and what the node uses them for.
  - Bridges are left out, unless their driver would keep the rest of their group from guests.
extends_documentation_fragment: cairn.hci._attributes.info
options:
  device:
    description: Devices to return, selected as in M(cairn.hci.pci_device). By default, all are returned.
    type: list
    elements: str
seealso:
  - module: cairn.hci.pci_device
"""

EXAMPLES = r"""
- name: Get all PCI devices of the node
  cairn.hci.pci_device_info:
"""

RETURN = r"""
devices:
  description: Devices that exist.
  returned: success
  type: list
  elements: dict
  contains:
    device:
      description: Selector from the task, or the address.
      returned: always
      type: str
    address:
      description: Domain, bus, device and function.
      returned: always
      type: str
    id:
      description: Vendor and device ID in hexadecimal.
      returned: always
      type: str
    class:
      description: Class and subclass in hexadecimal.
      returned: always
      type: str
    driver:
      description: Driver that is bound to the device, or null.
      returned: always
      type: str
    override:
      description: The only driver that may be bound to the device, or null if any may.
      returned: always
      type: str
    kept:
      description: Whether driverctl binds the device to this driver at every boot.
      returned: always
      type: bool
    kept_for:
      description: Selector with which M(cairn.hci.pci_device) reserved the device, or null.
      returned: always
      type: str
    kept_disks:
      description: Disks behind the device when it was reserved, each with C(aliases), C(size) in bytes and C(type).
      returned: always
      type: list
      elements: dict
    iommu_group:
      description: Number of the IOMMU group, or null without an IOMMU.
      returned: always
      type: int
    group_devices:
      description: Addresses of the other devices in the IOMMU group, except bridges that may stay with the node.
      returned: always
      type: list
      elements: str
    identity_mapped:
      description: Whether the firmware reserves memory for the IOMMU group (RMRR), so that VFIO refuses it.
      returned: always
      type: bool
      version_added: 1.1.0
    disks:
      description: Kernel names of the disks behind the device.
      returned: always
      type: list
      elements: str
    links:
      description: Names of the device's network interfaces.
      returned: always
      type: list
      elements: str
    uses:
      description: What the node uses the device for. A device in use can't be reserved for guests.
      returned: always
      type: list
      elements: str
  sample:
    - device: "0000:03:00.0"
      address: "0000:03:00.0"
      id: 144d:a80a
      class: "0108"
      driver: nvme
      override: null
      kept: false
      kept_for: null
      kept_disks: []
      iommu_group: 14
      group_devices: []
      identity_mapped: false
      disks: [nvme0n1]
      links: []
      uses: [nvme0n1p1 is mounted on /]
"""

from ..module_utils.base.module import run_info
from ..module_utils.engines.node.pci_device import PciDevices


def main() -> None:
    """Entry point."""
    run_info(PciDevices)


if __name__ == "__main__":
    main()
