# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Create and grow a node's part of mirrored pools. cairn-mirrored.service makes the copies."""

from __future__ import annotations

from ansible_collections.cairn.hci.plugins.module_utils.module import managing
from ansible_collections.cairn.hci.plugins.module_utils.pools.local.setup import OPTIONS
from ansible_collections.cairn.hci.plugins.module_utils.pools.mirrored.setup import MirroredPools

ENTRY = managing(MirroredPools, OPTIONS)
