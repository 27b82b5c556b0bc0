"""The volumes in the pools outside Ceph, as the nodes list them. Pure."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.capabilities import CAPABILITIES
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import HELD, TRASHED, split

# Stands for a pool with the base images that a node of a cluster without Ceph has as files.
FILES = ""
FILE: Mapping[str, Any] = {"id": "", "snapshots": {}, "is_file": True}


@dataclass(frozen=True)
class Listing:
    """What one node has last found in one pool."""

    shared: bool
    at: float  # by the manager's monotonic clock
    volumes: Mapping[str, Mapping[str, Any]]  # size, used, id and the descriptions of its snapshots, by pool/name


def listings(news: Mapping[str, Any], pools: Mapping[str, Mapping[str, Any]], now: float) -> dict[str, Listing]:
    """Return the listings in a node's news. A pool that does not answer has none, and isn't empty for that."""
    # Ceph's images come under the same key, but never together with these.
    if "images" not in news or any(split(path)[0] not in pools for path in news["images"]):
        return {}
    identities, texts = news.get("identities", {}), news.get("descriptions", {})
    found: dict[str, dict[str, Any]] = {pool: {} for pool in pools}
    for path, (size, used) in news["images"].items():
        found[split(path)[0]][path] = {
            "size": size,
            "used": used,
            "id": identities.get(path, ""),
            "snapshots": texts.get(path, {}),
        }
    files = {path: {**FILE, "size": size, "used": size} for path, size in news.get("image_files", {}).items()}
    return ({FILES: Listing(False, now, files)} if "image_files" in news else {}) | {
        name: Listing(CAPABILITIES[pool["kind"]].shared, now, found[name])
        for name, pool in pools.items()
        if not pool["error"] and pool["kind"] in CAPABILITIES
    }


def joined(nodes: Iterable[Mapping[str, Listing]]) -> tuple[dict[str, Mapping[str, Any]], list[dict[str, Any]]]:
    """Return the volumes of all nodes by path, and the trash. Of a shared pool, the newest listing counts."""
    every = sorted((pair for own in nodes for pair in own.items()), key=lambda pair: pair[1].at)
    shared = {pool: one for pool, one in every if one.shared}
    volumes, trash = {}, []
    for listing in (*shared.values(), *(one for _pool, one in every if not one.shared)):
        for path, volume in listing.volumes.items():
            before, mark, seconds = path.rpartition(TRASHED)
            if mark and seconds.isdecimal():
                (pool, name), at = split(before.removesuffix(HELD)), datetime.fromtimestamp(int(seconds), UTC)
                trash.append({**volume, "pool": pool, "name": name, "at": at.isoformat(), "kept_until": ""})
            else:
                volumes[path] = volume
    return volumes, trash
