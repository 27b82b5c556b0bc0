# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create the disks of VMs from backups, on a node with the role backup. A VM can start while they are copied."""

from __future__ import annotations

from ...base.module import managing
from ...engines.store.opener import CONNECTION
from ...verbs.restore.vms import RestoredVms

DISK = {
    "name": {"type": "str", "required": True},
    "pool": {"type": "str", "default": "vms"},
    # What the disk will have later. It must not be smaller than in the backup.
    "size": {"type": "str"},
}
OPTIONS = {
    "name": {"type": "str", "required": True},
    # Its name in the backup, if that is another.
    "vm": {"type": "str"},
    # An ID, or a time for the newest backup up to then.
    "point": {"type": "str"},
    # Replace the disks of a VM that is off; the old ones go to the trash. Otherwise, a VM with a disk is left alone.
    "over": {"type": "bool", "default": False},
    "disks": {"type": "list", "elements": "dict", "options": DISK},
}
ENTRY = managing(RestoredVms, OPTIONS, CONNECTION)
