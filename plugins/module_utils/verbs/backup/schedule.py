# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When a VM is to be backed up. Pure.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from collections.abc import Iterable
from datetime import datetime, timedelta

from ...base.hours import closes_at, is_open, opened_at
from ...base.resource import Object

HOURLY, DAILY, WEEKLY, NEVER = "hourly", "daily", "weekly", "never"
# How old the last good backup may be before its VM counts as unprotected.
LATEST = {HOURLY: timedelta(hours=4), DAILY: timedelta(hours=36), WEEKLY: timedelta(days=9)}
# How often a VM's backup is booted, and how much later than planned that may be before the VM counts as unproven.
TESTS = {WEEKLY: timedelta(days=7), "monthly": timedelta(days=30)}
GRACE = timedelta(days=3)
# How long the check and the removal of old backups may be postponed before somebody is told.
UPKEEP = timedelta(days=3)
# A clock that is this far ahead was wrong.
AHEAD = timedelta(hours=1)
# After the first failure in a row, the second, and all others.
PAUSES = {1: timedelta(minutes=1), 2: timedelta(minutes=15)}
PAUSE = timedelta(hours=1)


def is_due(how_often: str, record: Object, window: str, now: datetime) -> bool:
    """Whether a VM, or anything else with a record, needs a backup now."""
    if how_often in LATEST and record.get("waits"):
        return True  # It was postponed, maybe beyond the window.
    if how_often not in LATEST or (how_often != HOURLY and not is_open(window, now)):
        return False
    return is_pending(how_often, record, window, now)


def upkeep_due(check: Object, backups: Iterable[Object], window: str, now: datetime) -> bool:
    """Whether the repository needs its check now; `backups` are the records of what is backed up.

    The check comes after the night's backups, also if they have outlasted the window. Only a failed one waits for that.
    """
    if not is_pending(DAILY, check, window, now):
        return False
    opened, closed = opened_at(window, now), closes_at(window, now)
    if is_open(window, now) or check.get("postponed"):
        return True
    if check.get("problem") and datetime.fromisoformat(check["tried"]) >= opened:
        return False
    began = (datetime.fromisoformat(record["at"]) for record in backups if record.get("at"))
    return any(opened <= at < closed for at in began)


def is_pending(how_often: str, record: Object, window: str, now: datetime) -> bool:
    """Whether something has yet to be done for this hour, night or week, and needs no pause after a failure."""
    pause = PAUSES.get(record.get("failures", 0), PAUSE)
    if record.get("problem") and timedelta() <= now - datetime.fromisoformat(record["tried"]) < pause:
        return False
    if not record.get("at"):
        return True
    last = datetime.fromisoformat(record["at"])
    if last > now + AHEAD:
        return True
    if how_often == HOURLY:
        return now - last > timedelta(minutes=55)
    return last < opened_at(window, now, days_before=6 if how_often == WEEKLY else 0)


def due(how_often: str, last: datetime) -> str | None:
    """Return when there must be another good backup after `last`, as written in records; None if the VM has none."""
    return (last + LATEST[how_often]).isoformat(timespec="seconds") if how_often in LATEST else None


def proof_due(how_often: str, last: datetime) -> str | None:
    """Return when a backup must have been booted again after `last`, as written in records; None if never."""
    return (last + TESTS[how_often] + GRACE).isoformat(timespec="seconds") if how_often in TESTS else None
