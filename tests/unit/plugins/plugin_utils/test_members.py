"""A running cluster keeps its addresses, IDs and members, whatever happens to the list of hosts."""

from __future__ import annotations

import copy
from typing import Any

import pytest

from .conftest import Change, put

FSID = "22222222-2222-4222-8222-222222222222"
NAMES = ("node1", "node2", "node3")
STORAGE = {name: f"10.10.0.{number}" for number, name in enumerate(NAMES, 1)}
REMOVED = "node2 is being removed; name another node, or none."


def start(world: Any, nodes: int = 3, monitors: int = 3) -> None:
    """Let so many nodes report a running cluster with high availability, whose first nodes have a monitor."""
    world.grow(nodes)
    world.available()
    names = list(world.groups["nodes"])
    ids, voting = {name: number for number, name in enumerate(names, 1)}, names[:monitors]
    storage = {name: f"10.10.0.{number}" for name, number in ids.items()}
    for name, facts in world.facts.items():
        facts["hosts"] = dict(storage)
        facts["interfaces"][1]["addresses"] = [f"{storage[name]}/24"]
        facts["ceph"] |= {"fsid": FSID, "ours": True}
        if name in voting:
            facts["ceph"] |= {"mon_fsid": FSID, "mon_store": name, "mon_running": True, "mon_state": "peon"}
            facts["ceph"] |= {"mon_names": list(voting), "mon_quorum": list(voting)}
        facts["ha"] |= {
            "nodes": ids,
            "running": True,
            "watchdog_timeout": 5,
            "services": ["corosync.service", "pacemaker.service"],
            "links": {one: [storage[one], f"192.0.2.1{one[-1]}"] for one in names},
            "settings": {
                one: {"storage": storage[one], "osds": [storage[one]], "migration": storage[one], "watchdog": True}
                for one in names
            },
            "peers": {one: {"online": True, "attributes": {}} for one in names},
        }


@pytest.fixture
def running(world: Any) -> Any:
    """The cluster with high availability, as its nodes report it once it runs."""
    start(world)
    return world


def without_pacemaker(world: Any) -> None:
    """Make it a cluster that never had high availability."""
    world.nodes["ha_enabled"] = False
    for facts in world.facts.values():
        facts["ha"] = {"nodes": {}, "watchdogs": [], "bmc": None}


def leave_out(world: Any, name: str, *, alive: bool) -> None:
    """Remove a host from the inventory, as AWX does if it is disabled."""
    world.groups["nodes"].remove(name)
    del world.facts[name], world.hosts[name]
    for facts in world.facts.values():
        facts["ha"]["peers"][name]["online"] = alive
        facts["ceph"]["mon_quorum"] = [one for one in NAMES if one != name or alive]


def join(world: Any, name: str) -> None:
    """Add a fresh node in place of one that is left out."""
    world.add_node(name)
    world.facts[name]["ha"]["watchdogs"] = ["/dev/watchdog0"]
    number = 20 + len(world.hosts)
    world.hosts[name] = {"ansible_host": f"192.0.2.{number}"}
    world.facts[name]["interfaces"][0] |= {"mac": f"52:54:00:00:01:{number}", "addresses": [f"192.0.2.{number}/24"]}
    world.facts[name]["interfaces"][1]["mac"] = f"52:54:00:00:02:{number}"


@pytest.mark.parametrize("order", [("node3", "node1", "node2"), ("node3", "node2", "node1")])
def test_the_order_of_hosts_means_nothing(running: Any, order: tuple[str, ...]) -> None:
    before = copy.deepcopy(running).plan()
    running.groups["nodes"] = list(order)
    assert running.judge() == ([], before)
    assert {name: node["storage_ip"] for name, node in before["nodes"].items()} == STORAGE


def test_a_new_node_needs_a_run_on_all_nodes(running: Any) -> None:
    join(running, "node4")
    running.left_out = [{"_preflight_other": "node1", "node": running.facts["node1"]}]
    sentences, _plan = running.judge()
    assert any(one.startswith("node4: it is new") and "without --limit" in one for one in sentences)


def test_a_running_member_that_is_left_out_is_refused(running: Any) -> None:
    leave_out(running, "node1", alive=True)
    assert running.errors() == [
        "node1 is a running node of this cluster, but missing from the inventory; add it to the group nodes again "
        "(in AWX: enable the host), and remove it with playbooks/remove_node.yml if it should leave."
    ]


