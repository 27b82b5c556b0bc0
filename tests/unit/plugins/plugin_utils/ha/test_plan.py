"""The plan of high availability, and the VMs that the cluster places."""

from __future__ import annotations

import json
from typing import Any

import pytest
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible_collections.cairn.hci.plugins.modules import domain as domain_module
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster.inventory import Inventory, Machine
from ansible_collections.cairn.hci.plugins.plugin_utils.ha import plan as ha_plan
from ansible_collections.cairn.hci.plugins.plugin_utils.reports import plan_text

from ..conftest import GIB, domain

EXTRA = {
    "apart",
    "apart_by",
    "affinity_strict",
    "guest_shutdown",
    "nodes",
    "prefer",
    "priority",
    "start_after",
    "balance",
    "together",
}


def test_without_it_there_is_no_plan(world: Any) -> None:
    made = world.plan()
    assert (made["ha"], made["ha_vms"], made["ha_released"]) == (None, [], ["web1", "db1"])


def test_members_and_room(cluster: Any) -> None:
    ha = cluster.plan()["ha"]
    assert ha["members"] == [
        {"name": f"node{n}", "id": n, "addresses": [f"10.10.0.{n}", f"192.0.2.1{n}"], "remote": False}
        for n in (1, 2, 3)
    ]
    assert ha["remotes"] == []
    # 32 GiB, less 2 GiB for the host and 4 GiB for the OSD; 8 cores, 4 vcpus on each.
    # Of 32 GiB, 2 are for the system, 0.64 for the kernel, 2 for the monitor and 4.8 for the OSD.
    assert ha["capacity"]["node1"] == {"memory": 23102, "vcpus": 32}
    assert ha["domains"] == {name: name for name in ("node1", "node2", "node3")}
    assert (ha["token"], ha["migrations"], ha["migration_network"], ha["ipc_limit"]) == (1000, 2, "storage", 500)


def test_one_network_is_one_link_and_one_warning(cluster: Any) -> None:
    assert "share one network" not in "\n".join(plan_text.plan_lines(cluster.plan()))
    del cluster.nodes["network_storage"]
    made = cluster.plan()
    assert made["ha"]["members"][0]["addresses"] == ["192.0.2.11"]
    assert "\n".join(plan_text.plan_lines(made)).count("share one network") == 1


def test_a_password_is_nowhere_in_the_plan(cluster: Any) -> None:
    made = cluster.plan()
    assert "S3cret" not in json.dumps(made)
    bmc = next(one for one in made["ha"]["devices"] if one["id"] == "fence-bmc-node2")
    assert bmc["agent"] == "fence_cairn_bmc"
    assert bmc["parameters"]["password_script"] == "/etc/pacemaker/cairn/bmc-node2"


def test_a_fence_device_has_a_privilege_only_if_it_is_not_the_default(cluster: Any) -> None:
    cluster.hosts["node2"]["ha_bmc"]["privilege"] = "administrator"
    levels = {one["id"]: one["parameters"].get("privlvl") for one in cluster.plan()["ha"]["devices"]}
    assert (levels["fence-bmc-node1"], levels["fence-bmc-node2"]) == (None, "administrator")


@pytest.mark.parametrize(
    ("having", "storage", "levels"),
    [
        ("bmc watchdog", "with", [["fence-storage", "fence-bmc-node1"], ["fence-storage", "watchdog"]]),
        ("bmc", "with", [["fence-storage", "fence-bmc-node1"]]),
        ("bmc", "alone", [["fence-storage", "fence-bmc-node1"], ["fence-storage"]]),
        ("watchdog", "with", [["fence-storage", "watchdog"]]),
        # A watchdog would reset all nodes when they lose each other.
        ("bmc watchdog", "alone", [["fence-storage", "fence-bmc-node1"], ["fence-storage"]]),
        ("", "alone", [["fence-storage"]]),
    ],
)
def test_levels(cluster: Any, having: str, storage: str, levels: list[list[str]]) -> None:
    cluster.nodes["ha_storage_fencing"] = storage
    if "bmc" not in having:
        del cluster.hosts["node1"]["ha_bmc"]
    if "watchdog" not in having:
        cluster.facts["node1"]["ha"]["watchdogs"] = []
    ha = cluster.plan()["ha"]
    assert ha["levels"]["node1"] == levels
    watched = [one["parameters"]["pcmk_host_list"].split() for one in ha["devices"] if one["id"] == "watchdog"]
    assert watched == ([[*(["node1"] if "watchdog" in having else []), "node2", "node3"]] if storage == "with" else [])


