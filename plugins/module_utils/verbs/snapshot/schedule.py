# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which snapshots to take and to remove by the schedule `vm_snapshots`, such as {hourly: 24, daily: 7}. Pure.

Snapshots are ordered by their ID, which only ever grows, and counted, not dated. So a clock that jumps neither removes
good snapshots nor stops new ones.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from datetime import datetime
from typing import Any

from ...base.hours import zone_of
from ...base.resource import Object

# The period in which a time lies, and the length of one in seconds; the longest last.
PERIODS: dict[str, tuple[Callable[[datetime], Any], int]] = {
    "hourly": (lambda when: when.timestamp() // 3600, 3600),
    "daily": (lambda when: when.date(), 86400),
    "weekly": (lambda when: when.isocalendar()[:2], 7 * 86400),
    "monthly": (lambda when: (when.year, when.month), 31 * 86400),
}


def rules_due(keep: Mapping[str, int], there: list[Object], now: datetime) -> list[str]:
    """Return the rules for which a snapshot is due, the longest period last. One snapshot serves them all.

    `there` are all snapshots of the VM, oldest first.
    """
    return [rule for rule in PERIODS if keep.get(rule) and begins_period(rule, last(rule, there), now)]


def last(rule: str, there: list[Object]) -> datetime | None:
    """Return when the last snapshot for a rule was taken."""
    own = [one for one in there if one["taken"] and rule in rules_of(one)]
    return datetime.fromisoformat(own[-1]["at"]) if own else None


def begins_period(rule: str, before: datetime | None, now: datetime) -> bool:
    """Whether a new period has begun. A last snapshot from the near future means that the nodes' clocks differ."""
    if before is None:
        return True
    period, length = PERIODS[rule]
    return period(before.astimezone(zone_of(now))) != period(now) and not 0 < (before - now).total_seconds() <= length


def surplus(keep: Mapping[str, int], there: list[Object]) -> list[str]:
    """Return the names of the snapshots that no rule keeps any more.

    Those that the schedule did not take are not among them, and none is if there is no rule: whoever deletes the
    variable may not mean to delete the snapshots.
    """
    if not keep:
        return []
    kept = set()
    for rule, number in keep.items():
        own = [one["name"] for one in there if one["taken"] and rule in rules_of(one)]
        kept |= set(own[len(own) - min(number, len(own)) :])
    return [one["name"] for one in there if rules_of(one) and one["name"] not in kept]


def rules_of(snapshot: Object) -> list[str]:
    """Return the rules that a snapshot serves; none if it was not taken by the schedule."""
    return str(snapshot.get("rules", "")).split() if snapshot["kind"] in PERIODS else []