def test_two_nodes_with_each_others_address_are_refused(running: Any) -> None:
    """Otherwise each would get the other's hostname, storage address and monitor."""
    hosts, facts = running.hosts, running.facts
    hosts["node1"]["ansible_host"], hosts["node2"]["ansible_host"] = "192.0.2.12", "192.0.2.11"
    facts["node1"], facts["node2"] = facts["node2"], facts["node1"]
    assert running.errors() == [
        f"{name}: {address} is {other} in the running cluster; correct ansible_host, or rename the host back to "
        f"{other} (a node keeps its name until it is reinstalled)."
        for name, address, other in (("node1", "192.0.2.12", "node2"), ("node2", "192.0.2.11", "node1"))
    ]


@pytest.mark.parametrize("available", [True, False])
def test_a_node_with_a_new_name_is_refused(running: Any, available: bool) -> None:
    """Also without high availability, where only its own files know a node that has nothing but OSDs."""
    if not available:
        without_pacemaker(running)
        for facts in running.facts.values():
            facts["ceph"] |= {"mon_names": ["node1", "node2"], "mon_quorum": ["node1", "node2"]}
        running.facts["node3"]["ceph"] |= {"mon_store": None, "mon_running": False, "mon_names": [], "mon_quorum": []}
    running.groups["nodes"][2] = "rack3"
    running.hosts["rack3"], running.facts["rack3"] = running.hosts.pop("node3"), running.facts.pop("node3")
    assert running.errors() == [
        "rack3: 192.0.2.13 is node3 in the running cluster; correct ansible_host, or rename the host back to node3 "
        "(a node keeps its name until it is reinstalled)."
    ]


def test_a_dead_member_that_is_left_out_is_kept(running: Any) -> None:
    before = copy.deepcopy(running).plan()
    leave_out(running, "node1", alive=False)
    running.hosts["db1"]["vm_node"] = "node1"
    plan = running.plan()
    assert list(plan["vms"]) == ["web1"]
    assert plan["addresses"] == before["addresses"]
    assert plan["monitor_addresses"] == before["monitor_addresses"]
    assert [one["name"] for one in plan["monitors"]] == ["node2", "node3"]
    assert {node["storage_ip"] for node in plan["nodes"].values()} == {"10.10.0.2", "10.10.0.3"}
    (kept,) = plan["absent"].values()
    assert (kept["id"], kept["addresses"]) == (1, ["10.10.0.1", "192.0.2.11"])
    devices = {device["id"]: device["parameters"] for device in plan["ha"]["devices"]}
    assert {devices[name]["pcmk_host_list"] for name in ("fence-storage", "watchdog")} == {"node1 node2 node3"}


def test_a_dead_member_that_is_left_out_keeps_its_share_of_the_token(running: Any) -> None:
    """All nodes of a cluster must have the same token timeout, and this one may return with its old file."""
    running.add_node("node4")
    running.facts["node4"]["ha"] |= {"watchdogs": ["/dev/watchdog0"], "peers": {"node1": {}}}
    for facts in running.facts.values():
        facts["ha"]["nodes"] = {"node1": 1, "node2": 2, "node3": 3, "node4": 4}
    before = copy.deepcopy(running).plan()
    leave_out(running, "node1", alive=False)
    assert running.plan()["ha"]["token"] == before["ha"]["token"]


def test_a_dead_member_that_is_left_out_frees_no_virtual_machine_of_its_nodes(running: Any) -> None:
    """The node may return before it is in the inventory again, and a license may cover only some nodes."""
    leave_out(running, "node1", alive=False)
    running.hosts["db1"] |= {"vm_nodes": ["node1"]}
    running.hosts["web1"] |= {"vm_nodes": ["node2", "node3"], "vm_start_after": ["db1"]}
    plan = running.plan()
    assert [(vm["name"], vm["nodes"]) for vm in plan["ha_vms"]] == [("web1", ["node2", "node3"])]
    running.hosts["web1"]["vm_nodes"] = ["node1", "node2"]
    assert [(vm["name"], vm["nodes"]) for vm in running.plan()["ha_vms"]] == [("web1", ["node1", "node2"])]


