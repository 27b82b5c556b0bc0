#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin ceph_ansible_run."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_ansible_run
short_description: Run ceph-ansible for a new cluster
version_added: 1.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - A step of C(playbooks/site.yml). Starts another C(ansible-playbook), with an inventory made from C(cairn_plan).
extends_documentation_fragment: cairn.hci._attributes
attributes:
  diff_mode:
    support: none
options:
  trial:
    description: Whether to check only that it finds its playbook, roles and collections.
    type: bool
    default: false
"""

EXAMPLES = r"""
- name: Install Ceph
  cairn.hci.ceph_ansible_run:
"""

RETURN = ""

# Implemented by the action plugin of the same name.
