"""A cluster without Ceph in the plan: when there is none, who votes in etcd, and what is refused."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.plugin_utils.reports.plan_text import plan_lines

from .conftest import GIB, Change, World, both, put

FSID = "5d0f2f4d-3c1d-4c8e-9a07-0b8f6a527e11"
FAST = {"kind": "local", "devices": ["/dev/disk/by-id/ata-FAST"]}
NAS = {"kind": "nfs", "server": "192.0.2.5", "path": "/srv/vms"}
THREE = ["node1", "node2", "node3"]
OSDS = put("nodes", "ceph_osd_devices", ["/dev/disk/by-id/nvme-*"])


@pytest.fixture
def bare(cluster: World) -> World:
    """Three stock servers, and an inventory with a share on a NAS."""
    del cluster.nodes["ceph_osd_devices"]
    cluster.nodes["storage_pools"] = {"nas": NAS}
    for facts in cluster.facts.values():
        facts["osd_devices"] = []
    return cluster


def etcd(node: str, **changes: Any) -> Change:
    """A node whose etcd is a member of a healthy cluster."""
    report = {"fsid": FSID, "authority": 1, "member": node, "running": True, "members": THREE, "quorum": THREE}
    hosts = {name: f"10.10.0.{name[-1]}" for name in THREE}
    return both(put("facts", node, "etcd", report | changes), put("facts", node, "hosts", hosts))


def in_use(node: str) -> Change:
    room = {"kind": "nfs", "size": 100 * GIB, "free": 100 * GIB, "error": None, "volumes": {}}
    return put("facts", node, "pools", {"nas": room})


RUNNING = both(*map(etcd, THREE))
HAS_CEPH = put("facts", "node1", "ceph", "ours", True)


def test_an_inventory_with_only_other_pools_gets_etcd(bare: World) -> None:
    plan = bare.plan()
    assert plan["ceph"] is None
    new = {"fsid": plan["fsid"], "exists": False, "seed": "node1", "new_members": THREE, "old_members": []}
    assert plan["etcd"] == new | {"election_ms": 1000}
    assert (plan["vm_pool"], [one["name"] for one in plan["monitors"]]) == ("vms", THREE)
    assert [node["osds"] for node in plan["nodes"].values()] == [[], [], []]


def test_the_text_of_the_plan_names_etcd_and_the_pools(bare: World) -> None:
    plan: Any = bare.plan()
    lines = plan_lines(plan)
    assert lines[0] == f"Cluster {plan['fsid']} without Ceph (new), storage network 10.10.0.0/24"
    rows = [line.split() for line in lines if line.startswith(("NODE", "node1"))]
    assert [row[3:] for row in rows] == [["ETCD", "GUESTS", "POOLS"], ["new", "kvm", "nas", "(nfs)"]]


def test_one_node_with_osds_gives_the_cluster_ceph(cluster: World) -> None:
    cluster.nodes["storage_pools"] = {"nas": NAS}
    cluster.add_node("node4")
    cluster.available()
    cluster.hosts["node4"]["ceph_osd_devices"] = []
    plan = cluster.plan()
    assert (plan["etcd"], plan["ceph"]["fsid"]) == (None, plan["fsid"])


def test_a_running_cluster_keeps_its_id_and_members(bare: World) -> None:
    RUNNING(bare)
    same = {"fsid": FSID, "exists": True, "seed": "node1", "new_members": [], "old_members": []}
    assert bare.plan()["etcd"] == same | {"election_ms": 1000}


def test_an_interrupted_first_run_keeps_its_id(bare: World) -> None:
    etcd("node2", member=None, running=False, quorum=[])(bare)
    found = bare.plan()["etcd"]
    assert (found["fsid"], found["exists"], found["new_members"]) == (FSID, False, THREE)


def test_the_newest_authority_is_the_seed(bare: World) -> None:
    both(RUNNING, etcd("node3", authority=2))(bare)
    assert bare.plan()["etcd"]["seed"] == "node3"


def test_a_member_that_lost_its_data_does_not_speak(bare: World) -> None:
    others = ["node2", "node3"]
    both(etcd("node1", member=None, running=False, quorum=[]), *(etcd(one, quorum=others) for one in others))(bare)
    plan = bare.plan()
    assert (plan["etcd"]["seed"], plan["etcd"]["new_members"], plan["speaker"]) == ("node2", ["node1"], "node2")


@pytest.mark.parametrize(("count", "new"), [(4, []), (5, ["node4", "node5"])])
def test_five_nodes_have_five_members(bare: World, count: int, new: list[str]) -> None:
    bare.grow(count)
    bare.available()
    RUNNING(bare)
    assert bare.plan()["etcd"]["new_members"] == new


def test_the_members_can_be_named(bare: World) -> None:
    bare.grow(4)
    bare.available()
    both(RUNNING, put("nodes", "ceph_monitors", ["node2", "node3", "node4"]))(bare)
    found = bare.plan()["etcd"]
    assert (found["seed"], found["new_members"], found["old_members"]) == ("node2", ["node4"], ["node1"])


def test_two_nodes_and_a_witness_are_the_members(bare: World) -> None:
    bare.hosts["node3"]["ha_witness"] = True
    plan = bare.plan()
    assert (plan["etcd"]["new_members"], plan["speaker"]) == (THREE, "node1")


TWO_POOLS = put("nodes", "storage_pools", {"nas": NAS, "fast": FAST})
REFUSED: dict[str, tuple[Change, str]] = {
    "pools": (put("nodes", "ceph_pools", {"ssd": {}}), "ceph_pools needs Ceph, and this cluster has none"),
    "copies": (put("nodes", "ceph_copies", 2), "ceph_copies needs Ceph"),
    "network": (put("nodes", "network_cluster", {"interface": "eno2", "cidr": "10.9.0.0/24"}), "network_cluster needs"),
    "shares": (put("nodes", "services_shares", {"home": {}}), "services_shares needs Ceph"),
    "no default": (TWO_POOLS, "storage_default_pool is missing; set it to the pool for disks that name none"),
    "unknown default": (put("nodes", "storage_default_pool", "nass"), "nass is not in storage_pools; did you mean nas"),
    "unknown pool": (put("hosts", "web1", "vm_disks", [{"size": "1GiB", "pool": "vms"}]), "not in storage_pools;"),
    "Ceph is added": (both(RUNNING, OSDS), "ceph_osd_devices: this cluster was created without Ceph"),
    "Ceph is dropped": (HAS_CEPH, "ceph_osd_devices is missing, but this cluster has Ceph"),
    "pools are dropped": (both(RUNNING, put("nodes", "storage_pools", {})), "storage_pools is missing"),
    "both stores": (both(HAS_CEPH, etcd("node2")), "one with Ceph (node1) and one without (node2)"),
    "two clusters": (both(RUNNING, etcd("node3", fsid=FSID[::-1])), "The nodes belong to different clusters"),
    "all data is lost": (
        both(*(etcd(one, member=None, running=False, quorum=[]) for one in THREE), in_use("node2")),
        "node2: the cluster was in use, but no node has the data of its etcd",
    ),
    "a founder is left out": (
        lambda world: world.left_out.append({"_preflight_other": "node3", "node": world.facts["node3"]}),
        "a new one is only created when all nodes take part",
    ),
    "another address": (
        both(RUNNING, put("hosts", "node2", "network_storage_address", "10.10.0.9")),
        "its storage address is 10.10.0.2 in the running cluster",
    ),
    "another name": (both(RUNNING, put("facts", "node2", "hostname", "node3")), "is node3 in the running cluster"),
}


@pytest.mark.parametrize(("change", "words"), REFUSED.values(), ids=REFUSED)
def test_what_is_refused(bare: World, change: Change, words: str) -> None:
    change(bare)
    assert words in "\n".join(bare.errors())


def test_with_ceph_no_other_pool_is_the_default(cluster: World) -> None:
    cluster.nodes |= {"storage_pools": {"nas": NAS}, "storage_default_pool": "nas"}
    assert "with Ceph, the first of ceph_pools is the default" in cluster.errors()[0]
