# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How much more data a pool can take before Ceph warns that it is nearly full, also after the loss of a node.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from collections import Counter

from ...base.resource import Object, ResourceError
from ...base.units import human
from ..ceph.connection import Cluster
from ..ceph.crush import erasure_chunks
from ..ceph.health import shared_pools
from ..ceph.pool import DATA, erasure_of
from . import map as osd_map
from .capacity import room_for, shares


def bytes_left(osds: dict[int, Object], pool: Object, crush: Object, full: float) -> int:
    """Return the bytes that still fit. Pure.

    `osds` has `up`, `in`, `size` and `used` by ID, `pool` its size and rule. `full` is the usable fraction.
    """
    # Each chunk of erasure coding has only a part of the data.
    parts = erasure_chunks(erasure)[0] if (erasure := erasure_of(pool)) else 1
    return parts * min(_left(osds, places, copies, full) for _kind, places, copies in shares(crush, pool))


def _left(osds: dict[int, Object], domains: dict[str, set[int]], size: int, full: float) -> int:
    """Return the bytes that still fit if `size` of these failure domains each get a copy."""
    usable = {ident for ident, osd in osds.items() if osd["up"] and osd["in"]}
    places = [ids & usable for ids in domains.values() if ids & usable]
    sizes = [sum(osds[osd]["size"] for osd in ids) for ids in places]
    used = sum(osds[osd]["used"] for ids in places for osd in ids)
    copies = min(size, len(places))
    # Ceph copies what was on a lost place to the others, if there are enough.
    lasting = [sizes[:at] + sizes[at + 1 :] for at in range(len(sizes))] if len(places) > copies else [sizes]
    # In a rack or room, the data of a lost node goes to its neighbors.
    for at, ids in enumerate(places):
        hosts = Counter[str | None]()
        for osd in ids:
            hosts[osds[osd].get("host")] += osds[osd]["size"]
        if len(hosts) > 1:
            lasting.append([*sizes[:at], sizes[at] - max(hosts.values()), *sizes[at + 1 :]])
    return int(min(full * room_for(left, copies) for left in lasting) - used / copies) if copies else 0


def refuse_overfill(cluster: Cluster, pool: str, need: int, what: str) -> None:
    """Raise ResourceError if `need` more bytes don't fit into a pool. `what` needs them, such as "Restoring web1"."""
    if cluster.external:
        left = next((one["available"] for one in shared_pools(cluster) if one["name"] == pool), 0)
        if need > left:
            raise ResourceError(
                f"{what} takes {human(need)}, but the pool {pool} can take only {human(left)} more; delete data or "
                "snapshots, or ask Ceph's administrator for more room."
            )
        return
    pools = {one["pool_name"]: one for one in cluster.command({"prefix": "osd pool ls", "detail": "detail"})}
    if pool not in pools:
        raise ResourceError(f"{what}: Ceph has no pool {pool!r}; add it to ceph_pools and run the role ceph.")
    ratio = cluster.command({"prefix": "osd dump"}).get("nearfull_ratio", 0.85)
    data = pools[pool + DATA if erasure_of(pools.get(pool + DATA, {})) else pool]
    left = bytes_left(osd_map.read(cluster), data, cluster.command({"prefix": "osd crush dump"}), ratio)
    if need > left:
        raise ResourceError(
            f"{what} takes {human(need)}, but the pool {pool} can take only {human(max(left, 0))} more until Ceph is "
            "nearly full (also after the loss of a node); delete data or snapshots, or add disks."
        )
