"""What preflight makes of ceph_external."""

from __future__ import annotations

import json
from typing import Any

import pytest

FSID, KEY = "5d3b7e8e-0f5c-4f3a-9a52-0f1a1d5ec9f5", f"AQ{'x' * 36}=="
KEYRING = f'[client.cairn]\n\tkey = {KEY}\n\tcaps mon = "allow r"\n[client.cairn-guests]\n\tkey = {KEY}\n'
V4 = [f"[v2:10.10.0.{n}:3300/0,v1:10.10.0.{n}:6789/0]" for n in (1, 2)]
V6 = [f"[v2:[fd00::{n}]:3300,v1:[fd00::{n}]:6789]" for n in (1, 2)]


@pytest.fixture
def tenant(cluster: Any) -> Any:
    """Bare nodes that are to use an external cluster."""
    del cluster.nodes["ceph_osd_devices"]
    cluster.nodes["ceph_external"] = {"fsid": FSID, "mon_host": "10.10.0.1", "keyring": KEYRING}
    for name in cluster.groups["nodes"]:
        cluster.hosts[name]["network_storage_address"] = f"10.10.0.1{name[-1]}"
    return cluster


def converge(world: Any) -> None:
    """Let the nodes report what a run has written."""
    external = world.plan()["ceph"]["external"]
    for facts in world.facts.values():
        facts["ceph"] |= {"fsid": FSID, "ours": True, "external": external}
        facts["images"] = {}


FORMS = {
    "cephadm": ({"conf": f"# minimal\n[global]\n\tfsid = {FSID}\n\tmon_host = {' '.join(V4)}\n"}, V4),
    "ceph-ansible": ({"conf": f"[global]\nfsid = {FSID} # ours\nmon host = {','.join(V6)}\n[osd]\nfsid = 1"}, V6),
    "Proxmox": (
        {"conf": f"[global]\n\t fsid = {FSID}\n\t mon_host = 10.10.0.1 fd00::2\n[client]\n\t keyring = /etc/pve/k\n"},
        ["10.10.0.1", "[fd00::2]"],
    ),
    "a text": ({"fsid": FSID.upper(), "mon_host": "a.example:6789;b.example"}, ["a.example:6789", "b.example"]),
    "a list": ({"conf": f"fsid = {FSID}\nmon_host = old", "mon_host": V4}, V4),
}


@pytest.mark.parametrize(("given", "monitors"), FORMS.values(), ids=FORMS)
def test_other_peoples_forms(tenant: Any, given: dict[str, Any], monitors: list[str]) -> None:
    tenant.nodes["ceph_external"] = given | {"keyring": KEYRING}
    plan = tenant.plan()
    assert (plan["fsid"], plan["ceph"]["external"]["monitors"]) == (FSID, monitors)
    assert not any(node["osds"] for node in plan["nodes"].values())
    assert KEY not in json.dumps(plan)


@pytest.mark.parametrize(
    ("where", "change", "said"),
    [
        ("external", {"mon_host": None}, "needs an fsid and a mon_host"),
        ("external", {"keyring": KEY}, "no key of client.cairn and client.cairn-guests"),
        ("external", {"user": "admin"}, "client.admin can't be used"),
        ("external", {"fsid": FSID.replace("5", "6")}, "which can't change"),
        ("nodes", {"ceph_external": None}, "restore ceph_external"),
        ("nodes", {"ceph_external": KEYRING}, "not a dictionary"),
        ("nodes", {"ceph_osd_devices": ["/dev/sdb"]}, "ceph_osd_devices needs a Ceph cluster of our own"),
        ("nodes", {"ceph_pools": {"vms": {"state": "absent"}}}, "administrator manages the pool"),
        ("nodes", {"ceph_pools": {"new": {}, "vms": {}}}, "keep it the first one"),
        ("nodes", {"services_shares": {"home": {}}}, "services_shares needs a Ceph cluster of our own"),
        ("node", {"network_storage_address": None}, "set network_storage_address"),
        ("facts", {"images": {"fast/db1.disk1": 1}}, "fast still has images"),
        ("ceph", {"external": None}, "a ceph.conf of its own"),
        ("ceph", {"osds": [{"ceph_fsid": FSID}]}, "it has Ceph daemons"),
    ],
)
def test_mistakes(tenant: Any, where: str, change: dict[str, Any], said: str) -> None:
    converge(tenant)
    facts = tenant.facts["node1"]
    places = {"external": tenant.nodes["ceph_external"], "nodes": tenant.nodes, "node": tenant.hosts["node1"]}
    (places | {"facts": facts, "ceph": facts["ceph"]})[where].update(change)
    sentences = tenant.errors()
    assert said in " ".join(sentences)
    assert KEY not in " ".join(sentences)


def test_new_and_fenced_nodes_do_not_act_for_the_cluster(tenant: Any) -> None:
    converge(tenant)
    tenant.facts["node1"]["images"] = None
    tenant.add_node("node0")
    tenant.hosts["node0"]["network_storage_address"] = "10.10.0.10"
    tenant.available()
    plan = tenant.plan()
    assert (plan["speaker"], plan["ceph"]["external"]["speakers"]) == ("node2", ["node1", "node2", "node3"])
