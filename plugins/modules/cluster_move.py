# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin cluster_move."""

from __future__ import annotations

DOCUMENTATION = r"""
module: cluster_move
short_description: Pass the tickets of a move between two inventories
version_added: 1.2.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - The step of C(playbooks/vm/move_to_cluster.yml). Runs C(send.yml) with this run's inventory and C(receive.yml) with
    the other one, in turns, and shows their output. They end when this run does.
  - They get this run's options for the user, the key, privileges and Ansible Vault, but can't ask for a password.
attributes:
  check_mode:
    description: Both clusters check the move, and nothing changes.
    support: full
  diff_mode:
    description: The other runs show no differences.
    support: none
options:
  vm:
    description: Name of the VM.
    type: str
    required: true
  to:
    description: The inventory of the other cluster.
    type: path
    required: true
  answers:
    description: The variables of C(receive.yml) that choose networks, pools and a group.
    type: dict
  cancel:
    description: Whether to end the move instead. One whose VM has been given is finished.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Move a VM
  cairn.hci.cluster_move:
    vm: web1
    to: inventories/west/hosts
    answers: {pool: fast}
"""

RETURN = ""

# Implemented by the action plugin of the same name.
