#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module vm_steps."""

from __future__ import annotations

DOCUMENTATION = r"""
module: vm_steps
short_description: Make the calls that establish VMs, on behalf of a run or a task
version_added: 1.2.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - A step of the role C(vm), and of the manager's tasks. It calls other modules of the collection in one process.
  - They take the claims of the VMs that they change, and leave those alone that were changed after O(as_of).
extends_documentation_fragment: [cairn.hci._attributes]
options:
  steps:
    description: The calls, from the filter P(cairn.hci.vm_steps#filter). They may have secrets, and are never logged.
    type: list
    elements: dict
    required: true
  as_of:
    description: When the inventory was read, in seconds since 1970 by the node's clock.
    type: float
  age:
    description: The same in seconds before now, if O(as_of) is not set.
    type: float
    default: 0
  commit:
    description: The commit of the inventory, if it is known.
    type: str
  only:
    description: The only VMs that may change, each with its operation. They are claimed throughout.
    type: dict
  untouched:
    description:
      - Whether these are the steps of a task that has changed nothing yet. If they fail before their first change,
        older runs no longer leave the task's VMs alone.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Prepare the disks and seeds
  cairn.hci.vm_steps:
    steps: "{{ cairn_plan | cairn.hci.vm_steps('disks', cairn_plan.speaker, hostvars) }}"
    as_of: "{{ cairn_node.run_began }}"
"""

RETURN = r"""
objects:
  description: What the modules C(vm), C(domain) and C(restored_vm) have returned, by their names.
  returned: always
  type: dict
said:
  description: The sentences that the calls have for people.
  returned: always
  type: list
  elements: str
"""

from ansible_collections.cairn.hci.plugins.module_utils.base_images.images import NodeImages
from ansible_collections.cairn.hci.plugins.module_utils.calls import act
from ansible_collections.cairn.hci.plugins.module_utils.libvirt.domain import Domains
from ansible_collections.cairn.hci.plugins.module_utils.module import Entry, run
from ansible_collections.cairn.hci.plugins.module_utils.operations.steps import perform
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker.vm import Vms
from ansible_collections.cairn.hci.plugins.module_utils.pools.images import Images
from ansible_collections.cairn.hci.plugins.module_utils.pools.parts import Seeds
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object
from ansible_collections.cairn.hci.plugins.module_utils.restore.vms import RestoredVms
from ansible_collections.cairn.hci.plugins.module_utils.snapshot.clone import VmClones
from ansible_collections.cairn.hci.plugins.module_utils.transfer.move import DiskPlaces

# What the role's steps call. Ansible only sends a node the code that a module imports.
RESOURCES = (DiskPlaces, Domains, Images, NodeImages, RestoredVms, Seeds, VmClones, Vms)
OPTIONS: Object = {
    "steps": {"type": "list", "elements": "dict", "required": True},
    "as_of": {"type": "float"},
    "age": {"type": "float", "default": 0},
    "commit": {"type": "str"},
    "only": {"type": "dict"},
    "untouched": {"type": "bool", "default": False},
}
ENTRY = Entry(act, perform, OPTIONS, repeated=())


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
