# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Follows the VMs that start, stop and migrate.

Private to the collection.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Collection

from ...base.resource import Object, ResourceError
from ...engines.store.interface import StoreSilent
from ..pacemaker import cli
from . import progress, stored
from .scope import Scope
from .view import View, failure_sentence, last_failure, read_view

LOOK_SECONDS = 0.5


def describe(view: View, since: float | None, *, quiet: bool) -> Object:
    """Return the state of the VMs and their migrations, and what has failed since a time. Pure.

    If Pacemaker is `quiet`, it has nothing to do.
    """
    vms = sorted(view.table.vms.items()) if since is not None else []
    stayed = {name: vm.stayed for name, vm in vms if vm.stayed and vm.stayed.time >= (since or 0)}
    failures = {
        f"{progress.RESTARTS if one.restart else progress.STAYS}{name} {one.time}": failure_sentence(name, one)
        for name, one in sorted(stayed.items(), key=lambda pair: pair[1].time)
    }
    for name, vm in vms:
        if vm.failures and vm.failures[-1].time >= (since or 0):
            failures[f"{progress.FAILS}{name} {vm.failures[-1].time}"] = f"{name} has failed {last_failure(vm)}."
    return {
        "idle": quiet and view.members.quorum and not view.busy,
        "ready": view.members.quorum,
        # A node that has lost its VMs goes into standby by itself.
        "draining": sorted(name for name, own in view.table.nodes.items() if own.drain),
        "failed": {name: one._asdict() for name, one in stayed.items()},
        "time": view.now,
        "vms": view.vms,
        "migrations": view.migrations,
        "offline": sorted(name for name, node in view.nodes.items() if not node.get("online")),
        "missing": {name: f"{name} is not running: {why}." for name, why in view.off.items()},
        "failures": failures,
    }


def look(since: float | None) -> Object:
    """Return that for this moment."""
    view = read_view()
    return describe(view, since, quiet=not view.busy and cli.is_idle(cli.monitor()))


def follow(watch: progress.Watch, since: float, seconds: float, each: Callable[[list[str]], None]) -> Object:
    """Look until a watch is over, and return the last state. `each` gets the new lines after every look.

    Raise ResourceError if the cluster is busy for `seconds` in which nothing is copied.
    """
    with stored.opened():
        while True:
            try:
                state = look(since)
            except StoreSilent:
                # A node may just have been lost.
                each([])
            else:
                each(watch.see(state, time.monotonic()))
                if watch.is_over():
                    return state
            if watch.waited(time.monotonic()) > seconds:
                raise ResourceError(progress.still_busy(seconds), code="busy")
            time.sleep(LOOK_SECONDS)


def await_migrations(
    since: float, seconds: float, say: Callable[[str], None] = lambda _line: None, vms: Collection[str] = ()
) -> list[str]:
    """Wait until nothing moves, or none of `vms`, and return what has gone wrong with migrations since a time."""

    def each(lines: list[str]) -> None:
        for line in lines:
            say(line)

    watch = progress.Watch(time.monotonic(), scope=Scope(vms=vms))
    follow(watch, since, seconds, each)
    return watch.problems(live=True)
