# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variable vm_from: where the disks of a new VM come from. Pure.

Private to the collection.
"""

from __future__ import annotations

import re
from dataclasses import dataclass

from ...module_utils.base.problem import mistake
from ...module_utils.base.resource import ResourceError
from ..cluster.inventory import Machine

VM = "vm"
BACKUP = "backup"
FORMS = "write a VM such as web1 or web1@SNAPSHOT, or a backup: backup, or backup:web1@POINT"


@dataclass(frozen=True)
class Origin:
    """A VM or a backup of one. `point` is the name of a snapshot, or the ID or time of a backup; None: the newest."""

    kind: str
    vm: str
    point: str | None = None


def origin(vm: Machine) -> Origin | None:
    """Return where the disks of a VM come from, if they don't exist yet. Raise ResourceError if that makes no sense."""
    text = str(vm.get("vm_from") or "").strip()
    if not text:
        return None
    match = re.fullmatch(r"(?:(backup)(?::|(?=@)|$))?([^@:/\s]*)(?:@([\w.:+-]+))?", text)
    if not match or not (match[1] or match[2]):
        raise ResourceError(mistake("vm_from", f"vm_from: {text!r} is neither a VM nor a backup; {FORMS}."))
    if match[1]:
        return Origin(BACKUP, match[2] or vm.name, match[3])
    return Origin(VM, match[2], match[3])
