# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remove a server, which may be dead, from the maps of Ceph. Nothing changes on the server itself."""

from __future__ import annotations

from ...base.module import managing
from ...engines.ceph.connection import CONNECTION
from ...engines.ceph.host import CephHost

OPTIONS = {
    "name": {"type": "str", "required": True},
    "state": {"type": "str", "choices": ["absent"], "default": "absent"},
}
ENTRY = managing(CephHost, OPTIONS, CONNECTION)
