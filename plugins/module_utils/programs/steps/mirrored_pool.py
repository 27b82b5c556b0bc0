# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create and grow a node's part of mirrored pools. cairn-mirrored.service makes the copies."""

from __future__ import annotations

from ...base.module import managing
from ...engines.pools.drbd.setup import MirroredPools
from ...engines.pools.local.setup import OPTIONS

ENTRY = managing(MirroredPools, OPTIONS)