@pytest.mark.parametrize(
    ("levels", "bmc", "limits"),
    [
        # Any BMC that works is faster than the watchdog, which takes 24 s.
        (2, {}, ("20s", "22")),
        (2, {"type": "redfish", "timeout": 40}, ("24s", "40")),
        (2, {"timeout": 3}, ("3s", "5")),
        # Nothing else ensures that the node is off.
        (1, {}, ("22s", "20")),
        (1, {"timeout": 40}, ("42s", "40")),
    ],
)
def test_vms_wait_for_a_slow_bmc_no_longer_than_for_the_watchdog(
    cluster: Any, levels: int, bmc: dict[str, Any], limits: tuple[str, str]
) -> None:
    cluster.hosts["node1"]["ha_bmc"] |= bmc
    cluster.nodes["ha_storage_fencing"] = "with"
    if levels == 1:
        cluster.facts["node1"]["ha"]["watchdogs"] = []
    ha = cluster.plan()["ha"]
    assert len(ha["levels"]["node1"]) == levels
    found = next(one["parameters"] for one in ha["devices"] if one["id"] == "fence-bmc-node1")
    assert (found["pcmk_off_timeout"], found["patience"]) == limits


@pytest.mark.parametrize(
    ("variables", "patience", "watchdog", "remote"),
    [
        ({}, 7.8, 12, 14),
        ({"ha_silence_seconds": 0}, 0, 5, 10),
        ({"ha_silence_seconds": 30}, 29.8, 34, 54),
        # Corosync itself waits longer.
        ({"ha_token_ms": 10000, "ha_watchdog_timeout": 60, "ha_remote_timeout": 60}, 0, 60, 60),
    ],
)
def test_nothing_gives_up_on_a_node_during_its_silence(
    cluster: Any, variables: dict[str, int], patience: float, watchdog: int, remote: int
) -> None:
    cluster.nodes |= variables
    ha = cluster.plan()["ha"]
    storage = next(one["parameters"] for one in ha["devices"] if one["id"] == "fence-storage")
    assert float(storage["patience"]) == ha["patience"] == patience
    assert int(storage["pcmk_off_timeout"].removesuffix("s")) >= patience + 30
    assert (ha["watchdog_seconds"], ha["watchdog_timeout"], ha["remote_timeout"]) == (watchdog, watchdog, remote)


def test_each_ups_has_a_server(cluster: Any) -> None:
    cluster.nodes["ha_ups"] = [{"server": "node1", "options": {"community": "S3cret"}}]
    cluster.hosts["node3"]["ha_ups"] = [{"name": "nas", "server": "2001:db8::9", "user": "me", "password": "S3cret"}]
    made = cluster.plan()
    assert "S3cret" not in json.dumps(made)
    found = {node: [(ups["address"], ups["own"]) for ups in upses] for node, upses in made["ha"]["ups"].items()}
    assert found == {
        "node1": [("ups@localhost", True)],
        "node2": [("ups@node1", False)],
        "node3": [("nas@[2001:db8::9]", False)],
    }


def test_without_a_ups_nothing_is_monitored(cluster: Any) -> None:
    assert set(cluster.plan()["ha"]["ups"].values()) == {None}


