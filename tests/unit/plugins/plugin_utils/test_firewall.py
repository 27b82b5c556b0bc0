"""Who reaches which of our ports, and which addresses are reserved, by what the inventory declares."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines import etcd
from ansible_collections.cairn.hci.plugins.module_utils.engines.image import serve
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.options import derive_mac
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import causes
from ansible_collections.cairn.hci.plugins.module_utils.programs.selftest import probe as selftest
from ansible_collections.cairn.hci.plugins.module_utils.verbs.benchmark import probe as benchmark
from ansible_collections.cairn.hci.plugins.module_utils.verbs.migrate import link
from ansible_collections.cairn.hci.plugins.module_utils.verbs.move_to_cluster import gate
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster import ports
from ansible_collections.cairn.hci.plugins.plugin_utils.planning import reserved

NODES = ["192.0.2.11", "192.0.2.12", "192.0.2.13"]
CLIENT = {"k8s": {"type": "rbd", "quota": "1GiB"}}


def closed(world, where="nodes"):
    return {one["name"]: one for one in world.plan()["firewall"][where]}


@pytest.fixture
def single(world):
    """Guests and Ceph share the only network."""
    del world.nodes["network_storage"]
    return world


@pytest.fixture
def managed(single):
    single.groups["manager"] = ["web1"]
    return single


@pytest.mark.parametrize(
    ("name", "used"),
    [
        ("migration", [*link.MIGRATION_PORTS, *benchmark.PORTS, *selftest.PORTS]),
        ("libvirt", [link.LIBVIRT_PORT]),
        ("moves", gate.PORTS),
        ("imports", serve.PORTS),
        ("etcd", [etcd.CLIENT_PORT, etcd.PEER_PORT]),
        ("lookout", [causes.PORT]),
    ],
)
def test_the_table_has_the_ports_of_the_programs(name, used):
    ((first, _dash, last),) = (
        one.partition("-") for port in ports.ON_NODES if port.name == name for one in port.numbers
    )
    assert set(used) == set(range(int(first), int(last or first) + 1))


def test_with_one_network_only_the_nodes_get_in(single):
    found = closed(single)
    assert {"libvirt", "migration", "ceph"} <= found.keys()
    assert all((one["sources"], one["routed"]) == (NODES, False) for one in found.values())


def test_ports_of_what_the_cluster_lacks_and_of_what_is_for_everybody_stay_as_they_are(world):
    assert (
        closed(world).keys().isdisjoint({"ssh", "etcd", "drbd", "s3", "nfs", "overlays", "bgp", "dns", "ups", "moves"})
    )


def test_a_storage_network_without_guests_is_trusted(world):
    assert "10.10.0.0/24" in closed(world)["ceph"]["sources"]
    world.nodes["network_bridges"] |= {"storage": {"ports": [world.nodes["network_storage"]["interface"]]}}
    world.nodes["network_storage"] |= {"interface": "storage"}
    assert "10.10.0.0/24" not in closed(world)["ceph"]["sources"]


def test_a_variable_narrows_ssh_and_the_console_but_never_for_the_cluster_itself(managed):
    manager = managed.hosts["web1"]["ansible_host"]
    assert closed(managed, "manager") == {}
    managed.nodes["network_firewall"] = {"admin": ["198.51.100.0/25", "203.0.113.4-203.0.113.5"]}
    managed.hosts["web1"]["manager_port"] = 8443
    allowed = sorted([*NODES, manager, "198.51.100.0/25", "203.0.113.4/31"])
    assert {name: (one["numbers"], one["sources"]) for name, one in closed(managed, "manager").items()} == {
        "ssh": (["22"], allowed),
        "console": (["8443"], allowed),
    }
    assert closed(managed)["ssh"]["sources"] == allowed
    assert manager in closed(managed)["exporters"]["sources"]
    assert manager not in closed(managed)["ceph"]["sources"]


@pytest.mark.parametrize(
    ("given", "said"),
    [
        ({"admin": ["192.0.2.300"]}, "network_firewall.admin"),
        ({"ssh": []}, "ssh"),
        ({"admin": ["fe80::%eno1/64"]}, "names an interface"),
        ({"ceph": ["lan"]}, "network_firewall.ceph"),
    ],
)
def test_bad_input(world, given, said):
    world.nodes["network_firewall"] = given
    (error,) = world.errors()
    assert said in error


def test_clients_of_ceph_keep_their_way_into_a_storage_network(world):
    assert not closed(world)["ceph"]["routed"]
    world.nodes["services_clients"] = CLIENT
    assert closed(world)["ceph"]["routed"]
    world.nodes["network_firewall"] = {"ceph": ["198.51.100.0/24"]}
    assert not closed(world)["ceph"]["routed"]


def test_beside_guests_they_must_be_declared(single):
    single.nodes["services_clients"] = CLIENT
    assert "network_firewall.ceph is missing, so k8s of services_clients" in single.errors()[0]
    single.nodes["network_firewall"] = {"ceph": ["198.51.100.0/24"]}
    assert closed(single)["ceph"]["sources"] == [*NODES, "198.51.100.0/24"]


def test_overlays_are_protected_with_one_network_too(single):
    single.nodes["network_overlays"] = {"blue": {"vni": 7}}
    found = closed(single)["overlays"]
    assert (found["vnis"], found["tunnel"], found["sources"]) == ([7], True, NODES)


def test_nodes_and_the_manager_are_reserved_and_only_the_manager_may_use_that(managed):
    found = managed.plan()["protection"]["reserved"]
    assert {*NODES, managed.hosts["web1"]["ansible_host"]} <= set(found["hosts"])
    assert managed.hosts["db1"]["ansible_host"] not in found["hosts"]
    assert (found["networks"], found["own_macs"]) == (["192.0.2.0/24"], [derive_mac("web1", "lan")])


@pytest.mark.parametrize("server", ["db1.example.com", "address", "nas.example.com"])
def test_a_storage_server_is_reserved_and_is_only_a_vm_if_the_administrator_says_so(world, server):
    server = world.hosts["db1"]["ansible_host"] if server == "address" else server
    world.nodes |= {"backup_repository": f"nfs:{server}:/backups", "backup_password": "a long password"}
    if "nas" not in server:
        assert f"of the storage server {server}; choose another, or if it is" in world.errors()[0]
        world.nodes["network_trusted_vms"] = ["db1"]
    found = world.plan()["protection"]["reserved"]
    assert server in found["hosts"]
    assert found["own_macs"] == ([] if "nas" in server else [derive_mac("db1", "lan")])


def test_no_later_vm_inherits_the_trust_in_a_name(world):
    world.nodes["network_trusted_vms"] = ["db2"]
    assert "network_trusted_vms has db2, which is not in the group vms" in world.errors()[0]


def test_the_servers_of_pools_and_of_an_external_ceph(world):
    iscsi = {"target": "iqn.2026-01.com.example:vms", "portals": ["198.51.100.5:3261", "[2001:db8::5]"]}
    world.nodes["storage_pools"] = {
        "nas": {"kind": "nfs", "server": "nas1", "path": "/vms"},
        "san": {"kind": "san", "wwids": ["36" + "0" * 31], "iscsi": iscsi},
    }
    external = {"monitors": ["10.1.0.1:6789", "[v2:10.1.0.2:3300,v1:10.1.0.2:6789]", "[fd00::3]", "mon4"]}
    assert set(reserved.storage_servers(world.inventory(), external)) == {
        *("nas1", "198.51.100.5", "2001:db8::5"),
        *("10.1.0.1", "10.1.0.2", "fd00::3", "mon4"),
    }


@pytest.mark.parametrize("client", [{"type": "s3"}, {"type": "xcpng", "quota": "1GiB", "hosts": ["192.0.2.5"]}])
def test_clients_of_s3_and_nfs_need_no_way_to_ceph(single, client):
    """xcp.yml writes such an inventory."""
    single.available()
    single.nodes |= {"services_clients": {"other": client}, "services_address": "192.0.2.20"}
    assert closed(single)["ceph"]["sources"] == NODES


def mirror(world, own):
    peer = ["10.2.0.1", "v2:10.2.0.2:3300", "fd02::3"]
    world.nodes |= {"mirror_sites": {"east": own, "west": peer}, "mirror_secret": "a secret of both clusters"}


def test_all_nodes_of_the_second_cluster_are_routed_in(world):
    mirror(world, ["10.10.0.1"])
    found = closed(world)["ceph"]
    assert found["routed"]
    assert {"10.2.0.1", "10.2.0.2", "fd02::3"} <= set(found["sources"])


def test_beside_guests_those_without_a_monitor_must_be_declared(single):
    mirror(single, NODES)
    assert not closed(single)["ceph"]["routed"]
    single.add_node("node4")
    assert "node4 couldn't start mirrored VMs; in both inventories" in single.errors()[0]
    single.nodes["network_firewall"] = {"ceph": ["10.2.0.4"]}
    assert "10.2.0.4/32" in closed(single)["ceph"]["sources"]


@pytest.mark.parametrize(("stage", "clients"), [("adopted", True), ("own", False)])
def test_an_adopted_ceph_keeps_its_clients(world, stage, clients):
    for facts in world.facts.values():
        facts["ceph"]["adoption"] = {"stage": stage, "fsid": "5a0c9d52-0000-4000-8000-000000000001"}
    assert closed(world)["ceph"]["routed"] == clients
    del world.nodes["network_storage"]
    assert ["before its adoption couldn't reach it" in one for one in world.judge()[0]] == [True] * clients


def test_rpcbind_is_closed_where_we_bring_it(single):
    assert "rpcbind" not in closed(single)
    single.nodes |= {"backup_repository": "nfs:198.51.100.5:/backups", "backup_password": "a long password"}
    assert closed(single)["rpcbind"]["sources"] == [*NODES, "198.51.100.5"]


def test_a_manager_that_was_renamed_or_imported_has_its_old_mac_address(managed):
    managed.facts["node1"]["vm_macs"] = {"web1": ["00:50:56:00:00:01"], "db1": ["00:50:56:00:00:02"]}
    assert managed.plan()["protection"]["reserved"]["own_macs"] == ["00:50:56:00:00:01", derive_mac("web1", "lan")]


def test_a_run_for_vms_alone_knows_when_the_firewall_lacks_an_interface(managed):
    assert managed.plan()["firewall"]["new_macs"] == [derive_mac("web1", "lan")]
    managed.facts["node1"]["vm_macs"] = {"web1": [derive_mac("web1", "lan")]}
    assert managed.plan()["firewall"]["new_macs"] == []


def test_a_name_like_the_beginning_of_an_address_makes_no_vm_a_server(single):
    single.groups["vms"].append("198.51")
    single.hosts["198.51"] = {"ansible_host": "192.0.2.103", "vm_disks": [{"size": "20GiB"}]}
    single.nodes |= {"backup_repository": "nfs:198.51.100.5:/backups", "backup_password": "a long password"}
    assert single.plan()["protection"]["reserved"]["own_macs"] == []
