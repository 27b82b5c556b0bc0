# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The state of the whole cluster, as Ceph's monitors report it.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Collection

from ...base.resource import Object
from .connection import Cluster

# Checks that remain for up to two weeks after the event: a daemon that crashed and runs again, an OSD that was slow for
# a moment, scrubs that are late after much data was moved. Problems that persist raise another check, such as OSD_DOWN.
PAST = frozenset(
    {
        *("RECENT_CRASH", "RECENT_MGR_MODULE_CRASH", "OSD_SLOW_PING_TIME_BACK", "OSD_SLOW_PING_TIME_FRONT"),
        *("BLUESTORE_SLOW_OP_ALERT", "BLOCK_DEVICE_STALLED_READ_ALERT"),
        *("DB_DEVICE_STALLED_READ_ALERT", "WAL_DEVICE_STALLED_READ_ALERT", "PG_NOT_SCRUBBED", "PG_NOT_DEEP_SCRUBBED"),
    }
)
# The flags of a pool without room, and Ceph's default nearfull_ratio.
FULL, NEARLY_FULL = frozenset({"nearfull", "backfillfull", "full"}), 0.85
# Checks that an unfinished upgrade raises. They endanger no data, and must not keep it from being finished.
MIXED = frozenset({"DAEMON_OLD_VERSION", "OSD_UPGRADE_FINISHED"})
# Checks that a client can cause, with which it must not hold up maintenance.
OF_CLIENTS = frozenset({"MDS_CLIENT_LATE_RELEASE", "MDS_CLIENT_RECALL", "MDS_CLIENT_OLDEST_TID"})
# Checks that the fix for CVE-2025-30156 raises until all keys are replaced, two of them as errors. That has to wait
# until every daemon has the fix, so they must not keep the update from being finished.
OLD_KEYS = frozenset(
    {
        *("AUTH_INSECURE_SERVICE_KEY_TYPE", "AUTH_INSECURE_SERVICE_TICKETS", "AUTH_INSECURE_ROTATING_SERVICE_KEY_TYPE"),
        *("AUTH_INSECURE_CLIENT_KEY_TYPE", "AUTH_INSECURE_KEYS_ALLOWED", "AUTH_INSECURE_KEYS_CREATABLE"),
    }
)
HARMLESS = PAST | MIXED | OF_CLIENTS | OLD_KEYS


def checks(health: Object) -> list[str]:
    """Return the active health checks, one sentence each; also muted ones, because they still apply."""
    return [f"{name}: {check['summary']['message']}" for name, check in health["checks"].items()]


def errors(health: Object) -> list[str]:
    """Return the names of the health checks that are errors."""
    return [name for name, check in health["checks"].items() if check.get("severity") == "HEALTH_ERR"]


def osd_usage(nodes: list[Object]) -> list[Object]:
    """Return the OSDs of `osd df tree`, each with its host."""
    hosts = {child: node["name"] for node in nodes if node["type"] == "host" for child in node["children"]}
    return [
        {
            "id": node["id"],
            "host": hosts.get(node["id"]),
            "class": node.get("device_class", ""),
            "up": node["status"] == "up",
            "in": node["reweight"] > 0,
            "size": node["kb"] * 1024,
            "used": node["kb_used"] * 1024,
        }
        for node in nodes
        if node["type"] == "osd"
    ]


def pool_usage(details: list[Object], usage: list[Object]) -> list[Object]:
    """Return the pools of `osd pool ls detail`, with their usage from `df`."""
    stats = {pool["name"]: pool["stats"] for pool in usage}
    return [
        {
            "name": pool["pool_name"],
            "size": pool["size"],
            "min_size": pool["min_size"],
            "pg_num": pool["pg_num"],
            "stored": stats.get(pool["pool_name"], {}).get("stored", 0),
            "available": stats.get(pool["pool_name"], {}).get("max_avail", 0),
        }
        for pool in details
    ]


def managers(manager_map: Object) -> list[str]:
    """Return the active manager, followed by the standbys."""
    active = [manager_map["active_name"]] if manager_map["active_name"] else []
    return active + sorted(standby["name"] for standby in manager_map["standbys"])


