"""The inventories that the handbook leads to for pools outside Ceph, on stock servers, with the usual mistakes."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.plugin_utils.reports.plan_text import plan_lines

from .conftest import GIB, Change, World, both, put
from .test_pairs import TWIN, room, web1
from .test_storage_pools import warnings
from .test_without_ceph import NAS, OSDS

STRICT = both(put("vms", "vm_together", ["shop"]), put("vms", "vm_affinity_strict", True))
WITNESS = put("hosts", "node4", "ha_witness", True)


@pytest.fixture
def stock(world: World) -> World:
    """Four servers with a mirrored pool."""
    world.grow(4)
    world.available()
    del world.nodes["ceph_osd_devices"], world.nodes["ha_storage_fencing"]
    world.nodes["storage_pools"] = {"twin": TWIN}
    return world


def pools(**declared: Any) -> Change:
    return put("nodes", "storage_pools", declared)


def pairs(web: str, db: str) -> Change:
    return both(web1("vm_pair", web.split()), put("hosts", "db1", "vm_pair", db.split()))


def unfenced(world: World) -> None:
    for node in world.facts:
        del world.hosts[node]["ha_bmc"]
        world.facts[node]["ha"]["watchdogs"] = []


def no_disks(world: World) -> None:
    for facts in world.facts.values():
        facts["osd_devices"] = []


REFUSED: dict[str, tuple[Change, str]] = {
    "no name": (both(no_disks, pools(**TWIN)), "or declare storage_pools, to do without Ceph"),
    "only the witness": (
        both(WITNESS, pools(), put("hosts", "node4", "storage_pools", {"twin": TWIN})),
        "storage_pools has no pool on a node that runs VMs; set it for the group nodes.",
    ),
    "witness in a pair": (both(WITNESS, pairs("node1 node4", "node1 node2")), "node4 is a witness, which has no"),
    "one pair for all": (
        both(pairs("node1 node2", "node1 node2"), web1("vm_memory", "20GiB"), put("vms", "vm_memory", "20GiB")),
        "A VM with mirrored disks can only run on its pair (vm_pair).",
    ),
    "together on two pairs": (both(STRICT, pairs("node1 node2", "node3 node4")), "in all their vm_nodes and pairs"),
    "together on one node": (both(STRICT, pairs("node1 node2", "node2 node3")), "see vm_pair, vm_nodes and vm_nics"),
    "unfenced beside Ceph": (
        both(OSDS, unfenced, put("nodes", "ha_storage_fencing", "with")),
        "with the pool twin, it must be switched off before its VMs start elsewhere; set ha_bmc",
    ),
    "second cluster": (web1("vm_mirror", True), "web1: vm_mirror needs Ceph, and this cluster has none; remove it."),
    "a disk within a pattern": (
        pools(twin=TWIN, fast={"kind": "local", "devices": ["/dev/disk/by-id/ata-*"]}),
        "/dev/disk/by-id/ata-* overlaps /dev/disk/by-id/ata-TWIN of the pool twin",
    ),
    "a share on each node": (pools(nas=NAS | {"server": "localhost"}), "the same machine on all nodes"),
    "a share on its own VM": (
        pools(nas=NAS | {"server": "192.0.2.101"}),
        "web1: vm_disks: it is the server of the pool nas, so it could never start from there",
    ),
}


@pytest.mark.parametrize(("change", "words"), REFUSED.values(), ids=REFUSED)
def test_a_mistake_is_named(stock: World, change: Change, words: str) -> None:
    change(stock)
    assert words in "\n".join(stock.errors())


@pytest.mark.parametrize(
    ("change", "advice"),
    [
        (REFUSED["unfenced beside Ceph"][0], "ha_storage_fencing: alone"),
        (REFUSED["second cluster"][0], "mirror_sites"),
        (web1("vm_disks", [{"size": "1GiB", "name": "a.b"}]), "rbd"),
    ],
)
def test_no_remedy_is_refused_in_turn(stock: World, change: Change, advice: str) -> None:
    change(stock)
    assert advice not in "\n".join(stock.errors())


def test_a_misspelled_default_pool_is_the_only_mistake(stock: World) -> None:
    both(put("nodes", "storage_default_pool", "Twin"), pairs("node1 node2", "node3 node4"))(stock)
    assert stock.errors() == ["storage_default_pool: Twin is not in storage_pools; did you mean twin?"]


def test_a_pool_without_a_name_is_shown_the_form(stock: World) -> None:
    both(OSDS, pools(**TWIN))(stock)
    assert "has no pool in the form NAME: {kind: KIND}" in "\n".join(warnings(stock))


def test_a_tight_node_is_not_told_of_ceph(stock: World) -> None:
    both(web1("vm_memory", "29.5GiB"), put("nodes", "ha_spare", False))(stock)
    (text,) = warnings(stock)
    assert "less memory than" in text
    assert "ceph" not in text.lower()


@pytest.mark.parametrize(("second", "warned"), [("node2", True), ("node3", False)])
def test_both_copies_in_one_failure_domain_get_a_warning(stock: World, second: str, warned: bool) -> None:
    both(*map(room, stock.facts, "aabb"), web1("vm_pair", ["node1", second]))(stock)
    text = "web1: both its copies are in the failure domain a; see vm_pair, or move one with playbooks/vm/pair.yml."
    assert warnings(stock) == ([text] if warned else [])


def test_sixty_vms_spread_over_four_servers(stock: World) -> None:
    for facts in stock.facts.values():
        facts |= {"memory": 128 * GIB, "cpus": 32}
    for number in range(58):
        stock.groups["vms"].append(f"vm{number}")
        stock.hosts[f"vm{number}"] = {"vm_memory": "5GiB", "vm_disks": [{"size": "50GiB"}]}
    found = stock.plan()["pairs"].values()
    assert len({tuple(pair) for pair in found}) == 12
    assert all(27 <= sum(node in pair for pair in found) <= 33 for node in stock.facts)


def test_the_plan_shows_the_pools_beside_ceph_and_each_pair(stock: World) -> None:
    both(OSDS, put("nodes", "ha_storage_fencing", "with"))(stock)
    stock.hosts["web1"] |= {"vm_disks": [{"size": "9GiB", "pool": "twin"}], "vm_pair": ["node3", "node1"]}
    plan: Any = stock.plan()
    rows = {line.split()[0]: line.split()[-2:] for line in plan_lines(plan) if line}
    assert (rows["NODE"], rows["node1"]) == (["OSDS", "POOLS"], ["twin", "(mirrored)"])
    assert (rows["VM"][1], rows["web1"], rows["db1"][1]) == ("PAIR", ["node3,", "node1"], "-")
