# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The schedule of ha_sleep and ha_balance. A timer runs it on every node twice a minute.

One node acts for the cluster. Settings and state are in the CIB, so that another one can take over at any moment.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator, Set
from datetime import datetime
from xml.etree.ElementTree import Element

from ...base.command import run, say, succeeds
from ...base.hours import open_since
from ...base.resource import ResourceError
from ...cluster.ha import balance
from ...cluster.ha.members import Members, members_of
from ...cluster.ha.view import read_view
from ...cluster.pacemaker import cli, sleep
from ...engines.libvirt.load import measure_load
from ...engines.node import lock
from . import move, need, switch

# Seconds for which a late node is still switched on. Not for ever, because somebody will open it.
RETRY = 3600


def timekeepers(members: Members) -> list[str]:
    """Return the node that acts for the cluster, and its deputy: the first full members that never sleep."""
    online = [name for name in members.voters - sleep.sleepers(members.cib).keys() if members.has(name, "online")]
    return sorted(online, key=lambda name: (bool(members.obstacle(name)), name))[:2]


def reasons_to_wake(members: Members, off: Set[str]) -> Iterator[str]:
    """Yield why the sleeping nodes are needed. In case of doubt, they are."""
    try:
        yield from need.absences(members)
        view = read_view()
        yield from need.waiting_vms(view)
        yield from need.too_little_room(view, view.table, off)
        yield from need.too_much_load(measure_load(balance.usable_nodes(view), move.MEASURE), off, need.BUSY)
    except ResourceError as error:
        yield str(error).splitlines()[0]


def wake_sleepers(cib: Element, now: datetime, needed: str | None = None) -> None:
    """Switch on the nodes whose hours are over, or all if there is a reason why they are `needed`."""
    waking = set()
    for name, one in sleep.sleepers(cib).items():
        seconds = now.timestamp() - one.since
        if one.stage in (sleep.EMPTY, sleep.ASLEEP) and (needed or not open_since(one.hours, now)):
            why = needed or "Its hours are over."
            say(f"Waking {name}. {why}")
            switch.set_stage(name, sleep.WAKING, why)
            waking.add(name)
        elif one.stage == sleep.WAKING and seconds > switch.BOOT:
            switch.set_stage(name, sleep.LATE, "It did not come back in time.")
        elif one.stage == sleep.WAKING or (one.stage == sleep.LATE and seconds < RETRY):
            # Again, because it may still have been shutting down, or its BMC was away.
            waking.add(name)
    switch.switch_on(cib, waking)


def watch_sleepers(members: Members, now: datetime) -> None:
    """Wake the sleeping nodes if they are needed."""
    off = sleep.in_stage(members.cib, sleep.EMPTY, sleep.ASLEEP)
    if off and (needed := next(reasons_to_wake(members, off), None)):
        wake_sleepers(cli.query(), now, needed)


def look_after_itself(name: str, own: sleep.Sleeper) -> None:
    """Shut this node down if it has been emptied, or return it to service if it is back."""
    if own.stage == sleep.EMPTY:
        with lock.held_here(move.SCHEDULE) as other:
            if not other:
                switch.fall_asleep(name)
    elif own.stage in (*sleep.OUT, sleep.LATE):
        switch.set_stage(name, sleep.WOKEN, own.why or "It was switched on.")


def look_at_clock() -> None:
    """Do what is due, and doesn't take long."""
    try:
        cib, shown = cli.query(), cli.monitor()
    except ResourceError:
        # Pacemaker is stopped here, or just starting.
        return
    name, now, members = os.uname().nodename, datetime.now().astimezone(), members_of(cib, shown)
    if own := sleep.sleepers(cib).get(name):
        if cli.is_ready(cib) and cli.nodes(shown)[name]["online"]:
            look_after_itself(name, own)
    # No node is switched on while the UPS runs low.
    elif name in timekeepers(members) and not succeeds("systemctl", "is-active", "cairn-power.service"):
        # First, and on both, so that nothing else can keep a node asleep.
        wake_sleepers(cib, now)
        switch.ban_connections(cib, shown)
        if name == timekeepers(members)[0]:
            watch_sleepers(members, now)
            is_calm = not sleep.halted(cib) and not any(need.absences(members))
            if is_calm and (move.due_to_sleep(cib, now) or move.balance_is_due(cib, now) or move.is_strained(cib)):
                run("systemctl", "start", "--no-block", "cairn-move.service")


def main() -> None:
    """Entry point."""
    try:
        {"look": look_at_clock, "move": move.move_vms}[sys.argv[1]]()
    except ResourceError as problem:
        raise SystemExit(problem) from problem
