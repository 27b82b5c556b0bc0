#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect a machine's share of a bug report."""

from __future__ import annotations

DOCUMENTATION = r"""
module: support_info
short_description: Collect versions, status, journals and configuration of a machine
version_added: 1.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - A step of C(playbooks/support.yml). Changes nothing, and does not fail if a command fails or hangs.
  - Hides the secrets that the machine stores. M(cairn.hci.support_archive) hides the others, so use C(no_log).
attributes:
  check_mode:
    description: Only reads.
    support: full
  diff_mode:
    description: Changes nothing.
    support: none
options:
  hours:
    description: How far back the journals go. Logs that were not written in this time are left out.
    type: int
    default: 24
  mib:
    description: The limit of each journal and log, in MiB. The newest lines are kept.
    type: int
    default: 1
  timeout:
    description: Seconds to wait for each command.
    type: int
    default: 30
"""

EXAMPLES = r"""
- name: Collect the last two hours
  cairn.hci.support_info:
    hours: 2
  register: support_found
  no_log: true
"""

RETURN = r"""
share:
  description: What was collected and what was not, packed for M(cairn.hci.support_archive).
  type: str
  returned: success
"""

from ansible_collections.cairn.hci.plugins.module_utils.module import run_query
from ansible_collections.cairn.hci.plugins.module_utils.support.collect import collect

OPTIONS = {
    "hours": {"type": "int", "default": 24},
    "mib": {"type": "int", "default": 1},
    "timeout": {"type": "int", "default": 30},
}


def main() -> None:
    """Entry point."""
    run_query("share", collect, OPTIONS)


if __name__ == "__main__":
    main()
