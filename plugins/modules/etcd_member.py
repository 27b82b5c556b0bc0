#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module etcd_member."""

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_member
short_description: Make a node a member of etcd, or remove members
version_added: 1.2.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - With O(state=present), this node joins etcd, or restarts its member if the settings or the trusted authorities have
    changed. Run it on one node at a time, after M(cairn.hci.etcd_certificate).
  - A member that has lost its data, or whose address has changed, leaves and joins again.
  - Any node can remove members, unless the others would have no majority. A node that removes itself deletes its data.
extends_documentation_fragment: [cairn.hci._attributes]
options:
  name: &name
    description: The name of the member's node.
    type: str
  address: &address
    description: Its address on the storage network. Required with O(state=present).
    type: str
  state: &state
    description: Whether the node is a member.
    type: str
    choices: [present, absent]
    default: present
  peers:
    description: Addresses at which members may answer. By default, those in C(/etc/cairn/etcd.json).
    type: list
    elements: str
    default: []
  found:
    description: Whether this node begins an empty store if it has no data. Only set this if no other node has any.
    type: bool
    default: false
  election_ms:
    description: Milliseconds without a sign of the leader after which the members elect another.
    type: int
    default: 1000
  timeout:
    description: Seconds that a majority has to answer. A change of the members may take twelve times as long.
    type: int
    default: 15
  members:
    description: List of members to remove in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      address: *address
      state: *state
"""

EXAMPLES = r"""
- name: Remove the member of a lost node
  cairn.hci.etcd_member:
    name: node3
    state: absent
"""

RETURN = r"""
members:
  description: Whether each member C(votes), and at which C(address). For this node, also whether it C(has_data).
  returned: success
  type: list
  elements: dict
  sample:
    - {name: node1, address: 198.51.100.11, votes: true, has_data: true, changed: false}
"""

from ansible_collections.cairn.hci.plugins.module_utils.module import managing, run
from ansible_collections.cairn.hci.plugins.module_utils.store.etcd_member import COMMON, OPTIONS, EtcdMember

ENTRY = managing(EtcdMember, OPTIONS, COMMON)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
