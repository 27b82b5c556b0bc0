#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module vm_record."""

from __future__ import annotations

DOCUMENTATION = r"""
module: vm_record
short_description: Note the disks and addresses of VMs in their records
version_added: 2.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - With these notes, later runs tell a lost disk from a new one, even if the VM's definition is lost with its node.
  - They also keep the addresses of a VM taken when it leaves the inventory.
extends_documentation_fragment: [cairn.hci._attributes]
options:
  name: &name
    description: Name of the VM.
    type: str
  disks: &disks
    description: The names of its volumes, such as V(disk0) and V(nvram).
    type: list
    elements: str
    default: []
  detached: &detached
    description: The names of the volumes that it has given up.
    type: list
    elements: str
    default: []
  addresses: &addresses
    description: Its IP addresses.
    type: list
    elements: str
    default: []
  state: &state
    description: V(absent) removes these notes, and keeps the rest of the record.
    type: str
    choices: [present, absent]
    default: present
  vms:
    description: List of VMs for one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      disks: *disks
      detached: *detached
      addresses: *addresses
      state: *state
"""

EXAMPLES = r"""
- name: Note what web1 has
  cairn.hci.vm_record:
    name: web1
    disks: [disk0]
    addresses: [192.0.2.101]
"""

RETURN = r"""
vms:
  description: Each VM with its notes.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: web1, disks: [disk0], detached: [], addresses: [192.0.2.101], state: present, changed: true}
"""

from ansible_collections.cairn.hci.plugins.module_utils.module import managing, run
from ansible_collections.cairn.hci.plugins.module_utils.operations.declared import OPTIONS, Declared

ENTRY = managing(Declared, OPTIONS)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
