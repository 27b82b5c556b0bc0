# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follow the backups that somebody wants now. The nodes' services make them, so the caller only looks.

Private to the collection. It runs on the controller, and in the manager.
"""

from __future__ import annotations

import time

from ..base.resource import Object
from .backup.request import line_of

WAIT_SECONDS = 86400


class Following:
    """Backups, each followed until it has ended. `backups` has their states as the module vm_backup returns them."""

    def __init__(self, backups: Object, seconds: float) -> None:
        """Begin with the answer to the request."""
        self.backups, self.seconds, self.begin = dict(backups), seconds, time.monotonic()

    def _unfinished(self) -> list[str]:
        return [name for name, one in self.backups.items() if one["state"] in ("waiting", "running")]

    def to_ask(self) -> list[str]:
        """Return the VMs to ask about again; none once the time is up. The others may have been removed since."""
        return self._unfinished() if time.monotonic() - self.begin <= self.seconds else []

    def lines(self) -> list[str]:
        """Return the state of each backup for people."""
        return [line_of(name, one) for name, one in self.backups.items()]

    def failure(self) -> Object:
        """Return what a task's result says if a backup has failed or is late; nothing if all are done."""
        found = [line_of(name, one) for name, one in self.backups.items() if one["state"] == "failed"]
        if self._unfinished():
            late = f"The backups are not done after {self.seconds:g} s, and continue"
            found.append(f"{late}; see 'journalctl -u cairn-backup'.")
        return {"failed": True, "msg": "\n".join(found)} if found else {}
