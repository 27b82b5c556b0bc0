"""Mirrored pools in the plan: which pair a VM gets and keeps, and what is refused."""

from __future__ import annotations

from collections import Counter
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.plugin_utils.capacity.second_nodes import second_nodes
from ansible_collections.cairn.hci.plugins.plugin_utils.vm import steps

from .conftest import GIB, Change, World, both, device, put
from .test_storage_pools import FAST, disk, runs, spec, warnings

TWIN = {"kind": "mirrored", "devices": ["/dev/disk/by-id/ata-TWIN"]}


def set_up(world: World, node: str, size: int = 1000) -> None:
    room = {"size": size * GIB, "free": size * GIB, "error": None}
    world.facts[node] |= {"pools": {"twin": room | {"kind": "mirrored", "volumes": {}, "pairs": {}}}, "images": {}}


@pytest.fixture
def twins(cluster: World) -> World:
    """A cluster with an empty mirrored pool, in which web1 wants its disk."""
    cluster.nodes["storage_pools"] = {"twin": TWIN}
    for node in cluster.facts:
        set_up(cluster, node)
    disk("twin")(cluster)
    return cluster


def record(owner: str, second: str, current: list[str] | None = None, vm: str = "web1") -> Change:
    def change(world: World) -> None:
        for facts in world.facts.values():
            told = {"pair": sorted([owner, second]), "owner": owner, "current": current or [owner, second]}
            facts["pools"]["twin"]["pairs"][vm] = told

    return change


def copies(owner: str, second: str, current: list[str] | None = None, vm: str = "web1") -> Change:
    volumes = (put("facts", node, "pools", "twin", "volumes", f"{vm}.disk0", 20 * GIB) for node in (owner, second))
    return both(record(owner, second, current, vm), *volumes)


def web1(variable: str, value: Any) -> Change:
    return put("hosts", "web1", variable, value)


def free(node: str, gibibytes: int) -> Change:
    return put("facts", node, "pools", "twin", "free", gibibytes * GIB)


def broken(node: str) -> Change:
    return put("facts", node, "pools", "twin", {"kind": "mirrored", "volumes": None, "error": "No answer."})


def lacks(node: str) -> Change:
    return both(put("hosts", node, "storage_pools", {}), put("facts", node, "pools", {}))


def room(node: str, name: str) -> Change:
    return put("hosts", node, "ha_failure_domain", name)


WITH_LOCAL = both(
    put("nodes", "storage_pools", "fast", FAST),
    web1("vm_disks", [{"size": "1GiB", "pool": "twin"}, {"size": "1GiB", "pool": "fast"}]),
)
REFUSED: list[tuple[Change, str]] = [
    (put("nodes", "storage_pools", "twin", {"kind": "mirrored"}), "storage_pools.twin.devices is missing"),
    (put("facts", "node2", "version", "12"), "a mirrored pool needs Debian 13"),
    (both(lacks("node2"), lacks("node3")), "a mirrored pool needs two nodes"),
    (put("nodes", "ha_storage_fencing", "alone"), "could go on writing; set ha_storage_fencing: with"),
    (both(disk(None), web1("vm_pair", ["node1", "node2"])), "none of its disks is in a mirrored pool"),
    (web1("vm_pair", ["node1"]), "vm_pair has node1; name two different nodes"),
    (web1("vm_pair", ["node1", "node1"]), "name two different nodes"),
    (web1("vm_pair", ["node1", "node2", "node3"]), "name two different nodes"),
    (web1("vm_pair", ["node1", "nod2"]), "vm_pair: nod2 is not in the group nodes; did you mean node2?"),
    (both(lacks("node3"), web1("vm_pair", ["node1", "node3"])), "vm_pair: node3 is not among its nodes"),
    (both(web1("vm_node", "node3"), web1("vm_pair", ["node1", "node2"])), "its disks must be made on node3"),
    (both(runs("node3"), lacks("node3")), "its disks must be made on node3"),
    (web1("vm_nodes", ["node1"]), "it needs two nodes with its networks and the pool twin, but has node1"),
    (both(copies("node1", "node2"), web1("vm_pair", ["node1", "node3"])), "vm_pair: its copies are on node1 and node2"),
    (both(copies("node1", "node2"), web1("vm_node", "node3")), "its copies are on node1 and node2, not on node3"),
    (both(copies("node1", "node2"), web1("vm_nodes", ["node1", "node3"])), "rule out node2"),
    (WITH_LOCAL, "a disk in the local pool fast would keep it from failing over"),
    (put("vms", "vm_snapshots", {"daily": 1}), "a mirrored pool, which has no snapshots"),
    (both(free("node2", 19), free("node3", 19)), "the pool twin on node2 has only 19 GiB free"),
    (both(copies("node1", "node3"), disk("twin", "30GiB"), free("node3", 9)), "twin on node3 has only 9 GiB free"),
]


@pytest.mark.parametrize(("change", "words"), REFUSED, ids=[words for _change, words in REFUSED])
def test_it_is_refused_by_name(twins: World, change: Change, words: str) -> None:
    change(twins)
    assert words in "\n".join(twins.errors())


