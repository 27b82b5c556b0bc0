# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Choose the two nodes for the disks of new VMs in a mirrored pool, first the one on which a VM starts."""

from __future__ import annotations

from ...base.module import managing
from ...cluster.volumes.assignment import OPTIONS, Assignments

ENTRY = managing(Assignments, OPTIONS)
