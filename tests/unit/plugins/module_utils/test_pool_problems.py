"""What the status says about the pools outside Ceph."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.health.pools import pool_cells, pool_problems, seen_pools


def room(kind, free):
    return {"kind": kind, "size": None if free is None else 1000, "free": free, "error": "Away." * (free is None)}


def test_a_shared_pool_is_shown_once_and_a_local_one_for_each_node():
    own = {"nas": room("nfs", 500), "fast": room("local", 500)}
    found = seen_pools({"node1": own | {"nas": room("nfs", None)}, "node2": own})
    assert [pool_cells(one)[:3] for one in found] == [
        ("fast", "local", "node1"),
        ("fast", "local", "node2"),
        ("nas", "nfs", "all"),
    ]
    assert found[2].free == 500
    assert [one.text for one in pool_problems(found)] == [
        "The pool nas does not answer on node1, so its VMs there wait. Away."
    ]


@pytest.mark.parametrize(
    ("kind", "free", "fails"), [("nfs", 200, []), ("nfs", 100, [False]), ("local", 0, [True]), ("san", 0, [])]
)
def test_a_pool_fills_up(kind, free, fails):
    found = pool_problems(seen_pools({"node1": {"one": room(kind, free)}}))
    assert [one.fails for one in found if one.code == "pool_full"] == fails


def test_a_lost_path_is_reported_but_fails_no_run():
    (found,) = pool_problems(seen_pools({"node1": {"san": room("san", 0) | {"degraded": "1 of 2 paths work"}}}))
    assert (found.text, found.fails) == ("The pool san on node1: 1 of 2 paths work.", False)