@pytest.mark.parametrize(("members", "token"), [(1, 1000), (3, 1000), (4, 1200), (16, 3600)])
def test_the_token_grows_with_the_members(members: int, token: int) -> None:
    assert ha_plan.token(1000, members) == token


@pytest.mark.parametrize(("nodes", "limit"), [(1, 500), (12, 500), (16, 1000), (100, 30000)])
def test_pacemakers_queues_grow_with_the_nodes(nodes: int, limit: int) -> None:
    assert ha_plan.ipc_limit(nodes) == limit


@pytest.mark.parametrize(
    ("memory", "vms", "migrations", "hours"), [(26, 3, 2, 1), (256, 1000, 2, 2), (512, 100, 2, 2), (2048, 100, 2, 6)]
)
def test_a_full_node_has_time_to_give_its_vms_away(memory: int, vms: int, migrations: int, hours: int) -> None:
    assert ha_plan.shutdown_minutes(memory * GIB, vms, migrations) == 60 * hours


def test_only_nodes_with_a_monitor_fence_at_the_storage(cluster: Any) -> None:
    cluster.add_node("node4")
    cluster.available()
    away = {device["id"]: device["away"] for device in cluster.plan()["ha"]["devices"]}
    assert (away["fence-storage"], away["fence-bmc-node1"]) == (["node4"], ["node1"])


def test_without_fencing_there_are_no_devices(cluster: Any) -> None:
    cluster.nodes["ha_fencing"] = False
    ha = cluster.plan()["ha"]
    assert (ha["devices"], ha["levels"]["node1"]) == ([], [])


@pytest.mark.parametrize(
    ("known", "wanted", "most", "ids"),
    [
        ({}, {}, 16, {"node1": 1, "node2": 2, "node3": 3}),
        ({"node2": 1, "node3": 7}, {}, 16, {"node1": 2, "node2": 1, "node3": 7}),
        # A node that was removed from the inventory, but is still in corosync.conf.
        ({"gone": 1, "node1": 2}, {}, 16, {"node1": 2, "node2": 3, "node3": 4}),
        ({}, {"node3": 1}, 16, {"node1": 2, "node2": 3, "node3": 1}),
        ({"node3": 3}, {"node3": 3}, 16, {"node1": 1, "node2": 2, "node3": 3}),
        ({"node3": 5}, {}, 2, {"node1": 1, "node3": 5}),
        ({"node1": 1, "node2": 2, "node3": 3}, {}, 2, {"node1": 1, "node2": 2, "node3": 3}),
    ],
)
def test_ids_are_kept(
    cluster: Any, known: dict[str, int], wanted: dict[str, int], most: int, ids: dict[str, int]
) -> None:
    for one in cluster.facts.values():
        one["ha"]["nodes"] = known
    for name, number in wanted.items():
        cluster.hosts[name]["ha_node_id"] = number
    assert ha_plan.node_ids(_inventory(cluster, most)) == ids


def _inventory(cluster: Any, most: int) -> Any:
    """The inventory that the plan is based on."""
    nodes = {
        name: Machine(name, {"ha_members_max": most, **cluster.hosts[name]}, name, None, facts=one)
        for name, one in cluster.facts.items()
    }
    return Inventory(nodes, {})


def test_nodes_beyond_the_members_are_remote(cluster: Any) -> None:
    inventory = _inventory(cluster, 2)
    found = list(ha_plan.members(inventory, {name: ["10.10.0.1"] for name in inventory.nodes}))
    assert [(one["id"], one["remote"]) for one in found] == [(1, False), (2, False), (None, True)]


def test_who_is_a_remote_node_stays_one(cluster: Any) -> None:
    cluster.facts["node2"]["ha"]["services"] = ["pacemaker_remote.service"]
    cluster.facts["node1"]["ha"] |= {"nodes": {"node1": 1}, "services": ["corosync.service", "pacemaker.service"]}
    assert ha_plan.node_ids(_inventory(cluster, 3)) == {"node1": 1, "node3": 2}


