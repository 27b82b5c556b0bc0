#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin step."""

from __future__ import annotations

DOCUMENTATION = r"""
module: step
short_description: Run an internal step of the playbooks on a host
version_added: 2.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Internal. The steps are the files in C(plugins/module_utils/programs/steps), and may change in any release.
  - The task has one option, which is named after the step, and holds the options of that.
"""

EXAMPLES = r"""
- name: Wait for the second copies
  cairn.hci.step:
    storage_info:
      wait: 600
"""

RETURN = r"""
step:
  description: The name of the step. The other values are its own.
  returned: always
  type: str
"""
