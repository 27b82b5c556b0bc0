#!/usr/bin/python
# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module vsphere_import."""

from __future__ import annotations

DOCUMENTATION = r"""
module: vsphere_import
short_description: Shut virtual machines of vCenter or ESXi down, and import their disks
version_added: 1.1.0
author: The cairn.hci authors (!UNKNOWN)
description:
  - Shuts the VMs down, never by force, and keeps them from starting with their hosts. Nothing else changes there.
  - Then it creates their volumes. Those in Ceph can be used at once, and need this node until they are O(copied).
    Meanwhile, the password is in a file below C(/var/lib/cairn-import) that only root can read.
  - It fails before the first shutdown if the disks don't fit. What goes wrong with one VM is returned in RV(left).
extends_documentation_fragment:
  - cairn.hci._attributes
  - cairn.hci._ceph
  - cairn.hci._vsphere
attributes:
  diff_mode:
    support: none
options:
  vms:
    description: The VMs.
    type: list
    elements: dict
    required: true
    suboptions:
      name:
        description: The name of the new VM.
        type: str
        required: true
      id:
        description: The ID of the old one, as M(cairn.hci.vsphere_info) returns it.
        type: str
        required: true
      images:
        description: The volume for each of its disks.
        type: list
        elements: dict
        required: true
        suboptions:
          name:
            description: The name of the volume.
            type: str
            required: true
          pool:
            description: Its pool.
            type: str
            default: vms
      exists:
        description: Whether the cluster has a VM of this name. Then no volume is created or replaced.
        type: bool
        default: false
      virtio:
        description: Whether C(virt-v2v-in-place) gives the guest the drivers for virtio, in the new volumes.
        type: bool
        default: false
  copied:
    description: Copy the rest of the volumes that an earlier call has created, one after the other.
    type: bool
    default: false
  shutdown_timeout:
    description: Seconds that the VMs may take to shut down.
    type: int
    default: 300
seealso:
  - module: cairn.hci.rbd_import
"""

EXAMPLES = r"""
- name: Shut a VM down, and create its disk
  cairn.hci.vsphere_import:
    vsphere: {host: esxi1.example.com, password: "{{ url_password }}"}
    vms: [{name: web9, id: vm-42, images: [{name: web9.disk0}]}]
"""

RETURN = r"""
ready:
  description: The VMs that can start, or with O(copied) those that no longer need the old ones.
  returned: success
  type: list
  elements: str
left:
  description: The problem of each other VM.
  returned: success
  type: dict
"""

from ansible_collections.cairn.hci.plugins.module_utils.module import run_function
from ansible_collections.cairn.hci.plugins.module_utils.store.opener import CONNECTION
from ansible_collections.cairn.hci.plugins.module_utils.transfer.vsphere import arrive
from ansible_collections.cairn.hci.plugins.module_utils.vsphere.datastore import VSPHERE

IMAGE = {"name": {"type": "str", "required": True}, "pool": {"type": "str", "default": "vms"}}
VM = {
    "name": {"type": "str", "required": True},
    "id": {"type": "str", "required": True},
    "images": {"type": "list", "elements": "dict", "required": True, "options": IMAGE},
    "exists": {"type": "bool", "default": False},
    "virtio": {"type": "bool", "default": False},
}
OPTIONS = {
    "vsphere": {"type": "dict", "required": True, "options": VSPHERE},
    "vms": {"type": "list", "elements": "dict", "required": True, "options": VM},
    "copied": {"type": "bool", "default": False},
    "shutdown_timeout": {"type": "int", "default": 300},
}


def main() -> None:
    """Entry point."""
    run_function(arrive, CONNECTION | OPTIONS)


if __name__ == "__main__":
    main()
