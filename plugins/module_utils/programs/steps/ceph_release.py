# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finish an upgrade of Ceph: set require-osd-release, which can't be undone."""

from __future__ import annotations

from ...base.module import managing
from ...engines.ceph.connection import CONNECTION
from ...engines.ceph.release import CephRelease

ENTRY = managing(CephRelease, {"name": {"type": "str", "required": True}}, CONNECTION)
