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
    EXPORT = "export"  # likewise; also while its disks are prepared for the second cluster
    ROLLBACK = "rollback"
    RESTORE = "restore"
    MOVE = "disk move"
    PURGE = "emptying of the trash"  # of its volumes there
    IMAGE = "imaging"  # an image for new VMs is made of it
    FLATTEN = "flattening"  # its disks get the data that they share with their origins


class Meeting(StrEnum):
    """What becomes of the operation that comes second."""

    TOGETHER = "."
    WAITS = "w"
    REFUSED = "R"


# A row for the operation that is under way, and a column for the one that comes, in the same order.
# A power-off and a failover never wait. A shutdown ends a migration, which nobody needs any more.
TABLE = """
           CHA REM REN STA STO POW FAI MIG SNA CLO MIR BAC EXP ROL RES MOV PUR IMA FLA
CHANGE      w   w   w   w   w   .   .   w   w   w   w   .   .   w   w   w   w   w   w
REMOVE      w   w   w   R   w   .   .   w   R   R   w   R   R   R   w   w   w   R   w
RENAME      w   w   w   R   w   .   .   w   R   R   w   R   R   R   w   w   w   R   w
START       w   w   w   w   w   .   .   w   w   w   w   .   .   w   w   w   w   w   w
STOP        w   w   w   w   .   .   .   w   w   w   w   .   .   w   w   w   w   w   w
POWER_OFF   w   w   w   w   .   .   .   w   w   w   w   .   .   w   w   w   w   w   w
FAILOVER    .   .   .   .   .   .   .   .   .   .   .   .   .   .   .   .   .   .   .
MIGRATE     w   w   w   w   .   .   .   w   w   w   w   .   .   w   w   w   w   w   w
SNAPSHOT    w   w   w   w   w   .   .   w   w   w   w   .   .   w   w   w   w   w   w
CLONE       w   w   w   w   w   .   .   w   w   w   w   .   .   w   w   w   w   w   w
MIRROR      w   w   w   w   w   .   .   w   w   w   w   w   w   w   w   w   w   w   w
BACKUP      .   w   w   .   .   .   .   .   .   .   w   w   .   w   w   w   .   .   w
EXPORT      .   w   w   .   .   .   .   .   .   .   w   .   w   w   w   w   .   .   w
ROLLBACK    w   w   w   w   w   .   .   w   w   w   w   w   w   w   w   w   w   w   w
RESTORE     w   w   w   w   w   .   .   w   w   w   w   w   w   w   w   w   w   w   w
MOVE        w   w   w   w   w   .   .   w   w   w   w   w   w   w   w   w   w   w   w
PURGE       w   w   w   w   w   .   .   w   w   w   w   .   .   w   w   w   w   w   w
IMAGE       w   w   w   w   w   .   .   w   w   w   w   .   .   w   w   w   w   w   w
FLATTEN     w   w   w   w   w   .   .   w   w   w   w   w   w   w   w   w   w   w   w
"""
PAIRS: dict[tuple[str, str], Meeting] = {
    (Operation[first], second): Meeting(sign)
    for first, *row in map(str.split, TABLE.strip().splitlines()[1:])
    for second, sign in zip(Operation, row, strict=True)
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
