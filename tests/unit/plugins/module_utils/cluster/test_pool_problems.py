"""What the status says about the pools outside Ceph."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.pools import (
    pool_cells,
    pool_problems,
    seen_pools,
)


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


def lacking(*troubles: tuple[str, str, str, int]) -> dict[str, object]:
    found = [dict(zip(("vm", "condition", "behind", "unsynced"), one, strict=True)) for one in troubles]
    return {"twice": room("mirrored", 0) | {"troubles": found}}


def test_each_vm_is_named_once_with_the_worst_that_its_two_nodes_report() -> None:
    resync = [("web1", "resync", "node2", size << 20) for size in (1, 2)]
    reports = {
        "node1": lacking(*resync, ("db1", "single", "node3", 0), ("db2", "single", "node2", 0)),
        "node2": lacking(resync[0], ("db2", "split", "", 0), ("db3", "different", "", 4096), ("db4", "lost", "", 0)),
    }
    found = {one.about: one for one in pool_problems(seen_pools(reports))}
    codes = {"db1": "one_copy", "db2": "split_brain", "db3": "copies_differ", "db4": "split_brain", "web1": "one_copy"}
    assert {vm: one.code for vm, one in found.items()} == codes
    assert found["web1"].short == "web1 has only one current copy, while node2 catches up."
    assert found["web1"].text.endswith("catches up. Still to copy: 3 MiB.")
    assert found["db1"].text.endswith("playbooks/vm/pair.yml -e node=node3.")


def test_a_stale_copy_only_calls_for_a_choice_while_the_other_node_reports_nothing() -> None:
    reports = {"node2": lacking(("web1", "stranded", "node2", 0))}
    (found,) = pool_problems(seen_pools(reports))
    assert found.text.startswith("web1 can't start on node2")
    assert found.text.endswith("playbooks/vm/choose_copy.yml -e vm=web1.")
    (found,) = pool_problems(seen_pools(reports | {"node1": lacking(("web1", "single", "node2", 0))}))
    assert found.short == "web1 has only one copy, because that on node2 is missing."


@pytest.mark.parametrize("kind", ["local", "mirrored"])
@pytest.mark.parametrize(("used", "free", "levels"), [(0.74, 900, []), (0.75, 900, ["warning"]), (1, 0, ["error"])])
def test_the_metadata_of_a_pool_fills_up_before_its_room(kind, used, free, levels):
    found = pool_problems(seen_pools({"node1": {"one": room(kind, free) | {"metadata": used}}}))
    assert [(one.code, one.level) for one in found] == [("pool_metadata", level) for level in levels]
