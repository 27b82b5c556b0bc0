#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module pci_device."""

from __future__ import annotations

DOCUMENTATION = r"""
module: pci_device
short_description: Manage PCI devices for passthrough to guests
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Reserves devices for guests by detaching them from their kernel drivers, or returns them to the kernel. This takes
    effect at once and at every boot, with C(driverctl).
  - Fails for a device without an IOMMU, a device whose IOMMU group contains another device that the kernel uses, a
    controller with disks that are mounted, used for swap, or used by an OSD or a guest, and a network interface that is
    in use.
  - If the address belongs to another device at boot, that device is left alone.
extends_documentation_fragment: cairn.hci._attributes
options:
  device: &device
    description:
      - Device to manage. Can be an address (V(0000:03:00.0)), vendor and device ID (V(144d:a80a)), a class
        (V(class=0108)), or a disk behind the device (V(/dev/disk/by-id/nvme-X)).
      - It must match exactly one device. To select a reserved controller by a disk, use the name of the disk in
        C(/dev/disk/by-id).
    type: str
  driver: &driver
    description: Driver to bind the device to.
    type: str
    default: vfio-pci
  state: &state
    description:
      - V(present) reserves the device for guests. V(absent) returns it to its kernel driver.
      - V(absent) fails while a guest has the device open. If the slot is empty by now, select it by its address.
    type: str
    choices: [present, absent]
    default: present
  devices:
    description: List of devices to manage in one call, each with the options above. Mutually exclusive with O(device).
    type: list
    elements: dict
    suboptions:
      device:
        <<: *device
        required: true
      driver: *driver
      state: *state
seealso:
  - module: cairn.hci.pci_device_info
  - module: cairn.hci.domain
"""

EXAMPLES = r"""
- name: Reserve a disk controller for a storage VM
  cairn.hci.pci_device:
    device: 144d:a80a

- name: Return a device to the kernel
  cairn.hci.pci_device:
    device: "0000:03:00.0"
    state: absent
"""

RETURN = r"""
devices:
  description: Each device with the fields that M(cairn.hci.pci_device_info) returns, and whether it was changed.
  returned: success
  type: list
  elements: dict
  sample:
    - device: 144d:a80a
      address: "0000:03:00.0"
      driver: vfio-pci
      iommu_group: 14
      state: present
      changed: true
"""

from ..module_utils.base.module import managing, run
from ..module_utils.engines.node.pci_device import PciDevices

OPTIONS = {
    "device": {"type": "str", "required": True},
    "driver": {"type": "str", "default": "vfio-pci"},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}
ENTRY = managing(PciDevices, OPTIONS)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
