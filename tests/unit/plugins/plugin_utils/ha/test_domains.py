"""Witnesses, failure domains, and the pools on them."""

from __future__ import annotations

from collections import Counter
from typing import Any

import pytest

FSID = "22222222-2222-4222-8222-222222222222"
RACKS = {"ha_survive": "domain"}
ROOMS = RACKS | {"ceph_copies": 4}


def arrange(world: Any, layout: str, **variables: Any) -> None:
    """Give each node the domain of its letter; W is a witness."""
    world.grow(len(layout))
    world.available()
    world.nodes |= variables
    for name, letter in zip(world.groups["nodes"], layout, strict=True):
        world.hosts[name] |= (
            {"ha_witness": True, "ceph_osd_devices": []} if letter == "W" else {"ha_failure_domain": letter}
        )
        if letter == "W":
            world.facts[name]["osd_devices"] = []


def running(world: Any, monitors: str, zones: str = "", rule: str = "replicated_rule", **pools: Any) -> None:
    """Report a cluster: the numbers of its monitors' nodes, the zone of each node in CRUSH, and its pools."""
    names = [f"node{number}" for number in monitors]
    domains = dict(zip(world.facts, zones, strict=False))
    hosts = {name: {"name": name, "domain": domains.get(name), "foreign": None} for name in world.facts}
    for name in names:
        world.facts[name]["ceph"] |= {"fsid": FSID, "ours": True, "mon_store": name, "mon_names": names}
        world.facts[name]["objects"] = {
            "ceph_location": {name: host | {"classes": ["ssd"]} for name, host in hosts.items()},
            "ceph_pool": {"vms": {"size": 3, "crush_rule": rule}, **pools},
        }


def monitors(found: Any) -> str:
    return "".join(one["name"][4:] for one in found["monitors"])


def bulk(**options: Any) -> dict[str, Any]:
    return {"ceph_pools": {"vms": {}, "bulk": options}}


def test_a_witness_only_votes(world: Any) -> None:
    arrange(world, "Wab", ceph_copies=2)
    found = world.plan()
    assert (monitors(found), found["speaker"]) == ("123", "node2")
    assert found["ha"]["capacity"]["node1"] == {"memory": 0, "vcpus": 0}
    assert found["vms"]["web1"]["nodes"] == ["node2", "node3"]
    assert {(pool["size"], pool["min_size"]) for pool in found["ceph"]["pools"]} == {(2, 1)}
    assert "no redundancy" in found["ceph"]["notes"][0]


@pytest.mark.parametrize(
    ("layout", "variables", "before", "after"),
    [
        ("aaabbbccc", {}, "", "12457"),
        ("aaabbbccc", {}, "12345", "12345"),
        ("aaabbbccc", RACKS, "12345", "12457"),
        ("aaabbbccc", RACKS, "23689", "23689"),
        ("aaabbbW", ROOMS, "", "12457"),
        ("aaabc", RACKS | {"ha_members_max": 3}, "", "145"),
    ],
)
def test_monitors(world: Any, layout: str, variables: Any, before: str, after: str) -> None:
    arrange(world, layout, **variables)
    running(world, before)
    assert monitors(world.plan()) == after


def test_votes_are_dealt_out_evenly(world: Any) -> None:
    arrange(world, "a" * 10 + "b" * 9 + "W", **ROOMS)
    found = world.plan()
    voters = {one["name"] for one in found["ha"]["members"] if not one["remote"]}
    assert Counter(found["ha"]["domains"][name] for name in voters) == {"a": 7, "b": 7, "node20": 1}
    assert {one["name"] for one in found["monitors"]} <= voters


@pytest.mark.parametrize(
    ("variables", "zones", "rule", "notes"),
    [
        ({}, "", "by_hand", []),
        (RACKS, "", "replicated_rule", ["domain of node1, node2, node3", "to replicated_zones"]),
        (RACKS, "abc", "replicated_zones", []),
        (RACKS, "xyc", "replicated_zones", []),
        (RACKS, "acb", "replicated_zones", ["domain of node2, node3"]),
        ({}, "abc", "replicated_zones", ["to replicated_rule"]),
    ],
    ids=["only ha_failure_domain", "turned on", "unchanged", "renamed", "swapped", "turned off"],
)
def test_data_moves_only_as_announced(world: Any, variables: Any, zones: str, rule: str, notes: Any) -> None:
    arrange(world, "abc", **variables)
    running(world, "123", zones, rule)
    found = world.plan()["ceph"]
    assert all(part in note for part, note in zip(notes, found["notes"], strict=True))
    assert bool(found["locations"]) == bool(variables)
    assert ("failure_domain" in found["pools"][0]) == (rule != "by_hand")


