# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run would do to VMs, their disks and their backups, in sentences. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator

from ansible_collections.cairn.hci.plugins.module_utils.backup.expiry import kept
from ansible_collections.cairn.hci.plugins.module_utils.backup.schedule import NEVER
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object


def expiring(old: Object, new: Object, *, backed_up: bool) -> Iterator[str]:
    """Yield what a VM loses with other settings, each with `backup`, `keep` and `snapshots`."""
    if backed_up and old["backup"] != NEVER:
        if new["backup"] == NEVER:
            yield "it is no longer backed up."
        yield from _fewer(kept(old), kept(new), "backups")
    yield from _fewer(old["snapshots"] or {}, new["snapshots"] or {}, "snapshots")


def _fewer(old: Object, new: Object, what: str) -> Iterator[str]:
    for period, number in old.items():
        if number and not new.get(period):
            yield f"{period} {what} are no longer kept, and those that there are will expire."
        elif number and new[period] < number:
            yield f"{new[period]} {period} {what} are kept instead of {number}, and older ones will expire."
