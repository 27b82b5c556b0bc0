"""More memory and space are promised than there is."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.cluster.capacity.model import NodeSize
from ansible_collections.cairn.hci.plugins.module_utils.engines.ceph.health import pool_room
from ansible_collections.cairn.hci.plugins.plugin_utils.capacity.placement import VmNeeds, check_sizes

from .test_sizes import GIB, exists, room

DISKS = {"vms/web1.disk0": 20 * GIB, "vms/db1.disk0": 20 * GIB, "vms/db1.disk1": 50 * GIB}


def test_memory_beside_the_reserve_and_huge_pages_is_multiplied(cluster):
    plain = room(cluster.plan())
    cluster.nodes["libvirt_memory_overcommit"] = 1.5
    assert room(cluster.plan()) == pytest.approx(1.5 * plain, abs=0.15)
    cluster.facts["node1"]["hugepages"] = {"1GiB": 8}
    assert room(cluster.plan()) == pytest.approx(1.5 * (plain - 8), abs=0.15)


def test_vms_fit_together_that_otherwise_do_not(world):
    for vm in ("web1", "db1"):
        world.hosts[vm] |= {"vm_memory": "16GiB", "vm_node": "node1"}
    assert "raise libvirt_memory_overcommit" in world.errors()[0]
    world.nodes["libvirt_memory_overcommit"] = 1.5
    assert world.plan()["vms"]["db1"]["node"] == "node1"
    world.nodes["libvirt_memory_overcommit"] = 150
    assert "it must be from 1 to 4" in world.errors()[0]


def test_a_single_vm_must_fit_into_real_memory(world):
    world.nodes["libvirt_memory_overcommit"] = 2
    world.hosts["web1"]["vm_memory"] = "31GiB"
    (error,) = world.errors()
    assert error.startswith("web1: vm_memory: 31GiB is more than any of its nodes has; lower it. libvirt_memory_over")


@pytest.mark.parametrize(("memory", "vcpus", "kind"), [(3 * GIB, 1, "memory"), (GIB, 3, "cpu")])
def test_a_refusal_for_all_vms_together_names_the_variable(memory, vcpus, kind):
    (error,) = check_sizes([NodeSize("node1", 4 * GIB, 4, 4, "node1")], [VmNeeds(name, memory, vcpus) for name in "ab"])
    assert error.endswith(f"or raise libvirt_{kind}_overcommit.")


def test_a_vm_stays_off_nodes_that_only_have_room_on_paper(cluster):
    cluster.nodes["libvirt_memory_overcommit"] = 2
    cluster.hosts["web1"]["vm_memory"] = "40GiB"
    for node in ("node1", "node2"):
        cluster.facts[node]["memory"] = 128 * GIB
    assert [vm["nodes"] for vm in cluster.plan()["ha_vms"]] == [["node1", "node2"], None]


def pool(world, gibibytes, *, full=False):
    exists(world, images=DISKS, pool_room={"vms": {"bytes": gibibytes * GIB, "nearly_full": full}})


@pytest.mark.parametrize("disks", [[{"size": "21GiB"}], [{"size": "20GiB"}, {"size": "1GiB"}]])
@pytest.mark.parametrize(("full", "why"), [(True, "is nearly full"), (False, "would add up to 91")])
def test_only_new_and_larger_disks_are_refused(world, disks, full, why):
    pool(world, 40, full=full)
    world.nodes["ceph_overcommit"] = 2
    world.plan()
    world.hosts["web1"]["vm_disks"] = disks
    (error,) = world.errors()
    assert error.startswith("web1: vm_disks: ")
    assert why in error


def test_a_clone_counts_with_the_size_of_its_source(world):
    pool(world, 50)
    world.groups["vms"].append("web2")
    world.hosts["web2"] = {"vm_from": "web1"}
    world.plan()
    world.nodes["ceph_overcommit"] = 2
    assert "would add up to 110" in world.errors()[0]


def test_a_new_cluster_counts_with_its_disks_and_a_silent_one_refuses_nothing(world):
    world.nodes["ceph_overcommit"] = 1
    world.plan()
    world.hosts["web1"]["vm_disks"] = [{"size": "40GiB"}]
    assert "allows 1 times its room of 100" in world.errors()[0]
    exists(world)
    world.plan()


def test_a_quota_is_raised_in_the_same_run_and_repairs_go_on(world):
    room = {"bytes": 1000 * GIB, "stored": 90 * GIB, "quota": 100 * GIB, "nearly_full": False}
    exists(world, images=DISKS, pool_room={"vms": room})
    world.hosts["web1"]["vm_disks"] = [{"size": "21GiB"}]
    assert "is nearly full" in world.errors()[0]
    world.repairing = True
    world.plan()
    world.repairing, world.nodes["ceph_pools"] = False, {"vms": {"quota": "200GiB"}}
    world.plan()


@pytest.mark.parametrize(
    ("flags", "full"),
    [("hashpspool", False), ("hashpspool,nearfull", True), ("full", True), ("full,full_quota", False)],
)
def test_the_room_of_a_pool(flags, full):
    detail = {"pool_name": "vms", "size": 3, "min_size": 2, "pg_num": 8, "flags_names": flags, "quota_max_bytes": 50}
    found = pool_room([detail], [{"name": "vms", "stats": {"stored": 40, "max_avail": 60}}])
    assert found == {"vms": {"stored": 40, "bytes": 100, "quota": 50, "nearly_full": full}}
