"""A playbook works on a VM where its local disks are."""

from __future__ import annotations

import pytest

pytestmark = pytest.mark.slow


def test_each_snapshot_is_taken_once_on_the_node_that_can(play):
    hosts = {"node1": {}, "node2": {"storage_pools": {"fast": {"kind": "local"}}}}
    world = {"pools": {"node2": {"fast": {"kind": "local", "volumes": {"db1.disk0": 1}}}}}
    done = play("playbooks/vm/snapshot.yml", {"nodes": {"hosts": hosts}}, world, "-e", "vms=web1,db1")
    calls = [(host, options["snapshots"]) for name, host, options in done.calls if name == "vm_snapshot"]
    assert sorted((host, one["vm"]) for host, asked in calls for one in asked) == [("node1", "web1"), ("node2", "db1")]
