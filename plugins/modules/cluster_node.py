#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module cluster_node."""

from __future__ import annotations

DOCUMENTATION = r"""
module: cluster_node
short_description: Drain and remove cluster nodes, and manage their attributes
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Moves all VMs off a node before maintenance, and back afterwards.
  - Before a node is drained, the module reports everything that prevents it. It works out where the VMs would go,
    and asks Ceph whether it can do without the node, and libvirt which other domains run there.
  - A drained node goes into standby when it is empty. The module does not wait until the VMs have moved. Use
    M(cairn.hci.settle) for that.
  - Run the module on a node with Ceph's admin key, such as a monitor node.
extends_documentation_fragment: [cairn.hci._attributes, cairn.hci._ceph]
options:
  name: &name
    description: Name of the node.
    type: str
  availability: &availability
    description:
      - V(drained) moves the VMs to other nodes by live migration, accepts no new ones, and records which VMs the node
        had. If a migration fails, its VM stays, and the node is V(returning).
      - V(returning) accepts VMs again and moves the recorded ones back. It changes nothing on a node that is V(active).
      - V(active) accepts VMs again and deletes the record.
      - By default, the availability is not changed.
    type: str
    choices: [active, returning, drained]
  attributes: &attributes
    description:
      - Permanent attributes of the node in Pacemaker. An empty value removes an attribute. Others are left alone.
    type: dict
  state: &state
    description:
      - Whether the node should be in the cluster.
      - V(absent) makes Pacemaker forget a node that is off. Remove it from the configuration of Corosync first.
      - The task fails if the node is online, or was lost and not fenced.
      - Nodes can't be added with this module, because they join by themselves.
    type: str
    choices: [present, absent]
    default: present
  nodes:
    description:
      - List of nodes to manage in one call, each with the options above. Nodes that are drained in the same task are
        checked together. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      availability: *availability
      attributes: *attributes
      state: *state
  leave_domains:
    description:
      - Whether to drain a node even if it runs domains that are not highly available. They are not moved, and stop
        with the node.
    type: bool
    default: false
  storage_vms:
    description:
      - Domains that run the OSDs of their node. They are stopped with the node, in order, and do not prevent a drain.
    type: list
    elements: str
    default: []
  cancel_on_exit:
    description:
      - Whether to cancel the migrations if the playbook ends before they do, for example by Ctrl-C.
      - This needs the cluster's lock, which the playbooks of this collection take.
    type: bool
    default: false
    version_added: 1.1.0
  timeout:
    description: Seconds to wait for Pacemaker to have a quorum, and for answers from Ceph.
    type: int
    default: 30
seealso:
  - module: cairn.hci.cluster_node_info
  - module: cairn.hci.settle
  - module: cairn.hci.migration
"""

EXAMPLES = r"""
- name: Drain a node
  cairn.hci.cluster_node:
    name: node2
    availability: drained

- name: Return the VMs to the node
  cairn.hci.cluster_node:
    name: node2
    availability: returning

- name: Forget a node that is gone for good
  cairn.hci.cluster_node:
    name: node4
    state: absent
"""

RETURN = r"""
nodes:
  description: Each node with the fields that M(cairn.hci.cluster_node_info) returns, and whether it was changed.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: node2, availability: drained, vms: [web1], returning_vms: [db1, web1], changed: true}
"""

from ..module_utils.base.module import run_module
from ..module_utils.cluster.ha.cluster_nodes import ClusterNodes
from ..module_utils.engines.store.opener import CONNECTION

OPTIONS = {
    "name": {"type": "str", "required": True},
    "availability": {"type": "str", "choices": ["active", "returning", "drained"]},
    "attributes": {"type": "dict"},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
}
COMMON = CONNECTION | {
    "cancel_on_exit": {"type": "bool", "default": False},
    "leave_domains": {"type": "bool", "default": False},
    "storage_vms": {"type": "list", "elements": "str", "default": []},
}


def main() -> None:
    """Entry point."""
    run_module(ClusterNodes, OPTIONS, COMMON)


if __name__ == "__main__":
    main()
