#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin work_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: work_info
short_description: Find the roles that have work on a host
version_added: 1.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - A step of C(playbooks/site.yml), after the role P(cairn.hci.preflight#role). Compares what the tasks of the roles
    ask for with the report of M(cairn.hci.node_info) and with the cluster, without running them.
  - A role has work if one of its tasks would change or show something, or if only running it can tell.
    With C(-v), that task is named.
  - The result contains the cluster's keys, so the task needs C(no_log).
attributes:
  check_mode:
    description: Changes nothing.
    support: full
  diff_mode:
    description: Shows no differences.
    support: none
options:
  parts:
    description: Roles, or task files of roles such as V(ceph/pools). By default, those of C(playbooks/site.yml).
    type: list
    elements: str
  speaker:
    description: The result of the node that speaks for the cluster, which goes first.
    type: dict
  unsure:
    description: Take all parts for having work.
    type: bool
"""

EXAMPLES = r"""
- name: Find the roles that have work
  cairn.hci.work_info:
  register: found
  no_log: true
"""

RETURN = r"""
work:
  description: The parts that must run.
  returned: always
  type: list
  elements: str
shared:
  description: What the tasks for the whole cluster would register, by name.
  returned: always
  type: dict
"""

# Implemented by the action plugin of the same name.