def test_a_dead_member_is_kept_while_all_monitors_are_stopped(running: Any) -> None:
    """For example after cluster_stop.yml, if one node does not boot again."""
    running.add_node("node4")
    running.facts["node4"]["ha"] |= {"watchdogs": ["/dev/watchdog0"], "peers": {"node1": {}}}
    leave_out(running, "node1", alive=False)
    for facts in running.facts.values():
        facts["ha"] |= {"peers": {}, "running": False}
        facts["ceph"] |= {"monitors": list(STORAGE.values()), "mon_names": [], "mon_quorum": [], "mon_running": False}
    plan = running.plan()
    assert [one["name"] for one in plan["monitors"]] == ["node2", "node3"]
    assert plan["monitor_addresses"] == list(STORAGE.values())


@pytest.mark.parametrize("available", [True, False])
def test_a_server_that_has_left_another_cluster_may_join(running: Any, available: bool) -> None:
    """destroy.yml leaves the hostname and the old cluster's part of /etc/hosts on it."""
    if not available:
        without_pacemaker(running)
    running.add_node("node4")
    running.facts["node4"] |= {"hostname": "old1", "hosts": {"old1": "10.9.0.1", "old2": "10.9.0.2"}}
    running.facts["node4"]["ha"]["watchdogs"] = ["/dev/watchdog0"]
    assert list(running.plan()["addresses"]) == [*NAMES, "node4"]


def test_how_a_dead_monitor_is_replaced(running: Any) -> None:
    running.add_node("node4")
    running.facts["node4"]["ha"] |= {"watchdogs": ["/dev/watchdog0"], "peers": {"node1": {}}}
    leave_out(running, "node1", alive=False)
    running.nodes["ceph_monitors"] = ["node2", "node3", "node4"]
    assert running.judge()[0] == [
        "ceph_monitors has 4 monitors (node2, node3, node4, node1), which tolerate no more failures than 3; use an "
        "odd number, or remove node1 for good with playbooks/remove_node.yml."
    ]


def test_without_high_availability_a_member_that_is_left_out_keeps_its_address(running: Any) -> None:
    without_pacemaker(running)
    for facts in running.facts.values():
        facts["hosts"]["node4"] = "10.10.0.4"
    running.add_node("node5")
    plan = running.plan()
    assert plan["nodes"]["node5"]["storage_ip"] == "10.10.0.5"
    assert plan["addresses"]["node4"]["storage_ip"] == "10.10.0.4"


def test_a_new_node_gets_an_address_and_an_id_that_nobody_has(running: Any) -> None:
    leave_out(running, "node1", alive=False)
    join(running, "node0")
    plan = running.plan()
    assert plan["nodes"]["node0"]["storage_ip"] == "10.10.0.4"
    assert {one["name"]: one["id"] for one in plan["ha"]["members"]} == {"node0": 4, "node2": 2, "node3": 3}
    assert [one["name"] for one in plan["monitors"]] == ["node2", "node3"]


@pytest.mark.parametrize(
    ("edit", "host", "sentence"),
    [
        (
            {"network_storage_address": "10.10.0.9"},
            "node2",
            "the inventory would change it to 10.10.0.9; restore network_storage and network_storage_address, or "
            "change it with playbooks/replace_node.yml (docs/handbook/maintenance/nodes.md).",
        ),
        (
            {"network_storage": {"interface": "eno2", "cidr": "10.20.0.0/24"}},
            "",
            "the storage network can't change later; undo the change of network_storage.",
        ),
    ],
)
def test_another_address_is_refused(running: Any, edit: dict[str, Any], host: str, sentence: str) -> None:
    (running.hosts[host] if host else running.nodes).update(edit)
    sentences = running.errors()
    before = "node2: its storage address is 10.10.0.2 in the running cluster, "
    assert any(one.startswith(before) and one.endswith(sentence) for one in sentences)


@pytest.mark.parametrize("reached", ["10.99.0.2", "203.0.113.7", "node2.example.com"])
def test_another_way_to_a_node_changes_no_address(running: Any, reached: str) -> None:
    """AWX may reach it through its other network, through NAT, or by name."""
    running.facts["node2"]["interfaces"][0]["addresses"].insert(0, "10.99.0.2/24")
    before = copy.deepcopy(running).plan()
    running.hosts["node2"]["ansible_host"] = reached
    assert running.judge() == ([], before)


