#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin recovery."""

from __future__ import annotations

DOCUMENTATION = r"""
module: recovery
short_description: Get the inventory of a lost manager back from the nodes
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - A step of C(playbooks/bootstrap.yml). Runs on the controller, and changes no server.
  - Logs in with the key in the recovery file, finds the newest copy of the inventory on any node, asks for consent, and
    writes it to a folder as a git repository.
attributes:
  check_mode:
    description: Shows what would happen, without asking or writing anything.
    support: full
  diff_mode:
    description: It shows the same with and without it.
    support: none
options:
  node:
    description: The address of a node.
    type: str
    required: true
  file:
    description: The recovery file.
    type: path
    required: true
  inventory:
    description: The folder for the inventory. Nothing that is in it is overwritten.
    type: path
    required: true
  passphrase:
    description: The passphrase of the cluster. By default, the one that this machine keeps, or a question.
    type: str
  confirm:
    description: Whether to go on without asking.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Get the inventory from the nodes
  cairn.hci.recovery:
    node: 192.0.2.12
    file: cairn-recovery.vault
    inventory: inventories/restored
"""

RETURN = r"""
logins:
  description:
    - The nodes that answer, as M(cairn.hci.first_login) returns them.
    - The other values are those of M(cairn.hci.proposal), except C(nodes) and C(fenced).
  returned: unless in check mode
  type: list
  elements: dict
"""

# Implemented by the action plugin of the same name.