def test_a_remote_node_is_not_fenced_by_the_storage_alone(cluster: Any) -> None:
    cluster.nodes["ha_storage_fencing"] = "alone"
    for name in ("node1", "node2", "node3"):
        cluster.facts[name]["ha"]["watchdogs"] = []
    cluster.facts["node3"]["ha"]["services"] = ["pacemaker_remote.service"]
    levels = cluster.plan()["ha"]["levels"]
    assert levels["node1"] == [["fence-storage", "fence-bmc-node1"], ["fence-storage"]]
    assert levels["node3"] == [["fence-storage", "fence-bmc-node3"]]


@pytest.mark.parametrize(
    ("running", "fed", "timeout"),
    [
        (False, None, 12),  # Installed and started with Corosync in the same run.
        (True, 15, 15),  # Already fed, still with the old timeout.
        (True, 3, 12),
        (True, None, None),  # Its daemon would start only with Corosync.
    ],
)
def test_a_watchdog_counts_when_it_is_fed(cluster: Any, running: bool, fed: int | None, timeout: int | None) -> None:
    for name in ("node1", "node2", "node3"):
        cluster.facts[name]["ha"] |= {"running": running, "watchdogs": ["/dev/watchdog0"], "watchdog_timeout": fed}
    ha = cluster.plan()["ha"]
    assert ha["watchdog"]["node1"] == "/dev/watchdog0", "it is prepared in any case"
    assert ha["watchdog_timeout"] == timeout
    assert (["fence-storage", "watchdog"] in ha["levels"]["node1"]) == bool(timeout)
    assert ("watchdog" in [device["id"] for device in ha["devices"]]) == bool(timeout)


def test_vms(cluster: Any) -> None:
    cluster.hosts["web1"] |= {"vm_prefer": ["node2"], "vm_nodes": ["node2", "node3"], "vm_apart": ["web"]}
    cluster.hosts["db1"]["vm_node"] = "node1"
    made = cluster.plan()
    (web1,) = made["ha_vms"]
    assert (web1["name"], web1["state"]) == ("web1", "present")
    assert (web1["nodes"], web1["prefer"]) == (["node2", "node3"], ["node2"])
    validator = ArgumentSpecValidator(domain_module.OPTIONS)
    assert validator.validate({key: value for key, value in web1.items() if key not in EXTRA}).error_messages == []
    assert {node: [item["name"] for item in items] for node, items in made["domains"].items()} == {
        "node1": ["db1"],
        "node2": [],
        "node3": [],
    }
    assert made["ha_released"] == ["db1"]
    assert (made["vms"]["web1"]["node"], made["vms"]["web1"]["ha"], made["vms"]["db1"]["ha"]) == (None, True, False)
    # db1's share of its node is not available to others: 1 GiB, 96 MiB for QEMU and 32 MiB for each of its two disks.
    assert made["ha"]["capacity"]["node1"] == {"memory": 23102 - 1024 - 96 - 2 * 32, "vcpus": 31}


def test_all_nodes_are_no_restriction(cluster: Any) -> None:
    cluster.hosts["web1"]["vm_nodes"] = ["node3", "node2", "node1"]
    assert cluster.plan()["ha_vms"][0]["nodes"] is None


@pytest.mark.parametrize(
    ("state", "active", "absent"), [("present", True, []), ("present", False, ["web1"]), ("absent", True, [])]
)
def test_only_an_old_definition_is_removed(cluster: Any, state: str, active: bool, absent: list[str]) -> None:
    cluster.facts["node3"]["domains"] = [domain("web1", active=active, memory=2 * GIB)]
    cluster.hosts["web1"]["vm_state"] = state
    made = cluster.plan()
    assert [item["name"] for item in made["domains"]["node3"]] == absent
    assert [(one["name"], one["state"]) for one in made["ha_vms"] if one["name"] == "web1"] == [("web1", state)]


