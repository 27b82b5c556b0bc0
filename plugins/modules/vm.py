#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module vm."""

from __future__ import annotations

DOCUMENTATION = r"""
module: vm
short_description: Manage highly available virtual machines
version_added: 0.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Creates, changes, starts, stops and removes any number of VMs that the cluster keeps running, with one
    task on one node.
  - The definition of a VM is in the cluster's store, and so is the record that says which node has it. That node runs
    it with the service C(cairn-migrate), which the role C(cairn.hci.ha) installs.
  - Options and live changes work as in M(cairn.hci.domain). Changes that can't be applied to a running VM take effect
    at its next start, and are returned in RV(vms[].restart_fields). Set O(restart) to allow a restart.
  - An existing libvirt domain with the same name is taken over without a restart.
  - If the processors of the nodes differ, VMs without a O(cpu_model) of their own start with the best CPU that all
    nodes of the same vendor can provide, so that they can move between them.
  - List all VMs that share labels in the same task, because a label is a rule between them.
extends_documentation_fragment:
  [cairn.hci._attributes, cairn.hci._ceph, cairn.hci._libvirt, cairn.hci._domain.vm]
options:
  pool:
    description: Ceph pool that stores the definitions and the disks of the VMs.
    type: str
    default: vms
  members:
    description:
      - Names of all cluster nodes. The module connects to the libvirt of each one over TLS, unless Pacemaker reports
        the node as offline.
    type: list
    elements: str
    required: true
seealso:
  - module: cairn.hci.domain
"""

EXAMPLES = r"""
- name: Create two empty disks; with clone_of, they would have a system
  cairn.hci.rbd_image:
    images:
      - {name: demo1.root, size: 1GiB}
      - {name: demo2.root, size: 1GiB}

- name: Create and start two VMs on different nodes
  cairn.hci.vm:
    members: "{{ groups['nodes'] }}"
    vms:
      - name: demo1
        memory: 512MiB
        disks: [{name: root, pool: vms, image: demo1.root}]
        nics: [{name: lan, bridge: lan}]
        apart: [demo]
        power: running
      - name: demo2
        memory: 512MiB
        disks: [{name: root, pool: vms, image: demo2.root}]
        nics: [{name: lan, bridge: lan}]
        apart: [demo]
        power: running
"""

RETURN = r"""
vms:
  description: State of each VM, with the same fields as the options.
  returned: success
  type: list
  elements: dict
  contains:
    name:
      description: Name of the VM. All other options that describe its domain are returned in the same way.
      type: str
      returned: always
      sample: web1
    node:
      description: Node that runs the VM.
      type: str
      returned: when the VM exists
    changed:
      description: Whether the VM was changed.
      type: bool
      returned: always
    power:
      description: Power state, which is V(running), V(stopped) or V(paused).
      type: str
      returned: when the VM exists
    placement:
      description: A sentence that says why the VM runs on its node.
      type: str
      returned: when the VM was created and started
    closed_nodes:
      description:
        - Nodes to which the running VM can't move before its next start, because its CPU has features that they lack.
      type: list
      elements: str
      returned: when there are any
    restart_fields:
      description: Fields in which the running VM differs from its definition.
      type: list
      elements: str
      returned: when they differ
"""

from ..module_utils.base.module import managing, run
from ..module_utils.cluster.ha.vm import COMMON, Vms
from ..module_utils.engines.libvirt.connection import CONNECTION
from ..module_utils.engines.libvirt.spec import DOMAIN, PLACEMENT, STORAGE
from ..module_utils.engines.store.opener import CONNECTION as CEPH

OPTIONS = DOMAIN | PLACEMENT
ENTRY = managing(Vms, OPTIONS, CEPH | CONNECTION | STORAGE | COMMON)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
