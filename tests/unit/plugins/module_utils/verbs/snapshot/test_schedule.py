"""What the schedule takes and removes, also when clocks jump."""

from __future__ import annotations

from datetime import datetime, timedelta
from typing import Any
from zoneinfo import ZoneInfo

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.schedule import rules_due, surplus

BERLIN = ZoneInfo("Europe/Berlin")
KEEP = {"hourly": 24, "daily": 7, "weekly": 4}


def one(at: str, *rules: str, **others: Any) -> dict[str, Any]:
    """A snapshot of the schedule, taken at this time in Berlin."""
    when = datetime.fromisoformat(at).replace(tzinfo=BERLIN)
    return {
        "name": f"s{at}",
        "at": when.isoformat(),
        "kind": rules[-1],
        "rules": " ".join(rules),
        "taken": True,
    } | others


# Now, the snapshots that exist, and the rules that are due.
DUE = {
    "the first one serves all rules": ("2026-12-22T17:05", [], ["hourly", "daily", "weekly"]),
    "nothing within the hour": ("2026-12-22T17:55", [one("2026-12-22T17:05", *KEEP)], []),
    "the next hour": ("2026-12-22T18:00", [one("2026-12-22T17:55", *KEEP)], ["hourly"]),
    "after midnight, local time": ("2026-12-23T00:05", [one("2026-12-22T23:05", *KEEP)], ["hourly", "daily"]),
    "on Monday": ("2026-12-28T00:05", [one("2026-12-27T23:05", *KEEP)], ["hourly", "daily", "weekly"]),
    "the VM's node was off for a month": ("2027-01-28T09:00", [one("2026-12-22T23:05", *KEEP)], list(KEEP)),
    "another node's clock is ahead, across the hour": ("2026-12-22T17:59", [one("2026-12-22T18:00", *KEEP)], []),
    "a clock was years ahead and is right again": ("2026-12-22T17:59", [one("2036-12-22T18:00", *KEEP)], list(KEEP)),
    "an interrupted one doesn't count": ("2026-12-22T17:55", [one("2026-12-22T17:05", *KEEP, taken=False)], list(KEEP)),
    "nor does one that somebody took": (
        "2026-12-22T17:55",
        [one("2026-12-22T17:05", "manual", rules="")],
        ["hourly", "daily", "weekly"],
    ),
}


@pytest.mark.parametrize(("now", "there", "expected"), DUE.values(), ids=DUE)
def test_due(now: str, there: list[dict[str, Any]], expected: list[str]) -> None:
    assert rules_due(KEEP, there, datetime.fromisoformat(now).replace(tzinfo=BERLIN)) == expected


def hours(count: int, since: str = "2026-12-01T00:30") -> list[dict[str, Any]]:
    """Simulate the schedule for a number of hours, without removing anything."""
    there: list[dict[str, Any]] = []
    for hour in range(count):
        now = datetime.fromisoformat(since).replace(tzinfo=BERLIN) + timedelta(hours=hour)
        if rules := rules_due(KEEP, there, now):
            there.append(one(f"{now:%Y-%m-%dT%H:%M}", *rules))
    return there


def test_each_rule_keeps_its_number() -> None:
    there = hours(24 * 28)
    gone = surplus(KEEP, there)
    kept = [snapshot["name"] for snapshot in there if snapshot["name"] not in gone]
    assert len(there) == 24 * 28
    # 24 hours, of which one begins a day; six more days; and the Mondays before them.
    assert kept == [
        *("s2026-12-07T00:30", "s2026-12-14T00:30", "s2026-12-21T00:30"),
        *(f"s2026-12-{day}T00:30" for day in range(22, 28)),
        *(f"s2026-12-28T{hour:02}:30" for hour in range(24)),
    ]


def test_a_clock_that_jumps_removes_no_good_snapshot() -> None:
    good = hours(30)
    # One hour in 2036, and then the right time again.
    wrong = [one("2036-01-01T00:00", *KEEP), one("2026-12-02T06:30", *KEEP)]
    before, after = surplus(KEEP, good), surplus(KEEP, good + wrong)
    assert [name for name in after if name not in before] == [good[6]["name"], good[7]["name"]]


@pytest.mark.parametrize(
    ("keep", "gone"),
    [
        ({}, []),  # The variable was deleted.
        ({"hourly": 0}, ["s2026-12-01T00:30", "s2026-12-01T01:30"]),
        ({"hourly": 1}, ["s2026-12-01T00:30"]),
        ({"hourly": 99}, []),
    ],
)
def test_only_what_the_schedule_took_is_removed(keep: dict[str, int], gone: list[str]) -> None:
    others = [one("2026-11-01T00:00", kind, rules="") for kind in ("manual", "backup", "rollback")]
    assert surplus(keep, others + hours(2)) == gone


def test_what_an_interruption_left_is_removed() -> None:
    half = one("2026-12-01T00:10", "hourly", taken=False)
    assert surplus(KEEP, [half, *hours(2)]) == [half["name"]]
