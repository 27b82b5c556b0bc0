#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin ceph_adoption_check."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_adoption_check
short_description: Check that an inventory takes nothing away from the Ceph that it adopts
version_added: 1.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - A step of C(playbooks/adopt.yml). Needs the fact C(cairn_plan).
extends_documentation_fragment: cairn.hci._attributes
attributes:
  diff_mode:
    support: none
options:
  surveys:
    description: What M(cairn.hci.ceph_adoption_info) has returned, by node.
    type: dict
    required: true
  confirm:
    description: The ID of the cluster, as consent. It isn't needed to finish an adoption that has begun.
    type: str
"""

EXAMPLES = r"""
- name: Check the adoption
  cairn.hci.ceph_adoption_check:
    surveys: "{{ surveys }}"
    confirm: 6f1c1a52-9d0e-4b7a-8c55-0a1b2c3d4e5f
"""

RETURN = ""

# Implemented by the action plugin of the same name.
