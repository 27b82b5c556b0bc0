#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin site_run."""

from __future__ import annotations

DOCUMENTATION = r"""
module: site_run
short_description: Run site.yml with an inventory that was just written
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - A step of C(playbooks/bootstrap.yml). Starts another C(ansible-playbook) on the controller, and shows its output.
  - That run ends when this one does. It accepts clocks that are up to a minute apart, because it installs chrony.
attributes:
  check_mode:
    description: The task is skipped in check mode.
    support: none
  diff_mode:
    description: The other run shows no differences.
    support: none
options:
  inventory:
    description: The inventory.
    type: path
    required: true
  passphrase_file:
    description: The file with the password for Ansible Vault.
    type: path
    required: true
  new_manager:
    description: Whether the manager is being restored. If its disk is lost, it then gets a new one.
    type: bool
    default: false
    version_added: 2.0.0
"""

EXAMPLES = r"""
- name: Run site.yml
  cairn.hci.site_run:
    inventory: inventories/mine/hosts
    passphrase_file: ~/.config/cairn/mine-3f2a91c0.passphrase
"""

RETURN = ""

# Implemented by the action plugin of the same name.
