"""Servers of real size: their reserve of memory, huge pages and placement groups, and the hardware of their VMs."""

from __future__ import annotations

import pytest
from ansible.utils.display import Display
from ansible_collections.cairn.hci.plugins.plugin_utils.planning import preflight
from ansible_collections.cairn.hci.plugins.plugin_utils.storage.placement_groups import groups_for

FSID = "6f0f6c3e-0000-4000-8000-000000000000"
GIB = 1024**3
SHORT = "The VMs leave the nodes less memory"
POOL = {"size": 3, "min_size": 2, "pg_num": 32, "pg_autoscale_mode": "on", "crush_rule": "replicated_rule"}
NOTE = {"cairn.hardware": "2"}


@pytest.fixture
def servers(cluster):
    """Three nodes with 256 GiB and eight disks."""
    for facts in cluster.facts.values():
        (disk,) = facts["osd_devices"]
        paths = [f"{disk['path']}-{number}" for number in range(8)]
        facts["osd_devices"] = [
            disk | {"path": path, "aliases": [path], "kernel": f"nvme{number}n1"} for number, path in enumerate(paths)
        ]
        facts["memory"] = 256 * GIB
    return cluster


@pytest.fixture
def warnings(monkeypatch):
    """A function that returns the warnings of the last check."""
    seen, check = [], preflight.check

    def watched(inventory, options, problems, fetch):
        seen[:] = [problems]
        return check(inventory, options, problems, fetch)

    monkeypatch.setattr(preflight, "check", watched)
    monkeypatch.setattr(Display(), "warning", lambda _text: None)
    return lambda words=SHORT: [one for one in seen[0].warnings() if words in one]


def exists(world, **facts):
    for name, own in world.facts.items():
        own["ceph"] |= {"fsid": FSID, "ours": True, "mon_names": list(world.facts), "mon_store": name, "mon_fsid": FSID}
        own.update(facts)


def room(plan):
    return round(plan["ha"]["capacity"]["node1"]["memory"] / 1024, 1)


def running(name, gibibytes):
    return {"name": name, "uuid": "", "memory": gibibytes * GIB, "vcpus": 2, "active": True, "transient": True}


def test_osds_monitor_and_kernel_have_their_reserve(servers):
    assert room(servers.plan()) == 205.5
    servers.nodes["libvirt_reserved_memory"] = "8GiB"
    assert room(servers.plan()) == 209.6


def test_restic_has_its_reserve(servers):
    servers.nodes |= {"backup_repository": "/srv/backups", "backup_password": "secret", "backup_memory": "5GiB"}
    assert room(servers.plan()) == 200.5


def test_a_new_cluster_is_refused_and_an_existing_one_warned(servers, warnings):
    servers.hosts["web1"]["vm_memory"] = "215GiB"
    assert [SHORT in one for one in servers.errors()] == [True]
    exists(servers)
    assert room(servers.plan()) == 222
    assert len(warnings()) == 1


def test_small_nodes_are_only_warned(cluster, warnings):
    cluster.hosts["web1"]["vm_memory"] = "25GiB"
    assert room(cluster.plan()) == 26
    assert len(warnings()) == 1


def test_no_running_vm_has_to_move_for_the_reserve(servers, warnings):
    exists(servers)
    servers.vms["vm_memory"] = servers.hosts["web1"]["vm_memory"] = "105GiB"
    servers.facts["node1"]["domains"] = [running("web1", 105), running("db1", 105)]
    assert room(servers.plan()) == 222
    assert "node1 has" in warnings()[0]
    servers.facts["node2"]["domains"] = [servers.facts["node1"]["domains"].pop()]
    assert room(servers.plan()) == 205.5
    assert warnings() == []


def test_huge_pages_are_only_room_for_vms_that_use_them(servers):
    for facts in servers.facts.values():
        facts["hugepages"] = {"1GiB": 128, "2MiB": 0}
    assert room(servers.plan()) == 77.5
    servers.hosts["web1"]["vm_memory"] = "100GiB"
    assert SHORT in servers.errors()[0]
    servers.hosts["web1"]["vm_hugepages"] = "1G"
    assert room(servers.plan()) == 177.5


def test_vms_that_need_more_huge_pages_together_than_there_are(servers):
    for facts in servers.facts.values():
        facts["hugepages"] = {"1GiB": 16}
    for vm in ("web1", "db1"):
        servers.hosts[vm] |= {"vm_memory": "10GiB", "vm_hugepages": "1GiB", "vm_node": "node1"}
    assert "In huge pages of 1GiB" in servers.errors()[0]
    servers.hosts["db1"]["vm_memory"] = "1536MiB"
    assert "not a whole number of huge pages of 1GiB; write 2GiB." in servers.errors()[0]


@pytest.mark.parametrize(
    ("osds", "size", "groups"), [(1, 1, 32), (3, 3, 64), (4, 3, 128), (9, 3, 256), (24, 3, 1024), (24, 6, 512)]
)
def test_an_osd_gets_about_a_hundred_groups(osds, size, groups):
    assert groups_for(osds, size) == groups


def groups(world):
    pools = world.plan()["ceph"]["pools"]
    return {one["name"]: (one.get("pg_num"), one.get("target_size_ratio")) for one in pools if "vms" in one["name"]}


