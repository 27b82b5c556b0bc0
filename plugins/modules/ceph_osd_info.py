#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_osd_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_osd_info
short_description: Get the Ceph OSDs of a node (deprecated)
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Deprecated, with no date of removal. In new tasks, use M(cairn.hci.ceph_osd_map_info) and
    M(cairn.hci.ceph_osd_daemon_info).
  - Returns the OSDs on the devices of the node that the cluster knows.
extends_documentation_fragment:
  - cairn.hci._attributes.info
  - cairn.hci._ceph
options:
  device:
    description: The paths of devices to return; all by default.
    type: list
    elements: str
  client:
    description: The name to connect as, with its type.
    type: str
    default: client.bootstrap-osd
  keyring:
    description: The file with the key of O(client).
    type: path
    default: /var/lib/ceph/bootstrap-osd/ceph.keyring
seealso:
  - module: cairn.hci.ceph_osd
"""

EXAMPLES = r"""
- name: Find the disk of each OSD
  cairn.hci.ceph_osd_info:
"""

RETURN = r"""
osds:
  description:
    - Each device with its OSDs; C(up) and C(enabled) are true if they hold for all of them.
    - C(lvm) tells whether they are on logical volumes, C(db) whether their databases are on other devices.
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

from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import BOOTSTRAP
from ansible_collections.cairn.hci.plugins.module_utils.deprecated import run_deprecated
from ansible_collections.cairn.hci.plugins.module_utils.disk import block_device
from ansible_collections.cairn.hci.plugins.module_utils.osd.device import CephOsd, own_fsid
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object


class Osds(CephOsd):
    """The OSDs of this node."""

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the OSDs on the named devices, or on all."""
        self.fsid = own_fsid(self.params["conf"])
        paths = block_device.disks_and_partitions() if wanted is None else [item["device"] for item in wanted]
        self.found = {path: block_device.describe(path) for path in paths}
        return super().read([{"device": path} for path in paths])


def main() -> None:
    """Entry point."""
    run_deprecated("ceph_osd_info", "ceph_osd_map_info and ceph_osd_daemon_info", Osds, BOOTSTRAP)


if __name__ == "__main__":
    main()
