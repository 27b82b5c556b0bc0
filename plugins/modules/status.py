#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin status."""

from __future__ import annotations

DOCUMENTATION = r"""
module: status
short_description: Show the state of the cluster as tables
version_added: 1.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - The last step of C(playbooks/status.yml). Runs once on the controller, and fails if no node has answered.
  - Reads the results of M(cairn.hci.health_info) from the variables C(_status_node) and C(cairn_status) of the nodes.
extends_documentation_fragment: cairn.hci._attributes.info
options:
  others:
    description: Results of M(cairn.hci.health_info) for nodes that are not part of the play, by name.
    type: dict
    default: {}
"""

EXAMPLES = r"""
- name: Get the state of the node and of the cluster
  cairn.hci.health_info:
    node: true
    cluster: {tolerant: true}
  register: _status_node

- name: Show the cluster
  cairn.hci.status:
"""

RETURN = r"""
msg:
  description: The tables, in lines.
  returned: success
  type: list
  elements: str
"""

# Implemented by the action plugin of the same name.
