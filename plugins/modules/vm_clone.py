#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module vm_clone."""

from __future__ import annotations

DOCUMENTATION = r"""
module: vm_clone
short_description: Create the disks of new virtual machines as clones of other machines
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Clones all disks of a VM, or of one of its snapshots. That takes no time and no space, whatever their size.
  - The other VM may be running. As long as a clone exists, the snapshot that it was made from can't be removed.
  - Does nothing for a VM whose first disk exists.
  - With a disk outside Ceph, all disks are copies. If a pool of the origin has no snapshots, the origin must be off.
extends_documentation_fragment: [cairn.hci._attributes, cairn.hci._ceph, cairn.hci._ceph.vms]
options:
  name: &name
    description: Name of the new VM.
    type: str
  vm: &vm
    description: Name of the VM to clone. Required.
    type: str
  snapshot: &snapshot
    description: Name of the snapshot to clone. By default, the module takes one of the present state.
    type: str
  disks: &disks
    description: The disks of the new VM. Those that the other VM does not have are left out.
    type: list
    elements: dict
    suboptions:
      name:
        description: Name of the disk within both VMs.
        type: str
        required: true
      pool:
        description: Pool of the new disk.
        type: str
        required: true
      size:
        description: Size of the new disk, with a unit. The default is that of the other VM's disk.
        type: str
  clones:
    description: List of VMs to clone in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      vm:
        <<: *vm
        required: true
      snapshot: *snapshot
      disks:
        <<: *disks
        required: true
seealso:
  - module: cairn.hci.vm_snapshot
"""

EXAMPLES = r"""
- name: Clone the disk of web1
  cairn.hci.vm_clone:
    clones:
      - {name: web5, vm: web1, disks: [{name: disk0, pool: vms}]}
"""

RETURN = r"""
clones:
  description: Each new VM, and whether its disks were created.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: web5, vm: web1, state: present, changed: true}
"""

from ..module_utils.base.module import managing, run
from ..module_utils.engines.store.opener import CONNECTION
from ..module_utils.verbs.snapshot.clone import VmClones
from ..module_utils.verbs.snapshot.resource import FINDER

DISK = {
    "name": {"type": "str", "required": True},
    "pool": {"type": "str", "required": True},
    "size": {"type": "str"},
}
OPTIONS = {
    "name": {"type": "str", "required": True},
    "vm": {"type": "str", "required": True},
    "snapshot": {"type": "str"},
    "disks": {"type": "list", "elements": "dict", "required": True, "options": DISK},
}
ENTRY = managing(VmClones, OPTIONS, CONNECTION | FINDER)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
