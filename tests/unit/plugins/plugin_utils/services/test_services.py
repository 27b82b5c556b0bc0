"""What the cluster serves to others: the checks, the plan, and the plans of its modules."""

from __future__ import annotations

import re
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.filter.ha import service_elements
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.services.s3_user import S3User
from ansible_collections.cairn.hci.plugins.module_utils.cluster.services.share import CephShare
from ansible_collections.cairn.hci.plugins.module_utils.engines.node.network import parse_link
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.ceph.report import CONNECTION
from ansible_collections.cairn.hci.plugins.plugin_utils.common.schema import Problems
from ansible_collections.cairn.hci.plugins.plugin_utils.services.checks import check
from ansible_collections.cairn.hci.plugins.plugin_utils.services.clients import ONE_CLIENT
from ansible_collections.cairn.hci.plugins.plugin_utils.services.plan import UNITS

XEN = {"type": "xcpng", "quota": "1TiB", "hosts": ["192.0.2.32-192.0.2.33"]}
GOOD = {
    "services_address": "192.0.2.20",
    "services_clients": {"k8s": {"type": "kubernetes", "quota": "1TiB"}, "photos": {"type": "s3"}},
    "services_shares": {"media": {"nfs_read_only": ["192.0.2.0/24"], "nfs": ["192.0.2.7"]}},
}


@pytest.mark.parametrize(
    ("changes", "sentence"),
    [
        ({"services_address": None}, "need services_address"),
        ({"services_address": "192.0.2.12"}, "belongs to node2"),
        ({"services_address": "192.0.2.1"}, "belongs to a gateway"),
        ({"services_address": "192.0.2.101"}, "services_address and web1 have the same address"),
        ({"services_address": "198.51.100.1"}, "node1 is not in the network"),
        ({"services_clients": {"one": {"type": "rbd"}}}, "quota is missing"),
        ({"services_clients": {"xen": {"type": "xcpng", "quota": "1TiB"}}}, "hosts is missing"),
        ({"services_clients": {"xen": {"type": "xcpng", "hosts": ["192.0.2.31"]}}}, "quota is missing"),
        ({"services_clients": {"xen": XEN | {"hosts": ["xcp1"]}}}, "services_clients.xen.hosts: "),
        ({"services_clients": {"media": XEN}}, "gets a share of its name"),
        ({"ha_enabled": False}, "run by Pacemaker"),
        ({"services_clients": {"a, allow *": {"type": "s3"}}}, "small letters"),
        ({"services_clients": {"one": {"type": "s3", "read_only": True}}}, "only for the type cephfs"),
        ({"services_clients": {"one": {"type": "cephfs", "shares": ["x"]}}}, "x is not in services_shares"),
        ({"services_shares": {"media": {"nfs": ["*"]}}}, "is not a network"),
        ({"ceph_pools": {"vms": {}, "served.k8s": {}}}, "a pool that serves others"),
        ({"services_pools": {"served.k8s": {"state": "absent"}}}, "a client or a share uses it"),
        ({"services_pools": {"vms": {"state": "absent", "force": True}}}, "nothing uses it"),
        ({"services_s3_key": "secret"}, "Set both"),
    ],
)
def test_mistakes_are_explained(cluster: Any, changes: dict[str, Any], sentence: str) -> None:
    cluster.nodes |= GOOD | changes
    (found,) = cluster.errors()
    assert sentence in found


@pytest.mark.parametrize(("more", "word"), [({}, "services_running: false"), ({"ceph_external": {"a": 1}}, "our own")])
def test_an_upgrade_and_an_external_ceph_are_refused(cluster: Any, more: dict[str, Any], word: str) -> None:
    cluster.nodes |= GOOD
    cluster.facts["node3"]["version"] = "12"
    inventory, problems = cluster.inventory(), Problems()
    inventory.nodes["node1"].vars |= more
    check(inventory, problems, upgrading=True)
    assert word in problems.sentences()[0]


@pytest.mark.parametrize("running", [True, False])
def test_the_daemons_stay_off_while_the_releases_are_mixed(cluster: Any, running: bool) -> None:
    cluster.nodes |= GOOD | {"services_running": running}
    cluster.facts["node3"]["version"] = "12"
    assert ["until all nodes run Debian 13" in sentence for sentence in cluster.judge()[0]] == [True] * running


