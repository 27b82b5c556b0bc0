#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin awx_job."""

from __future__ import annotations

DOCUMENTATION = r"""
module: awx_job
short_description: Give a job of AWX the cluster's inventory and host keys
version_added: 2.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - A step of the playbooks. It changes only the job's own copy of the project.
  - The next play reads the chosen files, with P(cairn.hci.decided#lookup).
extends_documentation_fragment: cairn.hci._attributes.info
options:
  step:
    description:
      - V(ask) gets the manager's inventory from a server whose host key is in the variable C(awx_host_keys).
      - V(choose) then takes that instead of the project's, if people have changed it.
    type: str
    choices: [ask, choose]
    required: true
"""

EXAMPLES = r"""
- name: Ask for the manager's inventory
  cairn.hci.awx_job:
    step: ask
"""

RETURN = r"""
commit:
  description: The manager's commit that the job uses; empty if it uses the project's files.
  returned: with V(choose)
  type: str
unshared:
  description: The project's files with changes that the manager's inventory has never had.
  returned: with V(choose)
  type: list
  elements: str
"""

# Implemented by the action plugin of the same name.
