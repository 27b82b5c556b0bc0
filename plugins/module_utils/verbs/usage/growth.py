# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Growth, and the day on which something will be full. Pure.

A sample has its time `at`, and figures by section and name. The history has a sample for each day with a report.

Private to the collection.
"""

from __future__ import annotations

import time
from collections.abc import Collection, Iterable
from statistics import linear_regression

from ...base.resource import Object

DAY = 86400
MONTH = 30 * DAY
# Less would only show the time of day. A daily job may start a little earlier than yesterday.
SHORTEST = 0.9 * DAY
HORIZON = 3650 * DAY
DAILY_SAMPLES = 90


def day_of(at: float) -> str:
    """Return the date in UTC."""
    return time.strftime("%Y-%m-%d", time.gmtime(at))


def surplus_days(days: Collection[str]) -> set[str]:
    """Return the days to forget: all but the newest ones, and the first of each month."""
    newest = sorted(days, reverse=True)
    return set(newest[DAILY_SAMPLES:]) - set({day[:7]: day for day in newest}.values())


class Trend:
    """Straight lines through the samples of the last days."""

    def __init__(self, history: Iterable[Object], now: Object, days: int) -> None:
        """Choose the samples. If reports are rare, the last one before these days counts, too."""
        past = sorted((one for one in history if one["at"] < now["at"]), key=lambda one: one["at"])
        first = sum(one["at"] <= now["at"] - days * DAY for one in past)
        self.samples = [*past[max(first - 1, 0) :], now]
        self.at: float = now["at"]

    @property
    def since(self) -> str | None:
        """The day of the first sample; None if it is too young for a trend."""
        return day_of(self.samples[0]["at"]) if self.at - self.samples[0]["at"] >= SHORTEST else None

    def growth(self, section: str, name: str) -> float | None:
        """Return the growth of a figure in a month; None if it hasn't been known for long enough."""
        known = [one for one in self.samples if name in one.get(section, ())]
        if not known or known[-1]["at"] - known[0]["at"] < SHORTEST:
            return None
        months = [(one["at"] - self.at) / MONTH for one in known]
        return round(linear_regression(months, [one[section][name] for one in known]).slope, 1)

    def forecast(self, limit: Object) -> Object:
        """Add to a `name` with `used` and `capacity` its growth, and when it will be full, if within ten years."""
        growth, left = self.growth("limits", limit["name"]), limit["capacity"] - limit["used"]
        total = self.samples[-1].get("classes", {}).get(limit.get("class"))
        if total and (shared := self.growth("classes", limit["class"])) is not None:
            # Data moves between OSDs, for example to a new one. So each gets its share of the growth of all.
            growth = round(shared * limit["used"] / total)
        seconds = 0 if left <= 0 else left / growth * MONTH if growth and growth > 0 else HORIZON
        if seconds >= HORIZON:
            return limit | {"growth": growth, "days_left": None, "full_on": None}
        return limit | {"growth": growth, "days_left": round(seconds / DAY), "full_on": day_of(self.at + seconds)}
