"""Sizes, times and lists as people write them."""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from zoneinfo import ZoneInfo

import pytest
from cairn import words

GIB = 1 << 30
NOW = datetime(2026, 3, 10, 9, 42, tzinfo=UTC)


@pytest.mark.parametrize(
    ("written", "expected"),
    [
        (words.size(16 * GIB), "16 GiB"),
        (words.size(384 << 20), "384 MiB"),
        (words.size(1.5 * GIB), "1.5 GiB"),
        (words.share(5.4 * 1024 * GIB, 10.5 * 1024 * GIB), "5.4 of 10.5 TiB"),
        (words.share(512 << 20, 2 * GIB), "0.5 of 2 GiB"),
        (words.traffic(4.75e6), "38 Mbit/s"),
        (words.load(0.075e9, 1.25e9), "0.6 of 10 Gbit/s"),
        (words.count(1, "VM"), "1 VM"),
        (words.count(0, "VM"), "0 VMs"),
        (words.names([]), ""),
        (words.names(["ci1"]), "ci1"),
        (words.names(["ci1", "stage1"]), "ci1 and stage1"),
        (words.names(["ci1", "stage1", "a", "b"]), "ci1, stage1 and 2 others"),
        (words.duration(9.4), "9 s"),
        (words.duration(72), "1 min 12 s"),
        (words.duration(13200), "3 h 40 min"),
        (words.duration(41 * 86400), "41 days"),
        (words.initials("ops1"), "o1"),
        (words.initials("m.kern"), "mk"),
        (words.size_parts("16GiB"), ("16", "GiB")),
        (words.size_parts("512M"), ("512", "MiB")),
        (sorted(["node10", "node2", "a"], key=words.natural), ["a", "node2", "node10"]),
    ],
)
def test_words(written: object, expected: object) -> None:
    assert written == expected


def test_times_are_those_of_the_users_clock() -> None:
    clock = words.Clock(NOW, ZoneInfo("Europe/Berlin"))
    assert clock.moment(NOW) == "10:42"
    assert clock.moment(NOW - timedelta(hours=17)) == "Mon 17:42"
    assert clock.moment(datetime(2026, 2, 3, tzinfo=UTC)) == "3 February"
    assert clock.moment(datetime(2025, 2, 3, tzinfo=UTC)) == "3 February 2025"
    assert clock.moment(NOW + timedelta(days=30)) == "9 April"
    assert clock.day(NOW) == "Today"
    assert clock.day(NOW - timedelta(days=1)) == "Monday, 9 March"
