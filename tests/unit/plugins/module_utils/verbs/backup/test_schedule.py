"""When a VM is backed up."""

from __future__ import annotations

from datetime import datetime

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.schedule import is_due

NIGHT = "22:00-06:00"


@pytest.fixture(autouse=True)
def nodes_in_utc(time_zone) -> None:
    time_zone("UTC")


def at(day: int, time: str) -> str:
    return f"2026-12-{day:02}T{time}:00+00:00"


@pytest.mark.parametrize(
    ("how_often", "now", "record", "expected"),
    [
        ("daily", at(10, "23:00"), {}, True),
        ("daily", at(10, "12:00"), {}, False),
        ("never", at(10, "23:00"), {}, False),
        ("hourly", at(10, "12:00"), {}, True),
        # The night began yesterday.
        ("daily", at(10, "05:00"), {"at": at(9, "22:30")}, False),
        ("daily", at(10, "05:00"), {"at": at(9, "05:00")}, True),
        ("daily", at(10, "22:10"), {"at": at(10, "05:00")}, True),
        ("weekly", at(10, "23:00"), {"at": at(5, "23:00")}, False),
        ("weekly", at(10, "23:00"), {"at": at(3, "23:30")}, True),
        # The clock was wrong when it was written, or is now.
        ("daily", at(10, "23:00"), {"at": at(20, "23:00")}, True),
        # The pause grows with each failure, up to an hour.
        ("daily", at(10, "23:00"), {"problem": "no answer", "tried": at(10, "22:58"), "failures": 1}, True),
        ("daily", at(10, "23:00"), {"problem": "no answer", "tried": at(10, "22:58"), "failures": 2}, False),
        ("daily", at(10, "23:00"), {"problem": "it is full", "tried": at(10, "22:30"), "failures": 9}, False),
        ("daily", at(10, "23:00"), {"problem": "it is full", "tried": at(10, "21:30"), "failures": 9}, True),
        ("daily", at(10, "23:00"), {"problem": "it is full", "tried": at(11, "21:30")}, True),
    ],
)
def test_due(how_often: str, now: str, record: dict[str, str], expected: bool) -> None:
    assert is_due(how_often, record, NIGHT, datetime.fromisoformat(now)) is expected


@pytest.mark.parametrize(("time", "expected"), [("08:59", False), ("09:00", True), ("16:59", True), ("17:00", False)])
def test_a_window_within_a_day(time: str, expected: bool) -> None:
    assert is_due("daily", {}, "09:00-17:00", datetime.fromisoformat(at(10, time))) is expected
