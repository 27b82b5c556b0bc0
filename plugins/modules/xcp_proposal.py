#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin xcp_proposal."""

from __future__ import annotations

DOCUMENTATION = r"""
module: xcp_proposal
short_description: Propose storage VMs for a pool of XCP-ng, and write their inventory
version_added: 1.2.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - A step of C(playbooks/xcp.yml). Runs on the controller, reads the pool by XAPI and SSH, and changes no host.
  - An inventory that exists only gets the hosts that are new.
attributes:
  check_mode:
    description: Shows and returns the plan, and writes nothing.
    support: full
  diff_mode:
    description: The plan is always shown.
    support: none
options:
  servers:
    description: The management addresses of the hosts that are to have a storage VM.
    type: list
    elements: str
    default: []
  password:
    description: The password of root on them.
    type: str
  port:
    description: Their port for HTTPS.
    type: int
    default: 443
  fingerprint:
    description: SHA-256 fingerprints of certificates that may get the password, besides those in the inventory.
    type: list
    elements: str
    default: []
  addresses:
    description: Free addresses for the new storage VMs, and in a new cluster then for the manager and NFS.
    type: list
    elements: str
    default: []
  controllers:
    description: The only controllers to take from a new host, each as C(HOST/PCI_ADDRESS).
    type: list
    elements: str
    default: []
  inventory:
    description: The folder of the inventory.
    type: path
    required: true
  image:
    description: The file for the VMs' disks, which is checked.
    type: path
  passphrase:
    description: The passphrase of an inventory that exists.
    type: str
  confirm:
    description: Whether to go on without a question.
    type: bool
    default: false
  reboot:
    description: With O(confirm), whether hosts may be rebooted.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Propose storage VMs
  cairn.hci.xcp_proposal:
    servers: [192.0.2.11, 192.0.2.12, 192.0.2.13]
    password: "{{ password }}"
    inventory: inventories/mine
  register: agreed
"""

RETURN = r"""
hosts:
  description: For M(cairn.hci.xapi_passthrough).
  returned: success
  type: list
  elements: dict
vms:
  description: For M(cairn.hci.xapi_cloud_vm).
  returned: success
  type: list
  elements: dict
repository:
  description: For M(cairn.hci.xapi_sr).
  returned: success
  type: dict
"""

# Implemented by the action plugin of the same name.
