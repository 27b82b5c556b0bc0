# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Remove a server, which may be dead, from the maps of Ceph. Nothing changes on the server itself."""

from __future__ import annotations

from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import CONNECTION
from ansible_collections.cairn.hci.plugins.module_utils.ceph.host import CephHost
from ansible_collections.cairn.hci.plugins.module_utils.module import managing

OPTIONS = {
    "name": {"type": "str", "required": True},
    "state": {"type": "str", "choices": ["absent"], "default": "absent"},
}
ENTRY = managing(CephHost, OPTIONS, CONNECTION)
