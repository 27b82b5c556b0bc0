# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep the SSH keys of the manager or a storage VM as the inventory says. Keys that were never declared stay."""

from __future__ import annotations

from ...base.module import acting
from ...engines.node.logins import converge

OPTIONS = {
    "user": {"type": "str", "required": True},
    "declared": {"type": "list", "elements": "str", "required": True},
    # Further keys that have left the inventory.
    "former": {"type": "list", "elements": "str", "default": []},
    # The keys that this run may need. They stay.
    "in_use": {"type": "list", "elements": "str", "default": []},
    # Further files from which keys are removed.
    "copies": {"type": "list", "elements": "path", "default": []},
}
ENTRY = acting(converge, OPTIONS)
