#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_ansible_disks."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_ansible_disks
short_description: Make sure that the disks for ceph-ansible are empty
version_added: 1.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Erases the disks whose content O(wipe) names, keeps those of the cluster, and fails for any other content.
extends_documentation_fragment: cairn.hci._attributes
attributes:
  diff_mode:
    support: none
options:
  fsid:
    description: The ID of the cluster.
    type: str
    required: true
  devices:
    description: The disks for OSDs.
    type: list
    elements: str
    default: []
  db_devices:
    description: The disks for their databases.
    type: list
    elements: str
    default: []
  wipe:
    description: The contents that may be erased, as in C(ceph_osd_wipe).
    type: list
    elements: str
    default: []
"""

EXAMPLES = r"""
- name: Make sure that a disk is empty
  cairn.hci.ceph_ansible_disks:
    fsid: 6f1c1a52-9d0e-4b7a-8c55-0a1b2c3d4e5f
    devices: [/dev/disk/by-id/nvme-EXAMPLE_0001]
"""

RETURN = r"""
erased:
  description: The disks that were erased.
  returned: success
  type: list
  elements: str
"""

from ansible_collections.cairn.hci.plugins.module_utils.adoption.disks import make_empty
from ansible_collections.cairn.hci.plugins.module_utils.module import run_function

OPTIONS = {
    "fsid": {"type": "str", "required": True},
    **{name: {"type": "list", "elements": "str", "default": []} for name in ("devices", "db_devices", "wipe")},
}


def main() -> None:
    """Entry point."""
    run_function(make_empty, OPTIONS)


if __name__ == "__main__":
    main()
