#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ceph_mon."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ceph_mon
short_description: Manage the Ceph monitor of a node
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Creates the store of a monitor, and enables and starts its daemon.
  - The first monitor of a cluster generates the key that all monitors share. Pass that key to the others with O(key),
    so that they join the cluster. The role C(cairn.hci.ceph) does this.
  - An existing store is never recreated, and the module fails if it belongs to another cluster. An interrupted run
    leaves no incomplete store behind.
  - The module calls C(ceph-mon) and C(monmaptool), because Ceph has no Python binding for these tasks.
extends_documentation_fragment: cairn.hci._attributes
options:
  name: &name
    description: Name of the monitor, which is the name of its node.
    type: str
  fsid: &fsid
    description: ID of the cluster.
    type: str
  members: &members
    description:
      - All initial monitors of the cluster. Used as long as there is no quorum to get the monitor map from.
      - A monitor listens on ports 3300 (protocol 2) and 6789 (protocol 1) of its address.
    type: list
    elements: dict
    suboptions:
      name:
        description: Name of the monitor.
        type: str
        required: true
      address:
        description: IP address of the monitor.
        type: str
        required: true
  key: &key
    description: Secret of the client C(mon.), which a new monitor needs to join the others.
    type: str
  bootstrap: &bootstrap
    description: Whether this is the first monitor of a new cluster. If it has no store yet, a new key is generated.
    type: bool
    default: false
  monmap: &monmap
    description: Monitor map of an existing quorum in base64. Takes precedence over O(members).
    type: str
  state: &state
    description:
      - Whether the monitor should exist.
      - V(absent) removes it from the quorum and deletes its store. This fails for the last monitor of a cluster, and if
        the others would have no quorum because some of them are down.
    type: str
    choices: [present, absent]
    default: present
  mons:
    description: List of monitors to manage in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      fsid: *fsid
      members: *members
      key: *key
      bootstrap: *bootstrap
      monmap: *monmap
      state: *state
  with_key:
    description: Whether to return the key and the monitor map. If enabled, set C(no_log) on the task.
    type: bool
    default: false
  timeout:
    description: Seconds to wait for the monitor to start, and for an earlier run to finish.
    type: int
    default: 60
requirements:
  - ceph-mon (on the node)
"""

EXAMPLES = r"""
- name: Create the first monitor
  cairn.hci.ceph_mon:
    name: node1
    fsid: 5d3b7e8e-0f5c-4f3a-9a52-0f1a1d5ec9f5
    members: [{name: node1, address: 10.10.0.1}, {name: node2, address: 10.10.0.2}, {name: node3, address: 10.10.0.3}]
    bootstrap: true
    with_key: true
  no_log: true
  register: first

- name: Add another monitor
  cairn.hci.ceph_mon:
    name: node2
    fsid: 5d3b7e8e-0f5c-4f3a-9a52-0f1a1d5ec9f5
    members: [{name: node1, address: 10.10.0.1}, {name: node2, address: 10.10.0.2}, {name: node3, address: 10.10.0.3}]
    key: "{{ first.mons[0].key }}"
    monmap: "{{ first.mons[0].monmap }}"
"""

RETURN = r"""
mons:
  description:
    - State of each monitor and the cluster it belongs to. C(members) are the monitors in its map, and C(quorum) those
      that are in quorum.
    - With O(with_key), also C(key) and, if there is a quorum, C(monmap).
  returned: success
  type: list
  elements: dict
  sample:
    - name: node1
      fsid: 5d3b7e8e-0f5c-4f3a-9a52-0f1a1d5ec9f5
      mon_state: leader
      enabled: true
      running: true
      members: [{name: node1, address: 10.10.0.1}, {name: node2, address: 10.10.0.2}, {name: node3, address: 10.10.0.3}]
      quorum: [node1, node2, node3]
"""

from ..module_utils.base.module import run_module
from ..module_utils.engines.ceph.mon import CephMon

MEMBER = {"name": {"type": "str", "required": True}, "address": {"type": "str", "required": True}}
OPTIONS = {
    "name": {"type": "str", "required": True},
    "fsid": {"type": "str"},
    "members": {"type": "list", "elements": "dict", "options": MEMBER},
    "key": {"type": "str", "no_log": True},
    "bootstrap": {"type": "bool", "default": False},
    "monmap": {"type": "str"},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}
COMMON = {
    "with_key": {"type": "bool", "default": False, "no_log": False},
    "timeout": {"type": "int", "default": 60},
}


def main() -> None:
    """Entry point."""
    run_module(CephMon, OPTIONS, COMMON)


if __name__ == "__main__":
    main()