def test_the_first_pool_on_its_disks_uses_all_of_them(servers):
    servers.nodes["ceph_pools"] = {"vms": {}, "vms-more": {}}
    assert groups(servers) == {"vms": (1024, 1), "vms-more": (32, None)}
    for facts in servers.facts.values():
        for disk in facts["osd_devices"][2:]:
            disk["type"] = "hdd"
    servers.nodes["ceph_pools"] = {"vms": {"device_class": "ssd"}, "vms-more": {"device_class": "hdd"}}
    assert groups(servers) == {"vms": (256, 1), "vms-more": (512, 1)}


@pytest.mark.parametrize(
    "variables",
    [
        {"ceph_osd_memory": "1GiB"},
        {"ceph_pools": {"vms": {"pg_autoscale_mode": "off"}}},
        {"ceph_pools": {"vms": {}, "other": {"target_size_ratio": 0.8}}},
    ],
)
def test_small_osds_and_chosen_values_leave_32_groups(servers, variables):
    servers.nodes |= variables
    assert groups(servers) == {"vms": (32, None)}


def test_an_existing_pool_only_gets_advice(servers):
    exists(servers)
    assert groups(servers) == {"vms": (None, None)}
    exists(servers, objects={"ceph_pool": {"vms": POOL}})
    assert groups(servers) == {"vms": (None, None)}
    assert any("set ceph_pools.vms.target_size_ratio: 1" in note for note in servers.plan()["ceph"]["notes"])


@pytest.mark.parametrize(
    ("variables", "facts", "version", "noted"),
    [
        ({}, {}, 2, True),
        ({"vm_hardware": 1}, {}, 1, False),
        ({}, {"images": None}, 2, False),
        ({}, {"images": {"vms/web1.disk0": GIB}}, 1, False),
        ({}, {"images": {"vms/web1.disk0": GIB}, "image_hardware": {"vms/web1.disk0": 2}}, 2, True),
        ({}, {"images": {"vms/web1.disk0": GIB}, "vm_hardware": {"web1": 2}}, 2, False),
        ({}, {"vm_hardware": {"web1": 1}}, 1, False),
        ({"vm_from": "db1"}, {"images": {"vms/db1.disk0": GIB}, "vm_hardware": {"db1": 1}}, 1, False),
        ({"vm_from": "db1"}, {"images": {"vms/db1.disk0": GIB}, "vm_hardware": {"db1": 2}}, 2, True),
    ],
)
def test_only_a_vm_without_a_past_gets_the_newest_hardware(cluster, variables, facts, version, noted):
    exists(cluster, **{"images": {}} | facts)
    cluster.hosts["web1"] |= variables
    plan = cluster.plan()
    assert plan["hardware"]["web1"] == version
    assert next(disk for disk in plan["disks"] if disk["name"] == "web1.disk0").get("metadata") == (
        NOTE if noted else None
    )
    assert plan["ha_vms"][0].get("hardware") == variables.get("vm_hardware")


@pytest.mark.parametrize(
    ("variables", "facts", "version"),
    [
        ({}, {}, 3),
        ({"vm_hardware": 2}, {}, 2),
        ({}, {"vm_hardware": {"web1": 2}}, 2),
        ({}, {"images": {"vms/web1.disk0": GIB}, "image_hardware": {"vms/web1.disk0": 2}}, 2),
    ],
)
def test_beside_debian_12_only_a_new_vm_gets_the_hardware_that_migrates_to_13(cluster, variables, facts, version):
    exists(cluster, **{"images": {}} | facts)
    cluster.facts["node3"]["version"] = "12"
    cluster.hosts["web1"] |= variables
    assert cluster.plan()["hardware"]["web1"] == version


@pytest.mark.parametrize(
    ("variables", "facts", "warned"),
    [
        ({}, {}, True),
        ({"vm_vcpus": 2}, {}, False),
        ({"vm_os": "linux"}, {}, False),
        ({"vm_hardware": 3}, {}, False),
        ({}, {"vm_hardware": {"web1": 3}}, False),
        ({}, {"version": "13"}, False),
    ],
)
def test_a_new_windows_that_may_not_use_its_vcpus_is_named(cluster, warnings, variables, facts, warned):
    exists(cluster, **{"images": {}, "version": "12"} | facts)
    cluster.hosts["web1"] |= {"vm_os": "windows", "vm_vcpus": 4} | variables
    cluster.plan()
    assert len(warnings("Windows use only two")) == warned


def test_a_vm_keeps_its_hardware_on_another_node(world):
    exists(world, images={"vms/web1.disk0": GIB})
    world.facts["node1"]["domains"] = [running("web1", 2) | {"active": False, "transient": False, "hardware": 2}]
    world.hosts["web1"]["vm_node"] = "node2"
    assert world.plan()["hardware"]["web1"] == 2


def test_only_new_vms_get_the_certificates_unasked(cluster):
    image = [{"pool": "vms", "name": "web1.nvram"}]
    cluster.hosts["web1"]["vm_os"] = "windows"
    cluster.facts["node1"]["version"] = "12"
    assert cluster.plan()["secure_boot"] == {"node": "node2", "images": image, "notes": []}
    exists(cluster, images={"vms/web1.disk0": GIB, "vms/web1.nvram": 540672})
    assert cluster.plan()["secure_boot"] is None
    cluster.hosts["web1"]["vm_secure_boot_update"] = True
    assert cluster.plan()["secure_boot"]["images"] == image
    exists(cluster, version="12")
    assert "needs a node with Debian 13" in cluster.plan()["secure_boot"]["notes"][0]


def test_guests_switch_added_memory_on(world):
    rules = world.plan()["seeds"][0]["user_data"]["write_files"][0]["content"].splitlines()
    assert [rule for rule in rules if rule.startswith('SUBSYSTEM=="memory"') and rule.endswith('{state}="online"')]
