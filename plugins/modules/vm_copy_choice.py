#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module vm_copy_choice."""

from __future__ import annotations

DOCUMENTATION = r"""
module: vm_copy_choice
short_description: Describe this node's copy of a VM in a mirrored pool, or make it the one that counts
version_added: 1.2.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - A step of C(playbooks/vm/choose_copy.yml), which shows both sides and asks for consent.
extends_documentation_fragment: [cairn.hci._attributes]
options:
  name:
    description: Name of the VM.
    type: str
    required: true
  keep:
    description: Keep this node's copy of each disk that is in dispute. The other node replaces its own.
    type: bool
    default: false
  by:
    description: Who asks for this. Others see it while they wait for the VM.
    type: str
    default: ""
"""

EXAMPLES = r"""
- name: Describe this node's copy of web1
  cairn.hci.vm_copy_choice:
    name: web1
"""

RETURN = r"""
copies:
  description: This node's copy of each disk, before any change. C(changed) bytes may differ from the other one.
  returned: success
  type: list
  elements: dict
  sample:
    - volume: mirrored/web1.disk0
      current: true
      last_used: true
      in_use: false
      disk: UpToDate
      generation: 6F3A0C1D9B2E4A70
      changed: 4194304
      disputed: true
      usable: true
"""

from ansible_collections.cairn.hci.plugins.module_utils.migrate.copies import CHOICE, choose
from ansible_collections.cairn.hci.plugins.module_utils.module import acting, run

ENTRY = acting(choose, CHOICE)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
