#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module migration."""

from __future__ import annotations

DOCUMENTATION = r"""
module: migration
short_description: Manage live migrations of virtual machines
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Moves any number of VMs to other nodes by live migration. A VM whose migration fails keeps running where it is.
  - Before the first VM moves, the module works out where each one would go, and reports all migrations that are
    not possible.
  - The module does not wait for the migrations to finish. Use M(cairn.hci.settle) for that.
extends_documentation_fragment: cairn.hci._attributes
options:
  name: &name
    description: Name of the VM.
    type: str
  to: &to
    description: Name of the node to move it to. By default, the cluster chooses another node.
    type: str
  state: &state
    description: V(present) starts the migration. V(absent) cancels it, and the VM stays where it is.
    type: str
    choices: [present, absent]
    default: present
  migrations:
    description: List of migrations to manage in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      to: *to
      state: *state
  cancel_on_exit:
    description:
      - Whether to cancel the migrations if the playbook ends before they do, for example by Ctrl-C.
      - With this, the module also waits for a VM that is on its way to another node, instead of cancelling that.
    type: bool
    default: false
    version_added: 1.1.0
  run:
    description: Identifies this run of Ansible, for O(cancel_on_exit). Set by the action plugin.
    type: str
    version_added: 1.2.0
  timeout:
    description: Seconds to wait for Pacemaker to have a quorum.
    type: int
    default: 30
seealso:
  - module: cairn.hci.settle
  - module: cairn.hci.vm_migration
"""

EXAMPLES = r"""
- name: Migrate two VMs to node3
  cairn.hci.migration:
    migrations:
      - {name: web1, to: node3}
      - {name: db1, to: node3}

- name: Wait until the VMs have moved
  cairn.hci.settle:

- name: Cancel a migration
  cairn.hci.migration:
    name: db1
    state: absent
"""

RETURN = r"""
migrations:
  description: Each migration. C(node) runs the VM now, and C(to) is the node it moves to.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: web1, node: node1, to: node3, state: present, changed: true}
"""

from ..module_utils.base.module import run_module
from ..module_utils.cluster.ha.requests import Migrations

OPTIONS = {
    "name": {"type": "str", "required": True},
    "to": {"type": "str"},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}
COMMON = {
    "timeout": {"type": "int", "default": 30},
    "cancel_on_exit": {"type": "bool", "default": False},
    "run": {"type": "str"},
}


def main() -> None:
    """Entry point."""
    run_module(Migrations, OPTIONS, COMMON)


if __name__ == "__main__":
    main()
