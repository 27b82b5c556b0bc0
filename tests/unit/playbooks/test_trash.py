"""The playbook that lists the trash."""

from __future__ import annotations

from .conftest import Play

NAMES = ["node1", "node2", "node3"]


def test_the_local_pools_of_each_node_are_listed_beside_ceph(play: Play) -> None:
    trash = {name: [["vms", "shared.disk0"], ["fast", f"on-{name}.disk0"]] for name in NAMES}
    done = play("playbooks/trash.yml", {"nodes": {"hosts": dict.fromkeys(NAMES)}}, {"trash": trash})
    assert [done.words.count(f"{vm}.disk0") for vm in ("shared", "on-node1", "on-node2", "on-node3")] == [1] * 4
