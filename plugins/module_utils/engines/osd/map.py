# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""OSDs in the cluster's map: in or out, destroyed or purged.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterable

from ...base.command import wait
from ...base.resource import Change, Object, ResourceError, remove
from ..ceph.connection import CephResource, Cluster, CommandError
from ..ceph.health import osd_usage as with_hosts
from . import capacity

TIB = 1 << 40
# A weight that differs from the disk's size by less than this fraction is right.
SLACK = 0.01
# Config keys with the uuids of OSDs that were destroyed for a new disk, kept until the replacement is complete.
REPLACING = "cairn/replacing/"
# Seconds in which the manager learns that the data of an OSD that has just stopped is on others.
NEWS = 20.0


def to_dict(osd: Object, usage: Object, node: Object) -> Object:
    """Convert an OSD of `osd dump`, and add its figures from `osd df tree`."""
    size = usage.get("size", 0)
    return {
        "id": osd["osd"],
        "uuid": osd["uuid"],
        "host": usage.get("host"),
        "class": usage.get("class") or None,
        "up": bool(osd["up"]),
        "in": bool(osd["in"]),
        "destroyed": "destroyed" in osd["state"],
        "new": "new" in osd["state"],
        "weight": node.get("crush_weight", 0.0),
        "size": size,
        "used": usage.get("used", 0),
        "groups": node.get("pgs", 0),
    }


def read(cluster: Cluster) -> dict[int, Object]:
    """Return all OSDs in the map, by ID."""
    nodes = cluster.command({"prefix": "osd df", "output_method": "tree"}, manager=True)
    listed = [*nodes["nodes"], *nodes.get("stray", [])]
    by_id = {node["id"]: node for node in listed if node["type"] == "osd"}
    usage = {osd["id"]: osd for osd in with_hosts(listed)}
    dump = cluster.command({"prefix": "osd dump"})
    old = cluster.command({"prefix": "config-key dump", "key": REPLACING}) or {}
    found = [to_dict(osd, usage.get(osd["osd"], {}), by_id.get(osd["osd"], {})) for osd in dump["osds"]]
    return {
        osd["id"]: osd | {"replacing": old.get(f"{REPLACING}{osd['id']}", osd["uuid"]) != osd["uuid"]} for osd in found
    }


def device_size(cluster: Cluster, ident: int) -> int:
    """Return the size with which an OSD has started. `osd df` has 0 while it is out, or the size of its last disk."""
    found = cluster.command({"prefix": "osd metadata", "id": ident})
    return int(found["bluestore_bdev_size"]) + int(found.get("bluefs_db_size", 0))


def answered(cluster: Cluster, prefix: str, ids: Iterable[int]) -> Object:
    """Return the manager's answer about OSDs; empty if the command fails, which is how the manager says no."""
    try:
        return cluster.command({"prefix": prefix, "ids": [str(ident) for ident in ids]}, manager=True) or {}
    except CommandError:
        return {}


def available(status: Object) -> bool:
    """Whether the OSDs that are up can serve the data of all placement groups."""
    states = {word for entry in status["pgmap"].get("pgs_by_state", []) for word in entry["state_name"].split("+")}
    active = sum(e["count"] for e in status["pgmap"].get("pgs_by_state", []) if "active" in e["state_name"].split("+"))
    whole = active == status["pgmap"]["num_pgs"] and not status["pgmap"].get("unfound_objects")
    return whole and not states & {"incomplete", "down", "stale", "unknown", "peering"}


def served_without(cluster: Cluster, ids: list[int]) -> bool:
    """Whether all placement groups are active, by reports that no longer count on some OSDs.

    For some seconds after an OSD has stopped, the status still has the states from before.
    """
    groups = cluster.command({"prefix": "pg dump", "dumpcontents": ["pgs_brief"]}, manager=True)["pg_stats"]
    return all(
        "active" in states and "stale" not in states and set(ids).isdisjoint(acting)
        for states, acting in ((group["state"].split("+"), group["acting"]) for group in groups)
    )


def judge(cluster: Cluster, ids: Iterable[int], osds: dict[int, Object]) -> Object:
    """Return what can be done with some OSDs at once.

    `safe`: no data is lost with them. `stoppable`: the others can continue without them. `dispensable`: they are down,
    and all data is available without them. `obstacle`: why their data can't be moved to others, or None.
    """
    there = [ident for ident in ids if ident in osds]
    safe = set(answered(cluster, "osd safe-to-destroy", there).get("safe_to_destroy", []))
    down = not any(osds[ident]["up"] for ident in there)
    pools = cluster.command({"prefix": "osd pool ls", "detail": "detail"})
    crush = cluster.command({"prefix": "osd crush dump"})
    ratio = cluster.command({"prefix": "osd dump"}).get("nearfull_ratio", 0.85)
    return {
        "safe": set(there) <= safe,
        "stoppable": down or bool(answered(cluster, "osd ok-to-stop", there).get("ok_to_stop")),
        "dispensable": down and served_without(cluster, there) and available(cluster.command({"prefix": "status"})),
        "obstacle": capacity.obstacle(set(there), osds, pools, crush, ratio),
    }


