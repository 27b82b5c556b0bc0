# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Spreads votes, those of Ceph's monitors and of Corosync, over failure domains. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping, Sequence

from ...module_utils.base.basics import majority


def spread_votes(kept: Sequence[str], candidates: Iterable[str], count: int, domains: Mapping[str, str]) -> list[str]:
    """Fill `kept` up to `count` nodes, each time with the first candidate from a domain that has the fewest."""
    chosen, left = list(kept), [name for name in candidates if name not in kept]
    votes = Counter(domains[name] for name in chosen)
    while left and len(chosen) < count:
        chosen.append(min(left, key=lambda name: votes[domains[name]]))
        left.remove(chosen[-1])
        votes[domains[chosen[-1]]] += 1
    return chosen


def indispensable(voters: Sequence[str], domains: Mapping[str, str]) -> str | None:
    """A domain without which the other voters are no majority."""
    votes = Counter(domains[name] for name in voters)
    return next((domain for domain, count in votes.items() if len(voters) - count < majority(len(voters))), None)
