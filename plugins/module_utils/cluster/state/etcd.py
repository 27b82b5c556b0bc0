# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a look finds of etcd, and of the VMs and backups that are recorded there, in the shape of Ceph's answers.

Private to the collection.
"""

from __future__ import annotations

import json

from ...base.command import wait
from ...base.resource import Object, ResourceError
from ...engines.pools.names import ADDRESSES, HELD
from ...engines.pools.stored.table import Table
from ...engines.store import etcd_report
from ...engines.store.interface import StoreSilent
from ...engines.store.opener import connection, home_pool, options_here
from ..health.backups import backup_state
from ..health.etcd import SILENT, etcd_problems
from ..vms.registry import interfaces
from .ceph import NO_CLUSTER

# To wait for the store, which this run may be about to repair.
ANSWER_SECONDS = 5


def query_etcd(params: Object) -> Object:
    """Return the state of etcd as soon as it is healthy, or else after `wait` seconds. Members in `away` may be down.

    Raise StoreSilent if it has no majority.
    """
    found: Object = {}

    def is_healthy() -> bool:
        found.update(etcd_report.report())
        return not any(etcd_problems(found, params["away"]))

    healthy = wait(is_healthy, params["wait"])
    if not found["quorum"]:
        raise StoreSilent(SILENT.text)
    with connection(params) as stores:
        backups = backup_state(stores, [home_pool()])
    state = {key: found[key] for key in ("members", "quorum", "alarms", "size")}
    return state | {"healthy": bool(healthy), "backups": backups, "notes": list(backups["problems"])}


def summary(_options: Object) -> Object:
    """Return how many members are in quorum, and the problems."""
    found = etcd_report.report()
    health = f"{len(found['quorum'])} of {len(found['members'])} members of etcd are in quorum"
    return {"health": health, "checks": [one.text for one in etcd_problems(found)]}


def redundancy() -> Object:
    """Return whether etcd `answers`, and what is `missing`."""
    found = etcd_report.report()
    return {"answers": bool(found["quorum"]), "missing": [one.text for one in etcd_problems(found)]}


def contents(_objects: bool) -> Object:
    """Return the stored volumes, the addresses in seeds, and what the registry says. All are None without answer."""
    try:
        with connection(options_here(ANSWER_SECONDS)) as stores, stores.store(home := home_pool()) as store:
            entries = {f"{home}/{name}": entry for name, entry in Table(home, store).entries().items()}
            of_vms = interfaces(stores, {home})
    except ResourceError:
        return NO_CLUSTER
    notes = {path.removesuffix(HELD): json.loads(entry.notes.get(ADDRESSES, "{}")) for path, entry in entries.items()}
    return NO_CLUSTER | {
        "images": {path: entry.size for path, entry in entries.items()},
        "image_hardware": {},
        "seed_addresses": {path: found for path, found in notes.items() if found and path.endswith(".seed")},
        **of_vms,
    }
