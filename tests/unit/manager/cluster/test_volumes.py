"""What the manager knows of the volumes outside Ceph."""

from __future__ import annotations

import json

import pytest
from cairn.server.cluster.picture.occupants import occupants
from cairn.server.cluster.picture.unused import stored_images

from .conftest import Recording

ROOM = {"size": 100, "free": 50, "error": None}
POOLS = {"fast": ROOM | {"kind": "local"}, "nas": ROOM | {"kind": "nfs"}}
GONE = "fast/ci1.disk0.cairn-trash-1767225600"


def lists(cluster: Recording, node: str, *paths: str) -> None:
    identities = dict.fromkeys(paths, f"id-{node}")
    cluster.watch.hear(node, {"at": 9, "images": {path: [5, None] for path in paths}, "identities": identities})


def unused(cluster: Recording) -> list[str]:
    return [one.path for one in stored_images(cluster.known, cluster.state.vms) if one.pool in POOLS]


@pytest.fixture
def pooled(healthy: Recording) -> Recording:
    healthy.watch.hear("node1", {"at": 9, "disks": []})
    for node in healthy.known.machines:
        healthy.watch.hear(node, {"at": 9, "pools": POOLS})
    lists(healthy, "node2", "fast/web1.old", "nas/old1.disk0")
    lists(healthy, "node3", GONE, "nas/old1.disk0")
    return healthy


def test_the_detached_disks_and_the_trash_of_all_nodes(pooled: Recording) -> None:
    found = stored_images(pooled.known, pooled.state.vms)
    assert [(one.path, one.owner, one.size, one.id, one.trashed and one.trashed.year) for one in found] == [
        ("fast/web1.old", "web1", 5, "id-node2", None),
        ("nas/old1.disk0", "old1", 5, "id-node3", None),
        ("fast/ci1.disk0", "ci1", 5, "id-node3", 2026),
    ]
    assert {one.name: one.size for one in occupants(pooled.known, pooled.state.vms)} == {"web1.old": 5, "old1": 5}


def test_a_name_is_taken_while_its_disks_are_left(pooled: Recording) -> None:
    assert pooled.known.saved.has("old1")
    lists(pooled, "node1")
    assert not pooled.known.saved.has("old1")
    assert unused(pooled) == ["fast/web1.old", "fast/ci1.disk0"]


def test_silence_and_news_of_ceph_empty_no_pool(pooled: Recording) -> None:
    before = unused(pooled)
    pooled.watch.hear("node1", {"at": 9, "images": {"vms/web1.disk0": [5, 1]}})
    pooled.watch.hear("node2", None)
    pooled.watch.hear("node3", {"at": 9, "pools": {name: one | {"error": "Away."} for name, one in POOLS.items()}})
    lists(pooled, "node3")
    assert unused(pooled) == before != []


def test_a_pool_that_a_node_no_longer_has_is_forgotten(pooled: Recording) -> None:
    pooled.watch.hear("node2", {"at": 9, "pools": {}})
    assert unused(pooled) == ["nas/old1.disk0", "fast/ci1.disk0"]


def test_snapshots_and_use_come_from_the_node_that_has_the_disk(pooled: Recording) -> None:
    path = "fast/web1.disk0"
    texts = {
        name: json.dumps({"vm": "web1", "at": "2026-01-01T00:00:00+00:00", "kind": kind, "disks": [path]})
        for name, kind in (("before", "manual"), ("backup-1", "backup"))
    }
    others = pooled.known.saved.of("web1").snapshots
    pooled.watch.hear("node2", {"at": 9, "images": {path: [5, 2]}, "descriptions": {path: texts}})
    pooled.watch.hear("node1", {"at": 9, "disks": sorted(pooled.known.saved.disks or ())})
    assert [one.name for one in pooled.known.saved.of("web1").snapshots if one not in others] == ["before"]
    assert pooled.known.images[path] == (5, 2)
    lists(pooled, "node2", path)
    assert pooled.known.saved.of("web1").snapshots == others


@pytest.mark.parametrize(("vm", "orders"), [("web1", 1), ("db1", 0)])
def test_the_nodes_list_again_when_work_on_such_a_vm_has_ended(
    pooled: Recording, monkeypatch: pytest.MonkeyPatch, vm: str, orders: int
) -> None:
    given: list[None] = []
    monkeypatch.setattr(pooled.watch, "order", lambda: given.append(None))
    claim = {"id": "a", "vms": {vm: "snapshot"}, "by": "", "node": "node2", "process": 1, "since": 1.0}
    for claims in ([claim], [claim], [], []):
        pooled.watch.hear("node1", {"at": 9, "claims": claims})
    assert len(given) == orders
