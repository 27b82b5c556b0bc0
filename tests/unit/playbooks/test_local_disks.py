"""A playbook works on a VM where its local disks are."""

from __future__ import annotations

import pytest

pytestmark = pytest.mark.slow


def test_each_snapshot_is_taken_once_on_the_node_that_can(play):
    hosts = {"node1": {}, "node2": {"storage_pools": {"fast": {"kind": "local"}}}}
    world = {"pools": {"node2": {"fast": {"kind": "local", "volumes": {"db1.disk0": 1}}}}}
    done = play("playbooks/vm/snapshot.yml", {"nodes": {"hosts": hosts}}, world, "-e", "vms=web1,db1")
    calls = [(host, options["answers"]["vms"]) for name, host, options in done.calls if name == "run_verb"]
    assert sorted((host, vm) for host, asked in calls for vm in asked) == [("node1", "web1"), ("node2", "db1")]


def test_a_rollback_waits_as_long_as_its_vm_may_take_to_shut_down(play):
    inventory = {"nodes": {"hosts": {"node1": {}}}, "vms": {"hosts": {"db1": {"vm_shutdown_timeout": 600}}}}
    done = play("playbooks/vm/rollback.yml", inventory, {}, "-e", "vm=db1 snapshot=monday")
    assert done.calls[-1][2]["answers"] == {"vm": "db1", "snapshot": "monday", "shutdown_timeout": 600}, done.text
