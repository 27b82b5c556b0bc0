# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ceph's progress in moving data. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Collection

from ...base.resource import Object
from ...base.units import human
from .health import checks, is_healthy


def moving(pgmap: Object) -> list[str]:
    """Return how much data is still to be moved or copied, and the speed."""
    found = []
    for name in ("misplaced", "degraded"):
        ratio = pgmap.get(f"{name}_ratio", 0.0)
        if ratio:
            found.append(f"{100 * ratio:.1f} % of the data is {name}")
    speed = pgmap.get("recovering_bytes_per_sec")
    return [*found, f"{human(speed)}/s"] if speed else found


def copying(pgmap: Object) -> list[str]:
    """Return a sentence if Ceph is copying or moving data now, for example that of a lost node."""
    states = {word for entry in pgmap.get("pgs_by_state", []) for word in entry["state_name"].split("+")}
    text = ", ".join(["Ceph is copying data", *moving(pgmap)])
    return [f"{text}."] if states & {"backfilling", "recovering"} else []


def emptied(ids: Collection[int], safe: Collection[int], groups: dict[int, int], pgmap: Object) -> Object:
    """Whether some OSDs can be removed without losing data, with a line that reports it."""
    left = [ident for ident in ids if ident not in safe]
    if not left:
        return {"done": True, "line": "These OSDs can be removed without losing data.", "problem": None}
    parts = [f"osd.{ident}: {groups.get(ident, 0)} placement groups left" for ident in left]
    line = ", ".join([*parts, *moving(pgmap)])
    who = ", ".join(f"osd.{ident}" for ident in left)
    problem = f"The data of {who} has not all been moved yet ({line}); run this again to continue."
    return {"done": False, "line": line, "problem": problem}


def healthy(status: Object, ignore: Collection[str]) -> Object:
    """Whether the cluster is healthy, with a line that reports it."""
    if is_healthy(status["health"], ignore):
        return {"done": True, "line": "Ceph is healthy.", "problem": None}
    wrong = checks(status["health"])
    line = ", ".join(moving(status["pgmap"])) or "; ".join(wrong)
    return {"done": False, "line": line, "problem": f"Ceph is not healthy: {'; '.join(wrong)}."}
