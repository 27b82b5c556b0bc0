#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module vm_identity."""

from __future__ import annotations

DOCUMENTATION = r"""
module: vm_identity
short_description: Give VMs the identities by which their backups and kept disks go
version_added: 2.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Writes the identity into the record of each VM in the store. It never restarts a VM.
  - It runs on a node that reaches the VM's disks.
extends_documentation_fragment: [cairn.hci._attributes, cairn.hci._ceph]
options:
  name: &name
    description: Name of the VM.
    type: str
  state: &state
    description:
      - V(present) keeps the identity. A VM without one gets the one that its disks have, or else a new one.
      - V(new) is for a VM that is about to be created. It gets a new identity each time, until it has a disk.
      - V(absent) is for a VM that has been removed. Its disks keep the identity, and its name is free.
    type: str
    choices: [present, new, absent]
    default: present
  vms:
    description: List of VMs, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      state: *state
  pool:
    description: The pool of the VMs, whose store has the records.
    type: str
    default: vms
"""

EXAMPLES = r"""
- name: Give web1 an identity, unless it has one
  cairn.hci.vm_identity:
    name: web1
"""

RETURN = r"""
vms:
  description: Each VM with its identity.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: web1, identity: 3f6c0a9e51d24b7c8e1a5d0b7f42c619, has_its_backups: true, state: present, changed: true}
"""

from ansible_collections.cairn.hci.plugins.module_utils.module import managing, run
from ansible_collections.cairn.hci.plugins.module_utils.store.opener import CONNECTION
from ansible_collections.cairn.hci.plugins.module_utils.transfer.identities import COMMON, OPTIONS, Identities

ENTRY = managing(Identities, OPTIONS, CONNECTION | COMMON)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
