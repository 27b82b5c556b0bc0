# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wake nodes that `ha_sleep` has switched off, and wait until they can take VMs.

They stay on until their next window begins. Nodes that are off for another reason are left alone. `timeout` is the wait
for Pacemaker's quorum.
"""

from __future__ import annotations

from ...base.module import managing
from ..schedule.switch import AwakeNodes

OPTIONS = {"name": {"type": "str", "required": True}}
ENTRY = managing(AwakeNodes, OPTIONS, {"timeout": {"type": "int", "default": 30}})
