"""VMs that move between clusters: what a run leaves alone, and what the playbooks decide with the real plan."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base import library
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.custody import Move
from ansible_collections.cairn.hci.plugins.module_utils.verbs.move_to_cluster.ticket import to_ticket
from ansible_collections.cairn.hci.plugins.plugin_utils.vm import steps

from ..test_verbs import SILENT, every, expect, result, runs, table


def moving(world, stage):
    for facts in world.facts.values():
        facts["vm_relocations"] = {"web1": {"stage": stage, "origin": "east1", "target": "west1"}}
    return world


def made(plan):
    """Return web1's power in Pacemaker, and the volumes that the role vm makes or removes for it."""
    plan = steps.without(plan, plan["out_of_reach"])
    power = [one.get("power", one["state"]) for one in plan["ha_vms"] if one["name"] == "web1"]
    return power, [one["name"] for one in plan["disks"] + plan["disks_absent"] if one["name"].startswith("web1")]


@pytest.mark.parametrize(
    ("stage", "power"),
    [("given", ["stopped"]), ("left", ["absent"]), ("arriving", []), ("taken", []), ("dropped", [])],
)
def test_an_inventory_that_declares_the_vm_neither_creates_nor_starts_nor_erases_it(cluster, stage, power):
    cluster.hosts["web1"]["vm_delete_disks"] = True
    assert made(cluster.plan()) == (["running"], ["web1.disk0"])
    assert made(moving(cluster, stage).plan()) == (power, [])


@pytest.mark.parametrize(("stage", "free"), [("left", ["web1"]), ("given", [])])
def test_its_name_is_free_when_it_has_left_the_inventory_too(cluster, stage, free):
    assert moving(cluster, stage).plan()["moved_away"] == []
    cluster.groups["vms"].remove("web1")
    assert cluster.plan()["moved_away"] == free


CURRENT = every({"library": library.digest(), "memory": 1})
WEB1 = CURRENT | {"vm": "web1"}
NICS = [{"name": "lan", "network": "lan"}]
OFFERED = {
    "vm_image": "gone",
    "vm_memory": "1GiB",
    "vm_nics": NICS,
    "vm_user_data": True,
    "ansible_connection": "local",
}
OFFERED["vm_disks"] = [{"name": "disk0", "pool": "old", "size": "8GiB", "image": "gone"}]


def ticket(stage="offered", vm="new1"):
    details = dict.fromkeys(("guest", "definition", "certificate"), "") | {"processor": {}}
    details |= {"variables": OFFERED, "sizes": {f"{vm}.disk0": 8 << 30}}
    return CURRENT | {"ticket": to_ticket(Move(vm, stage, "east", 1, "east1", details=details))}


def record(stage):
    return every(CURRENT["node1"] | {"vm_relocations": {"new1": {"stage": stage, "target": "node3"}}})


@table(
    (WEB1 | {"node2": CURRENT["node2"] | runs("web1")}, {"node": "node2", "bound": []}),
    (WEB1 | {"web1": {"vm_prefer": ["node1"]}}, {"variables": {"vm_nics": []}, "bound": ["vm_prefer"]}),
    (
        WEB1 | {"web1": {"vm_user_data": {"password": "x"}, "vm_own_key": "x", "vm_nics": [{"network": "lan"}]}},
        {"variables": {"vm_user_data": True, "vm_nics": NICS}},
    ),
    (record("given") | {"vm": "new1"}, {"node": "node1"}),
    (ticket("arrived"), {"vm": "new1"}),
    (CURRENT, "not_given"),
    (CURRENT | {"vm": "new1"}, "cannot_leave: not a VM of this inventory"),
    (WEB1 | {"node3": {}}, "outdated: node3 has another release"),
    (WEB1 | {"web1": {"vm_mirror": True, "vm_node": "node1"}}, "cannot_leave cannot_leave: demote.yml"),
    (WEB1 | {"web1": {"vm_answer_files": {"a": "b"}}}, "cannot_leave: vm_answer_files"),
    (WEB1 | {"groups": {"manager": ["web1"]}}, "cannot_leave: a part of this cluster"),
    (WEB1 | {"groups": {"vms": ["web1", "a"]}, "a": {"vm_start_after": ["web1"]}}, "cannot_leave: a starts after"),
    (WEB1 | {"network_balancers": {"www": {"vms": ["web1"]}}}, "cannot_leave: the balancer www"),
    (WEB1 | {"web1": {"vm_nics": ["lan"]}}, "invalid"),
    (ticket(), "bad_ticket: for the other cluster"),
    (ticket("arrived") | {"vm": "web1"}, "bad_ticket: the ticket is for new1"),
)
def test_sending(given, wanted):
    expect("ask send", given, wanted)


@table(
    (ticket("given") | record("arriving"), {"vm": "new1", "node": "node3"}),
    (ticket("given") | record("arriving") | {"node3": SILENT}, {"node": "node1"}),
    (CURRENT | {"vm": "new1", "cancel": True}, {"vm": "new1"}),
    (ticket(vm="web1"), {"variables": {}}),
    (CURRENT | {"vm": "new1"}, "not_given"),
    (CURRENT | {"ticket": "cairn-ticket.abc"}, "bad_ticket: damaged"),
    (ticket() | {"pools": {"ssd": "fast"}}, "bad_choice: only uses old"),
    (ticket() | {"networks": "lan"}, "bad_choice: no dictionary"),
    (ticket() | {"group": "shop"}, "bad_choice: no group shop"),
    (ticket(vm="web1") | {"pool": "fast"}, "declared: leave out pool"),
    (ticket(vm="web1") | {"web1": {"vm_state": "absent"}}, "declared: absent"),
    (ticket(vm="node2"), "declared"),
)
def test_receiving(given, wanted):
    expect("ask receive", given, wanted)


def arrive(cluster, **answers):
    """Add new1 to an inventory as receive.yml does, and return what it has decided."""
    decided = result("ask receive", ticket() | answers)
    cluster.groups["vms"].append("new1")
    cluster.hosts["new1"] = {name: value for name, value in decided["host"].items() if name not in ("name", "groups")}
    return decided


def test_a_vm_that_arrives_is_planned_like_a_new_one_with_empty_disks(cluster):
    decided = arrive(cluster, pools='{"old": "vms"}')
    assert (decided["variables"]["vm_image"], decided["variables"]["vm_user_data"]) == ("gone", True)
    assert "ansible_connection" not in {*decided["host"], *decided["variables"]}
    roomy = {"node2": {"memory": 2}, "_asked": decided, "cairn_plan": cluster.plan()}
    planned = result("receive_plan", CURRENT | roomy | {"groups": {"vms": ["new1"]}})
    assert (planned["nodes"], planned["needs_role"]) == (["node2", "node1", "node3"], False)
    (spec,) = planned["step"]["params"]["vms"]
    assert [(one["name"], one["pool"], one["size"]) for one in spec["disks"]] == [("disk0", "vms", "8GiB")]
    assert (spec["restart"], spec["cloud_init"], spec["nics"][0]["bridge"]) == ("never", None, "lan")


def test_the_target_checks_its_pools_networks_and_quotas(cluster):
    for answers, lacking in (({}, "old"), ({"pool": "vms", "network": "dmz"}, "no node has dmz")):
        arrive(cluster, **answers)
        assert lacking in " ".join(cluster.errors())
        cluster.groups["vms"].remove("new1")
    arrive(cluster, pool="vms")
    cluster.groups["shop"], cluster.nodes["preflight_quotas"] = ["new1"], {"shop": {"memory": "512MiB"}}
    assert "quota" in " ".join(cluster.errors())
