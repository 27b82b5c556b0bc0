"""No schedule doubles or skips anything when summer time begins or ends."""

from __future__ import annotations

import re
from collections import Counter
from datetime import UTC, datetime, timedelta
from itertools import groupby
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import hours
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.schedule import is_due, upkeep_due
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.schedule import rules_due

# The day before a change. Santiago's clocks change at midnight, Nuuk's an hour earlier, Lord Howe's by half an hour.
CHANGES = [
    *(("Europe/Berlin", day) for day in ("2026-03-28", "2026-10-24")),
    *(("America/Santiago", day) for day in ("2026-04-04", "2026-09-05")),
    ("America/Nuuk", "2026-03-28"),
    ("Australia/Lord_Howe", "2026-10-03"),
]
WINDOWS = ("22:00-06:00", "02:00-03:00", "02:30-02:45", "01:57-03:00", "23:30-02:30", "00:00-01:00")


@pytest.fixture(params=CHANGES, ids=" ".join)
def eve(request, time_zone):
    """Noon of the day before a change, on a node in that time zone."""
    time_zone(request.param[0])
    return datetime.fromisoformat(f"{request.param[1]}T12:00").astimezone(UTC)


def ticks(first, days, minutes=10):
    """The times at which a timer asks, as a node's programs get them."""
    return [(first + timedelta(minutes=step)).astimezone() for step in range(0, days * 1440, minutes)]


def backups(how_often, window, times):
    """When backups are made."""
    made = []
    for now in times:
        if is_due(how_often, {"at": made[-1].isoformat()} if made else {}, window, now):
            made.append(now)
    return made


def test_each_night_has_one_backup(eve):
    first = eve - timedelta(days=1)
    for window in WINDOWS:
        assert [(now - first).days for now in backups("daily", window, ticks(first, 3))] == [0, 1, 2], window


def test_a_week_has_seven_nights(eve):
    made = backups("weekly", "00:00-24:00", ticks(eve - timedelta(days=3), 15, 30))
    assert [(one.date() - made[0].date()).days for one in made] == [0, 7, 14]


def test_the_hours_of_sleep_and_balance_open_once_a_night(eve):
    for window in WINDOWS:
        opened = [since for since, _same in groupby(hours.open_since([window], now) for now in ticks(eve, 2))]
        assert [bool(since) for since in opened] == [False, True, False, True, False], window


def test_a_window_keeps_to_the_clock_on_the_wall(eve):
    shown = [f"{now:%H:%M}" for now in ticks(eve, 1) if hours.is_open("Sat 20:00-06:00", now)]
    assert (shown[0], shown[-1]) == ("20:00", "05:50")


def test_the_check_follows_a_backup_that_began_as_the_window_opened(time_zone):
    time_zone("Europe/Berlin")
    check, began = {"at": "2026-03-28T07:00+01:00"}, [{"at": "2026-03-29T01:05+01:00"}]
    now = datetime.fromisoformat("2026-03-29T09:00").astimezone()
    assert upkeep_due(check, began, "01:00-01:30", now)
    assert not upkeep_due(check, [{"at": "2026-03-29T01:35+01:00"}], "01:00-01:30", now)


def test_each_day_and_week_has_one_snapshot(eve):
    there = []
    for now in ticks(eve - timedelta(days=6), 9, 30):
        if rules := rules_due({"daily": 7, "weekly": 4}, there, now):
            there.append({"at": now.isoformat(), "kind": rules[-1], "rules": " ".join(rules), "taken": True})
    assert list(Counter(one["at"][:10] for one in there).values()) == [1] * 10
    assert [datetime.fromisoformat(one["at"]).weekday() for one in there[1:] if one["kind"] == "weekly"] == [0, 0]


def test_timers_run_in_the_hour_that_comes_twice():
    """systemd leaves it out of a calendar in local time."""
    units = (Path(__file__).parents[5] / "roles").glob("*/*/*.timer*")
    calendars = [one for unit in units for one in re.findall("OnCalendar=(.*)", unit.read_text())]
    assert calendars
    assert [one for one in calendars if not one.endswith(" UTC")] == []
