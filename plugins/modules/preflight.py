#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Documentation of the action plugin preflight."""

from __future__ import annotations

DOCUMENTATION = r"""
module: preflight
short_description: Validate the inventory and plan the cluster
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Checks the variables of all hosts in the groups C(nodes) and C(vms) against the argument specs of the collection's
    roles, against each other, and against the results of M(cairn.hci.node_info).
  - Reports all errors at once, one sentence each, and changes nothing.
  - Decides what the inventory leaves open (addresses, monitors, the node of each VM), and returns the plan that the
    roles carry out.
  - Runs once on the controller, and considers all hosts even with C(--limit).
extends_documentation_fragment: cairn.hci._attributes.info
options:
  facts:
    description:
      - Whether to set the fact C(cairn_plan), too. Ansible copies facts for each host and task, which is slow in large
        clusters.
    type: bool
    default: true
    version_added: 1.1.0
  leaving:
    description:
      - Names of nodes that are being removed from the cluster. The inventory is checked, and the cluster is planned, as
        if they did not exist.
    type: list
    elements: str
    default: []
  moving:
    description: Nodes whose storage address changes. They leave the cluster and join it again.
    type: list
    elements: str
    default: []
  upgrading:
    description: Whether this run finishes the upgrade of Debian on nodes. Otherwise, an unfinished one is refused.
    type: bool
    default: false
  repairing:
    description:
      - Whether this run has other work than new and larger disks. If their pool lacks room, it only warns.
      - It also only warns of VMs that would exceed a quota.
    type: bool
    default: false
    version_added: 1.1.0
  restoring:
    description: Whether this run makes a new VM from a backup. Quotas then hold in spite of O(repairing).
    type: bool
    default: false
    version_added: 1.2.0
  receiving:
    description: VMs for which this run finds room, because they are about to move here from another cluster.
    type: list
    elements: str
    default: []
    version_added: 1.2.0
  empty_disks:
    description: Lost volumes to create again, such as V(web1.disk1) or V(web1.tpm). One that is not lost is refused.
    type: list
    elements: str
    default: []
    version_added: 2.0.0
  new_manager:
    description: Whether this run replaces a lost manager, so that its lost disks are created again.
    type: bool
    default: false
    version_added: 2.0.0
  installing:
    description: Whether this run will install the nodes that run from memory. Otherwise, they are refused.
    type: bool
    default: false
  adopting:
    description: Whether a Ceph that somebody else has installed on the nodes is about to be adopted.
    type: bool
    default: false
    version_added: 1.1.0
  others:
    description:
      - Results of M(cairn.hci.node_info) for nodes that are not part of the play, from a loop over their names.
      - The results for nodes of the play are taken from their registered variable C(_preflight_node).
    type: list
    elements: dict
    default: []
notes:
  - Use the role C(cairn.hci.preflight), which calls this module correctly.
"""

EXAMPLES = r"""
- name: Get information about every node
  cairn.hci.node_info:
  register: _preflight_node

- name: Validate the inventory and plan the cluster
  cairn.hci.preflight:
  register: planned
"""

RETURN = r"""
plan:
  description: The plan as lines of text.
  returned: success
  type: list
  elements: str
  sample: ["Ceph cluster 6f0c... (new), storage network 10.10.0.0/24"]
problems:
  description: What C(msg) says, as records. C(about) names the hosts, and C(field) the variable.
  returned: if the inventory or a node has a mistake
  type: list
  elements: dict
  version_added: 1.1.0
  sample:
    - {code: invalid, level: error, about: web1, field: vm_node, text: "web1: vm_node: ...", page: ""}
ansible_facts:
  description: The plan as a fact.
  returned: with O(facts)
  type: dict
  contains:
    cairn_plan:
      description: The same as RV(cairn_plan).
      returned: success
      type: dict
cairn_plan:
  description:
    - C(fsid), C(ceph) and C(monitors) describe the Ceph cluster, and C(storage_cidr) its network.
    - C(speaker) is the node that runs the commands for the whole cluster.
    - C(nodes) contains the location, addresses, links, OSD devices and guest type of each node.
    - C(images), C(uploads), C(disks), C(disks_absent), C(seeds) and C(seeds_absent) are lists of options for
      M(cairn.hci.rbd_image) and M(cairn.hci.cloud_init_seed). C(domains) contains options for M(cairn.hci.domain)
      by node.
    - C(vms) contains the node and state of each VM, C(certificates) options for M(cairn.hci.tls_certificate), and
      C(vm_pool) the name of the pool with the disks of the VMs.
  returned: success
  type: dict
"""

# Implemented by the action plugin of the same name.
