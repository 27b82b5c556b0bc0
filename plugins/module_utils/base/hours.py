# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The hours of backup_window, ha_sleep and ha_balance, such as `22:00-06:00` or `Sat,Sun 00:00-24:00`.

They are in the node's time zone, and open once a day, also when summer time begins or ends.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from datetime import UTC, date, datetime, time, timedelta, timezone, tzinfo
from functools import cache

from .resource import ResourceError

DAYS = ("mon", "tue", "wed", "thu", "fri", "sat", "sun")
_DAYS = "(?:{0})(?:-(?:{0}))?".format("|".join(DAYS))
_TIME = "(?:[01][0-9]|2[0-3]):[0-5][0-9]"
_HOURS = re.compile(f"(?:({_DAYS}(?:,{_DAYS})*) )?({_TIME}-{_TIME})")
# The hour that is left out in spring shortens no window to less than this, so that the timers still meet it.
SHORTEST = timedelta(hours=1)


def parse(text: str) -> tuple[set[int], str]:
    """Return the weekdays on which the hours begin, and the window. Raise ResourceError for other text."""
    found = _HOURS.fullmatch(text.lower().replace("-24:00", "-00:00"))
    if not found:
        raise ResourceError(f"{text!r} is not valid; write a list such as ['22:00-06:00', 'Sat-Sun 00:00-24:00'].")
    days = set()
    for part in (found[1] or "mon-sun").split(","):
        first, last = DAYS.index(part[:3]), DAYS.index(part[-3:])
        days |= {(first + step) % 7 for step in range((last - first) % 7 + 1)}
    return days, found[2]


def is_daily(text: str) -> bool:
    """Whether a text is a window without days, as backup_window must be."""
    try:
        return parse(text)[1] == text.replace("-24:00", "-00:00")
    except ResourceError:
        return False


@cache
def _times(text: str) -> tuple[time, time]:
    """Return when a window begins and ends."""
    start, _dash, end = parse(text)[1].partition("-")
    return time.fromisoformat(start), time.fromisoformat(end)


def zone_of(now: datetime) -> tzinfo | None:
    """Return the time zone in which to read other times than `now`; None is the node's.

    datetime.astimezone() only attaches the present offset, which is wrong beyond a change of summer time.
    """
    return None if isinstance(now.tzinfo, timezone) else now.tzinfo


def _span(window: str, day: date, zone: tzinfo | None) -> tuple[datetime, datetime]:
    """Return when the window of a day opens and closes. Of a time that comes twice, the first counts."""
    start, end = (datetime.combine(day, one, zone) for one in _times(window))
    end += timedelta(days=end <= start)
    # timestamp() moves a time that doesn't exist behind the change.
    opens, closes = (datetime.fromtimestamp(one.timestamp(), UTC) for one in (start, end))
    return opens, max(closes, opens + min(end - start, SHORTEST))


def _last_day(window: str, now: datetime) -> date:
    """Return the day whose window has opened last."""
    day = now.astimezone(zone_of(now)).date()
    while _span(window, day, zone_of(now))[0] > now:
        day -= timedelta(days=1)
    return day


def opened_at(window: str, now: datetime, days_before: int = 0) -> datetime:
    """Return when the window last opened, whatever its days; or when it did so some days before that."""
    return _span(window, _last_day(window, now) - timedelta(days=days_before), zone_of(now))[0]


def closes_at(window: str, now: datetime) -> datetime:
    """Return the end of the window that has opened last."""
    return _span(window, _last_day(window, now), zone_of(now))[1]


def is_open(window: str, now: datetime) -> bool:
    """Whether the window is open, whatever its days."""
    return now < closes_at(window, now)


def open_since(hours: Iterable[str], now: datetime) -> float:
    """Return when the latest of the windows that are open began, in seconds since 1970; 0 if none is open."""
    today = [window for days, window in map(parse, hours) if _last_day(window, now).weekday() in days]
    return max((opened_at(window, now).timestamp() for window in today if is_open(window, now)), default=0)
