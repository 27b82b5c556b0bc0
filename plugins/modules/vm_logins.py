#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module vm_logins."""

from __future__ import annotations

DOCUMENTATION = r"""
module: vm_logins
short_description: Keep the SSH keys of the manager or a storage VM as the inventory says
version_added: 2.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Adds the declared keys for one user, and removes those that an earlier run had declared from all users.
  - Other keys stay. A run that changes something names them.
extends_documentation_fragment: [cairn.hci._attributes]
options:
  user: {description: The user who gets the keys., type: str, required: true}
  declared: {description: The keys as lines of C(authorized_keys)., type: list, elements: str, required: true}
  former: {description: Further keys that have left the inventory., type: list, elements: str, default: []}
  in_use: {description: The keys that this run may need. They stay., type: list, elements: str, default: []}
  copies: {description: Further files from which keys are removed., type: list, elements: path, default: []}
"""

EXAMPLES = r"""
- name: Remove all keys that an earlier run had declared
  cairn.hci.vm_logins:
    user: debian
    declared: []
"""

RETURN = r"""#"""

from ansible_collections.cairn.hci.plugins.module_utils.module import acting, run
from ansible_collections.cairn.hci.plugins.module_utils.node.logins import converge

OPTIONS = {
    "user": {"type": "str", "required": True},
    "declared": {"type": "list", "elements": "str", "required": True},
    "former": {"type": "list", "elements": "str", "default": []},
    "in_use": {"type": "list", "elements": "str", "default": []},
    "copies": {"type": "list", "elements": "path", "default": []},
}


def main() -> None:
    """Entry point."""
    run(acting(converge, OPTIONS))


if __name__ == "__main__":
    main()
