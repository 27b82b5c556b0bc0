#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_osd_daemon_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_osd_daemon_info
short_description: Return information about the OSD daemons of a node
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Returns the OSD daemons of a node and their disks, including daemons whose disk is gone.
extends_documentation_fragment:
  - cairn.hci._attributes.info
  - cairn.hci._ceph.bootstrap
  - cairn.hci._ceph
options:
  id:
    description: IDs of the OSDs to return. By default, all are returned.
    type: list
    elements: str
seealso:
  - module: cairn.hci.ceph_osd_daemon
"""

EXAMPLES = r"""
- name: Find the disks of osd.0, if this node has it
  cairn.hci.ceph_osd_daemon_info:
    id: 0
"""

RETURN = r"""
daemons:
  description:
    - OSDs found on the node. C(data) and C(db) are the disks with their volumes, and are empty if the disks are gone.
    - C(enabled) is true if the OSD starts at boot.
  returned: success
  type: list
  elements: dict
  sample:
    - id: 3
      uuids: [0d0e8a4b-9e4c-4a37-b3c5-5b1f6d2c7f10]
      running: true
      enabled: true
      directory: true
      data: [/dev/nvme0n1]
      db: [/dev/nvme1n1]
      encrypted: false
"""

from ..module_utils.base.module import run_info
from ..module_utils.engines.ceph.connection import BOOTSTRAP
from ..module_utils.engines.osd.daemon import CephOsdDaemon


def main() -> None:
    """Entry point."""
    run_info(CephOsdDaemon, BOOTSTRAP)


if __name__ == "__main__":
    main()
