# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a look finds of Ceph, on the node and in the cluster, and of the backups.

Private to the collection.
"""

from __future__ import annotations

import errno
from collections.abc import Mapping

from ...base.basics import external_settings
from ...base.command import wait
from ...base.resource import Object
from ...engines.ceph import report as ceph_report
from ...engines.ceph.connection import Cluster, CommandError
from ...engines.ceph.health import checks, external_state, is_healthy, to_dict
from ...engines.ceph.progress import copying
from ...engines.osd import create as osd_create
from ...engines.osd.capacity import irreplaceable_nodes
from ...engines.pools.ceph import lock as rbd_lock
from ...engines.pools.ceph import report as rbd_report
from ...engines.store.ceph import CephConnection
from ...engines.store.opener import home_pool
from ..health.backups import backup_state
from ..vms.registry import interfaces

# The facts of the cluster on a node that can't ask it.
NO_CLUSTER = rbd_report.NOTHING
# Ceph's health checks with which disks may hang. A migration would fail.
STALLED = {"PG_AVAILABILITY", "SLOW_OPS", "OSD_FULL", "POOL_FULL"}


def daemons() -> Object:
    """Return what this node has of Ceph."""
    found = ceph_report.report()
    return found | {"osds_run": osd_create.all_run(found["osds"])}


def can_ask(conf: str) -> bool:
    """Whether this node can tell the state of Ceph."""
    return bool(ceph_report.mon_store() or external_settings(conf))


def contents(objects: bool) -> Object:
    """Return the images, and what the registry says of the VMs; with `objects`, also what the roles compare."""

    def of_vms(cluster: Cluster, with_images: set[str]) -> Object:
        # The home has the records, even if all disks are in other pools, or the last VM has just left.
        stores, home = CephConnection(cluster), home_pool()
        return interfaces(stores, with_images | ({home} if home and home in stores.homes() else set()))

    return rbd_report.report(of_vms, objects=objects)


def stale_locks(params: Object, where: Mapping[str, str | None]) -> list[Object]:
    """Return the locks on `disks` of nodes that don't run the VM. `where` has the address of each VM's node."""
    with Cluster(params) as cluster:
        held = rbd_lock.lock_owners(cluster, params["pool"], params["disks"])
    return rbd_lock.stale_locks(held, params["disks"], where)


def notes(cluster: Cluster, osds: list[Object]) -> list[str]:
    """Return sentences about copies of data: being made now, or without room after the loss of a node."""
    pools = cluster.command({"prefix": "osd pool ls", "detail": "detail"})
    crush = cluster.command({"prefix": "osd crush dump"})
    # Ceph copies no data to OSDs that are fuller than this.
    full = cluster.command({"prefix": "osd dump"}).get("backfillfull_ratio", 0.9)
    names = irreplaceable_nodes({osd["id"]: osd for osd in osds}, pools, crush, full)
    text = "If a node such as {} is lost, the others have no room for all its data; add disks, or delete data."
    return [*copying(cluster.command({"prefix": "status"})["pgmap"]), *(text.format(name) for name in names[:1])]


def manager_answers(cluster: Cluster) -> bool:
    """Whether a manager answers. Ceph calls itself healthy while one starts, and for two minutes without any."""
    try:
        cluster.command({"prefix": "osd df"}, manager=True)
    except CommandError as error:
        if error.number != errno.ETIMEDOUT:
            raise
        return False
    return True


def awaited_state(cluster: Cluster, ignore: list[str], seconds: int) -> Object:
    """Return the state of the cluster as soon as it is healthy, or else after some seconds."""
    if cluster.external:
        if seconds:
            wait(lambda: external_state(cluster)["healthy"], seconds, pause=5)
        return external_state(cluster)
    if seconds:
        wait(lambda: is_healthy(cluster.command({"prefix": "health"}), ignore) and manager_answers(cluster), seconds)
    ceph = to_dict(cluster, ignore)
    return ceph | {"notes": notes(cluster, ceph["osds"])}


def query_ceph(params: Object) -> Object:
    """Return the state of Ceph, and of the backups."""
    with Cluster(params) as cluster:
        ceph = awaited_state(cluster, params["ignore"], params["wait"])
        ceph["backups"] = backup_state(CephConnection(cluster), [pool["name"] for pool in ceph["pools"]])
        ceph["notes"] += ceph["backups"]["problems"]
    return ceph


def health(options: Object) -> Object:
    """Return what the monitors say, which they also tell a node that only has the guests' key."""
    with Cluster(options) as cluster:
        return dict(cluster.command({"prefix": "health"}))


def summary(options: Object) -> Object:
    """Return Ceph's health, and its checks."""
    found = health(options)
    return {"health": found["status"], "checks": checks(found)}


def stalls(options: Object) -> list[str]:
    """Return a sentence for each check that means that I/O waits."""
    return [f"Ceph reports {name}." for name in health(options)["checks"] if name in STALLED]
