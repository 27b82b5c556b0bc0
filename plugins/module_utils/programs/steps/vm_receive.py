# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take the target's next step in moving a VM from another cluster.

With an offer and a `place`, it makes empty volumes and waits for the source in the background. With the ticket of a VM
that has been given, it lets that run. Otherwise, it deletes what an earlier attempt has left.
"""

from __future__ import annotations

from ...base.module import acting
from ...cluster.ha.vm import Vms
from ...verbs.move_to_cluster.receive import receive

# What the step calls. Ansible only sends a node the code that a module imports.
RESOURCES = (Vms,)
PLACE = {
    # At which the source reaches this node.
    "address": {"type": "str", "required": True},
    # For vm_steps: the call that makes the VM highly available.
    "step": {"type": "dict", "required": True},
    # What to return when the VM has arrived.
    "declared": {"type": "dict", "default": {}},
}
OPTIONS = {
    "name": {"type": "str", "required": True},
    "ticket": {"type": "str"},
    "place": {"type": "dict", "options": PLACE},
}
ENTRY = acting(receive, OPTIONS)
