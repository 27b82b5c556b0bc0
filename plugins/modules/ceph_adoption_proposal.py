#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin ceph_adoption_proposal."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_adoption_proposal
short_description: Propose an inventory for a Ceph of ceph-ansible
version_added: 1.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - A step of C(playbooks/adopt.yml). Fails for what cairn.hci can't run. An existing inventory is never replaced.
extends_documentation_fragment: cairn.hci._attributes
attributes:
  diff_mode:
    support: none
options:
  answers:
    description: The results of M(cairn.hci.node_info) and M(cairn.hci.ceph_adoption_info), as a pair for each host.
    type: dict
    required: true
  inventory:
    description: The folder for the new inventory.
    type: path
    required: true
  checkout:
    description: A checkout of ceph-ansible whose C(group_vars) and C(host_vars) belong to the old inventory.
    type: path
"""

EXAMPLES = r"""
- name: Propose an inventory
  cairn.hci.ceph_adoption_proposal:
    answers: "{{ answers }}"
    inventory: inventories/mine
"""

RETURN = r"""
fsid:
  description: The ID of the cluster.
  returned: success
  type: str
path:
  description: The file of the inventory.
  returned: success
  type: str
"""

# Implemented by the action plugin of the same name.
