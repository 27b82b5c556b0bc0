#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module balance_info."""

from __future__ import annotations

DOCUMENTATION = r"""
module: balance_info
short_description: Return the migrations that would even out the nodes
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Measures the load of the running VMs, and plans few live migrations that even out memory, vcpus and load among the
    nodes, and memory among the failure domains. It changes nothing.
  - The plan keeps all rules for where VMs run, and leaves room for each failover that has room now.
  - A VM in a mirrored pool only migrates to its second node. With O(pools), the plan also moves copies, and evens out
    disk space and the memory that each node keeps free for a failover.
  - The plan is checked with the rules that decide real migrations and failovers.
extends_documentation_fragment: cairn.hci._attributes.info
options:
  tolerance:
    description:
      - Imbalance that is left alone, in percentage points.
      - The imbalance is the sum of the standard deviations of what is evened out.
    type: float
    default: 5
  most:
    description: Maximum number of migrations; a copy that moves counts as one. By default, there is no limit.
    type: int
  seconds:
    description: For how long to measure the load, up to an hour. With V(0), only the sizes of the VMs count.
    type: int
    default: 10
  pools:
    description: The C(pools) that M(cairn.hci.node_info) returns, by node. Without them, each VM keeps its pair.
    type: dict
    version_added: 1.2.0
  named_pairs:
    description: The VMs that keep their pair anyway, because the inventory names it.
    type: list
    elements: str
    version_added: 1.2.0
  timeout:
    description: Seconds to wait for Pacemaker to have a quorum.
    type: int
    default: 30
seealso:
  - module: cairn.hci.migration
"""

EXAMPLES = r"""
- name: Plan up to three migrations
  cairn.hci.balance_info:
    most: 3
  register: planned

- name: Start them all at once
  cairn.hci.migration:
    migrations: "{{ planned.balance.batches | flatten }}"
"""

RETURN = r"""
balance:
  description:
    - C(batches) are lists for M(cairn.hci.migration). The first has the smallest migration to each node, to try that
      node out. C(sources) has the present node of each of these VMs.
    - C(before) and C(after) have the imbalance, and the usage of each node in percent. C(stranded) are the VMs for
      which the others have no room if that node fails. With C(ha_survive=domain), C(domains) lists them for each
      failure domain of several nodes.
    - If a running VM has a pair, there is more. After the C(batches), the C(copies) move, each from its node in
      C(former) to the second node of its C(pair). Then come the C(later_batches). The usage also has the C(reserve)
      for a failover, and with O(pools) the C(disk).
  returned: success
  type: dict
  sample:
    batches: [[{name: web1, to: node3}]]
    sources: {web1: node1}
    before: {imbalance: 31.5, nodes: {node1: {vms: 2, memory: 50, vcpus: 25, load: 12, stranded: []}}, domains: {}}
    after: {imbalance: 2.5, nodes: {node1: {vms: 1, memory: 25, vcpus: 12, load: 7, stranded: []}}, domains: {}}
"""

from ansible.module_utils.basic import AnsibleModule

from ..module_utils.base.calls import failure
from ..module_utils.base.resource import ResourceError
from ..module_utils.cluster.ha.balance import plan_balance

NUMBERS = {
    "tolerance": {"type": "float", "default": 5},
    "most": {"type": "int"},
    "seconds": {"type": "int", "default": 10},
    "timeout": {"type": "int", "default": 30},
}
OPTIONS = NUMBERS | {"pools": {"type": "dict"}, "named_pairs": {"type": "list", "elements": "str"}}
# The playbook holds the cluster's lock meanwhile.
LONGEST = 3600


def main() -> None:
    """Entry point."""
    module = AnsibleModule(argument_spec=OPTIONS, supports_check_mode=True)
    for name in NUMBERS:
        if (module.params[name] or 0) < 0:
            module.fail_json(msg=f"{name} is {module.params[name]:g}, but can't be negative.")
    if module.params["seconds"] > LONGEST:
        module.fail_json(msg=f"The load can be measured for {LONGEST} seconds at most.")
    try:
        module.exit_json(changed=False, balance=plan_balance(module.params))
    except ResourceError as error:
        module.fail_json(**failure(error))


if __name__ == "__main__":
    main()
