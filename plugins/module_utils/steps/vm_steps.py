# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make the calls that establish VMs in one process, for the role vm or a task of the manager."""

from __future__ import annotations

from ansible_collections.cairn.hci.plugins.module_utils.base_images.images import NodeImages
from ansible_collections.cairn.hci.plugins.module_utils.calls import act
from ansible_collections.cairn.hci.plugins.module_utils.libvirt.domain import Domains
from ansible_collections.cairn.hci.plugins.module_utils.module import Entry
from ansible_collections.cairn.hci.plugins.module_utils.operations.declared import Declared
from ansible_collections.cairn.hci.plugins.module_utils.operations.steps import perform
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker.vm import Vms
from ansible_collections.cairn.hci.plugins.module_utils.pools.assignment import Assignments
from ansible_collections.cairn.hci.plugins.module_utils.pools.images import Images
from ansible_collections.cairn.hci.plugins.module_utils.pools.seeds import Seeds
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object
from ansible_collections.cairn.hci.plugins.module_utils.restore.vms import RestoredVms
from ansible_collections.cairn.hci.plugins.module_utils.snapshot.clone import VmClones
from ansible_collections.cairn.hci.plugins.module_utils.transfer.identities import Identities
from ansible_collections.cairn.hci.plugins.module_utils.transfer.move import DiskPlaces

# What the role's steps call. Ansible only sends a node the code that a module imports.
RESOURCES = (
    Assignments,
    Declared,
    DiskPlaces,
    Domains,
    Identities,
    Images,
    NodeImages,
    RestoredVms,
    Seeds,
    VmClones,
    Vms,
)
OPTIONS: Object = {
    # They may have secrets, so the result repeats no option.
    "steps": {"type": "list", "elements": "dict", "required": True},
    # When the inventory was read, by the node's clock; or else its age. VMs that have changed since are left alone.
    "as_of": {"type": "float"},
    "age": {"type": "float", "default": 0},
    "commit": {"type": "str"},
    # The only VMs that may change, each with its operation. They are claimed throughout.
    "only": {"type": "dict"},
    # The task has changed nothing yet. If it fails before a change, older runs no longer leave its VMs alone.
    "untouched": {"type": "bool", "default": False},
}
ENTRY = Entry(act, perform, OPTIONS, repeated=())