def fenced(dump: Object) -> list[str]:
    """Return the addresses in `osd dump` that are blocklisted for all clients, which is how a node is fenced."""
    hosts = (entry.removesuffix(":0/0").strip("[]") for entry in dump["blocklist"] if entry.endswith(":0/0"))
    return sorted(hosts)


def to_dict(cluster: Cluster, ignore: Collection[str] = ()) -> Object:
    """Collect the state of the cluster with six commands."""
    status = cluster.command({"prefix": "status"})
    monitors = status["monmap"].get("mons") or cluster.command({"prefix": "mon dump"})["mons"]
    dump = cluster.command({"prefix": "osd dump"})
    destroyed = {osd["osd"] for osd in dump["osds"] if "destroyed" in osd["state"]}
    nodes = cluster.command({"prefix": "osd df", "output_method": "tree"}, manager=True)["nodes"]
    return {
        "fsid": status["fsid"],
        "health": status["health"]["status"],
        "healthy": is_healthy(status["health"], ignore),
        "checks": checks(status["health"]),
        "errors": errors(status["health"]),
        "monitors": sorted(monitor["name"] for monitor in monitors),
        "quorum": sorted(status["quorum_names"]),
        "managers": managers(cluster.command({"prefix": "mgr dump"})),
        "osds": [osd | {"destroyed": osd["id"] in destroyed} for osd in osd_usage(nodes)],
        "fenced": fenced(dump),
        "pools": pool_usage(
            cluster.command({"prefix": "osd pool ls", "detail": "detail"}),
            cluster.command({"prefix": "df"})["pools"],
        ),
    }


def shared_pools(cluster: Cluster) -> list[Object]:
    """Return our pools in an external cluster. No more is available than their quotas allow."""
    details = cluster.pool_details()
    pools = pool_usage(details, cluster.command({"prefix": "df"})["pools"])
    for pool, detail in zip(pools, details, strict=True):
        if quota := detail["quota_max_bytes"]:
            pool["available"] = max(0, min(pool["available"], quota - pool["stored"]))
    return pools


def pool_room(details: list[Object], usage: list[Object]) -> dict[str, Object]:
    """Return what each pool holds, what its OSDs and its quota allow in all, and whether they are nearly full."""
    return {
        pool["name"]: {
            "stored": pool["stored"],
            "bytes": pool["stored"] + pool["available"],
            "quota": detail["quota_max_bytes"],
            # The flag `full` also stands for the quota.
            "nearly_full": bool(set(detail["flags_names"].split(",")) & FULL)
            and "full_quota" not in detail["flags_names"],
        }
        for pool, detail in zip(pool_usage(details, usage), details, strict=True)
    }


def external_state(cluster: Cluster) -> Object:
    """Collect what concerns us of an external cluster. It has no daemons on our nodes, whatever its hosts are named."""
    status = cluster.command({"prefix": "status"})
    # Its own checks may be about other people's pools, and must not hold up our work.
    full = [pool["pool_name"] for pool in cluster.pool_details() if "full" in pool["flags_names"].split(",")]
    ours = [f"POOL_FULL: {name} is full" for name in full]
    return {
        "external": True,
        "fsid": status["fsid"],
        "health": status["health"]["status"],
        "healthy": not ours,
        "checks": ours,
        "errors": ["POOL_FULL"] if ours else [],
        "notes": [f"For Ceph's administrator: {check}" for check in checks(status["health"])],
        **{daemons: [] for daemons in ("monitors", "quorum", "managers", "osds")},
        "fenced": fenced(cluster.command({"prefix": "osd dump"})),
        "pools": shared_pools(cluster),
    }


def is_healthy(health: Object, ignore: Collection[str] = ()) -> bool:
    """Whether nothing is wrong now, apart from ignored checks."""
    known = HARMLESS.union(ignore)
    raised = [name for name, check in health["checks"].items() if not check.get("muted") and name not in known]
    return health["status"] == "HEALTH_OK" or not raised
