#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module cluster_node_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: cluster_node_info
short_description: Return information about cluster nodes
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Returns the nodes of the Pacemaker cluster and the VMs that run on them.
extends_documentation_fragment: cairn.hci._attributes.info
options:
  name:
    description: Names of the nodes to return. Names that do not exist are ignored. By default, all are returned.
    type: list
    elements: str
  timeout:
    description: Seconds to wait for Pacemaker to have a quorum.
    type: int
    default: 30
seealso:
  - module: cairn.hci.cluster_node
"""

EXAMPLES = r"""
- name: Get the availability of all nodes
  cairn.hci.cluster_node_info:
  register: cluster
"""

RETURN = r"""
nodes:
  description:
    - State of each node. C(vms) are running there now. C(returning_vms) are the VMs that the node had when it was
      drained.
  returned: success
  type: list
  elements: dict
  sample:
    - name: node2
      availability: drained
      online: true
      standby: true
      maintenance: false
      unclean: false
      vms: []
      returning_vms: [db1, web1]
      attributes: {cairn-domain: rack1}
"""

from ..module_utils.base.module import run_info
from ..module_utils.cluster.ha.cluster_nodes import ClusterNodes


def main() -> None:
    """Entry point."""
    run_info(ClusterNodes, {"timeout": {"type": "int", "default": 30}})


if __name__ == "__main__":
    main()