def test_another_way_to_a_node_without_a_storage_network_changes_no_address(running: Any) -> None:
    del running.nodes["network_storage"]
    for name, facts in running.facts.items():
        facts["hosts"] = {one: f"192.0.2.1{one[-1]}" for one in NAMES}
        facts["ha"]["links"] = {one: [f"192.0.2.1{one[-1]}"] for one in NAMES}
        running.hosts[name]["ansible_host"] = STORAGE[name]
    plan = running.plan()
    assert {name: node["storage_ip"] for name, node in plan["nodes"].items()} == running.facts["node1"]["hosts"]


def test_a_reinstalled_node_may_change_its_address(running: Any) -> None:
    running.hosts["node2"]["network_storage_address"] = "10.10.0.9"
    running.facts["node2"]["hosts"] = {}
    assert running.judge()[0] == []


def test_an_address_that_a_fresh_node_has_is_kept(world: Any) -> None:
    world.facts["node2"]["interfaces"][1]["addresses"] = ["10.10.0.1/24"]
    assert [node["storage_ip"] for node in world.plan()["nodes"].values()] == ["10.10.0.2", "10.10.0.1", "10.10.0.3"]


def test_a_node_that_is_removed_for_good_is_forgotten(running: Any) -> None:
    """After the steps in docs/handbook/maintenance/nodes.md, it has no monitor and no line in /etc/hosts."""
    leave_out(running, "node1", alive=False)
    for facts in running.facts.values():
        del facts["hosts"]["node1"]
        facts["ceph"] |= {"mon_names": ["node2", "node3"], "mon_quorum": ["node2", "node3"]}
    join(running, "node4")
    plan = running.plan()
    assert plan["absent"] == {}
    assert list(plan["addresses"]) == ["node2", "node3", "node4"]
    assert [one["name"] for one in plan["monitors"]] == ["node2", "node3", "node4"]


@pytest.mark.parametrize(
    ("size", "leaving", "monitors", "changes"),
    [
        # Four monitors would tolerate no more failures than three.
        ((5, 5), "node5", ["node1", "node2", "node3"], {"old_monitors": ["node4"]}),
        ((5, 5), "node1", ["node2", "node3", "node4"], {"old_monitors": ["node5"]}),
        ((4, 3), "node4", ["node1", "node2", "node3"], {}),
        ((4, 3), "node2", ["node1", "node3", "node4"], {"new_monitors": ["node4"]}),
    ],
)
def test_a_node_that_is_being_removed_does_not_exist(
    world: Any, size: tuple[int, int], leaving: str, monitors: list[str], changes: dict[str, list[str]]
) -> None:
    start(world, *size)
    world.leaving = [leaving]
    plan = world.plan()
    assert [one["name"] for one in plan["monitors"]] == monitors
    assert {key: plan["ceph"][key] for key in ("new_monitors", "old_monitors") if plan["ceph"][key]} == changes
    assert leaving not in plan["addresses"]
    assert leaving not in str(plan["ha"])
    assert plan["absent"] == {}


def test_a_dead_node_can_be_removed_after_it_has_left_the_inventory(world: Any) -> None:
    start(world, 4, 3)
    world.groups["nodes"].remove("node4")
    del world.facts["node4"], world.hosts["node4"]
    for facts in world.facts.values():
        facts["ha"]["peers"]["node4"]["online"] = False
    plan = world.plan()
    assert list(plan["absent"]) == ["node4"]
    world.leaving = ["node4"]
    assert "node4" not in str(world.plan())


def stop_a_monitor(world: Any) -> None:
    for facts in world.facts.values():
        facts["ceph"]["mon_quorum"] = ["node1", "node2"]


