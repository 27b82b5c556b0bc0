# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The part of the schedule that migrates VMs: it empties nodes that may sleep, and balances the cluster.

That can take long, so it runs as cairn-move.service, beside the look at sleeping nodes. It holds the lock of playbooks.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
import os
import time
from collections.abc import Iterator
from datetime import datetime, timedelta
from xml.etree.ElementTree import Element

from ...base.command import say
from ...base.hours import open_since
from ...base.resource import Object, ResourceError, converge, given
from ...cluster.balance.planner import TOLERANCE
from ...cluster.ha import balance, drain, underway
from ...cluster.ha.capacity import Capacity, unmeasured
from ...cluster.ha.cluster_nodes import ClusterNodes
from ...cluster.ha.members import read_members
from ...cluster.ha.requests import Migrations
from ...cluster.ha.view import View, read_table, read_view
from ...cluster.pacemaker import cli, sleep
from ...cluster.pacemaker.cib import merge, nvpairs
from ...cluster.pacemaker.cib_cluster import BALANCE
from ...cluster.state.store import reader
from ...engines.libvirt.load import measure_load
from ...engines.node import lock
from ...verbs.backup.snapshots import CONNECTION
from . import need, strain
from .switch import run_agent, set_stage

# What others are told when this has the lock.
SCHEDULE = "the schedule (ha_sleep, ha_balance)"
# The cluster's property with the time when the last balance began.
BALANCED = "cairn-balanced"
# Seconds to measure the load, until a node that was needed is considered again, and that the cluster may be busy.
MEASURE, AGAIN, LONGEST = 10, 900, 3600
# Enough to learn which domains run where.
MOMENT = 0.1
# For how long a node that is back may still get its share. Later, nobody expects migrations.
MORNING = timedelta(hours=1)
# Without ha_balance, the cluster is only balanced after a node has woken up.
DEFAULTS: Object = {"hours": [], "most": None, "tolerance": TOLERANCE, "measure_seconds": MEASURE}
DEFAULTS |= {"threshold": None, "hold_minutes": 10}
OPTIONS: Object = {"timeout": 30, "leave_domains": False, "storage_vms": []}


class ComputeNodes(ClusterNodes):
    """Nodes without OSDs or a monitor."""

    def storage_blockers(self, down: set[str]) -> Iterator[str]:
        """Ceph doesn't need them, and this node may have no key to ask it."""
        return iter(())


def set_property(name: str, value: object) -> None:
    """Set a property of the cluster, in a set of its own that site.yml leaves alone."""
    cib = cli.query()
    cli.patch(cib, merge(cib, [("crm_config", nvpairs("cluster_property_set", "schedule", name, {name: value}))], ()))


def balance_settings(cib: Element) -> Object:
    """Return ha_balance."""
    return DEFAULTS | given(**json.loads(sleep.cluster_property(cib, BALANCE, "{}")))


def due_to_sleep(cib: Element, now: datetime) -> list[str]:
    """Return the nodes that should sleep if they aren't needed. Each is emptied only once in a window."""
    return [
        name
        for name, one in sleep.sleepers(cib).items()
        if one.stage not in sleep.OUT and (opened := open_since(one.hours, now))
        if one.since < opened or (one.stage == sleep.NEEDED and now.timestamp() - one.since > AGAIN)
    ]


def due_for_vms(cib: Element, now: datetime) -> set[str]:
    """Return the nodes that are back and should get VMs: at once if others are too busy, else when their hours end."""
    return {
        name
        for name, one in sleep.sleepers(cib).items()
        if one.stage == sleep.WOKEN and (open_since(one.hours, now) or open_since(one.hours, now - MORNING))
        if one.why == need.LOAD or not open_since(one.hours, now)
    }


def new_window(cib: Element, now: datetime) -> bool:
    """Whether a window of ha_balance is open, and has had no balance yet."""
    return open_since(balance_settings(cib)["hours"], now) > float(sleep.cluster_property(cib, BALANCED, "0"))


def balance_is_due(cib: Element, now: datetime) -> bool:
    """Whether it is time for a balance. It waits for nodes that are booting."""
    return bool(due_for_vms(cib, now) or new_window(cib, now)) and not sleep.in_stage(cib, sleep.WAKING)


def migrate_batches(batches: list[list[Object]]) -> None:
    """Migrate VMs. If that fails, halt the schedule and raise ResourceError, so that somebody looks at the cause."""
    for batch in batches:
        since = time.time()
        if why := next(unrest(), None):
            raise ResourceError(why)
        say("Migrating " + ", ".join(f"{one['name']} to {one['to']}" for one in batch))
        converge(Migrations(OPTIONS), [one | {"state": "present"} for one in batch], check_mode=False)
        if problems := underway.await_migrations(since, LONGEST, say, [one["name"] for one in batch]):
            set_property(sleep.HALTED, problems[0])
            raise ResourceError(problems[0])


