# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of the self-test that one node, or the manager, carries out for the cluster.

A step returns `results`, and `plan` with what later steps need to know. What goes wrong is a result, not an error.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence

from ...base.resource import Object, ResourceError
from ...engines.pools.storage import Storage
from ...engines.store.interface import Taken
from ...verbs.snapshot.find import VmFinder, cluster_settings
from . import alert, backup, failover, journal, migration, networks, pool_guests, room, snapshots
from .apply import CONNECTION
from .cleanup import clean_up, remove_backups
from .disks import assign_disks
from .guests import Guests
from .results import Fault, from_error, held, skipped
from .store import silence_explained

Step = Callable[[Guests, Sequence[Object]], Iterator[Object]]
# The module of an interrupted run goes on until its step ends.
LOCK_SECONDS = 900


def begin(guests: Guests, _earlier: Sequence[Object]) -> Iterator[Object]:
    """Remove what interrupted runs have left, and find out whether and where guests can start."""
    plan = guests.plan
    yield from clean_up(guests, "an earlier run")
    yield from room.check_cluster(guests)
    if plan["guests"]:
        unusable = room.unusable_nodes(guests)
        room.refuse_without_room(guests, unusable)
        yield from (skipped("guests", node, "node_unusable", why) for node, why in unusable.items())
        plan |= {"nodes": [node for node in plan["nodes"] if node not in unusable], "room": True}
        plan["disks"] = assign_disks(plan)


def import_image(guests: Guests, _earlier: Sequence[Object]) -> Iterator[Object]:
    """Note the run in the journal, and import the image of the guests in Ceph."""
    journal.note_run(guests.finder.store, guests.plan["run"])
    if not guests.plan["main_pool"]:
        guests.import_base(guests.plan["image"])
    guests.plan["imported"] = True
    yield held("guests", "image", "built from Debian's packages")


# Each with the check that fails if the step as a whole does.
STEPS: dict[str, tuple[Step, str]] = {
    "begin": (begin, "cluster"),
    "image": (import_image, "guests"),
    "networks": (networks.check_networks, "networks"),
    "migration": (migration.check_migration, "migration"),
    "pools": (pool_guests.check_pools, pool_guests.CHECK),
    "snapshots": (snapshots.check_snapshots, "snapshot"),
    "backup": (backup.check_backup, "backup"),
    "drain": (failover.check_drain, "drain"),
    "failover": (failover.check_failover, "failover"),
    "cleanup": (lambda guests, _earlier: clean_up(guests), "cleanup"),
    "forget": (remove_backups, "cleanup"),
}


def in_cluster(step: Step, plan: Object, earlier: Sequence[Object]) -> Iterator[Object]:
    """Carry out a step while no other one runs in the cluster."""
    try:
        with silence_explained(), Storage(CONNECTION) as storage:
            pool = cluster_settings(storage.connection.homes())[0]
            finder = VmFinder(storage, pool, plan["answering"])
            with finder, finder.store.lock("selftest", LOCK_SECONDS):
                yield from step(Guests(finder, plan), earlier)
    except Taken as error:
        raise Fault("busy", str(error), "Wait until that has ended, and run this again.") from error


def on_manager(name: str, plan: Object) -> Iterator[Object]:
    """Send the alert, or wait for it."""
    if name == "send_alert":
        plan["alert"] = alert.send_alert(plan["run"])
    else:
        yield from alert.await_alert(plan["run"], plan["receivers"], plan["alert"])


def run_step(params: Object, check_mode: bool) -> Object:
    """Return the result of the module."""
    name, plan, results = params["step"], dict(params["state"]["plan"]), []
    step, check = STEPS.get(name, (None, "alert"))
    try:
        found = in_cluster(step, plan, params["state"]["results"]) if step else on_manager(name, plan)
        # One by one, so that those before an error are kept.
        for one in () if check_mode else found:
            results += [one]
    except ResourceError as error:
        results.append(from_error(check, "", error))
    return {"changed": False, "found": results, "plan": plan}
