# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make the calls that establish VMs in one process, for the role vm or a task of the manager."""

from __future__ import annotations

from ...base.calls import act
from ...base.module import Entry
from ...base.resource import Object
from ...cluster.ha.vm import Vms
from ...cluster.operations.declared import Declared
from ...cluster.operations.steps import perform
from ...cluster.vms.domain import Domains
from ...cluster.volumes.assignment import Assignments
from ...cluster.volumes.base_images import NodeImages
from ...cluster.volumes.images import Images
from ...cluster.volumes.seeds import Seeds
from ...verbs.identities import Identities
from ...verbs.move_disk.move import DiskPlaces
from ...verbs.restore.vms import RestoredVms
from ...verbs.snapshot.clone import VmClones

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
