#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin first_login."""

from __future__ import annotations

DOCUMENTATION = r"""
module: first_login
short_description: Find out how to become root on new servers
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - A step of C(playbooks/bootstrap.yml). Runs on the controller, and changes nothing.
  - Tries root with a key, then a user with a key or a password, and C(sudo) or C(su). Asks for what it lacks.
  - Fails if a server is named twice, is a copy of another, or belongs to a cluster.
extends_documentation_fragment: cairn.hci._attributes.info
options:
  servers:
    description: The addresses or names of the servers, as a list or separated by commas.
    type: raw
    required: true
  names:
    description: The names of the nodes, in the same order. The default is their host names.
    type: list
    elements: str
  inventory:
    description: The folder of the inventory. If an earlier run has written it, the servers need not be new.
    type: path
    required: true
  user:
    description: A user who can log in where root can't.
    type: str
  password:
    description: The password of O(user).
    type: str
  root_password:
    description: The password of root, for servers on which O(user) may not use C(sudo).
    type: str
notes:
  - The result contains the passwords, so set C(no_log).
"""

EXAMPLES = r"""
- name: Log in, and become root
  cairn.hci.first_login:
    servers: 192.0.2.11,192.0.2.12,192.0.2.13
    inventory: inventories/mine
  register: entered
  no_log: true
"""

RETURN = r"""
new:
  description: Whether there is no inventory yet.
  returned: success
  type: bool
logins:
  description: For each server, its C(address) and C(name), and how to log in.
  returned: success
  type: list
  elements: dict
"""

# Implemented by the action plugin of the same name.
