#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_osd."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_osd
short_description: Manage the Ceph OSDs of a node
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Creates OSDs on the disks of the node, and waits until the cluster reports them as up.
  - A device with an OSD of the cluster is kept. If the OSD is down, it is started, even on a reinstalled node.
  - An empty device becomes an OSD. Empty means that it is not in use and has no partition table, file system, LVM, OSD
    or other signature.
  - For any other device, the module fails before it changes anything, unless O(wipe) names the content of the device.
    It always fails for a device that is mounted or otherwise in use.
  - Uses C(ceph-volume lvm) if the kernel supports device-mapper, and C(ceph-volume raw) otherwise. Several devices are
    set up in parallel.
  - Encryption, separate database devices and the number of OSDs per device can't be changed in place. The module fails
    if existing OSDs differ from these options.
extends_documentation_fragment:
  - cairn.hci._attributes
  - cairn.hci._ceph.bootstrap
  - cairn.hci._ceph
options:
  device: &device
    description:
      - Paths or patterns of devices, such as V(/dev/disk/by-id/nvme-*). Links are followed. Prefer persistent names.
      - Patterns match only whole disks. A pattern that starts with V(!) excludes the devices it matches.
    type: list
    elements: str
  filter: &filter
    description:
      - Use only the devices that meet all conditions. Devices with data are skipped, instead of causing an error.
    type: dict
    suboptions:
      type:
        description: Type of the disk.
        type: str
        choices: [nvme, ssd, hdd]
      size_min:
        description: Minimum size with its unit, such as V(500GiB).
        type: str
      size_max:
        description: Maximum size with its unit.
        type: str
      count:
        description:
          - Number of devices to use, starting with those that have OSDs of the cluster. By default, all that match are
            used.
        type: int
  class: &class
    description: Device class in CRUSH. By default, Ceph detects whether it is V(ssd) or V(hdd).
    type: str
  encrypted: &encrypted
    description:
      - Whether to encrypt the OSDs with dm-crypt. The monitors store the keys.
      - By default, new OSDs are not encrypted, and existing ones are kept as they are.
    type: bool
  per_device: &per_device
    description: Number of OSDs per device. By default, an empty device gets one, and existing OSDs are kept.
    type: int
  db_devices: &db_devices
    description:
      - Paths or patterns of fast devices that store the databases (C(block.db)) of the OSDs on O(device).
      - They are excluded from O(device), even if a pattern matches them. An empty list means no separate databases.
    type: list
    elements: str
  db_size: &db_size
    description: Size of each database with its unit. By default, the databases share O(db_devices) equally.
    type: str
  wipe: &wipe
    description:
      - Content that may be erased, such as V(ata-ST4000_ZDH1@3f2a91c07d5e). The error message for a device that is not
        empty contains the value to use.
      - A value applies only to the present content of the device. Data written later is never erased.
    type: list
    elements: str
  state: &state
    description:
      - Whether the devices should be OSDs.
      - V(absent) marks the OSDs out, and removes them once no data would be lost. This requires V(client.admin) as
        O(client). Their data stays on the disks until M(cairn.hci.ceph_osd_daemon) erases it.
    type: str
    choices: [present, absent]
    default: present
  osds:
    description:
      - List of device groups to manage in one call, each with the options above. Mutually exclusive with O(device).
    type: list
    elements: dict
    suboptions:
      device:
        <<: *device
        required: true
      filter: *filter
      class: *class
      encrypted: *encrypted
      per_device: *per_device
      db_devices: *db_devices
      db_size: *db_size
      wipe: *wipe
      state: *state
  ids:
    description:
      - IDs of OSDs that M(cairn.hci.ceph_osd_map) has destroyed, to be reused for the new OSDs.
      - The number of new OSDs must match the number of IDs. Devices with data are skipped, instead of causing an error.
    type: list
    elements: int
    default: []
  fsid:
    description: ID of the cluster. By default, it is read from O(conf).
    type: str
  timeout:
    description: Seconds to wait for the connection, each command and the start of each daemon before the module fails.
    type: int
    default: 60
requirements:
  - ceph-osd (on the node)
  - ceph-volume (on the node, part of ceph-osd in Debian 12)
  - lvm2 and cryptsetup-bin (on the node)
"""

EXAMPLES = r"""
- name: Create OSDs on all NVMe disks except the system disk
  cairn.hci.ceph_osd:
    device: [/dev/disk/by-id/nvme-*, "!/dev/disk/by-id/nvme-SYSTEM*"]

- name: Create OSDs on two hard disks of at least 4 TiB
  cairn.hci.ceph_osd:
    device: [/dev/*]
    filter: {type: hdd, size_min: 4TiB, count: 2}

- name: Create encrypted OSDs on hard disks, with their databases on a fast disk
  cairn.hci.ceph_osd:
    device: [/dev/disk/by-id/ata-*]
    encrypted: true
    db_devices: [/dev/disk/by-id/nvme-FAST*]
    db_size: 60GiB

- name: Create an OSD on a used disk and erase its data
  cairn.hci.ceph_osd:
    device: [/dev/disk/by-id/ata-ST4000_ZDH1]
    wipe: [ata-ST4000_ZDH1@3f2a91c07d5e]
"""

RETURN = r"""
osds:
  description:
    - Each device with its OSDs. C(up) and C(enabled) are true only if they apply to all OSDs of the device.
    - C(lvm) is true if the OSDs are on logical volumes, and C(db) if they have databases on other devices.
  returned: success
  type: list
  elements: dict
  sample:
    - device: /dev/disk/by-id/nvme-eui.0025385b71b0b4d4
      ids: [3]
      uuids: [0d0e8a4b-9e4c-4a37-b3c5-5b1f6d2c7f10]
      class: ssd
      up: true
      enabled: true
      lvm: true
      encrypted: false
      db: false
"""

from ..module_utils.base.module import managing, run
from ..module_utils.engines.ceph.connection import BOOTSTRAP
from ..module_utils.engines.osd.device import CephOsd

FILTER = {
    "type": {"type": "str", "choices": ["nvme", "ssd", "hdd"]},
    "size_min": {"type": "str"},
    "size_max": {"type": "str"},
    "count": {"type": "int"},
}
OPTIONS = {
    "device": {"type": "list", "elements": "str", "required": True},
    "filter": {"type": "dict", "options": FILTER},
    "class": {"type": "str"},
    "encrypted": {"type": "bool"},
    "per_device": {"type": "int"},
    "db_devices": {"type": "list", "elements": "str"},
    "db_size": {"type": "str"},
    "wipe": {"type": "list", "elements": "str"},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}
COMMON = {
    **BOOTSTRAP,
    "ids": {"type": "list", "elements": "int", "default": []},
    "fsid": {"type": "str"},
    "timeout": {"type": "int", "default": 60},
}
ENTRY = managing(CephOsd, OPTIONS, COMMON)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
