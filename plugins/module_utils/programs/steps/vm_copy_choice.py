# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe this node's copy of a VM in a mirrored pool. With `keep`, make it the one that counts."""

from __future__ import annotations

from ...base.module import acting
from ...verbs.migrate.copies import CHOICE, choose

ENTRY = acting(choose, CHOICE)
