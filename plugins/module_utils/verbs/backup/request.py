# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Backups that somebody wants now, and how far they are.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterable

from ...base.command import run
from ...base.resource import Object, ResourceError
from ...cluster.health.backups import is_damaged
from ...engines.pools.storage import Storage
from ...engines.store.interface import Connection
from ...engines.store.opener import connection
from ..snapshot.find import VmFinder
from . import records, undeclared
from .settings import Settings, read_settings, require_repository

GIB = 1 << 30


def check_known(names: Iterable[str], settings: Settings, params: Object) -> None:
    """Raise ResourceError for VMs that can't be backed up."""
    require_repository(settings)
    if set(names) - settings.vms.keys():
        with Storage(params) as storage, VmFinder(storage, settings.pool, settings.nodes) as finder:
            settings = undeclared.included(settings, finder)
    if unknown := sorted(set(names) - settings.vms.keys()):
        raise ResourceError(
            f"{', '.join(unknown)}: the cluster has no such VM with disks in its pools; "
            f"there are {', '.join(sorted(settings.vms)) or 'none'}."
        )


def back_up_now(params: Object, check_mode: bool) -> Object:
    """Ask for the backups, and return their state."""
    settings, names = read_settings(), params["name"]
    check_known(names, settings, params)
    asks = not params["requested"] and not check_mode
    with connection(params) as cluster:
        if asks:
            with cluster.store(settings.pool) as store:
                records.request_backups(store, names)
        found = backup_progress(cluster, settings.pool, names)
    if not check_mode and any(one["state"] == "waiting" for one in found.values()):
        run("systemctl", "start", "--no-block", "cairn-backup.service")
    return {"changed": not params["requested"], "backups": found}


def backup_progress(cluster: Connection, pool: str, names: Iterable[str]) -> dict[str, Object]:
    """Return how far the backups of VMs are: `state` (waiting, running, done or failed), `percent` and `problem`.

    `damaged`: the repository is, and a new backup may share the damaged data.
    """
    with cluster.store(pool) as store:
        # In this order, because a record is written before its request is removed.
        waiting, there = records.read_requests(store), records.read_backups(store)
    damage = {"damaged": is_damaged(there.get(records.REPOSITORY, {}))}
    return {name: state_of(there.get(name, {}), waiting=name in waiting) | damage for name in names}


def state_of(record: Object, *, waiting: bool) -> Object:
    """Describe the backup of one VM."""
    running, points = record.get("running"), record.get("points") or []
    found: Object = {"state": "waiting", "node": None, "percent": 0, "problem": "", "new": None}
    if running:
        return found | {
            "state": "running",
            "node": running["node"],
            "percent": 100 * running["done"] // running["size"] if running["size"] else 0,
        }
    if waiting:
        return found | ({"waits": record["waits"]} if record.get("waits") else {})
    problem = record.get("problem", "")
    return found | {
        "state": "failed" if problem else "done",
        "percent": 0 if problem else 100,
        "problem": problem,
        "new": points[-1]["new"] if points else None,
    }


def line_of(name: str, one: Object) -> str:
    """Return the state of a backup as a line for the user."""
    if one["state"] == "running":
        return f"{name}: {one['percent']} % on {one['node']}"
    if one["state"] == "done":
        new = f", {one['new'] / GIB:.2f} GiB new" if one["new"] is not None else ""
        doubt = "; it may be unreadable, because the repository has failed its check" if one.get("damaged") else ""
        return f"{name}: done{new}{doubt}"
    if one.get("waits"):
        return f"{name}: waits for {one['waits']}"
    return f"{name}: {one['problem'] or one['state']}"
