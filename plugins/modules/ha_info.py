#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module ha_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: ha_info
short_description: Return information about the high-availability cluster
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Returns the nodes, resources and failures that Pacemaker reports, and stale locks on the disks of VMs.
  - Each highly available VM is listed among the resources as C(vm-NAME), although Pacemaker does not know it.
extends_documentation_fragment: [cairn.hci._attributes.info, cairn.hci._ceph]
options:
  wait:
    description: Seconds to wait until the cluster has a quorum and is idle, and the BMCs of online nodes answer.
    type: int
    default: 0
  pool:
    description: Ceph pool of the images in O(disks).
    type: str
    default: vms
  disks:
    description: RBD images whose locks to check, each with the name of its VM.
    type: dict
    default: {}
  addresses:
    description: Address of each node in the storage network, which identifies the owner of a lock.
    type: dict
    default: {}
seealso:
  - module: cairn.hci.vm
  - module: cairn.hci.cib
"""

EXAMPLES = r"""
- name: Wait until the cluster is idle
  cairn.hci.ha_info:
    wait: 60
  register: cluster
"""

RETURN = r"""
ha:
  description:
    - State of the cluster, with its nodes, its resources and the latest failure of each resource.
    - C(sleepers) are the nodes with C(ha_sleep), each with its C(hours), its C(stage), C(since) when, and C(why).
    - C(halted) says why C(ha_sleep) and C(ha_balance) migrate no more VMs, if that is so.
    - C(maintenance) is true if the whole cluster is in maintenance mode.
    - C(migrations) are the live migrations that wait or copy, with their progress. C(stuck) has a sentence for each VM
      that the cluster wants to move, but whose migration has failed.
    - C(off) has the reason for each VM that should run and does not. C(stopped) is true after
      C(playbooks/cluster_stop.yml).
    - C(vms_known) is false if the store does not answer. The VMs are then missing.
    - C(last_fenced) has the time at which each node was last fenced, if it ever was since the cluster started.
    - C(fence_levels) has the fence devices of each node, level by level.
    - C(stale_locks) are locks on O(disks) that belong to a node other than the one that runs the VM.
  returned: success
  type: dict
  sample:
    quorum: true
    busy: false
    nodes:
      node1: {online: true, standby: false, unclean: false}
    resources:
      vm-web1: {role: Started, nodes: [node1], blocked: false, pending: null}
    failures: {}
    stale_locks: []
"""

from ..module_utils.base.module import asking, run
from ..module_utils.cluster.state.pacemaker import describe_cluster
from ..module_utils.engines.store.opener import CONNECTION

OPTIONS = {
    "wait": {"type": "int", "default": 0},
    "pool": {"type": "str", "default": "vms"},
    "disks": {"type": "dict", "default": {}},
    "addresses": {"type": "dict", "default": {}},
}
ENTRY = asking("ha", describe_cluster, CONNECTION | OPTIONS)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
