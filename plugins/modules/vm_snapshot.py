#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module vm_snapshot."""

from __future__ import annotations

DOCUMENTATION = r"""
module: vm_snapshot
short_description: Take and remove snapshots of virtual machines, and roll back to them
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - A snapshot has all disks of a VM as they were at one moment. The guest agent freezes the file systems meanwhile.
  - If the VM has no guest agent, or it doesn't answer, the module warns, and the snapshot is as after a power cut.
  - VMs may run on any node, or be off.
extends_documentation_fragment: [cairn.hci._attributes, cairn.hci._ceph, cairn.hci._ceph.vms, cairn.hci._libvirt]
options:
  name: &name
    description: Name of the snapshot.
    type: str
  vm: &vm
    description: Name of the VM. Required.
    type: str
  reason: &reason
    description: Why it is taken, for those who find it later.
    type: str
  memory: &memory
    description:
      - Whether a new snapshot has the memory of a running VM, too. The VM is paused while that is saved.
      - A rollback to such a snapshot starts the VM where it was, even if it is off, unless this is V(false).
    type: bool
    version_added: 2.0.0
  state: &state
    description:
      - V(rolled_back) shuts the VM down, takes a snapshot of its present state, returns all disks to the snapshot, and
        starts the VM again if it ran. If that is interrupted, the VM can't start until the module has run again.
    type: str
    choices: [present, absent, rolled_back]
    default: present
  snapshots:
    description: List of snapshots to manage in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      vm:
        <<: *vm
        required: true
      reason: *reason
      memory: *memory
      state: *state
  storage_vms:
    description: Names of the VMs that run OSDs. They have no snapshots.
    type: list
    elements: str
    default: []
  by:
    description: Who takes the snapshots.
    type: str
  shutdown_timeout:
    description: Seconds that a guest has to shut down before a rollback, if the VM is not highly available.
    type: int
    default: 120
seealso:
  - module: cairn.hci.vm_snapshot_info
  - module: cairn.hci.rbd_image
"""

EXAMPLES = r"""
- name: Take snapshots of two VMs
  cairn.hci.vm_snapshot:
    snapshots:
      - {vm: web1, name: before-upgrade, reason: Debian 14}
      - {vm: db1, name: before-upgrade, reason: Debian 14}

- name: Roll back
  cairn.hci.vm_snapshot:
    vm: web1
    name: before-upgrade
    state: rolled_back
"""

RETURN = r"""
snapshots:
  description: Each snapshot, and whether something was changed.
  returned: success
  type: list
  elements: dict
  contains:
    vm:
      description: Name of the VM.
      type: str
    at:
      description: When it was taken.
      type: str
    clean:
      description: Whether the file systems were frozen, or the VM was off.
      type: bool
    disks:
      description: The RBD images.
      type: list
      elements: str
  sample:
    - {vm: web1, name: before-upgrade, at: "2026-12-22T17:05:00+00:00", clean: true, disks: [vms/web1.disk0]}
"""

from ..module_utils.base.module import managing, run
from ..module_utils.engines.libvirt.connection import CONNECTION as LIBVIRT
from ..module_utils.engines.store.opener import CONNECTION
from ..module_utils.verbs.snapshot.resource import FINDER, VmSnapshots

OPTIONS = {
    "name": {"type": "str", "required": True},
    "vm": {"type": "str", "required": True},
    "reason": {"type": "str"},
    "memory": {"type": "bool"},
    "state": {"type": "str", "choices": ["present", "absent", "rolled_back"], "default": "present"},
}
COMMON = {
    "storage_vms": {"type": "list", "elements": "str", "default": []},
    "by": {"type": "str"},
    "shutdown_timeout": {"type": "int", "default": 120},
}
ENTRY = managing(VmSnapshots, OPTIONS, CONNECTION | LIBVIRT | FINDER | COMMON)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
