"""The plan of a healthy inventory: the options for the modules, and what stays unchanged."""

from __future__ import annotations

import importlib
import re
from typing import Any

import pytest
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible_collections.cairn.hci.plugins.filter.vms import with_user_data
from ansible_collections.cairn.hci.plugins.plugin_utils.reports import plan_text

from .conftest import GIB, REPORT, device, domain

FSID = "22222222-2222-4222-8222-222222222222"


def options(module: str) -> dict[str, Any]:
    """The options of one object of a module."""
    found: dict[str, Any] = importlib.import_module(f"ansible_collections.cairn.hci.plugins.modules.{module}").OPTIONS
    return found


def test_what_the_modules_are_given_is_what_they_take(world: Any) -> None:
    world.nodes["network_bridges"] = {"lan": {"ports": ["eno1"], "vlan_aware": True, "gateway": "192.0.2.1"}}
    world.nodes["network_overlays"] = {"tenant": {"vni": 7}}
    world.nodes["network_vlans"] = {"backup": {"interface": "eno2", "vlan": 20}}
    world.hosts["web1"]["vm_disks"] = [{"size": "20GiB", "cache": "none", "iops": 500, "bandwidth": "100MiB"}]
    world.hosts["web1"]["vm_nics"] = [{"network": "lan"}, {"network": "tenant", "address": "dhcp", "queues": 2}]
    world.hosts["db1"] |= {"vm_state": "absent", "vm_delete_disks": True}
    world.facts["node3"]["domains"] = [domain("db1")]
    made = world.plan()
    given: dict[str, list[dict[str, Any]]] = {
        "bridge": [
            item
            for node in made["nodes"].values()
            for kind in ("bridges", "interfaces", "overlays", "vlans")
            for item in node[kind]
        ],
        "rbd_image": made["images"] + made["disks"] + made["disks_absent"],
        "cloud_init_seed": made["seeds"] + made["seeds_absent"],
        "domain": [item for items in made["domains"].values() for item in items],
        "tls_certificate": made["certificates"],
    }
    for module, items in given.items():
        assert items, module
        validator = ArgumentSpecValidator(options(module))
        for item in items:
            assert validator.validate(item).error_messages == [], module


@pytest.mark.parametrize("link", [{}, {"link": False}, {"link": True}])
def test_the_link_of_an_interface(world: Any, link: dict[str, bool]) -> None:
    world.hosts["web1"] |= {"vm_nics": [{"network": "lan"} | link], "vm_node": "node1"}
    web1 = next(item for item in world.plan()["domains"]["node1"] if item["name"] == "web1")
    assert web1["nics"][0].get("link") == link.get("link")


@pytest.mark.parametrize("limits", [{}, {"iops": 500}, {"bandwidth": "100MiB"}])
def test_a_limit_that_the_inventory_does_not_set_is_lifted(world: Any, limits: dict[str, Any]) -> None:
    world.hosts["web1"] |= {"vm_disks": [{"size": "20GiB"} | limits], "vm_node": "node1"}
    web1 = next(item for item in world.plan()["domains"]["node1"] if item["name"] == "web1")
    assert {key: web1["disks"][0].get(key) for key in ("iops", "bandwidth")} == {"iops": 0, "bandwidth": "0"} | limits


def test_a_vm_that_should_be_off_does_not_start_with_its_node(world: Any) -> None:
    world.hosts["web1"] |= {"vm_power": "stopped", "vm_node": "node1"}
    world.hosts["db1"] |= {"vm_node": "node1"}
    assert {item["name"]: item["autostart"] for item in world.plan()["domains"]["node1"]} == {
        "web1": False,
        "db1": True,
    }


def test_vms_keep_their_screens_unless_the_inventory_says_more(world: Any) -> None:
    world.hosts["web1"]["vm_vnc"] = False
    screens = {vm["name"]: vm.get("vnc") for vms in world.plan()["domains"].values() for vm in vms}
    assert screens == {"web1": False, "db1": None}


