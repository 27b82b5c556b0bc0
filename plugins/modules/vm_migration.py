#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module vm_migration."""

from __future__ import annotations

DOCUMENTATION = r"""
module: vm_migration
short_description: Migrate virtual machines, and wait until they have moved
version_added: 1.2.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Moves running VMs to other nodes by live migration. It waits for these VMs alone, and needs no lock of the cluster.
  - All that is not possible is reported before the first VM moves. A VM whose migration fails keeps running where it
    is. Those of the same task that have not begun then stay, too.
  - A VM that is on its way to another node, or that another operation has, is waited for.
  - The module fails for a VM that somebody shuts down meanwhile.
  - To see the progress in a playbook, use M(cairn.hci.migration) and M(cairn.hci.settle) instead.
extends_documentation_fragment: cairn.hci._attributes
options:
  vms:
    description: The VMs to move.
    type: list
    elements: dict
    required: true
    suboptions:
      name:
        description: Name of the VM.
        type: str
        required: true
      to:
        description: Name of the node to move it to. By default, the cluster chooses another node.
        type: str
  timeout:
    description:
      - Maximum time to wait, in seconds. After that, the migrations are cancelled.
      - It starts again while a VM is being copied, or waits for another operation.
    type: int
    default: 3600
  by:
    description: Who asks for it, for the journal of the node.
    type: str
seealso:
  - module: cairn.hci.migration
  - module: cairn.hci.vm_power
"""

EXAMPLES = r"""
- name: Move one VM to node3, and another one anywhere
  cairn.hci.vm_migration:
    vms:
      - {name: web1, to: node3}
      - {name: db1}
"""

RETURN = r"""
moved:
  description: A sentence for each VM that has moved or would move, and for each failure.
  returned: unless the migrations are refused
  type: list
  elements: str
  sample: ["web1: node2 -> node3 (after 4 s)"]
about:
  description: For each of the sentences in RV(moved) that says where a VM has gone, the name of that VM.
  returned: unless the migrations are refused
  type: dict
  sample: {"web1: node2 -> node3 (after 4 s)": web1}
vms:
  description: Each VM with the C(node) that runs it now, and whether it has moved.
  returned: unless the migrations are refused
  type: list
  elements: dict
  sample:
    - {name: web1, node: node3, changed: true}
"""

from ..module_utils.base.module import acting, run
from ..module_utils.cluster.ha.migration import migrate_vms

VM = {"name": {"type": "str", "required": True}, "to": {"type": "str"}}
OPTIONS = {
    "vms": {"type": "list", "elements": "dict", "required": True, "options": VM},
    "timeout": {"type": "int", "default": 3600},
    "by": {"type": "str"},
}
ENTRY = acting(migrate_vms, OPTIONS)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
