# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Who is a member of Corosync, and since when. guard.py writes it down, and fence_cairn_storage.py reads it.

Pacemaker may ask for a fence long after the loss, on any node, and more than once. So the agent can't count by itself.
"""

from __future__ import annotations

import json
import math
import re
from collections.abc import Collection
from pathlib import Path
from typing import NamedTuple

COROSYNC = Path("/etc/corosync/corosync.conf")
RECORD = Path("/run/cairn/membership")
NEVER = -math.inf


class Membership(NamedTuple):
    """What this node has seen since it booted. Nodes are Corosync's IDs, and times are those of time.monotonic."""

    # Corosync's number for this membership, and when it began.
    ring: int = 0
    changed: float = NEVER
    # Whether this node has quorum, and since when that is so.
    quorate: bool = False
    since: float = NEVER
    members: frozenset[int] = frozenset()
    # When each node last joined or left, as pairs.
    moves: tuple[tuple[int, float], ...] = ()

    def moved(self, node: int | None) -> float:
        """When a node last joined or left; NEVER if it has not been seen."""
        return next((when for one, when in self.moves if one == node), NEVER)

    def then(self, ring: int, members: Collection[int], now: float, *, quorate: bool) -> Membership:
        """The state after a notice of Corosync. A new guard gets one, too, although nothing has changed."""
        moves = dict(self.moves) | dict.fromkeys(self.members.symmetric_difference(members), now)
        changed, since = self.changed if ring == self.ring else now, self.since if quorate == self.quorate else now
        return Membership(ring, changed, quorate, since, frozenset(members), tuple(moves.items()))


def load() -> Membership:
    """Read the record. Without one, nothing has been seen."""
    try:
        ring, changed, quorate, since, members, moves = json.loads(RECORD.read_bytes())
    except (OSError, ValueError):
        return Membership()
    return Membership(ring, changed, quorate, since, frozenset(members), tuple(map(tuple, moves)))


def save(seen: Membership) -> None:
    """Replace the record in one step."""
    new = RECORD.with_suffix(".new")
    new.write_text(json.dumps(seen, default=sorted), encoding="ascii")
    new.replace(RECORD)


def configured() -> list[dict[str, str]]:
    """The settings of each node in corosync.conf. Remote nodes aren't there."""
    nodes = re.findall(r"node\s*{([^}]*)}", COROSYNC.read_text(encoding="utf-8"))
    return [dict(re.findall(r"(\w+):\s*(\S+)", block)) for block in nodes]
