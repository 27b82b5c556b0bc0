# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Connect a node to the LUNs of its SAN pools. It writes nothing to a LUN.

List all pools of the node in one call, because they share LVM's filter and the settings of multipath.
"""

from __future__ import annotations

from ...base.module import managing
from ...engines.pools.san.access import COMMON, OPTIONS, SanAccess

ENTRY = managing(SanAccess, OPTIONS, COMMON)
