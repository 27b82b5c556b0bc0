#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module vm_pair."""

from __future__ import annotations

DOCUMENTATION = r"""
module: vm_pair
short_description: Choose the two nodes for the disks of new VMs in a mirrored pool
version_added: 1.2.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Notes on which nodes the pool will make the volumes of a VM. It runs on a node that has the pool.
  - It moves no data, so another pair is refused once the VM has a volume there.
extends_documentation_fragment: [cairn.hci._attributes]
options:
  name: &name
    description: Name of the VM.
    type: str
  pool: &pool
    description: Name of the pool.
    type: str
  nodes: &nodes
    description: The two nodes, first the one on which the VM starts.
    type: list
    elements: str
  pairs:
    description: List of pairs to choose in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      pool:
        <<: *pool
        required: true
      nodes:
        <<: *nodes
        required: true
"""

EXAMPLES = r"""
- name: Put the disks of web1 on node1 and node2
  cairn.hci.vm_pair:
    name: web1
    pool: mirrored
    nodes: [node1, node2]
"""

RETURN = r"""
pairs:
  description: Each VM with its pool and its nodes.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: web1, pool: mirrored, nodes: [node1, node2], state: present, changed: true}
"""

from ansible_collections.cairn.hci.plugins.module_utils.module import managing, run
from ansible_collections.cairn.hci.plugins.module_utils.pools.assignment import OPTIONS, Assignments

ENTRY = managing(Assignments, OPTIONS)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
