# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How much of Ceph is used, by images and in pools.

Private to the collection.
"""

from __future__ import annotations

import errno
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from typing import Any

from ...base.basics import read_only_image
from ...base.resource import Object, ResourceError
from ...engines.ceph.connection import Cluster, CommandError
from ...engines.osd import map as osd_map
from ...engines.osd.room import bytes_left
from ...engines.pools.ceph.changes import has_map
from ...engines.pools.ceph.read import Pools, librbd
from ...engines.pools.ceph.volume import held_by
from ..snapshot.find import CEPH_POOLS

THREADS = 8


def image_space(image: Any) -> Object:
    """Return the size of an open image, and what it and its snapshots occupy, in whole objects."""
    rbd, size = librbd(), image.size()
    if not has_map(image, rbd):
        # Ceph would have to look for each of its objects.
        return {"provisioned": size, "written": size, "snapshots": 0}
    found: Counter[bool] = Counter()

    def count(_offset: int, length: int, exists: bool) -> None:
        found[exists] += length

    def is_mapped(snapshot: Object) -> bool:
        image.set_snap(snapshot["name"])
        return has_map(image, rbd)

    image.diff_iterate(0, size, None, count, include_parent=False, whole_object=True)
    named = [one for one in image.list_snaps() if one["namespace"] == rbd.RBD_SNAP_NAMESPACE_TYPE_USER]
    held = sum(held_by(image).values()) if named and all(map(is_mapped, named)) else 0
    return {"provisioned": size, "written": found[True], "snapshots": held}


def space_by_image(pools: Pools) -> dict[str, Object | None]:
    """Return the space of all images by `pool/name`; None for those that can't be read."""

    def look(path: str) -> Object | None:
        pool, _slash, name = path.partition("/")
        with (
            suppress(ResourceError),
            pools.explained(path),
            read_only_image(pools.rbd, pools[pool], name) as image,
        ):
            return image_space(image)
        return None

    with ThreadPoolExecutor(THREADS) as threads:
        paths = [f"{pool}/{name}" for pool, names in pools.homes() for name in names]
        return dict(zip(paths, threads.map(look, paths), strict=True))


def limit_of(kind: str, name: str, used: float, capacity: float) -> Object:
    """Return something that can get full."""
    return {"kind": kind, "name": name, "used": int(used), "capacity": int(capacity)}


def storage_limits(cluster: Cluster) -> Iterator[Object]:
    """Yield pools, quotas and OSDs. A pool's figures include other pools on its OSDs, which take its room."""
    try:
        osds, crush = osd_map.read(cluster), cluster.command({"prefix": "osd crush dump"})
    except CommandError as error:
        if error.number != errno.EACCES:
            raise
        # Somebody else's Ceph only tells what is available.
        osds, crush = {}, {}
    dump, names = cluster.command({"prefix": "osd dump"}), Pools(cluster).names - CEPH_POOLS
    stats = {pool["name"]: pool["stats"] for pool in cluster.command({"prefix": "df"})["pools"]}
    for pool in dump["pools"]:
        if (name := pool["pool_name"]) not in names & stats.keys():
            continue
        used, left = stats[name]["stored"], stats[name]["max_avail"]
        if pool["quota_max_bytes"]:
            yield limit_of("quota", f"quota of {name}", used, pool["quota_max_bytes"])
        if crush:
            # If nothing may be used, exactly what is there is too much.
            used, left = -bytes_left(osds, pool, crush, 0), bytes_left(osds, pool, crush, dump["nearfull_ratio"])
        yield limit_of("pool", f"pool {name}", used, used + left) | {"stored": stats[name]["stored"]}
    for osd in osds.values():
        if room := osd["size"] * dump["nearfull_ratio"]:
            yield limit_of("osd", f"osd.{osd['id']} on {osd['host']}", osd["used"], room) | {
                "class": osd["class"] or ""
            }


def ceph_usage(pools: Pools) -> Object:
    """Return the space of the `images`, the `limits`, and whether OSDs are down, which falsifies the pools' figures."""
    return {
        "images": space_by_image(pools),
        "limits": list(storage_limits(pools.cluster)),
        "osds_down": "OSD_DOWN" in pools.cluster.command({"prefix": "health"})["checks"],
    }
