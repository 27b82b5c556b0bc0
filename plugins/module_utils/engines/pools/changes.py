# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a pool with the capability `changed_blocks` does for backups.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from contextlib import AbstractContextManager
from typing import Protocol

from ...base.resource import Object

# Takes place and length of consecutive pieces of a disk, and returns their data. Several threads may call it at once.
Reader = Callable[[Iterable[tuple[int, int]]], bytes]


class Changes(Protocol):
    """The snapshots of backups. A `disk` is an entry of a manifest."""

    def changed_chunks(self, disk: Object, snapshot: str, old: Object | None, number: int) -> Object:
        """Return `disk` with its `size`, its `chunks`, and what the next backup needs to know.

        `old` is the entry in the last backup. All chunks get the new number, and so are read, unless the difference to
        that backup is beyond doubt; `full` says which. If `disk` is `full` already, restic will read it whatever the
        numbers are. They then stay, so that its unchanged folders aren't stored again.
        """

    def reader(self, disk: Object, snapshot: str) -> AbstractContextManager[Reader]:
        """Open a snapshot. A read raises ResourceError unless it returns the snapshot's data."""
