# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give VMs in a mirrored pool another pair of nodes, while they run. The node that runs a VM must stay.

The VMs take turns. With a `wait` of 0, all begin at once, and none is waited for.
"""

from __future__ import annotations

from ...base.module import managing
from ...verbs.migrate.copies import COMMON, OPTIONS, VmCopies

ENTRY = managing(VmCopies, OPTIONS, COMMON)
