# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Hand disks to another installer, under the rule by which we erase them ourselves.

Private to the collection.
"""

from __future__ import annotations

from ...base.resource import Object
from ...engines.disk import block_device
from ...engines.osd import create, db, selection


def make_empty(params: Object, check_mode: bool) -> Object:
    """Erase the disks whose content has consent. Raise ResourceError before that if another one isn't empty."""
    fsid, wipe = params["fsid"], params["wipe"]
    data, fast = ([block_device.describe(path) for path in params[kind]] for kind in ("devices", "db_devices"))
    erased = [device for device in data if selection.verdict(device, fsid, None, wipe) == selection.ERASE]
    erased += [device for device in fast if db.db_verdict(device, fsid, wipe) == selection.ERASE]
    for device in () if check_mode else erased:
        create.empty(device)
    return {"changed": bool(erased), "erased": [device["path"] for device in erased]}
