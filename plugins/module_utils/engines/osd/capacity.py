# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the other OSDs of a cluster have room for the data of some of them. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from ...base.resource import Object
from ...base.units import human

# The failure domain of CRUSH rules whose replicas may share a host.
OSD = "osd"


def can_replace_nodes(nodes: int, sizes: Iterable[int]) -> bool:
    """Whether Ceph can copy the data of a lost node to others. Each node holds one copy, so there must be more nodes
    than copies; `sizes` has the number of copies of each pool.
    """
    return nodes > max(sizes, default=3)


def osds_below(buckets: dict[int, Object], item: int) -> set[int]:
    """Return the OSDs below an item of the CRUSH map; IDs of OSDs start at 0, those of buckets are negative."""
    if item >= 0:
        return {item}
    children = buckets[item]["items"] if item in buckets else []
    return {osd for child in children for osd in osds_below(buckets, child["id"])}


def subtree(buckets: dict[int, Object], item: int) -> Iterator[Object]:
    """Yield a bucket and all buckets below it."""
    if item in buckets:
        yield buckets[item]
        for child in buckets[item]["items"]:
            yield from subtree(buckets, child["id"])


def domains(crush: Object, rule: Object) -> tuple[str, dict[str, set[int]]]:
    """Return the failure domain of a rule (such as `host`), and the OSDs of each bucket of that type."""
    buckets = {bucket["id"]: bucket for bucket in crush["buckets"]}
    root = next(step["item"] for step in rule["steps"] if step["op"] == "take")
    kind = str([step["type"] for step in rule["steps"] if step["op"].startswith("choose")][-1])
    if kind == OSD:
        return kind, {f"osd.{osd}": {osd} for osd in osds_below(buckets, root)}
    places = (bucket for bucket in subtree(buckets, root) if bucket["type_name"] == kind)
    return kind, {bucket["name"].partition("~")[0]: osds_below(buckets, bucket["id"]) for bucket in places}


def shares(crush: Object, pool: Object) -> list[tuple[str, dict[str, set[int]], int]]:
    """Return what `domains` does, and the copies there: of the whole pool, or of each room if all have a full set."""
    rule = next(rule for rule in crush["rules"] if rule["rule_id"] == pool["crush_rule"])
    kind, places = domains(crush, rule)
    *outer, inner = (step for step in rule["steps"] if step["op"].startswith("choose"))
    if outer and sum(step["op"] == "take" for step in rule["steps"]) == 1:
        steps = [step for step in rule["steps"] if step is not inner]
        rooms = [ids for ids in domains(crush, {"steps": steps})[1].values() if ids]
        if len(rooms) * inner["num"] == pool["size"]:
            return [(kind, {name: ids for name, ids in places.items() if ids <= room}, inner["num"]) for room in rooms]
    return [(kind, places, pool["size"])]


def room_for(sizes: Iterable[float], copies: int) -> float:
    """Return how much data fits on places of these sizes, if all copies of it are on different ones."""
    ordered = sorted(sizes, reverse=True)
    copies = min(copies, len(ordered))
    # The largest places hold one copy of everything each, however large they are. The rest holds the other copies.
    return min((sum(ordered[at:]) / (copies - at) for at in range(copies)), default=0)


def osd_names(ids: set[int]) -> str:
    """Return the names of OSDs, such as osd.3, as text."""
    return ", ".join(f"osd.{ident}" for ident in sorted(ids))


def obstacle(
    gone: set[int], osds: dict[int, Object], pools: list[Object], crush: Object, full: float = 0.85
) -> str | None:
    """Explain why the data of some OSDs can't be moved to others; None if it can.

    `osds` has `up`, `in`, `size` and `used` by ID, `pools` name, size and the ID of the rule. `full` is the usable
    fraction of an OSD.
    """
    usable = {ident for ident, osd in osds.items() if osd["up"] and osd["in"]}
    for pool, (kind, places, copies) in ((one, share) for one in pools for share in shares(crush, one)):
        rest = {place: ids & usable - gone for place, ids in places.items() if ids & usable - gone}
        if not gone & {osd for ids in places.values() for osd in ids}:
            continue
        if len(rest) < copies:
            name, what = pool["pool_name"], "OSDs" if kind == OSD else f"{kind}s with OSDs"
            each = "" if copies == pool["size"] else " of each failure domain"
            remedy = "move its images" if pool.get("erasure_code_profile") else f"lower ceph_pools.{name}.size"
            return (
                f"The pool {name} keeps {copies} copies on different {kind}s{each}, but without {osd_names(gone)} "
                f"only {len(rest)} {what} would be left; replace the disk with playbooks/replace_disk.yml, add "
                f"another one, or {remedy}."
            )
        where = set().union(*places.values())
        used = sum(osds[osd]["used"] for osd in where if osd in osds)
        size = room_for((sum(osds[osd]["size"] for osd in ids) for ids in rest.values()), copies) * copies
        if used > full * size:
            return (
                f"The data of {osd_names(gone)} does not fit on the others: {osd_names(set().union(*rest.values()))} "
                f"would have to hold {human(used)}, but may hold only {human(int(full * size))} with {copies} "
                f"copies on different {kind}s; add a disk, or delete data."
            )
    return None


def irreplaceable_nodes(osds: dict[int, Object], pools: list[Object], crush: Object, full: float) -> list[str]:
    """Return the nodes whose data would not all fit on the others; none if Ceph can't replace nodes anyway.

    The arguments are those of `obstacle`; `osds` also has `host`.
    """
    hosts: dict[str, set[int]] = {}
    for ident, osd in osds.items():
        if osd["up"] and osd["in"] and osd["host"]:
            hosts.setdefault(osd["host"], set()).add(ident)
    # Erasure coding over all nodes can't be rebuilt, but the other pools are.
    pools = [pool for pool in pools if not pool.get("erasure_code_profile") or pool["size"] < len(hosts)]
    if not can_replace_nodes(len(hosts), (pool["size"] for pool in pools)):
        return []
    return [host for host, ids in sorted(hosts.items()) if obstacle(ids, osds, pools, crush, full)]
