"""What balance.yml tells the planner about mirrored pools, and in which order it carries the plan out."""

from __future__ import annotations

import pytest

pytestmark = pytest.mark.slow

USAGE = {"imbalance": 1, "nodes": {"node1": {"vms": 1, "memory": 5, "stranded": []}}, "domains": {}}
PLAIN = {"batches": [[{"name": "web1", "to": "node2"}]], "sources": {"web1": "node1"}, "before": USAGE, "after": USAGE}
COPIES = [{"name": "web1", "pair": ["node2", "node3"]}]
LATER = {"copies": COPIES, "former": {"web1": "node1"}, "later_batches": [[{"name": "web1", "to": "node3"}]]}
PAIR = {"pair": ["node1", "node2"], "owner": "node1", "current": ["node1", "node2"]}
REPORT = {"twin": {"kind": "mirrored", "volumes": {}, "pairs": dict.fromkeys(("web1", "db1", "stranger"), PAIR)}}
WORLD = {"pools": {"node1": REPORT, "node2": REPORT}, "balance": PLAIN | LATER}
NODES = {"hosts": {"node1": {}, "node2": {}, "node3": {}}}
INVENTORY = {
    "nodes": NODES | {"vars": {"storage_pools": {"twin": {"kind": "mirrored"}}}},
    "vms": {"hosts": {"web1": {}, "db1": {"vm_pair": ["node1", "node2"]}}},
}


def calls(done, *modules):
    assert done.status == 0, done.text
    return [call[2] for call in done.calls if call[0] in modules]


def test_a_vm_migrates_before_and_after_its_copy_moves(play):
    done = play("playbooks/balance.yml", INVENTORY, WORLD, "-e", "apply=true")
    (asked,) = calls(done, "balance_info")
    assert (asked["pools"], asked["named_pairs"]) == ({"node1": REPORT, "node2": REPORT, "node3": None}, ["db1"])
    steps = [one.get("vms") or one["migrations"] for one in calls(done, "migration", "vm_copies")]
    assert [step for step in steps if step] == [PLAIN["batches"][0], COPIES, LATER["later_batches"][0]]


@pytest.mark.parametrize(
    ("inventory", "options"),
    [({"nodes": NODES}, ()), (INVENTORY, ("-e", "move_copies=false"))],
    ids=["ceph", "refused"],
)
def test_otherwise_the_planner_hears_of_no_pools(play, inventory, options):
    done = play("playbooks/balance.yml", inventory, WORLD | {"balance": PLAIN}, *options)
    assert calls(done, "balance_info") == [{"tolerance": 5, "seconds": 10}]
