# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Note the tags, groups and protection of VMs in their records.

A node then selects VMs by them, and refuses to overwrite a protected one.
"""

from __future__ import annotations

from ...base.module import managing
from ...cluster.operations.labels import OPTIONS, Labels

ENTRY = managing(Labels, OPTIONS)
