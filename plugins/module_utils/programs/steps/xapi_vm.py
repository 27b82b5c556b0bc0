# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe a VM of XCP-ng or XenServer, and fail if it can't be imported."""

from __future__ import annotations

from ...base.module import acting
from ...engines.image.xapi import XAPI
from ...engines.image.xapi_vm import visit

OPTIONS = {
    "xapi": {"type": "dict", "required": True, "options": XAPI},
    # Shut it down, never by force, and keep it from starting with its host.
    "stopped": {"type": "bool", "default": False},
    "shutdown_timeout": {"type": "int", "default": 300},
}
ENTRY = acting(visit, OPTIONS)