def test_nodes(world: Any) -> None:
    made = world.plan()
    assert made["monitors"] == [{"name": f"node{n}", "address": f"10.10.0.{n}"} for n in (1, 2, 3)]
    assert made["storage_cidr"] == "10.10.0.0/24"
    node = made["nodes"]["node2"]
    assert (node["address"], node["storage_address"]) == ("192.0.2.12", "10.10.0.2/24")
    assert node["bridges"] == [{"name": "lan", "ports": ["eno1"], "vlan_aware": False}]
    assert node["interfaces"] == [{"name": "eno2", "type": "interface", "addresses": ["keep", "10.10.0.2/24"]}]
    osd = {"path": "/dev/disk/by-id/nvme-disk2", "size": 100 * GIB, "plan": "enrol", "osds": 1, "new": 1}
    assert node["osds"] == [osd]


def test_storage_on_a_bridge(world: Any) -> None:
    world.nodes["network_storage"]["interface"] = "lan"
    node = world.plan()["nodes"]["node1"]
    assert node["interfaces"] == []
    assert node["bridges"][0]["addresses"] == ["keep", "10.10.0.1/24"]


def test_without_a_storage_network_the_management_network_carries_it(world: Any) -> None:
    del world.nodes["network_storage"]
    made = world.plan()
    assert made["storage_cidr"] == "192.0.2.0/24"
    assert made["monitors"][0] == {"name": "node1", "address": "192.0.2.11"}


def test_an_overlay_joins_all_other_nodes(world: Any) -> None:
    world.nodes["network_overlays"] = {"tenant": {"vni": 7}}
    (overlay,) = world.plan()["nodes"]["node2"]["overlays"]
    assert overlay["mtu"] == 1450
    assert overlay["vxlan"] == {"id": 7, "local": "10.10.0.2", "remotes": ["10.10.0.1", "10.10.0.3"]}


def test_the_plan_is_the_same_before_and_after_the_bridge_is_made(world: Any) -> None:
    before = world.plan()
    for place, one in enumerate(world.facts.values(), 1):
        bridge = one["interfaces"][0] | {"name": "lan", "kind": "bridge"}
        one["interfaces"] = [one["interfaces"][0] | {"addresses": [], "master": "lan"}, one["interfaces"][1], bridge]
        one["interfaces"][1]["addresses"] = [f"10.10.0.{place}/24"]
        one["bridges"], one["routes"][0]["interface"] = ["lan"], "lan"
    assert world.plan()["seeds"] == before["seeds"]


def test_disks_are_clones_of_a_base_image(world: Any) -> None:
    made = world.plan()
    (base,) = made["images"]
    assert base["name"].startswith("base.debian-13.")
    assert base["checksum"].startswith(f"sha256:{base['name'][-8:]}")
    assert (base["snapshots"], base["protected"]) == (["base"], ["base"])
    assert [upload["path"] for upload in made["uploads"]] == [base["source"]]
    assert {disk["name"]: disk.get("clone_of") for disk in made["disks"]} == {
        "web1.disk0": f"vms/{base['name']}@base",
        "db1.disk0": f"vms/{base['name']}@base",
        "db1.disk1": None,
    }


def test_an_existing_disk_keeps_its_origin_and_needs_no_image(world: Any) -> None:
    world.facts["node1"]["images"] = {"vms/web1.disk0": 20 * GIB, "vms/db1.disk0": 20 * GIB}
    made = world.plan()
    assert (made["images"], made["uploads"]) == ([], [])
    assert made["disks"][0] == {"name": "web1.disk0", "pool": "vms", "size": "20GiB"}


def test_a_vm_without_disks_has_one_of_the_image_s_size(world: Any) -> None:
    world.hosts["web1"]["vm_disks"] = []
    made = world.plan()
    assert made["disks"][0].keys() == {"name", "pool", "clone_of", "metadata"}


