#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin trace."""

from __future__ import annotations

DOCUMENTATION = r"""
module: trace
short_description: Say whether a packet would reach a VM
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Follows a packet through networks, routers and security groups, and says in words what would stop it.
  - Nothing is sent. For isolated networks, OVN is asked, too.
  - Use C(playbooks/trace.yml), which gets the state of the nodes first.
extends_documentation_fragment: cairn.hci._attributes.info
options:
  from:
    description: The VM or IP address that sends the packet.
    type: str
    required: true
  to:
    description: The VM or IP address that should get it.
    type: str
    required: true
  port:
    description: The port, such as V(5432) for TCP or V(udp/53), or V(icmp).
    type: str
    required: true
"""

EXAMPLES = r"""
- name: Get the state of all nodes, and the plan
  ansible.builtin.include_role:
    name: cairn.hci.preflight

- name: Find out whether web1 reaches the database
  cairn.hci.trace:
    from: web1
    to: db1
    port: 5432
  run_once: true
"""

RETURN = r"""
arrives:
  description: Whether the packet would arrive.
  returned: success
  type: bool
lines:
  description: The way of the packet, and why it would arrive or not.
  returned: success
  type: list
  elements: str
  sample:
    - web1 (10.1.0.2) -> blue -> router main -> green -> db1 (10.2.0.2)
    - tcp/5432 arrives. The security group db allows tcp/5432 from web.
"""

# Implemented by the action plugin of the same name.
