#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module vm_snapshot_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: vm_snapshot_info
short_description: Return the snapshots of virtual machines, and the space that they hold
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Returns the snapshots of VMs, wherever they run, including those that backups and a second cluster keep.
extends_documentation_fragment: [cairn.hci._attributes.info, cairn.hci._ceph]
options:
  name:
    description: Names of the VMs. By default, all that have snapshots are returned.
    type: list
    elements: str
seealso:
  - module: cairn.hci.vm_snapshot
"""

EXAMPLES = r"""
- name: Get the snapshots of a VM
  cairn.hci.vm_snapshot_info:
    name: web1
  register: saved
"""

RETURN = r"""
vms:
  description:
    - The VMs that have snapshots, each with C(name) and C(snapshots), the oldest first.
    - These have the fields that M(cairn.hci.vm_snapshot) returns, and C(held), the bytes that the VM has overwritten or
      deleted between this snapshot and the next one. Ceph's copies are not counted.
  returned: success
  type: list
  elements: dict
  sample:
    - name: web1
      snapshots:
        - {name: before-upgrade, at: "2026-12-22T17:05:00+00:00", kind: manual, clean: true, held: 419430400}
"""

from ..module_utils.base.module import run_info
from ..module_utils.engines.store.opener import CONNECTION
from ..module_utils.verbs.snapshot.resource import SnapshotsByVm


def main() -> None:
    """Entry point."""
    run_info(SnapshotsByVm, CONNECTION)


if __name__ == "__main__":
    main()
