# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Copy the installer from a server's memory to one disk, or to two as a mirror. It doesn't reboot.

A disk must be empty, hold an interrupted installation, or have its content in `wipe`. One for OSDs is refused.
"""

from __future__ import annotations

from ...base.module import managing
from ...verbs.installer.installation import Installations

OPTIONS = {"name": {"type": "str", "required": True}, "disks": {"type": "list", "elements": "str"}}
COMMON = {
    name: {"type": "list", "elements": "str", "default": []} for name in ("wipe", "osd_devices", "osd_db_devices")
}
ENTRY = managing(Installations, OPTIONS, COMMON)
