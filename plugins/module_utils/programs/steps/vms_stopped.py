# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keep all highly available VMs off, or let them start again. Each keeps its own wish."""

from __future__ import annotations

from ...base.module import acting
from ...cluster.ha.orders import stop_all

ENTRY = acting(stop_all, {"stopped": {"type": "bool", "required": True}})
