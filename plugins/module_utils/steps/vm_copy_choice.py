# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Describe this node's copy of a VM in a mirrored pool. With `keep`, make it the one that counts."""

from __future__ import annotations

from ansible_collections.cairn.hci.plugins.module_utils.migrate.copies import CHOICE, choose
from ansible_collections.cairn.hci.plugins.module_utils.module import acting

ENTRY = acting(choose, CHOICE)