def unrest() -> Iterator[str]:
    """Yield the reasons why no VM should migrate while nobody watches."""
    members = read_members()
    if why := sleep.halted(members.cib):
        yield why
    yield from need.absences(members)
    yield from reader().stalls(CONNECTION)


def reasons_to_stay(cib: Element, view: View, name: str) -> Iterator[str]:
    """Yield why a node can't sleep now; first what is quick to find out."""
    if tied := sorted(vm for vm, one in view.table.vms.items() if one.pin == name):
        yield f"It has the local disks of {', '.join(tied)}."
    off = sleep.in_stage(cib, *sleep.OUT) | {name}
    try:
        yield from need.waiting_vms(view)
        yield from need.too_few_votes(view.members, off)
        if run_agent(cib, name, "status") != "on":
            yield "Its BMC does not answer, so nothing could switch it on again."
        wanted = {"name": name, "state": "present", "availability": "drained", "attributes": None}
        converge(ComputeNodes(OPTIONS), [wanted], check_mode=True)
        yield from need.harm_of_leaving(view, name)
        yield from need.too_much_load(measure_load(balance.usable_nodes(view), MEASURE), off, need.QUIET)
    except ResourceError as error:
        yield str(error).splitlines()[0]


def empty_node(name: str) -> None:
    """Move the VMs off a node, unless it is needed. It then shuts itself down."""
    if why := next(reasons_to_stay(cli.query(), read_view(), name), None):
        say(f"{name} stays on. {why}")
        set_stage(name, sleep.NEEDED, why)
        return
    # First, so that an attempt that fails is not repeated all night.
    set_stage(name, sleep.WOKEN, f"It is not empty yet; see 'journalctl -u cairn-move' on {os.uname().nodename}.")
    view = read_view()
    then = drain.departures(view.table, view.members, {name}, view.now)[0]
    groups = Capacity(view.table, view.members).groups(dict.fromkeys(then, name), unmeasured([name]))
    migrate_batches(balance.batches({group: then[group.names[0]] for group in groups}))
    if read_table().on(name):
        raise ResourceError(f"{name} stays on, because it still has VMs; see 'cairn vm list'.")
    say(f"{name} is empty, and goes to sleep.")
    set_stage(name, sleep.EMPTY)


def balance_cluster(cib: Element, now: datetime) -> None:
    """Do what balance.yml does. Outside the hours of ha_balance, VMs only move to nodes that have woken up."""
    back, whole, settings = due_for_vms(cib, now), new_window(cib, now), balance_settings(cib)
    # First, so that an attempt that fails is not repeated.
    if whole:
        set_property(BALANCED, int(now.timestamp()))
    for name in back:
        set_stage(name, sleep.AWAKE, sleep.sleepers(cib)[name].why)
    found = balance.plan_balance(OPTIONS | settings | {"seconds": settings["measure_seconds"]}, None if whole else back)
    migrate_batches(found["batches"])
    say(f"The imbalance was {found['before']['imbalance']} points, and is {found['after']['imbalance']}.")


def is_strained(cib: Element) -> bool:
    """Look at the imbalance if ha_balance has a threshold, and return whether it has been above that long enough."""
    settings, seen = balance_settings(cib), None
    if settings["threshold"] is not None:
        loads = measure_load(balance.usable_nodes(read_view()), min(settings["measure_seconds"], MEASURE))
        seen = strain.after_look(strain.load(), read_view(), loads, settings["threshold"])
    strain.save(seen)
    return strain.has_lasted(seen, settings)


def relieve(cib: Element) -> None:
    """Balance the cluster by its mean load, if the imbalance has lasted. The hold time then begins again."""
    settings, seen = balance_settings(cib), strain.load()
    if seen and strain.has_lasted(seen, settings):
        strain.save(None)
        found = balance.plan_balance(
            OPTIONS | settings, mean=seen.mean(measure_load(balance.usable_nodes(read_view()), MOMENT))
        )
        migrate_batches(found["batches"])
        say(f"The imbalance was {found['before']['imbalance']} points, and is {found['after']['imbalance']}.")


def move_vms() -> None:
    """Do one thing that is due, so that playbooks get their turn; nothing if one runs, or the cluster is in trouble."""
    if why := next(unrest(), None):
        say(f"No VM moves now. {why}")
        return
    with lock.held_here(SCHEDULE) as other:
        if other:
            return
        underway.await_migrations(time.time(), LONGEST, say)
        cib, now = cli.query(), datetime.now().astimezone()
        if names := due_to_sleep(cib, now):
            homes = list(read_table().places().values())
            empty_node(min(sorted(names), key=homes.count))
        elif balance_is_due(cib, now):
            balance_cluster(cib, now)
        else:
            relieve(cib)
