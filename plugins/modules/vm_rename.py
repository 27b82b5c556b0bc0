#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module vm_rename."""

from __future__ import annotations

DOCUMENTATION = r"""
module: vm_rename
short_description: Rename virtual machines
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Shuts a VM down and renames it, together with its disks, snapshots and definition.
  - The VM stays off. The role C(cairn.hci.vm) starts it under its new name, with the settings of the inventory.
  - The nodes finish an interrupted renaming, or start the VM again if nothing had the new name yet.
extends_documentation_fragment: [cairn.hci._attributes, cairn.hci._ceph, cairn.hci._ceph.vms, cairn.hci._libvirt]
options:
  name: &name
    description: Present name of the VM.
    type: str
  to: &to
    description: New name of the VM. Required.
    type: str
  vms:
    description: List of VMs to rename in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      to:
        <<: *to
        required: true
  storage_vms:
    description: Names of the VMs that run OSDs. They can't be renamed.
    type: list
    elements: str
    default: []
  shutdown_timeout:
    description: Seconds that a guest has to shut down if the VM is not highly available.
    type: int
    default: 120
seealso:
  - module: cairn.hci.vm
"""

EXAMPLES = r"""
- name: Rename web1
  cairn.hci.vm_rename:
    vms:
      - {name: web1, to: www1}
"""

RETURN = r"""
vms:
  description: Each VM by its old name, and whether it was renamed.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: web1, state: absent, changed: true}
"""

from ..module_utils.base.module import managing, run
from ..module_utils.engines.libvirt.connection import CONNECTION as LIBVIRT
from ..module_utils.engines.store.opener import CONNECTION
from ..module_utils.verbs.snapshot.rename import VmRenames
from ..module_utils.verbs.snapshot.resource import FINDER

OPTIONS = {
    "name": {"type": "str", "required": True},
    "to": {"type": "str", "required": True},
}
COMMON = {
    "storage_vms": {"type": "list", "elements": "str", "default": []},
    "shutdown_timeout": {"type": "int", "default": 120},
}
ENTRY = managing(VmRenames, OPTIONS, CONNECTION | LIBVIRT | FINDER | COMMON)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