@pytest.mark.parametrize(
    ("change", "pair"),
    [
        (both(), "node1 node2"),
        (web1("vm_pair", ["node3", "node1"]), "node3 node1"),
        (web1("vm_prefer", ["node3", "node2"]), "node3 node2"),
        (web1("vm_nodes", ["node2", "node3"]), "node2 node3"),
        (free("node1", 19), "node2 node3"),
        (free("node2", 500), "node1 node3"),
        (broken("node2"), "node1 node3"),
        (both(room("node1", "a"), room("node2", "a"), room("node3", "b")), "node1 node3"),
        (both(put("facts", "node1", "images", {"vms/web1.disk0": 20 * GIB}), runs("node3")), "node3 node1"),
        (both(web1("vm_from", "db1"), disk("twin", vm="db1"), copies("node3", "node2", vm="db1")), "node3 node1"),
        # An interrupted run has made no volume yet.
        (both(record("node3", "node2"), web1("vm_pair", ["node1", "node2"])), "node1 node2"),
        (copies("node3", "node2"), "node3 node2"),
        (both(copies("node3", "node2"), free("node2", 0), web1("vm_prefer", ["node1"])), "node3 node2"),
        (both(copies("node3", "node2"), web1("vm_pair", ["node2", "node3"])), "node3 node2"),
        (both(copies("node3", "node2"), runs("node2")), "node2 node3"),
        (copies("node3", "node2", ["node2"]), "node2 node3"),
    ],
)
def test_the_pair_of_a_vm(twins: World, change: Change, pair: str) -> None:
    change(twins)
    plan = twins.plan()
    assert plan["pairs"]["web1"] == spec(plan)["pair"] == pair.split()
    assert plan["holders"]["web1"] == pair.split(maxsplit=1)[0]
    assert plan["vms"]["web1"]["nodes"] == sorted(pair.split())
    assert "disks_on" not in spec(plan)


def test_the_pair_does_not_limit_the_nodes_that_can_get_a_copy(twins: World) -> None:
    assert spec(twins.plan())["nodes"] is None


def test_a_vm_outside_pacemaker_is_defined_on_the_first_node(twins: World) -> None:
    both(web1("vm_ha", False), web1("vm_pair", ["node3", "node1"]))(twins)
    assert [one["name"] for one in twins.plan()["domains"]["node3"]] == ["web1"]


def test_the_nodes_know_each_other(twins: World) -> None:
    lacks("node2")(twins)
    pools = {name: node["pools"]["twin"] for name, node in twins.plan()["nodes"].items()}
    assert pools["node1"] == TWIN | {"peers": {"node1": "10.10.0.1", "node3": "10.10.0.3"}}
    assert pools["node2"] == {"kind": "mirrored", "elsewhere": True}


def test_the_holder_tells_the_pool_of_a_new_pair_before_it_makes_the_disk(twins: World) -> None:
    def modules(node: str) -> list[str]:
        return [one["module"] for one in steps.Steps(twins.plan(), 30, False, list).of(steps.LOCAL_DISKS, node)]

    web1("vm_pair", ["node3", "node1"])(twins)
    assert (modules("node3"), modules("node1")) == (["vm_identity", "vm_pair", "rbd_image"], [])
    copies("node3", "node1")(twins)
    assert modules("node3") == ["vm_identity", "rbd_image"]


def test_a_new_disk_waits_for_both_nodes_of_the_pair(twins: World) -> None:
    both(copies("node1", "node2"), broken("node2"))(twins)
    assert twins.plan()["out_of_reach"] == []
    twins.hosts["web1"]["vm_disks"].append({"size": "1GiB", "pool": "twin"})
    assert twins.plan()["out_of_reach"] == ["web1"]


def test_no_empty_disk_replaces_copies_that_nobody_can_list(twins: World) -> None:
    both(copies("node1", "node2"), broken("node1"), broken("node2"))(twins)
    assert twins.plan()["out_of_reach"] == ["web1"]
    assert "web1: left alone, because the pool twin doesn't answer on node1, node2, where it has a copy." in warnings(
        twins
    )


def test_a_vm_whose_second_node_is_gone_keeps_running_on_the_first(twins: World) -> None:
    both(
        record("node1", "node9", ["node1"]), put("facts", "node1", "pools", "twin", "volumes", "web1.disk0", 20 * GIB)
    )(twins)
    assert spec(twins.plan())["pair"] == ["node1", "node9"]
    assert any("web1: it has no copy on a second node now" in one for one in warnings(twins))


def test_the_second_copies_of_each_node_spread_over_all_others(twins: World) -> None:
    twins.add_node("node4")
    twins.available()
    set_up(twins, "node4")
    twins.groups["vms"] = [f"vm{number}" for number in range(36)]
    for number, vm in enumerate(twins.groups["vms"]):
        twins.hosts[vm] = {"ansible_host": f"192.0.2.{100 + number}", "vm_memory": "1GiB", "vm_vcpus": 1}
        disk("twin", vm=vm)(twins)
    counts = Counter(map(tuple, twins.plan()["pairs"].values()))
    assert len(counts) == 12
    assert max(counts.values()) - min(counts.values()) <= 2