def test_a_seed(world: Any) -> None:
    eve = {"name": "eve", "plain_text_passwd": "S3cret"}
    world.hosts["web1"]["vm_user_data"] = {"packages": ["nginx"], "users": [eve], "ssh_pwauth": True}
    made = world.plan()
    assert "S3cret" not in str(made), "the plan is shown with -vvv, and in the cache of facts"
    seed = with_user_data(made["seeds"], world.variables()["hostvars"])[0]
    user_data = seed["user_data"]
    assert user_data["hostname"] == "web1"
    assert [user["name"] for user in user_data["users"]] == ["debian", "eve"]
    assert user_data["users"][0]["ssh_authorized_keys"] == ["ssh-ed25519 AAAA me"]
    assert (user_data["packages"], user_data["ssh_pwauth"]) == (["nginx"], True)
    (ethernet,) = seed["network_config"]["ethernets"].values()
    assert ethernet["addresses"] == ["192.0.2.101/24"]
    assert ethernet["routes"] == [{"to": "0.0.0.0/0", "via": "192.0.2.1"}]
    assert ethernet["nameservers"] == {"addresses": ["192.0.2.53"]}


def test_only_the_first_interface_has_a_default_route(world: Any) -> None:
    world.nodes["network_bridges"]["dmz"] = {"cidr": "198.51.100.0/24", "gateway": "198.51.100.1"}
    world.hosts["web1"]["vm_nics"] = [{"network": "lan"}, {"network": "dmz", "address": "198.51.100.9"}]
    ethernets = world.plan()["seeds"][0]["network_config"]["ethernets"]
    assert "routes" in ethernets["nic0"]
    assert "routes" not in ethernets["nic1"]
    assert ethernets["nic1"]["addresses"] == ["198.51.100.9/24"]


def test_root_as_user(world: Any) -> None:
    world.hosts["web1"]["ansible_user"] = "root"
    user_data = world.plan()["seeds"][0]["user_data"]
    assert user_data["users"] == [{"name": "root", "ssh_authorized_keys": ["ssh-ed25519 AAAA me"]}]
    assert user_data["disable_root"] is False


def test_a_vm_stays_where_its_domain_is(world: Any) -> None:
    world.facts["node3"]["domains"] = [domain("web1", memory=2 * GIB)]
    made = world.plan()
    assert made["vms"]["web1"]["node"] == "node3"
    assert [item["name"] for item in made["domains"]["node3"]] == ["web1"]


def test_the_plan_as_text(world: Any) -> None:
    world.facts["node3"]["domains"] = [domain("web1", memory=GIB)]
    text = "\n".join(plan_text.plan_lines(world.plan()))
    assert re.search(r"^web1 +node3 +changes memory +2 +2GiB +192\.0\.2\.101$", text, re.MULTILINE)
    assert re.search(r"^db1 +node\d +new ", text, re.MULTILINE)
    assert re.search(r"^node1 .*nvme-disk1 100 GiB new$", text, re.MULTILINE)


def test_a_stopped_vm_moves_to_the_node_that_it_is_given(world: Any) -> None:
    world.facts["node3"]["domains"] = [domain("web1", active=False)]
    world.hosts["web1"]["vm_node"] = "node1"
    made = world.plan()
    assert [(item["name"], item.get("state")) for item in made["domains"]["node3"]] == [("web1", "absent")]
    assert "web1" in [item["name"] for item in made["domains"]["node1"]]


def test_an_absent_vm_is_removed_where_it_is_and_keeps_its_disks(world: Any) -> None:
    world.facts["node3"]["domains"] = [domain("web1")]
    world.hosts["web1"]["vm_state"] = "absent"
    made = world.plan()
    assert [item["name"] for item in made["domains"]["node3"] if item.get("state") == "absent"] == ["web1"]
    assert made["disks_absent"] == []
    assert made["seeds_absent"] == [{"name": "web1.seed", "pool": "vms", "state": "absent"}]
    world.hosts["web1"]["vm_delete_disks"] = True
    assert [disk["name"] for disk in world.plan()["disks_absent"]] == ["web1.disk0"]


