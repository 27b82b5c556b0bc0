"""The playbook that lists the trash."""

from __future__ import annotations

from .conftest import Play

NAMES = ["node1", "node2", "node3"]


def test_the_local_pools_of_each_node_are_listed_beside_ceph(play: Play) -> None:
    trash = {name: [["vms", "shared.disk0"], ["fast", f"on-{name}.disk0"]] for name in NAMES}
    done = play("playbooks/trash.yml", {"nodes": {"hosts": dict.fromkeys(NAMES)}}, {"trash": trash})
    assert [done.words.count(f"{vm}.disk0") for vm in ("shared", "on-node1", "on-node2", "on-node3")] == [1] * 4


def test_the_speaker_and_each_node_with_pools_empty_the_trash(play: Play) -> None:
    state = {"pools": {"node3": {"fast": {"kind": "local", "volumes": {}}}}}
    state["trouble"] = {name: {"changed": True, "moved": [f"on-{name}.disk0: deleted"]} for name in NAMES}
    nodes = {"hosts": dict.fromkeys(NAMES), "vars": {"storage_pools": {}, "vms": ["a", "b"]}}
    done = play("playbooks/empty_trash.yml", {"nodes": nodes}, state)
    assert [f"on-{name}.disk0" in done.words for name in NAMES] == [True, False, True]
