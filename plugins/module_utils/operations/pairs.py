# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What can be done to a VM, and what happens when two operations meet. Pure.

Private to the collection.
"""

from __future__ import annotations

from enum import StrEnum


class Operation(StrEnum):
    """Each is named as in "waits for the migration of web1"."""

    CHANGE = "change"  # of its settings, disks or seed; also its creation
    REMOVE = "removal"
    RENAME = "renaming"
    START = "start"  # also pause, resume, reset and restart
    STOP = "shutdown"
    POWER_OFF = "power-off"
    FAILOVER = "failover"
    MIGRATE = "migration"
    SNAPSHOT = "snapshot"  # taking or removing one, for whatever purpose
    CLONE = "cloning"  # of this VM
    MIRROR = "handover"  # to or from the second cluster
    BACKUP = "backup"  # while it reads its snapshot
    EXPORT = "export"  # likewise
    ROLLBACK = "rollback"
    RESTORE = "restore"
    MOVE = "disk move"


class Meeting(StrEnum):
    """What becomes of the operation that comes second."""

    TOGETHER = "."
    WAITS = "w"
    REFUSED = "R"


# A row for the operation that is under way, and a column for the one that comes, both in the order of `Operation`.
# A power-off and a failover take no claim. A shutdown ends a migration, which nobody needs any more.
TABLE = {
    #                    change  start   failover  clone  backup rollback
    Operation.CHANGE: "   w w w   w w .   . w w     w w    . .    w w w",
    Operation.REMOVE: "   w w w   R w .   . w R     R w    R R    R w w",
    Operation.RENAME: "   w w w   R w .   . w R     R w    R R    R w w",
    Operation.START: "    w w w   w w .   . w w     w w    . .    w w w",
    Operation.STOP: "     w w w   w . .   . w w     w w    . .    w w w",
    Operation.POWER_OFF: ". . .   . . .   . . .     . .    . .    . . .",
    Operation.FAILOVER: " . . .   . . .   . . .     . .    . .    . . .",
    Operation.MIGRATE: "  w w w   w . .   . w w     w w    . .    w w w",
    Operation.SNAPSHOT: " w w w   w w .   . w w     w w    . .    w w w",
    Operation.CLONE: "    w w w   w w .   . w w     w w    . .    w w w",
    Operation.MIRROR: "   w w w   w w .   . w w     w w    w w    w w w",
    Operation.BACKUP: "   . w w   . . .   . . .     . w    w .    w w w",
    Operation.EXPORT: "   . w w   . . .   . . .     . w    . w    w w w",
    Operation.ROLLBACK: " w w w   w w .   . w w     w w    w w    w w w",
    Operation.RESTORE: "  w w w   w w .   . w w     w w    w w    w w w",
    Operation.MOVE: "     w w w   w w .   . w w     w w    w w    w w w",
}
PAIRS: dict[tuple[str, str], Meeting] = {
    (first, second): Meeting(sign)
    for first, row in TABLE.items()
    for second, sign in zip(Operation, row.split(), strict=True)
}


def meeting(first: str, second: str) -> Meeting:
    """What becomes of `second` while `first` is under way. An operation of a newer release is waited for."""
    return PAIRS.get((first, second), Meeting.WAITS)


def blocks(first: str, second: str) -> bool:
    """Whether `second` can't begin while `first` is under way."""
    return meeting(first, second) != Meeting.TOGETHER


def covers(own: str, part: str) -> bool:
    """Whether a claim for `own` keeps away all that one for `part` would."""
    return all(
        blocks(own, other) >= blocks(part, other) and blocks(other, own) >= blocks(other, part) for other in Operation
    )
