# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a restore owes to a VM that is mirrored.

Private to the collection.
"""

from __future__ import annotations

from ...cluster.sites.record import RECORD, read_side, record_text
from ...engines.pools.names import split
from ...engines.pools.storage import Storage


def keep_owner(storage: Storage, home: str, vm: str, paths: list[str]) -> None:
    """Note on the new disks of a mirrored VM which cluster it belongs to, as on its old ones.

    Otherwise, the VM would count as a new one, which gives way to an old copy.
    """
    if not storage.can(home).mirroring:
        return
    disks = read_side(storage.ceph[home], vm).get(vm, [])
    last = max(disks, key=lambda disk: disk.term, default=None)
    if last is not None and last.site:
        text = record_text(vm, last.site, last.term, [split(path)[1] for path in paths])
        for path in paths:
            with storage.volume(path) as volume:
                volume.set_note(RECORD, text)
