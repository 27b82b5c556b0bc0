# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collect a machine's share of a bug report.

It hides the secrets that the machine stores, and support_archive hides the others; so the task needs no_log.
"""

from __future__ import annotations

from ...base.module import asking
from ...verbs.support.collect import collect

OPTIONS = {
    # How far back the journals go.
    "hours": {"type": "int", "default": 24},
    # The limit of each journal and log.
    "mib": {"type": "int", "default": 1},
    # For each command.
    "timeout": {"type": "int", "default": 30},
}
ENTRY = asking("share", collect, OPTIONS)
