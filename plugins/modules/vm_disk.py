#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module vm_disk."""

from __future__ import annotations

DOCUMENTATION = r"""
module: vm_disk
short_description: Move the disks of VMs to other pools, or from a node into the cluster
version_added: 1.0.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Moves each disk whose data is elsewhere. VMs that run keep running.
  - An old RBD image goes to the trash of its pool, a file or block device of a node is left alone.
  - The nodes undo an interrupted move, or finish it if the guest has switched to the new disk.
  - Disks that a VM doesn't have yet are ignored, and so are VMs that don't exist.
  - Either pool may be one of the role C(pools). Snapshots then stay behind. With a local pool or a SAN, run it on the
    node of the VM.
  - A disk with a cache mode other than V(none) or V(directsync) only leaves Ceph while its VM is off.
extends_documentation_fragment:
  - cairn.hci._attributes
  - cairn.hci._ceph
options:
  name: &name
    description: The name of the VM.
    type: str
  disks: &disks
    description: All disks of the VM, in their order. Required.
    type: list
    elements: dict
    suboptions:
      name:
        description: The name of the disk within the VM.
        type: str
        required: true
      pool:
        description: The pool where it should be.
        type: str
        required: true
      image:
        description: The name of its image there.
        type: str
        required: true
      clone_of:
        description: The snapshot of which M(cairn.hci.rbd_image) expects a clone. It then accepts the moved disk, too.
        type: str
  vms:
    description: List of VMs, each with the options above. Mutually exclusive with O(name).
    type: list
    elements: dict
    suboptions:
      name:
        <<: *name
        required: true
      disks:
        <<: *disks
        required: true
  pool:
    description: The pool with the registry of the cluster's VMs.
    type: str
    default: vms
  nodes:
    description: The names of the nodes, as their libvirt certificates have them.
    type: list
    elements: str
    required: true
  ceph_user:
    description: The Ceph user with which libvirt opens images.
    type: str
    default: libvirt
  ceph_secret_uuid:
    description: The UUID of libvirt's secret with the key of O(ceph_user). By default, the one that the node has.
    type: str
requirements:
  - python3-libvirt (on the node)
  - python3-rbd (on the node)
seealso:
  - module: cairn.hci.rbd_image
  - module: cairn.hci.vm
"""

EXAMPLES = r"""
- name: Move a disk to the pool fast
  cairn.hci.vm_disk:
    name: db1
    disks: [{name: disk0, pool: fast, image: db1.disk0}]
    nodes: "{{ groups['nodes'] }}"
"""

RETURN = r"""
vms:
  description: The VMs with the places of their disks.
  returned: success
  type: list
  elements: dict
  sample:
    - name: db1
      running: true
      disks: [{name: disk0, pool: fast, image: db1.disk0}]
      state: present
      changed: true
"""

from ..module_utils.base.module import managing, run
from ..module_utils.engines.store.opener import CONNECTION
from ..module_utils.verbs.move_disk.move import DiskPlaces

DISK = {
    "name": {"type": "str", "required": True},
    "pool": {"type": "str", "required": True},
    "image": {"type": "str", "required": True},
    "clone_of": {"type": "str"},
}
OPTIONS = {
    "name": {"type": "str", "required": True},
    "disks": {"type": "list", "elements": "dict", "required": True, "options": DISK},
}
COMMON = {
    "pool": {"type": "str", "default": "vms"},
    "nodes": {"type": "list", "elements": "str", "required": True},
    "ceph_user": {"type": "str", "default": "libvirt"},
    "ceph_secret_uuid": {"type": "str", "no_log": False},
}
ENTRY = managing(DiskPlaces, OPTIONS, CONNECTION | COMMON)


def main() -> None:
    """Entry point."""
    run(ENTRY)


if __name__ == "__main__":
    main()