def test_a_cpu_model_that_only_some_nodes_have(cluster: Any) -> None:
    for name, models in {"node1": ["EPYC-Rome"], "node2": ["EPYC-Rome"], "node3": ["EPYC"]}.items():
        cluster.facts[name]["cpu_models"] = models
    cluster.hosts["web1"] |= {"vm_cpu_model": "EPYC-Rome", "vm_nodes": ["node1", "node2"]}
    assert [cluster.plan()["ha_vms"][0][option] for option in ("cpu_model", "nodes")] == [
        "EPYC-Rome",
        ["node1", "node2"],
    ]


def test_a_vm_that_stays_on_its_node_needs_its_cpu_model_only_there(world: Any) -> None:
    for name, models in {"node1": ["EPYC-Rome"], "node2": ["EPYC-Rome"], "node3": ["EPYC"]}.items():
        world.facts[name]["cpu_models"] = models
    world.facts["node2"]["domains"] = [domain("web1", memory=2 * GIB)]
    world.hosts["web1"]["vm_cpu_model"] = "EPYC-Rome"
    assert world.plan()["vms"]["web1"]["node"] == "node2"


def test_processors_of_different_vendors_are_mentioned(cluster: Any) -> None:
    assert "processors" not in "\n".join(plan_text.plan_lines(cluster.plan()))
    cluster.facts["node3"]["boot"]["vendor"] = "GenuineIntel"
    assert (
        "Running VMs can't move between the processors of AMD (node1, node2) and Intel (node3); after a failure, they "
        "start on any node."
    ) in plan_text.plan_lines(cluster.plan())


def test_a_vm_that_runs_is_shown_where_it_is(cluster: Any) -> None:
    cluster.facts["node3"]["domains"] = [domain("web1", memory=GIB)]
    text = [" ".join(line.split()) for line in plan_text.plan_lines(cluster.plan())]
    assert "web1 node3 changes memory 2 2GiB 192.0.2.101" in text
    assert any(line.startswith("db1 - new ") for line in text)


@pytest.mark.parametrize(
    ("variables", "fate"), [({}, "starts"), ({"vm_power": "stopped"}, "unchanged"), ({"vm_state": "absent"}, "removed")]
)
def test_a_vm_that_is_off_is_not_new(cluster: Any, variables: dict[str, str], fate: str) -> None:
    cluster.facts["node1"]["vm_macs"] = {"web1": []}
    cluster.hosts["web1"] |= variables
    assert plan_text.fate(cluster.plan()["vms"]["web1"]) == fate


@pytest.mark.parametrize("monitors", [["node1", "node4", "node5"], ["node1"]])
def test_one_member_with_a_monitor_could_not_be_fenced(world: Any, monitors: list[str]) -> None:
    world.grow(5)
    world.available()
    world.nodes |= {"ha_members_max": 3, "ceph_monitors": monitors}
    (sentence,) = world.errors()
    assert "fencing needs monitors on two full members" in sentence


@pytest.mark.parametrize(
    ("members", "leaving", "refused"),
    [(3, ["node1"], True), (3, ["node6"], False), (4, ["node1"], False), (4, ["node1", "node2"], True)],
)
def test_remote_nodes_keep_three_voters(world: Any, members: int, leaving: list[str], refused: bool) -> None:
    world.grow(6)
    world.available()
    ids = {f"node{number}": number for number in range(1, members + 1)}
    for name, facts in world.facts.items():
        facts["ha"] |= {"nodes": ids} if name in ids else {"services": ["pacemaker_remote.service"]}
    world.leaving = leaving
    assert ["would have a vote" in sentence for sentence in world.judge()[0]] == [True] * refused


