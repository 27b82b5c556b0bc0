#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module vm_copies."""

from __future__ import annotations

DOCUMENTATION = r"""
module: vm_copies
short_description: Move the second copy of VMs in a mirrored pool to another node
version_added: 1.2.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Gives VMs another pair of nodes, while they run. It works on any node of the cluster.
  - One node of the pair must stay, have a current copy, and be the one that runs the VM.
  - A VM has only one current copy until the new one is complete, so the VMs take turns.
extends_documentation_fragment: [cairn.hci._attributes]
options:
  name: &name
    description: Name of the VM.
    type: str
  pair: &pair
    description: The two nodes that should have its disks, in any order.
    type: list
    elements: str
  vms:
    description: List of VMs to move in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      pair:
        <<: *pair
        required: true
  wait:
    description:
      - Seconds to wait for the new copy of a VM while nothing is copied.
      - With V(0), all are begun at once, and none is waited for.
    type: int
    default: 86400
  by:
    description: Who asks for this. Others see it while they wait for the VM.
    type: str
    default: ""
"""

EXAMPLES = r"""
- name: Move the copy of web1 from node2 to node3, while it runs on node1
  cairn.hci.vm_copies:
    name: web1
    pair: [node1, node3]
"""

RETURN = r"""
vms:
  description: Each VM with its pair, and the nodes whose copies are current.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: web1, pair: [node1, node3], current: [node1, node3], state: present, changed: true}
"""

from ansible_collections.cairn.hci.plugins.module_utils.migrate.copies import COMMON, OPTIONS, VmCopies
from ansible_collections.cairn.hci.plugins.module_utils.module import managing, run

ENTRY = managing(VmCopies, OPTIONS, COMMON)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
