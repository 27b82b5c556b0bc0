# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Watches the imbalance for the threshold of ha_balance.

What it has seen stays in the memory of the acting node. If another one takes over, the hold time begins again.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from ...base.config_file import write_atomically
from ...base.resource import Object
from ...cluster.ha import balance
from ...cluster.ha.view import View
from ...engines.libvirt.load import NodeLoad

FILE = Path("/run/cairn/imbalance.json")
# After a gap of so many seconds, nobody knows what the imbalance was meanwhile.
GAP_SECONDS = 300


class Strain(NamedTuple):
    """An imbalance that has been above the threshold at each of some `looks`, and the sum of each domain's loads."""

    since: float
    latest: float
    looks: int
    sums: dict[str, float]

    def mean(self, loads: Mapping[str, NodeLoad]) -> dict[str, NodeLoad]:
        """Return these nodes with the average load of their domains, so that a load that wanders evens itself out."""
        return {
            node: NodeLoad(one.cpus, {name: self.sums.get(name, 0) / self.looks for name in one.domains})
            for node, one in loads.items()
        }


def after_look(before: Strain | None, view: View, loads: Mapping[str, NodeLoad], threshold: float) -> Strain | None:
    """Return the strain after one more look; None if there is none, now or on average. Pure."""
    if before is None or not 0 <= view.now - before.latest < GAP_SECONDS:
        before = Strain(view.now, view.now, 0, {})
    sums = before.sums | {
        name: before.sums.get(name, 0) + busy for one in loads.values() for name, busy in one.domains.items()
    }
    found = Strain(before.since, view.now, before.looks + 1, sums)
    return found if all(balance.imbalance_of(view, one) > threshold for one in (loads, found.mean(loads))) else None


def has_lasted(strain: Strain | None, settings: Object) -> bool:
    """Whether it is time to balance. Pure."""
    is_watched = settings["threshold"] is not None
    return is_watched and strain is not None and strain.latest - strain.since >= 60 * settings["hold_minutes"]


def load() -> Strain | None:
    """Return what the last look has left."""
    with suppress(FileNotFoundError):
        return Strain(*json.loads(FILE.read_bytes()))
    return None


def save(strain: Strain | None) -> None:
    """Keep or forget it."""
    if strain:
        write_atomically(FILE, json.dumps(strain).encode(), 0o600)
    else:
        FILE.unlink(missing_ok=True)
