# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shut VMs of vCenter or ESXi down, never by force, and import their disks.

It fails before the first shutdown if the disks don't fit. What goes wrong with one VM is returned in `left`.
"""

from __future__ import annotations

from ...base.module import acting
from ...engines.store.opener import CONNECTION
from ...engines.vsphere.datastore import VSPHERE
from ...verbs.imports.vsphere import arrive

IMAGE = {"name": {"type": "str", "required": True}, "pool": {"type": "str", "default": "vms"}}
VM = {
    "name": {"type": "str", "required": True},
    "id": {"type": "str", "required": True},
    "images": {"type": "list", "elements": "dict", "required": True, "options": IMAGE},
    # The cluster has a VM of this name, so no volume is created or replaced.
    "exists": {"type": "bool", "default": False},
    # Give the guest the drivers for virtio.
    "virtio": {"type": "bool", "default": False},
}
OPTIONS = {
    "vsphere": {"type": "dict", "required": True, "options": VSPHERE},
    "vms": {"type": "list", "elements": "dict", "required": True, "options": VM},
    # Copy the rest of the volumes that an earlier call has created.
    "copied": {"type": "bool", "default": False},
    "shutdown_timeout": {"type": "int", "default": 300},
}
ENTRY = acting(arrive, CONNECTION | OPTIONS)