@pytest.mark.parametrize(
    ("nodes", "change", "sentence"),
    [
        (4, put("hosts", "web1", "vm_node", "node2"), f"web1: vm_node: {REMOVED}"),
        (4, put("hosts", "web1", "vm_nodes", ["node1", "node2"]), f"web1: vm_nodes: {REMOVED}"),
        (4, put("nodes", "ceph_monitors", list(NAMES)), f"ceph_monitors: {REMOVED}"),
        (
            4,
            stop_a_monitor,
            "The monitor node2 can't be removed while node3 is down, because the others would have no quorum; start "
            "that one first.",
        ),
        (
            3,
            lambda _world: None,
            "Without node2, the group nodes has 2 of the three nodes that a cluster needs to survive the loss of one; "
            "add nodes, or accept the risk with preflight_allow_few_nodes: true.",
        ),
    ],
)
def test_a_node_that_is_needed_is_not_removed(world: Any, nodes: int, change: Change, sentence: str) -> None:
    start(world, nodes, 3)
    world.leaving = ["node2"]
    change(world)
    assert world.judge()[0] == [sentence]


def test_a_stopped_node_may_return_to_corosync_with_another_address(running: Any) -> None:
    running.hosts["node2"]["network_storage_address"] = "10.10.0.9"
    running.facts["node2"]["hosts"] = {}
    running.facts["node2"]["ha"]["running"] = False
    assert [name for name, node in running.plan()["nodes"].items() if node["moved"]] == ["node2"]


def test_the_fifth_node_brings_two_monitors(running: Any) -> None:
    join(running, "node4")
    join(running, "node5")
    assert running.plan()["ceph"]["new_monitors"] == ["node4", "node5"]


def test_who_is_in_use(running: Any) -> None:
    """A node whose services are stopped is in use if an interrupted run had taken it out of service."""
    running.facts["node1"]["ha"]["running"] = running.facts["node1"]["ceph"]["mon_running"] = False
    running.facts["node2"]["ha"]["running"] = running.facts["node2"]["ceph"]["mon_running"] = False
    running.facts["node3"]["ha"]["peers"]["node2"]["attributes"] = {"cairn-network": "changes"}
    plan = running.plan()
    found = {name: (node["in_use"], node["left_out"]) for name, node in plan["nodes"].items()}
    assert found == {"node1": (False, False), "node2": (True, True), "node3": (True, False)}


def test_a_fresh_node_is_not_in_use(world: Any) -> None:
    assert not any(node["in_use"] for node in world.plan()["nodes"].values())


@pytest.mark.parametrize(("guests", "in_use"), [([], False), ([{"name": "old", "active": True}], True)])
def test_a_first_run_that_failed_leaves_its_network_free(running: Any, guests: list[Any], in_use: bool) -> None:
    """Ceph runs, but Pacemaker, which would have to take the node out of service, is not installed yet."""
    for facts in running.facts.values():
        facts["ha"] = {"nodes": {}, "watchdogs": ["/dev/watchdog0"], "bmc": None, "services": ["corosync.service"]}
        facts["domains"] = [one | {"memory": 0, "vcpus": 1} for one in guests]
    assert {(node["in_use"], node["member"]) for node in running.plan()["nodes"].values()} == {(in_use, False)}


def reinstall(world: Any, name: str, *, old_one_runs: bool) -> None:
    """Let a new server answer for a node."""
    leave_out(world, name, alive=old_one_runs)
    join(world, name)


def test_a_new_server_does_not_join_beside_the_old_one(running: Any) -> None:
    reinstall(running, "node1", old_one_runs=True)
    assert running.judge()[0] == [
        "node1: 192.0.2.25 is a new server, but the old one still runs in the cluster; correct ansible_host, or drain "
        "the old one and switch it off."
    ]


def test_the_oldest_release_speaks_for_the_cluster(running: Any) -> None:
    running.facts["node3"]["version"] = "12"
    assert running.plan()["speaker"] == "node3"


def test_a_new_server_does_not_speak_for_the_cluster(running: Any) -> None:
    assert running.plan()["speaker"] == "node1"
    reinstall(running, "node1", old_one_runs=False)
    assert running.plan()["speaker"] == "node2"


@pytest.mark.parametrize(("missing", "offset", "refused"), [(["chrony"], 30, 0), (["chrony"], 90, 1), ([], 30, 1)])
def test_a_joining_node_gets_its_time_from_others(running: Any, missing: list[str], offset: int, refused: int) -> None:
    join(running, "node4")
    running.facts["node4"] |= {"missing_packages": missing, "clock_offset": offset}
    assert len([one for one in running.judge()[0] if "The clocks of" in one]) == refused
