# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Note the disks and addresses of VMs in their records.

Later runs then tell a lost disk from a new one, and keep the addresses of a VM that has left the inventory.
"""

from __future__ import annotations

from ...base.module import managing
from ...cluster.operations.declared import OPTIONS, Declared

ENTRY = managing(Declared, OPTIONS)
