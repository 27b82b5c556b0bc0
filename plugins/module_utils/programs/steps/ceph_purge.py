# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remove the Ceph cluster `fsid` and all its data from this node. OSDs of other clusters are left alone."""

from __future__ import annotations

from ...base.module import managing
from ...engines.osd.purge import CephPurge

OPTIONS = {
    "fsid": {"type": "str", "required": True},
    "state": {"type": "str", "choices": ["absent"], "default": "absent"},
}
ENTRY = managing(CephPurge, OPTIONS)
