# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is wrong with etcd, from a node's report of it. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Container, Iterator, Mapping
from typing import Any

from ...base.problem import Problem
from .codes import problem

SILENT = problem(
    "etcd",
    "etcd has no majority. VMs run on, but none can start, move or lose a copy; start the nodes that are its members.",
    short="etcd has no majority, so no VM can start or move.",
)
ALARMS = {"NOSPACE": "etcd is full, and takes no more writes", "CORRUPT": "The members of etcd have different data"}


def etcd_problems(etcd: Mapping[str, Any], away: Container[str] = ()) -> Iterator[Problem]:
    """The members that don't work, but for those that are known to be `away`, and etcd's own alarms."""
    if not etcd["quorum"]:
        yield SILENT
        return
    for name in etcd["members"]:
        if name not in etcd["quorum"] and name not in away:
            short = f"etcd on {name} is out of quorum"
            yield problem("etcd_member", f"{short}; see 'journalctl -u etcd' there.", name, short=f"{short}.")
    for alarm in etcd["alarms"]:
        yield problem("etcd_alarm", f"{ALARMS.get(alarm, 'etcd has raised an alarm')} ({alarm}).")
