#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module vm_power."""

from __future__ import annotations

DOCUMENTATION = r"""
module: vm_power
short_description: Start, stop, pause and restart virtual machines
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Changes the power of any number of VMs with one task on one node, and nothing else of them.
  - Highly available VMs are started and stopped by the cluster, so that none runs twice. The others are domains of
    one of O(nodes).
  - All guests are asked to shut down at once. Then the module waits until they are off.
  - It waits while another operation has a VM, such as a snapshot. V(powered_off) never waits, and V(stopped) ends a
    migration. If Ceph is silent, the module goes ahead with a warning.
  - The next run of C(site.yml) restores the power state that the inventory declares.
extends_documentation_fragment: [cairn.hci._attributes, cairn.hci._libvirt]
options:
  name: &name
    description: Name of the VM.
    type: str
  power: &power
    description:
      - V(restarted) shuts the VM down and starts it again. A VM that is off is only started.
      - V(from_cd) does the same, and boots the VM from its first CD. Its next boot is an ordinary one again.
      - V(powered_off) cuts the power, and V(reset) presses the reset button. The guest loses what it has not written
        yet. Both were added in 1.1.0.
    type: str
    choices: [running, stopped, paused, restarted, from_cd, powered_off, reset]
    default: running
  vms:
    description: List of VMs to manage in one call, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      power: *power
  nodes:
    description: Names of the nodes to ask for VMs that are not highly available.
    type: list
    elements: str
    default: []
  storage_vms:
    description: Names of the VMs that run OSDs. Their power is not changed.
    type: list
    elements: str
    default: []
  shutdown_timeout:
    description:
      - Seconds that a guest has to shut down if the VM is not highly available. After that, the module fails, and the
        VM keeps running.
      - For the other VMs, the cluster knows this number. After that, it cuts the power, and the module warns.
    type: int
    default: 120
  step_since:
    description:
      - Makes this a step of an operation that began at this time, in seconds since 1970 by the node's clock.
      - A VM that somebody has switched off since then is not started, and the step does not count as a newer wish than
        that of a running C(site.yml).
    type: float
    version_added: 1.2.0
seealso:
  - module: cairn.hci.vm
  - module: cairn.hci.domain
"""

EXAMPLES = r"""
- name: Shut down two VMs
  cairn.hci.vm_power:
    vms:
      - {name: web1, power: stopped}
      - {name: web2, power: stopped}
"""

RETURN = r"""
vms:
  description: Power state and node of each VM.
  returned: success
  type: list
  elements: dict
  sample:
    - {name: web1, power: stopped, node: null, state: present, changed: true}
"""

from ..module_utils.base.module import managing, run
from ..module_utils.cluster.ha.powered_vms import PoweredVms
from ..module_utils.engines.libvirt.connection import CONNECTION

OPTIONS = {
    "name": {"type": "str", "required": True},
    "power": {
        "type": "str",
        "choices": ["running", "stopped", "paused", "restarted", "from_cd", "powered_off", "reset"],
        "default": "running",
    },
}
COMMON = {
    "nodes": {"type": "list", "elements": "str", "default": []},
    "storage_vms": {"type": "list", "elements": "str", "default": []},
    "shutdown_timeout": {"type": "int", "default": 120},
    "step_since": {"type": "float"},
}
ENTRY = managing(PoweredVms, OPTIONS, CONNECTION | COMMON)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
