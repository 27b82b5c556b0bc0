#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module mirrored_vm."""

from __future__ import annotations

DOCUMENTATION = r"""
module: mirrored_vm
short_description: Move virtual machines between two clusters that mirror their disks
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Makes this cluster, or the second one, the owner of VMs whose disks are mirrored. Only the owner can write to the
    disks and start the VM. Run it on a node with a monitor, after the role C(cairn.hci.mirror).
  - For a planned move, first make the VM V(secondary) in the cluster that has it, and then V(primary) in the other one.
  - All disks of a VM are taken over as of the same moment.
  - It does not start or stop VMs.
extends_documentation_fragment: [cairn.hci._attributes, cairn.hci._ceph]
options:
  name: &name
    description: Name of the VM.
    type: str
  role: &role
    description:
      - V(primary) makes this cluster the owner. This fails if the second cluster has the VM and has not given it away.
      - V(secondary) gives the VM away. The module waits until the second cluster has all its data. The VM must be off.
    type: str
    choices: [primary, secondary]
    default: primary
  vms:
    description: List of VMs to manage in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      role: *role
  lost:
    description:
      - Name of the second cluster if it is off and can't give its VMs away. Then they start from their newest copy.
      - It is ignored if the second cluster answers.
    type: str
  discard:
    description:
      - Whether a VM may become V(secondary) although the second cluster took it over without this one. What the VM
        wrote here since its last copy is lost. Its disks are then copied from the second cluster.
    type: bool
    default: false
  wait:
    description: Seconds to wait until all data has arrived.
    type: int
    default: 600
"""

EXAMPLES = r"""
- name: Take over two VMs after the loss of the cluster east
  cairn.hci.mirrored_vm:
    vms: [{name: web1}, {name: web2}]
    lost: east
"""

RETURN = r"""
vms:
  description:
    - State of each VM, and whether it was changed. The C(role) is V(stale) if the second cluster has taken the VM over
      without this one, and V(half) after an interruption. C(there) is the role in the second cluster, or V(silent).
    - C(at) is the time of the newest copy that is complete here, C(inventory) the variables with which the VM was
      declared.
  returned: success
  type: list
  elements: dict
  sample:
    - name: web1
      role: primary
      there: silent
      at: "2026-12-22T18:00:00+00:00"
      inventory: {ansible_host: 192.0.2.101, vm_memory: 2GiB}
      state: present
      changed: true
"""

from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import CONNECTION
from ansible_collections.cairn.hci.plugins.module_utils.mirror.vm import COMMON, OPTIONS, MirroredVms
from ansible_collections.cairn.hci.plugins.module_utils.module import run_module


def main() -> None:
    """Entry point."""
    run_module(MirroredVms, OPTIONS, CONNECTION | COMMON)


if __name__ == "__main__":
    main()