@pytest.mark.parametrize("running", [True, False])
def test_a_constraint_on_a_vm_is_refused_once_unless_it_is_in_an_old_copy_of_the_cib(cluster, running):
    for facts in cluster.facts.values():
        facts["ha"] |= {"running": running, "foreign_constraints": ["mine in Pacemaker refers to vm-web1"]}
    assert sum("mine in Pacemaker" in sentence for sentence in cluster.judge()[0]) == running


@pytest.mark.parametrize(("more", "timeout", "refused"), [(2, 5, False), (3, 5, True), (3, None, False)])
def test_new_members_do_not_set_off_the_watchdogs(world: Any, more: int, timeout: int | None, refused: bool) -> None:
    world.grow(3 + more)
    world.available()
    ids = {"node1": 1, "node2": 2, "node3": 3}
    for name in ids:
        world.facts[name]["ha"] |= {"nodes": ids, "running": True, "watchdog_timeout": timeout}
    assert ["add at most 2 in one run" in sentence for sentence in world.judge()[0]] == [True] * refused


@pytest.mark.parametrize("transient", [True, False])
def test_a_vm_outside_the_inventory_counts_once(cluster: Any, transient: bool) -> None:
    """Pacemaker counts its own VMs, and would stop those that don't fit."""
    before = cluster.plan()["ha"]["capacity"]
    cluster.facts["node1"]["domains"] = [domain("clone", memory=16 * GIB) | {"transient": transient}]
    assert (cluster.plan()["ha"]["capacity"] == before) == transient


@pytest.mark.parametrize(("homes", "refused"), [("23", True), ("22", False)])
def test_a_running_vm_only_has_to_move_if_there_is_a_gap_for_it(cluster: Any, homes: str, refused: bool) -> None:
    """Pacemaker moves no other VMs to make one."""
    cluster.groups["vms"] = []
    for name, size, home in zip(("db", "a", "b"), (20, 8, 8), f"1{homes}", strict=True):
        cluster.groups["vms"].append(name)
        cluster.hosts[name] = {"vm_memory": f"{size}GiB", "vm_vcpus": 1}
        facts = cluster.facts[f"node{home}"]
        facts["domains"] = [*facts["domains"], domain(name, memory=size * GIB)]
    cluster.hosts["db"]["vm_nodes"] = ["node2", "node3"]
    assert ["No node has room for db" in one for one in cluster.judge()[0]] == [True] * refused


APART = {"vm_apart": ["db"], "vm_affinity_strict": True}


@pytest.mark.parametrize(
    ("homes", "rule", "drained", "refused"),
    [
        ("112", APART, "node3", True),
        ("112", APART, "", False),
        ("11", APART, "node3", False),
        ("123", APART, "node3", False),
        ("11", APART | {"vm_memory": "20GiB"}, "", False),
        ("1", {"vm_nodes": ["node3"]}, "node3", True),
        ("1", {"vm_nodes": ["node3"]}, "node2", False),
        ("3", {"vm_nodes": ["node3"]}, "node3", False),
    ],
)
def test_a_new_rule_stops_no_vm_that_only_a_drained_node_could_take(cluster, homes, rule, drained, refused):
    cluster.groups["vms"] = [f"db{number}" for number in range(len(homes))]
    for name, home in zip(cluster.groups["vms"], homes, strict=True):
        cluster.hosts[name] = {"vm_memory": "1GiB", "vm_vcpus": 1} | rule
        facts = cluster.facts[f"node{home}"]
        facts["domains"] = [*facts["domains"], domain(name, memory=20 * GIB if "vm_memory" in rule else GIB)]
    for name, facts in cluster.facts.items():
        cluster.hosts[name]["ha_spare"] = False
        facts["ha"]["peers"] = {
            one: {"online": True, "attributes": {}, "drained": one == drained} for one in cluster.facts
        }
    found = cluster.judge()[0]
    assert ["while node3 is drained; run playbooks/undrain.yml first" in one for one in found] == [True] * refused
