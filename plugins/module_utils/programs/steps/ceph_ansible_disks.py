# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make sure that the disks for ceph-ansible are empty.

Erases those whose content `wipe` names, keeps those of the cluster, and fails for any other content.
"""

from __future__ import annotations

from ...base.module import acting
from ...verbs.adoption.disks import make_empty

OPTIONS = {
    "fsid": {"type": "str", "required": True},
    **{name: {"type": "list", "elements": "str", "default": []} for name in ("devices", "db_devices", "wipe")},
}
ENTRY = acting(make_empty, OPTIONS)