def test_the_cluster_that_is_there_is_kept(world: Any) -> None:
    for name, one in world.facts.items():
        one["ceph"] = REPORT | {"fsid": FSID, "ours": True, "mon_store": name, "mon_running": True, "mon_fsid": FSID}
        label = {"ceph_fsid": FSID, "osd_uuid": FSID, "id": 1, "ready": True}
        one["osd_devices"][0] |= {"label": label, "busy": True}
    made = world.plan()
    assert (made["fsid"], made["ceph"]["exists"], made["ceph"]["new_monitors"]) == (FSID, True, [])
    assert [osd["plan"] for osd in made["nodes"]["node1"]["osds"]] == ["keep"]


@pytest.mark.parametrize(("nodes", "size", "replaced"), [(3, 3, False), (4, 3, True), (3, 2, True), (4, 4, False)])
def test_whether_a_lost_node_is_replaced(world: Any, nodes: int, size: int, replaced: bool) -> None:
    world.grow(nodes)
    world.nodes["ceph_pools"] = {"vms": {"size": size}, "old": {"size": 9, "state": "absent"}}
    assert world.plan()["ceph"]["replaces_nodes"] is replaced


@pytest.mark.parametrize(("count", "monitors"), [(1, 1), (2, 1), (3, 3), (4, 3), (5, 5), (6, 5)])
def test_the_number_of_monitors(world: Any, count: int, monitors: int) -> None:
    world.nodes |= {
        "preflight_allow_few_nodes": True,
        "ceph_pools": {"vms": {"size": min(count, 3), "min_size": 1}},
        "ceph_config": {"global": {"mon_allow_pool_size_one": True}},
    }
    world.grow(count)
    del world.groups["nodes"][count:]
    assert len(world.plan()["monitors"]) == monitors


@pytest.mark.parametrize(("size", "checks"), [(1, ["POOL_NO_REDUNDANCY"]), (3, [])])
def test_a_single_copy_is_no_fault_if_the_inventory_says_so(world: Any, size: int, checks: list[str]) -> None:
    world.nodes["ceph_pools"] = {"vms": {"size": size, "min_size": 1}, "old": {"size": 1, "state": "absent"}}
    world.nodes["ceph_config"] = {"global": {"mon_allow_pool_size_one": True}}
    assert world.plan()["expected_checks"] == checks


def test_a_disk_moves_to_its_pool(world: Any) -> None:
    world.nodes["ceph_pools"] = {"vms": {}, "fast": {}}
    world.hosts["web1"]["vm_disks"] = [{"size": "20GiB", "pool": "fast"}]
    world.facts["node1"]["images"] = {"vms/web1.disk0": 20 * GIB}
    made = world.plan()
    assert made["moves"] == [{"name": "web1", "disks": [{"name": "disk0", "pool": "fast", "image": "web1.disk0"}]}]
    # It must not be cloned again.
    assert {"name": "web1.disk0", "pool": "fast", "size": "20GiB"} in made["disks"]
    world.facts["node1"]["images"] = {"fast/web1.disk0": 20 * GIB}
    assert world.plan()["moves"] == []


def test_a_filter_for_osds_skips_the_disk_that_gets_the_system(world: Any) -> None:
    world.installing = True
    world.facts["node2"] |= {"in_memory": True, "osd_devices": [device("a"), device("b")]}
    world.hosts["node2"] |= {"ceph_osd_filter": {"type": "nvme"}, "installer_disks": ["/dev/disk/by-id/nvme-a"]}
    assert [osd["path"] for osd in world.plan()["nodes"]["node2"]["osds"]] == ["/dev/disk/by-id/nvme-b"]
