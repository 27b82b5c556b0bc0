#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module awake_node."""

from __future__ import annotations

DOCUMENTATION = r"""
module: awake_node
short_description: Wake nodes that are switched off to save power
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Has the cluster switch on nodes that sleep because of C(ha_sleep), and waits until they can take VMs, for about 15
    minutes at most. They stay on until their next window begins, and so do those that were about to sleep.
  - Nodes that are off for another reason are left alone.
extends_documentation_fragment: cairn.hci._attributes
options:
  name:
    description: Name of the node. Either this or O(nodes) is required.
    type: str
  nodes:
    description: Several nodes, which wake up together.
    type: list
    elements: dict
    suboptions:
      name:
        description: Name of the node.
        type: str
        required: true
  timeout:
    description: Seconds to wait for Pacemaker to have a quorum.
    type: int
    default: 30
seealso:
  - module: cairn.hci.cluster_node
"""

EXAMPLES = r"""
- name: Wake a node for the night's batch jobs
  cairn.hci.awake_node:
    name: node5
"""

RETURN = r"""
nodes:
  description: The nodes. One that is C(late) was switched on earlier, and has not come back.
  returned: success
  type: list
  elements: dict
  sample: [{name: node5, state: present, asleep: false, due: false, late: false, changed: true}]
"""

from ansible_collections.cairn.hci.plugins.module_utils.module import run_module
from ansible_collections.cairn.hci.plugins.module_utils.schedule.switch import AwakeNodes

OPTIONS = {"name": {"type": "str", "required": True}}


def main() -> None:
    """Entry point."""
    run_module(AwakeNodes, OPTIONS, {"timeout": {"type": "int", "default": 30}})


if __name__ == "__main__":
    main()
