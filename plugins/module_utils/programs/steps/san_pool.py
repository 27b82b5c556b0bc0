# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create and grow pools of shared LVM on LUNs that san_access has connected.

Only one node at a time may `create`. The others check that they see the whole pool.
"""

from __future__ import annotations

from ...base.module import managing
from ...engines.pools.san.setup import COMMON, OPTIONS, SanPools

ENTRY = managing(SanPools, OPTIONS, COMMON)
