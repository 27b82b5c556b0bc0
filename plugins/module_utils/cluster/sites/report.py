# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which VMs the two clusters have, read on nodes that may have no cluster yet.

Private to the collection.
"""

from __future__ import annotations

from contextlib import suppress

from ...base.resource import Object, ResourceError
from ...engines.ceph.connection import ADMIN_KEYRING, Cluster
from ...engines.pools.ceph.report import CONNECTION
from .record import as_facts, read_side
from .site import OtherSite, link_key


def report(mirror: Object | None, own_monitors: list[str]) -> Object | None:
    """Return the disks `here`, and those in each cluster that this node does not belong to; null if it is silent.

    `mirror` has the `sites`, their `secret` and the `pool`. Nodes without a cluster ask both: one of them is its own,
    which doesn't exist.
    """
    if not (mirror and mirror["sites"] and mirror["secret"]):
        return None
    key = link_key(mirror["secret"])
    there: Object = {}
    for name, monitors in mirror["sites"].items():
        if not set(monitors or []) & set(own_monitors):
            there[name] = disks_in_pool(OtherSite(name, monitors, key), mirror["pool"])
    here = disks_in_pool(Cluster(CONNECTION), mirror["pool"]) if ADMIN_KEYRING.exists() else None
    return {"here": here, "there": there}


def disks_in_pool(cluster: Cluster, pool: str) -> Object | None:
    """Return the disks in a pool by VM; None if the cluster does not answer."""
    with suppress(ResourceError), cluster, cluster.ioctx(pool) as ioctx:
        return as_facts(read_side(ioctx))
    return None
