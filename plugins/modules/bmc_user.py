#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module bmc_user."""

from __future__ import annotations

DOCUMENTATION = r"""
module: bmc_user
short_description: Manage users of a server's own BMC
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Creates, changes and removes users of the BMC through the server's IPMI device, C(/dev/ipmi0). It needs root, but
    neither a password of the BMC nor ipmitool.
  - A user is found by its name. A new one gets the first free slot that isn't locked. The users in slots 1 and 2 are
    never changed.
notes:
  - Old firmware of Supermicro gives the password to the user ADMIN instead. The module can't prevent that, but it
    notices, and fails. So save the password first.
  - Check mode can't tell whether the BMC accepts changes from its server.
  - If a BMC can't test passwords, the password is set in every run.
extends_documentation_fragment: [cairn.hci._attributes]
options:
  name: &name
    description: Name of the user, with at most 16 characters.
    type: str
  password: &password
    description: Password of the user, with at most 20 characters. Required for O(state=present).
    type: str
  privilege: &privilege
    description: What the user may do with IPMI over LAN. V(operator) is enough to power the server off and on.
    type: str
    choices: [operator, administrator]
    default: operator
  state: &state
    description: V(absent) disables the user and frees its slot.
    type: str
    choices: [present, absent]
    default: present
  bmc_users:
    description: List of users to manage in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      password: *password
      privilege: *privilege
      state: *state
  lan:
    description:
      - Whether IPMI over LAN is on. That applies to all users of the BMC, and some BMCs restart when it changes.
      - If unset, it isn't changed.
    type: bool
"""

EXAMPLES = r"""
- name: Create the user for fencing
  cairn.hci.bmc_user:
    name: cairn-fence
    password: "{{ vault_bmc }}"
    lan: true
"""

RETURN = r"""
bmc_users:
  description: State of each user, and whether it was changed. C(address), C(maker) and C(lan) describe the BMC.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: cairn-fence, slot: 3, privilege: operator, enabled: true, address: 192.0.2.21, maker: Dell, lan: true,
       state: present, changed: true}
"""

from ..module_utils.base.module import run_module
from ..module_utils.engines.node.bmc_user import BmcUsers

OPTIONS = {
    "name": {"type": "str", "required": True},
    "password": {"type": "str", "no_log": True},
    "privilege": {"type": "str", "choices": ["operator", "administrator"], "default": "operator"},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}


def main() -> None:
    """Entry point."""
    run_module(BmcUsers, OPTIONS, {"lan": {"type": "bool"}})


if __name__ == "__main__":
    main()
