# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Return what etcd and this node's mirrored volumes lack, after at most `wait` seconds."""

from __future__ import annotations

from ...base.module import asking
from ...cluster.state.redundancy import query_redundancy

ENTRY = asking("storage", query_redundancy, {"wait": {"type": "int", "default": 0}})
