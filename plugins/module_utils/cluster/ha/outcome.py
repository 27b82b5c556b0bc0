# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wait until the nodes have started or stopped VMs, and say why they haven't.

Private to the collection.
"""

from __future__ import annotations

import time
from collections.abc import Mapping
from contextlib import suppress

from ...base.command import LOOK
from ...base.resource import Object, ResourceError
from ...engines.store.interface import Store
from . import stored
from .members import read_members
from .table import Table
from .view import RUNNING, View, reported

# One start mostly ends within these seconds, and somebody waits for it. So long, a poll comes sooner.
SOON_SECONDS = 3.0
SOON_PAUSE = 0.02
# Seconds between two questions to Pacemaker, while a VM has no node.
ASK_SECONDS = 1.0


def unsettled(running: Mapping[str, bool], table: Table, reports: Mapping[str, Object]) -> set[str]:
    """Return the VMs that don't run yet, or are not off yet. Pure."""
    vms = ((name, table.vms[name]) for name in running.keys() & table.vms.keys())
    return {name for name, vm in vms if (reported(reports, name, vm) != RUNNING if running[name] else vm.node)}


def is_overruled(table: Table, name: str, *, running: bool) -> bool:
    """Whether somebody has switched a VM the other way meanwhile."""
    return table.vms[name].wanted != running


def reason(view: View, name: str, *, running: bool) -> str:
    """Explain why a VM is not in its wanted state. Pure."""
    node = view.table.vms[name].node
    if is_overruled(view.table, name, running=running):
        why = f"it was {'switched off' if running else 'started'} meanwhile"
    elif running:
        why = view.why_off(name)
    elif view.members.has(node, "online"):
        why = f"{node} has not stopped it yet; see 'journalctl -u cairn-migrate' there"
    else:
        why = f"its node {node} is offline, and not yet fenced"
    return f"{name} is not {'running' if running else 'stopped'}: {why}."


def await_powers(running: Mapping[str, bool], seconds: float) -> dict[str, float]:
    """Wait until VMs run or are off, and return how long each has taken. Raise ResourceError for those that don't.

    Hundreds of VMs take their turns, so the wait goes on until `seconds` pass without any progress.
    """
    if not running:
        return {}
    with stored.opened() as store:
        waiting = Waiting(store, running)
        while not waiting.is_over() and time.monotonic() < waiting.progress + seconds:
            is_soon = len(waiting.late) == 1 and time.monotonic() < waiting.begin + SOON_SECONDS
            time.sleep(SOON_PAUSE if is_soon else LOOK)
        if waiting.late:
            view = View(stored.read(store), read_members(), stored.reports(store))
            if late := sorted(unsettled(running, view.table, view.reports)):
                raise ResourceError("\n".join(reason(view, name, running=running[name]) for name in late))
    return waiting.taken


class Waiting:
    """Follows the table and the reports."""

    def __init__(self, store: Store, running: Mapping[str, bool]) -> None:
        """Nothing is read yet."""
        self.store, self.running, self.late = store, running, set(running)
        self.begin = self.progress = self.asked = time.monotonic()
        self.table: Table | None = None
        self.taken: dict[str, float] = {}

    def is_over(self) -> bool:
        """Look once. A store or a Pacemaker that is silent may answer the next time."""
        with suppress(ResourceError):
            before, table = self.table, stored.read(self.store, self.table)
            reports, now = stored.reports(self.store), time.monotonic()
            late = unsettled(self.running, table, reports)
            self.taken |= dict.fromkeys(self.late - late, now - self.begin)
            if late != self.late or (before and any(before.vms.get(name) != table.vms[name] for name in late)):
                self.progress = now
            self.table, self.late = table, late
            left = [name for name in late if not is_overruled(table, name, running=self.running[name])]
            if not left or any(table.vms[name].node for name in left) or now < self.asked + ASK_SECONDS:
                return not left
            self.asked = now
            return all(map(View(table, read_members(), reports).is_given_up, left))
        return False
