# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The links and disks that cairn-lookout has found at fault (programs/agent/causes.py).

Private to the collection.
"""

from __future__ import annotations

import json
from collections.abc import Iterable
from pathlib import Path

from ...base.resource import Object

FILE = "run/cairn/causes.json"
# The kinds that say what the nodes do about a fault. They are of no interest once it is over.
MEASURES = ("detour", "aside")


def found_here(root: Path) -> list[Object]:
    """Return this node's records: `kind`, `node`, `text`, `since`, and `until` if the fault is over."""
    try:
        return list(json.loads((root / FILE).read_bytes()))
    except (OSError, ValueError):
        return []


def merged(records: Iterable[Object]) -> list[Object]:
    """Return each fault once, although several nodes have seen it: those that last first, then the latest ones."""
    latest: dict[str, Object] = {}
    for record in sorted(records, key=lambda one: (one["until"] is not None, one["kind"] in MEASURES, -one["since"])):
        latest.setdefault(record["text"], record)
    return [one for one in latest.values() if one["until"] is None or one["kind"] not in MEASURES]
