#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin verb."""

from __future__ import annotations

DOCUMENTATION = r"""
module: verb
short_description: Check whether a playbook may act, and choose its hosts
version_added: 1.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - A step of the playbooks. It reads their answers, the nodes' facts and the results of earlier tasks from the
    variables, and fails with all refusals at once.
  - Otherwise, it returns what the checks have decided, such as the node that runs the commands for the cluster. Later
    plays take their hosts from that with P(cairn.hci.decided#lookup).
extends_documentation_fragment: cairn.hci._attributes.info
options:
  checks:
    description: The names of the checks in C(plugins/plugin_utils/verbs/checks.py).
    type: list
    elements: str
    required: true
  answers:
    description: Answers of the operator, by name. The checks read those that are not here from the variables.
    type: dict
"""

EXAMPLES = r"""
- name: Check that the node can be removed
  cairn.hci.verb:
    checks: [remove_node]
  run_once: true
  register: _removal
"""

RETURN = r"""
problems:
  description:
    - The refusals. Each has a C(code), the hosts or OSDs that it is C(about), the C(field) to correct, and its C(text).
  returned: failure
  type: list
  elements: dict
"""

# Implemented by the action plugin of the same name.
