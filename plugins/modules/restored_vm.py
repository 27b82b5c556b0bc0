#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module restored_vm."""

from __future__ import annotations

DOCUMENTATION = r"""
module: restored_vm
short_description: Create the disks of virtual machines from backups
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Creates the disks of VMs from backups that the role C(cairn.hci.backup) has made. That takes seconds, whatever their
    size. A VM can be started at once, because RBD fetches what it reads, while the cluster copies the rest.
  - A VM whose first disk exists is left alone, unless O(over) is set.
  - Fails if the disks would make the cluster nearly full, also after the loss of a node.
  - Run it on a node with the role C(cairn.hci.backup), which has the address and the password of the repository.
extends_documentation_fragment: [cairn.hci._attributes, cairn.hci._ceph]
options:
  name: &name
    description: Name of the new VM. Its disks are called NAME.DISK.
    type: str
  vm: &vm
    description: Name that the VM had when it was backed up. By default, it is O(name).
    type: str
  point: &point
    description:
      - ID of the backup, or a time such as C(2026-12-24T18:00) (UTC unless it says otherwise), which stands for the
        newest backup up to then.
      - By default, it is the newest backup.
    type: str
  over: &over
    description: Whether to replace the disks of a VM that is off. The old ones are moved to the trash.
    type: bool
    default: false
  disks: &disks
    description:
      - The disks of the VM, the first one first. Those that the backup lacks are not created.
      - By default, all disks of the backup are restored, each to the pool that has it now.
      - The variables of UEFI and the state of a TPM are always restored.
    type: list
    elements: dict
    suboptions:
      name:
        description: Name of the disk.
        type: str
        required: true
      pool:
        description: Its pool.
        type: str
        default: vms
      size:
        description: Size that it will have later, with a unit. The module fails if that is smaller than in the backup.
        type: str
  vms:
    description: List of VMs to restore in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      vm: *vm
      point: *point
      over: *over
      disks: *disks
seealso:
  - module: cairn.hci.rbd_image
  - module: cairn.hci.vm
"""

EXAMPLES = r"""
- name: Restore the disks of a VM as they were on Christmas Eve
  cairn.hci.restored_vm:
    name: web1-old
    vm: web1
    point: "2026-12-24"
    disks: [{name: disk0}]
"""

RETURN = r"""
vms:
  description: The VMs and, if their disks were created now, the backup and the version of the hardware that it had.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: web1-old, vm: web1, backup: 621d7c33, at: "2026-12-24T22:10:03Z", hardware: 2,
       state: present, changed: true}
"""

from ansible_collections.cairn.hci.plugins.module_utils.module import managing, run
from ansible_collections.cairn.hci.plugins.module_utils.restore.vms import RestoredVms
from ansible_collections.cairn.hci.plugins.module_utils.store.opener import CONNECTION

DISK = {
    "name": {"type": "str", "required": True},
    "pool": {"type": "str", "default": "vms"},
    "size": {"type": "str"},
}
OPTIONS = {
    "name": {"type": "str", "required": True},
    "vm": {"type": "str"},
    "point": {"type": "str"},
    "over": {"type": "bool", "default": False},
    "disks": {"type": "list", "elements": "dict", "options": DISK},
}
ENTRY = managing(RestoredVms, OPTIONS, CONNECTION)


def main() -> None:
    """Run the module."""
    run(ENTRY)


if __name__ == "__main__":
    main()
