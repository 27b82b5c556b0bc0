# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create and grow pools of thin LVM on a node's disks. It never removes a pool, or a device from one."""

from __future__ import annotations

from ...base.module import managing
from ...engines.pools.local.setup import OPTIONS, LocalPools

ENTRY = managing(LocalPools, OPTIONS)
