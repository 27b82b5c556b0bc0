# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take the source's next step in moving a VM to another cluster, on the node that runs it.

Without a ticket, it offers the VM. With that of a target that waits, it migrates the VM. With the next one, it notes
that the VM has arrived.
"""

from __future__ import annotations

from ...base.module import acting
from ...verbs.move_to_cluster.send import send

OPTIONS = {
    "name": {"type": "str"},
    "ticket": {"type": "str"},
    "variables": {"type": "dict", "default": {}},
    # End the move, unless the VM has been given.
    "cancel": {"type": "bool", "default": False},
    # The node to which it was given, if its cluster is gone for good. The VM then starts here again.
    "lost": {"type": "str"},
    # VMs that have left, and whose names may be used again.
    "forget": {"type": "list", "elements": "str", "default": []},
}
ENTRY = acting(send, OPTIONS)
