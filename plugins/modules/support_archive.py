#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin support_archive."""

from __future__ import annotations

DOCUMENTATION = r"""
module: support_archive
short_description: Write the archive for a bug report
version_added: 1.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - The last step of C(playbooks/support.yml). Takes the result of M(cairn.hci.support_info) from the variable
    C(support_found) of each machine, and adds the controller's versions and the inventory's variables.
  - Hides the inventory's secrets and whatever looks like a secret. The file is on the controller, with mode 0600.
attributes:
  check_mode:
    description: Says what would be missing, and writes nothing.
    support: full
  diff_mode:
    description: The archive is always a file of its own.
    support: none
options:
  folder:
    description: The folder for the archive. It is created if it is missing.
    type: path
    required: true
  machines:
    description: The hosts that should be in the archive.
    type: list
    elements: str
    required: true
  status:
    description: The lines that C(playbooks/status.yml) would show.
    type: list
    elements: str
"""

EXAMPLES = r"""
- name: Write the archive
  cairn.hci.support_archive:
    folder: ~/cairn-support
    machines: "{{ groups['nodes'] }}"
"""

RETURN = r"""
path:
  description: The archive.
  type: str
  returned: success
lines:
  description: What is missing, and where the archive is, for people.
  type: list
  elements: str
  returned: success
"""

# Implemented by the action plugin of the same name.