def test_there_must_be_room_on_the_second_node(twins: World) -> None:
    for vm in twins.groups["vms"]:
        twins.hosts[vm] |= {"vm_memory": "14GiB", "vm_pair": ["node1", "node2"]}
        disk("twin", vm=vm)(twins)
    assert "If node1 fails, the other nodes have no room for" in twins.errors()[0]
    twins.hosts["db1"]["vm_pair"] = ["node3", "node2"]
    assert twins.plan()["holders"] == {"web1": "node1", "db1": "node3"}


@pytest.mark.parametrize("witness", [False, True])
def test_stock_servers_get_their_pairs_in_the_first_run(cluster: World, witness: bool) -> None:
    del cluster.nodes["ceph_osd_devices"]
    cluster.nodes["storage_pools"] = {"twin": TWIN}
    cluster.hosts["node3"]["ha_witness"] = witness
    for facts in cluster.facts.values():
        facts["osd_devices"] = []
    plan = cluster.plan()
    assert plan["ceph"] is None
    assert plan["pairs"] == {"web1": ["node1", "node2"], "db1": ["node2" if witness else "node3", "node1"]}
    assert [one["name"] for one in plan["new_pairs"]] == ["web1", "db1"]


def three_large_vms(world: World) -> None:
    """Each node has room for two of them."""
    world.groups["vms"].append("web2")
    world.hosts["web2"] = {"ansible_host": "192.0.2.103"}
    for vm in world.groups["vms"]:
        world.hosts[vm]["vm_memory"] = "10GiB"
        disk("twin", vm=vm)(world)


def test_a_new_pair_needs_room_without_any_migration(twins: World) -> None:
    three_large_vms(twins)
    both(copies("node2", "node3", vm="db1"), copies("node1", "node2", vm="web2"))(twins)
    web1("vm_pair", ["node1", "node2"])(twins)
    assert twins.errors()[0].startswith(
        "If node1 fails, node2 has no room for all VMs whose second copies it has (web1, web2)"
    )
    web1("vm_pair", [])(twins)
    assert twins.plan()["pairs"]["web1"] == ["node3", "node1"]


def test_pairs_that_only_lack_a_migration_get_a_warning(twins: World) -> None:
    three_large_vms(twins)
    both(copies("node2", "node3", vm="db1"), copies("node1", "node2", vm="web2"), copies("node1", "node2"))(twins)
    assert twins.plan()
    assert any(one.startswith("If node1 fails, node2 has no room") for one in warnings(twins))
    copies("node3", "node2", vm="db1")(twins)
    assert not any("If node1 fails" in one for one in warnings(twins))


def test_vms_that_run_together_get_one_pair(twins: World) -> None:
    disk("twin", vm="db1")(twins)
    twins.vms |= {"vm_together": ["shop"], "vm_affinity_strict": True}
    assert twins.plan()["pairs"] == {"web1": ["node1", "node2"], "db1": ["node1", "node2"]}


@pytest.mark.parametrize(
    ("change", "domains", "node"),
    [
        (free("node3", 500), {}, "node4"),
        (free("node4", 500), {}, "node3"),
        (free("node4", 500), {"node1": "east", "node3": "east"}, "node4"),
        (both(free("node4", 19), broken("node3")), {}, None),
    ],
)
def test_the_node_that_replaces_a_second_one(twins: World, change: Change, domains: Any, node: str | None) -> None:
    twins.add_node("node4")
    set_up(twins, "node4")
    both(copies("node1", "node2"), runs("node1"), change)(twins)
    del twins.facts["node2"]
    assert second_nodes(twins.facts, {"web1": "node1"}, {"web1": list(twins.facts)}, domains) == {"web1": node}


def sectors(world: World, **sizes: int) -> None:
    for node, facts in world.facts.items():
        facts["pool_devices"] = {"twin": {"devices": [device("own", sector=sizes.get(node, 512))], "error": None}}


def test_a_new_node_with_other_sectors_is_refused(twins: World) -> None:
    sectors(twins, node1=4096)
    twins.facts["node1"]["pools"] = {}
    (error,) = twins.judge()[0]
    assert "devices have sectors of 4096 bytes, but those of other nodes have 512" in error


@pytest.mark.parametrize("odd", ["node1", "node2", "node3"])
def test_one_that_has_the_pool_already_is_named_and_gets_no_new_copies(twins: World, odd: str) -> None:
    sectors(twins, **{odd: 4096})
    assert [odd in one for one in warnings(twins) if "sectors of 4096" in one] == [True]
    assert odd not in spec(twins.plan())["pair"]
    web1("vm_pair", [odd, min(twins.facts.keys() - {odd})])(twins)
    assert [f"none of its other nodes has the same sector size as {odd}" in one for one in twins.judge()[0]] == [True]
