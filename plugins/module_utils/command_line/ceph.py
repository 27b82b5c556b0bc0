# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the commands ask of Ceph's monitors.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

from ansible_collections.cairn.hci.plugins.module_utils.ceph.health import checks
from ansible_collections.cairn.hci.plugins.module_utils.command_line.common import context
from ansible_collections.cairn.hci.plugins.module_utils.pacemaker.ceph import health
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object


def ceph_health(seconds: int) -> Object:
    """Return Ceph's health, and its checks."""
    found = health(context().options(timeout=seconds))
    return {"health": found["status"], "checks": checks(found)}