@pytest.mark.parametrize(
    ("layout", "variables", "vm", "text"),
    [
        ("abW", {}, {}, "set ceph_copies: 2"),
        ("abW", {"ceph_pools": {"vms": {"size": 2}}}, {}, "VMs would wait"),
        ("abW", {"ceph_pools": {"vms": {"size": 2, "min_size": 1}}}, {}, "Ceph's own pool"),
        ("abW", {"ceph_copies": 2}, {"vm_prefer": ["node3"]}, "node3 is a witness"),
        ("aabb", ROOMS, {}, "add a witness"),
        ("aaabbW", ROOMS, {}, "a has 3 of 6 votes"),
        ("aabbW", ROOMS | {"ceph_monitors": ["node1", "node2", "node5"]}, {}, "a has 2 of 3 monitors"),
        ("aabbW", RACKS, {}, "ceph_copies: 4"),
        ("aabbc", ROOMS, {}, "c has only one"),
        ("ab ", RACKS, {}, "Ceph can't use the name"),
        ("abc", RACKS | {"ha_watchdog": "none"}, {}, "its BMC would be lost"),
        ("abc", bulk(device_class="nvme"), {}, "set ceph_osd_class"),
        ("abc", bulk(failure_domain="zone"), {}, "knows no zones"),
        ("abc", bulk(erasure="4+2"), {}, "6 chunks need OSDs on 6 nodes"),
        ("abc", bulk(erasure="4"), {}, "ceph_pools.bulk.erasure: '4' is invalid"),
        ("aabbc", RACKS | bulk(erasure="2+2"), {}, "in 4 failure domains"),
        ("abc", {"ceph_pools": {"vms": {"erasure": "2+1"}}}, {}, "first pool must be replicated"),
    ],
)
def test_refused(world: Any, layout: str, variables: Any, vm: Any, text: str) -> None:
    arrange(world, layout, **variables)
    world.hosts["web1"] |= vm
    (sentence,) = world.errors()
    assert text in sentence


def test_vms_must_fit_into_the_other_room(world: Any) -> None:
    arrange(world, "aabbW", **ROOMS)
    world.groups["vms"].append("db2")
    world.hosts["db2"] = {"ansible_host": "192.0.2.103"}
    for name in world.groups["vms"]:
        world.hosts[name]["vm_memory"] = "20GiB"
    assert [one[:17] for one in world.judge()[0]] == ["If all of a fails", "If all of b fails"]
    world.hosts["web1"]["vm_nodes"], world.hosts["db1"]["vm_nodes"] = ["node1", "node2"], ["node3", "node4"]
    assert world.plan()


def test_guests_keep_their_access_to_erasure_coded_data(world: Any) -> None:
    arrange(world, "abc", **bulk(erasure="2+1"))
    assert world.plan()["ceph"]["rbd_pools"] == ["vms", "bulk.data", "bulk"]
    pools: dict[str, Any] = {"bulk.data": {"erasure": "2+1"}}
    running(world, "123", **pools)
    world.nodes |= bulk()
    assert "the pool has 2+1, which can't be changed" in world.judge()[0][0]


@pytest.mark.parametrize(("gibibytes", "texts"), [(80, []), (93, ["would fill disks to 93 %"])])
def test_a_fourth_copy_must_fit(world: Any, gibibytes: int, texts: list[str]) -> None:
    arrange(world, "aabbW", **ROOMS)
    running(world, "123")
    world.facts["node1"]["objects"]["stored"] = {"vms": gibibytes << 30}
    assert all(text in sentence for text, sentence in zip(texts, world.judge()[0], strict=True))


@pytest.mark.parametrize("change", [{"ha_survive": "node"}, {"ceph_copies": 2}])
def test_copies_stay_while_a_rack_is_lost(world: Any, change: Any) -> None:
    arrange(world, "abc", **RACKS)
    running(world, "123", "abc", "replicated_zones")
    world.groups["nodes"].remove("node3")
    for facts in world.facts.values():
        facts["hosts"] = {f"node{number}": f"10.10.0.{number}" for number in (1, 2, 3)}
    assert world.plan()["ceph"]["notes"] == []
    world.nodes |= change
    assert "would move or drop copies of the pool vms" in world.judge()[0][0]


def test_the_first_pool_stays_the_first(cluster: Any) -> None:
    cluster.facts["node1"]["ha"]["pool"] = "vms"
    cluster.nodes["ceph_pools"] = {"archive": {}, "vms": {}}
    assert "vms has the definitions of the VMs" in cluster.judge()[0][0]


@pytest.mark.parametrize(
    ("image", "refused"),
    [("vms/web1.disk0", True), ("vms/undeclared.disk0", True), ("old/db1.data", True), ("own/x", False)],
)
def test_a_pool_with_disks_stays_in_the_inventory(cluster: Any, image: str, refused: bool) -> None:
    """The guests would lose their access to it."""
    for facts in cluster.facts.values():
        facts["images"], facts["ha"]["pool"] = {image: 1}, "vms"
    cluster.nodes["ceph_pools"] = {"fast": {}}
    assert ("still has images" in "".join(cluster.judge()[0])) == refused


def test_a_pool_that_needs_all_of_its_copies_is_announced(cluster: Any) -> None:
    cluster.nodes["ceph_copies"] = 2
    assert "its VMs wait while a node is down" in cluster.plan()["ceph"]["notes"][0]
