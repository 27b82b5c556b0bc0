# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Let the table in the store say which node has each VM. A cluster of a release 1.x is taken over without a restart.

`timeout` is the wait for Pacemaker's quorum.
"""

from __future__ import annotations

from ...base.module import acting
from ...cluster.ha.changeover import change_over

ENTRY = acting(change_over, {"timeout": {"type": "int", "default": 120}})