@pytest.mark.parametrize(("state", "exports"), [("present", [([["192.0.2.32/31", "RW"]], False)]), ("absent", [])])
def test_a_pool_of_xcp_ng_has_a_share_that_outlasts_it(cluster, state, exports):
    cluster.nodes |= {"services_address": "192.0.2.20", "services_clients": {"xen": XEN | {"state": state}}}
    plan = cluster.plan()["services"]
    assert plan["shares"] == [{"name": "xen", "quota": "1TiB", "state": "present"}]
    assert [(one["access"], one["root_squash"]) for one in plan["exports"].values()] == exports


def test_the_plan(cluster: Any) -> None:
    before = cluster.plan()
    cluster.nodes |= GOOD
    after = cluster.plan()
    assert before["services"] is None
    assert after["ha"]["capacity"]["node1"] != before["ha"]["capacity"]["node1"]
    assert after["services"]["exports"]["media"]["access"] == [["192.0.2.7/32", "RW"], ["192.0.2.0/24", "RO"]]
    assert after["ceph"]["rbd_pools"] == ["vms"]
    assert [(one["size"], one["quota"]) for one in after["ceph"]["pools"] if one["name"] == "served.k8s"] == [
        (3, "1TiB")
    ]
    old, new = (service_elements(after["services"], {"s3": [], "nfs": [{"content": text}]}) for text in "ab")
    assert [one["name"] for one in new if one not in old] == ["service-nfs"]


def test_deleted_variables_remove_the_daemons(cluster: Any) -> None:
    cluster.facts["node2"]["files"] = dict.fromkeys(UNITS.values())
    assert "may have shares mounted" in cluster.judge()[0][0]
    cluster.nodes["services_running"] = False
    services = cluster.plan()["services"]
    assert services["nodes"]["node2"]["old"] == ["mds", "s3", "nfs"]
    assert {one["state"] for one in service_elements(services, {})} == {"absent"}


@pytest.mark.parametrize("host", ["10.0.0.1", "[fd00::1]"])
def test_a_client_can_blocklist_its_like_but_no_node(host: str) -> None:
    good = [":0/1000", ":0/1000000000", f":0/{2**32 - 1}"]
    bad = ["", ":0/0", ":0/0000000000", f":0/{2**32}", f":0/{2**33}", ":6800/5", ":0x/5", "/24", ":0/24", ":0/128"]
    assert [end for end in good + bad if re.match(ONE_CLIENT.replace("[[]", r"\["), host + end)] == good


def test_the_address_is_not_that_of_the_node_that_has_it() -> None:
    addresses = [{"local": label, "label": label, "prefixlen": 24, "scope": "global"} for label in ("lan", "lan:ha")]
    link = {"ifname": "lan", "link_type": "ether", "mtu": 1500, "flags": [], "addr_info": addresses}
    assert parse_link(link)["addresses"] == ["lan/24"]


def test_a_share_with_files_stays() -> None:
    with pytest.raises(ResourceError, match="not empty"):
        CephShare(CONNECTION).plan({"entries": 1}, {"name": "media", "state": "absent"})


@pytest.mark.parametrize(
    ("changes", "after"),
    [({}, []), ({"access_key": "new"}, [["new"]]), ({"state": "revoked"}, [[]]), ({"quota": None}, [0])],
)
def test_the_plan_of_a_user(changes: dict[str, Any], after: list[Any]) -> None:
    wanted = {"name": "one", "access_key": None, "quota": "1MiB", "state": "present"} | changes
    assert [one.after for one in S3User(CONNECTION).plan({"access_keys": ["one"], "quota": 2**20}, wanted)] == after


def test_deleted_clients_lose_their_keys(cluster: Any) -> None:
    cluster.nodes |= GOOD | {"ceph_keys": {"client.served.mine": {"caps": {"mon": "allow r"}}}}
    keys = [f"client.served.{name}" for name in ("k8s", "mine", "cloud.glance", "old")]
    cluster.facts["node1"]["objects"] = {"served_keys": keys}
    cluster.facts["node2"]["ceph"]["s3_users"] = ["photos", "videos"]
    services = cluster.plan()["services"]
    assert services["deleted_keys"] == ["client.served.cloud.glance", "client.served.old"]
    states = {one["name"]: one["state"] for one in services["users"]}
    assert states == {"k8s": "revoked", "photos": "present", "videos": "revoked"}
    assert services["s3_names"] == ["photos", "videos"]


def test_the_last_client_loses_its_key_and_no_pool(cluster: Any) -> None:
    pools = cluster.plan()["ceph"]["pools"]
    cluster.facts["node1"]["objects"] = {"served_keys": ["client.served.old"]}
    plan = cluster.plan()
    assert (plan["services"]["deleted_keys"], plan["ceph"]["pools"]) == (["client.served.old"], pools)