def may_become(state: str, judged: Object) -> bool:
    """Whether OSDs can be destroyed or absent without a loss of data."""
    return bool(judged["safe"] or (state == "destroyed" and judged["dispensable"]))


class CephOsdMap(CephResource):
    """One object per OSD, by ID."""

    plural = "osds"
    key = "id"

    def read(self, wanted: list[Object] | None) -> dict[str, Object]:
        """Return the OSDs by ID, with what can be done with all OSDs of the task at once."""
        osds = read(self.cluster)
        ids = set(osds) if wanted is None else {int(item["id"]) for item in wanted} & set(osds)
        alive = {ident for ident in ids if not osds[ident]["destroyed"]}
        ends = {item.get("state") for item in wanted or [] if int(item["id"]) in alive} & {"absent", "destroyed"}
        judged: Object = {}

        def harmless() -> bool:
            judged.update(judge(self.cluster, ids, osds))
            return all(may_become(str(state), judged) for state in ends)

        if wanted:
            wait(harmless, NEWS, pause=1)
        for ident in ids & {int(item["id"]) for item in wanted or [] if item.get("by_size")}:
            osds[ident]["size"] = device_size(self.cluster, ident)
        return {str(ident): osds[ident] | judged for ident in sorted(ids)}

    def normalise(self, wanted: Object, current: Object | None) -> Object:
        """Raise ResourceError for an OSD that does not exist, unless it is to be destroyed or absent."""
        if wanted["state"] != "present":
            return wanted | {"in": None, "by_size": None, "replacing": None}
        if current is None:
            raise ResourceError(f"There is no osd.{wanted['id']} in this cluster; see 'ceph osd tree'.")
        return wanted

    def plan(self, current: Object | None, wanted: Object) -> list[Change]:
        """Mark in or out, destroy or purge. Raise ResourceError if data would be lost or has nowhere to go."""
        if current is None:
            return []
        if wanted["state"] == "absent":
            # A destroyed OSD has nothing left to lose.
            self.check(current, current["destroyed"] or may_become("absent", current))
            return remove()
        if wanted["state"] == "destroyed":
            if current["destroyed"]:
                return []
            self.check(current, may_become("destroyed", current))
            return [Change("destroyed", False, True)]
        # Also if it is already out: it would wait for room forever.
        if wanted["in"] is False and current["obstacle"] and (current["in"] or not current["safe"]):
            raise ResourceError(current["obstacle"])
        changes = []
        if wanted["replacing"] is False and current["replacing"]:
            changes.append(Change("replacing", True, False))
        if wanted["in"] is not None and wanted["in"] != current["in"]:
            changes.append(Change("in", current["in"], wanted["in"]))
        weight = current["size"] / TIB
        if wanted["by_size"] and abs(current["weight"] - weight) > SLACK * weight:
            changes.append(Change("weight", current["weight"], round(weight, 5)))
        return changes

    def check(self, osd: Object, harmless: bool) -> None:
        """Raise ResourceError for an OSD that is still needed."""
        if not harmless:
            raise ResourceError(
                f"osd.{osd['id']} may hold the last copy of some data; wait until that has been moved to other OSDs, "
                "or start the OSDs that are down (see 'ceph health detail')."
            )

    def apply(self, current: Object | None, wanted: Object, changes: list[Change]) -> None:
        """Carry out the plan of one OSD."""
        found, ident = current or {}, int(wanted["id"])
        names, key = [str(ident)], f"{REPLACING}{ident}"
        if wanted["state"] == "destroyed":
            self.cluster.command({"prefix": "config-key set", "key": key, "val": found["uuid"]})
        if wanted["state"] == "absent":
            self.cluster.command({"prefix": "config-key rm", "key": key})
        if wanted["state"] in ("absent", "destroyed"):
            verb = "purge" if wanted["state"] == "absent" else "destroy"
            self.cluster.command({"prefix": "osd down", "ids": names})
            # The manager reports no down OSD as safe while others are not clean; check() has already made sure.
            consent = {"yes_i_really_mean_it": True} | ({} if found["safe"] else {"force": True})
            self.cluster.command({"prefix": f"osd {verb}", "id": ident, **consent}, manager=True)
        for change in changes:
            if change.field == "weight":
                reweight = {"prefix": "osd crush reweight", "name": f"osd.{ident}", "weight": change.after}
                self.cluster.command(reweight)
            elif change.field == "replacing":
                self.cluster.command({"prefix": "config-key rm", "key": key})
            elif change.field == "in":
                self.cluster.command({"prefix": f"osd {'in' if change.after else 'out'}", "ids": names})
