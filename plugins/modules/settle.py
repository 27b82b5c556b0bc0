#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module settle."""

from __future__ import annotations

DOCUMENTATION = r"""
module: settle
short_description: Wait until the cluster has finished all pending actions
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Waits until Pacemaker is idle and no VM starts, stops or migrates, for example after M(cairn.hci.cluster_node),
    M(cairn.hci.migration) or M(cairn.hci.cib).
  - Displays the progress of live migrations, each VM that has moved, and each failure with its reason.
  - Fails if a live migration has failed or was cancelled, if a VM that should be running is not when the cluster is
    idle, or if the cluster takes longer than O(timeout).
  - The action plugin of the same name calls the module every two seconds.
extends_documentation_fragment: cairn.hci._attributes.info
options:
  timeout:
    description:
      - Maximum time to wait, in seconds. It starts again while a VM is being copied, or waits for another operation.
      - With V(0), the module only returns the current state.
    type: int
    default: 3600
  before:
    description:
      - Value of RV(settled) from a call before the change. Everything that has moved or failed since then is displayed,
        even if it happened before this call.
      - VMs that were not running at that time are not expected to run now.
    type: dict
    default: {}
  stopped:
    description: Whether all VMs should be stopped at the end.
    type: bool
    default: false
  empty:
    description: Nodes on which no VM should run at the end.
    type: list
    elements: str
    default: []
    version_added: 1.1.0
  vms:
    description:
      - Only wait for these VMs, and only report them. Other VMs may start, stop and migrate meanwhile.
    type: list
    elements: str
    default: []
    version_added: 1.2.0
  nodes:
    description:
      - Only wait for the drain of these nodes, or for the return of their VMs, and only report these VMs.
      - Other people's migrations are only waited for if they concern a node in O(empty), and may fail.
      - Without O(before), all VMs that should be running are still expected to.
    type: list
    elements: str
    default: []
    version_added: 1.2.0
  live:
    description:
      - Whether to fail, too, if a VM has crashed or failed to start meanwhile.
    type: bool
    default: false
seealso:
  - module: cairn.hci.ha_info
"""

EXAMPLES = r"""
- name: Get the current location of all VMs
  cairn.hci.settle:
    timeout: 0
  register: look

- name: Drain a node
  cairn.hci.cluster_node:
    name: node2
    availability: drained

- name: Wait until the node is drained
  cairn.hci.settle:
    before: "{{ look.settled }}"
    timeout: 1800
"""

RETURN = r"""
settled:
  description:
    - C(vms) contains the state and location of each VM. C(idle) is true if Pacemaker has no pending
      actions, and no VM starts, stops or migrates; with O(vms) or O(nodes), if those are done.
    - C(migrations) contains the VMs that wait for their migration or are being copied. One that waits for another
      operation says so in C(waits). C(offline) lists the nodes that are not online.
    - C(missing) contains a sentence for each VM that should be running and is not. C(failures) contains
      one for each failure since O(before).
  returned: success
  type: dict
  sample:
    idle: true
    time: 1763683200.25
    vms:
      web1: {role: Started, nodes: [node3], target_role: Started, pending: null, blocked: false, agent: "ocf:cairn:vm"}
    migrations: {}
    offline: []
    missing: {}
    failures: {}
moved:
  description: Messages that were displayed.
  returned: always
  type: list
  elements: str
  sample: ["web1: node2 -> node3 (after 4 s)"]
about:
  description: For each of the messages in RV(moved) that says where a VM has gone, the name of that VM.
  returned: after waiting
  version_added: 1.1.0
  type: dict
  sample: {"web1: node2 -> node3 (after 4 s)": web1}
"""

from ..module_utils.base.module import run_query
from ..module_utils.cluster.ha import underway

OPTIONS = {
    "timeout": {"type": "int", "default": 3600},
    "before": {"type": "dict", "default": {}},
    "stopped": {"type": "bool", "default": False},
    "empty": {"type": "list", "elements": "str", "default": []},
    "vms": {"type": "list", "elements": "str", "default": []},
    "nodes": {"type": "list", "elements": "str", "default": []},
    "live": {"type": "bool", "default": False},
}


def main() -> None:
    """Return the state once; the action plugin repeats the call."""
    run_query("settled", lambda params: underway.look(params["before"].get("time")), OPTIONS)


if __name__ == "__main__":
    main()
