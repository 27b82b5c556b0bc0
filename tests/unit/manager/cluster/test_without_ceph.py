"""The picture of a cluster whose records are in etcd."""

from __future__ import annotations

from dataclasses import replace
from types import SimpleNamespace
from typing import Any

import pytest
from cairn.server.cluster.picture.unused import stored_images

from .conftest import Recording

THREE = ["node1", "node2", "node3"]
POOLS = {"fast": {"kind": "local", "size": 100, "free": 60, "error": None}}
CD = "vms/base.cd.12345678"


def etcd(cluster: Recording, quorum: list[str], alarms: tuple[str, ...] = ()) -> None:
    cluster.watch.hear("node1", {"at": 9, "etcd": {"members": THREE, "quorum": quorum, "alarms": list(alarms)}})


def has_files(cluster: Recording, node: str, **files: Any) -> None:
    cluster.watch.hear(node, {"at": 9, "pools": POOLS, "images": {}, "image_files": files})


@pytest.fixture
def bare(healthy: Recording) -> Recording:
    nodes = {name: {**one, "storage_pools": {"fast": {"kind": "local"}}} for name, one in healthy.known.nodes.items()}
    healthy.know(nodes=nodes, ceph=None)
    healthy.watch.hear("node1", {"at": 9, "disks": ["vms/web1.seed"]})
    for node in THREE:
        has_files(healthy, node)
    etcd(healthy, THREE)
    return healthy


def test_nothing_is_wrong_without_ceph(bare: Recording) -> None:
    storage = bare.state.storage
    assert (bare.state.store, storage.answers, storage.size, storage.used) == ("etcd", True, 300, 120)
    assert (bare.sentences, [node.monitor for node in bare.state.nodes]) == ([], [True] * 3)


def test_a_lost_member_and_an_alarm_are_problems(bare: Recording) -> None:
    etcd(bare, THREE[:2], ("NOSPACE",))
    assert bare.sentences == ["etcd is full, and takes no more writes (NOSPACE).", "etcd on node3 is out of quorum."]
    assert [node.monitor for node in bare.state.nodes] == [True, True, False]


def test_the_loss_of_the_majority_is_said_once(bare: Recording) -> None:
    etcd(bare, [])
    assert (bare.sentences, bare.state.storage.answers) == (
        ["etcd has no majority, so no VM can start or move."],
        False,
    )


def test_an_image_is_there_while_any_node_has_its_file(bare: Recording) -> None:
    has_files(bare, "node2", **{CD: 7})
    bare.watch.hear("node2", {"at": 10, "pools": POOLS})
    in_drive: Any = SimpleNamespace(
        options={"disks": [], "cdroms": [{"file": "/var/lib/cairn/images/base.cd.12345678"}]}
    )
    (found,) = stored_images(replace(bare.known, registry={"dc1": in_drive}), [])
    assert (found.path, found.owner, found.size, found.is_file, found.drives) == (CD, "cd", 7, True, ["dc1"])
    has_files(bare, "node2")
    assert CD not in (bare.known.saved.stored or ())
