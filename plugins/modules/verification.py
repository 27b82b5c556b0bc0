#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin verification."""

from __future__ import annotations

DOCUMENTATION = r"""
module: verification
short_description: Compare the state of the cluster with its plan
version_added: 1.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - The last step of the role C(cairn.hci.verify). Runs once on the controller, and fails with a sentence for each
    problem.
  - Reads C(cairn_plan), and the results of M(cairn.hci.health_info) from the variable C(_verify_domains) of the nodes.
  - If the cluster matches the plan, it shows what is worth a notice, and saves the status as the statistic
    C(cairn_cluster).
extends_documentation_fragment: cairn.hci._attributes.info
options:
  ignore:
    description: Health checks of Ceph that do not count, besides those that the plan expects.
    type: list
    elements: str
    default: []
  backups:
    description:
      - Count backups that fail or are late, and name the VMs without one or outside the inventory.
      - Also count the nftables rules that the plan has, but that were not installed on a node.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Get the state of the node and of the cluster
  cairn.hci.health_info:
    domains: true
    rules: true
    cluster: {wait: 120}
  register: _verify_domains

- name: Verify that the cluster matches the inventory
  cairn.hci.verification:
"""

RETURN = r"""
problems:
  description: What is wrong, or else what is worth a notice.
  returned: always
  type: list
  elements: dict
  sample:
    - code: monitor
      level: warning
      about: node2
      field: ""
      text: The monitor of node2 is out of quorum.
      page: setup/storage
"""

# Implemented by the action plugin of the same name.
