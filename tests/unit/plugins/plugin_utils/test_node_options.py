"""What the role preflight asks a node follows from the inventory."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest
from ansible.errors import AnsibleLookupError
from ansible_collections.cairn.hci.plugins.lookup.node_option import LookupModule
from ansible_collections.cairn.hci.plugins.plugin_utils.read.node_options import base_lists

NODES = ["node1", "node2", "node3"]
BASE = base_lists()
OVN, SITES = {"network_isolated": {"app": {"cidr": "10.1.0.0/24"}}}, {"a": ["10.0.0.1"], "b": ["10.0.1.1"]}
BGP = {"network_bgp": {"asn": 65000, "neighbors": []}}
LOGIN = {"address": "192.0.2.21", "user": "admin", "password": "S3cret"}


def option(name: str, written: dict[str, Any], managers: tuple[str, ...] = (), **options: Any) -> Any:
    groups = {"nodes": NODES, "manager": list(managers)}
    variables = written | {"inventory_hostname": "node1", "groups": groups, "hostvars": dict.fromkeys(NODES, written)}
    return LookupModule(templar=SimpleNamespace(template=lambda value: value)).run([name], variables, **options)[0]


@pytest.mark.parametrize(
    ("written", "more"),
    [
        ({}, []),
        ({"base_packages": ["vim"]}, ["vim"]),
        ({"base_packages": "vim"}, []),
        ({"ha_enabled": True}, BASE["base_ha_packages"]),
        ({"backup_repository": "nfs:nas:/x"}, [*BASE["base_backup_packages"], "nfs-common"]),
        ({"network_dns": {"zone": "example.com"}}, ["knot"]),
        ({"mirror_sites": SITES}, BASE["base_mirror_packages"]),
        (BGP, []),
        (OVN, BASE["base_ovn_packages"]),
        (OVN | BGP, BASE["base_ovn_packages"] + BASE["base_bgp_packages"]),
        ({"monitoring_exporters": "yes"}, BASE["base_monitoring_packages"]),
    ],
)
def test_packages_follow_the_features(written: dict[str, Any], more: list[str]) -> None:
    assert option("packages", {"ha_enabled": "false"} | written) == BASE["base_required_packages"] + more


def test_without_ceph_a_node_gets_etcd_and_no_package_of_ceph() -> None:
    pools = {"storage_pools": {"fast": {"kind": "local", "devices": ["/dev/sdb"]}}}
    found = {*option("packages", pools), *option("release_packages", pools)["trixie"]}
    assert {"etcd-server", "lvm2", "fence-agents-redfish"} <= found
    assert [name for name in found if "ceph" in name or "rados" in name or "rbd" in name] == []
    beside = option("packages", pools | {"ceph_osd_filter": {"size_min": "1TiB"}})
    assert ("ceph-osd" in beside, "etcd-server" in beside) == (True, False)


def test_the_disks_of_pools_are_described_except_on_a_witness() -> None:
    nas = {"kind": "nfs", "server": "192.0.2.5", "path": "/srv/vms"}
    pools = {"storage_pools": {"fast": {"kind": "local", "devices": ["/dev/sdb"]}, "nas": nas}}
    assert option("pool_devices", pools) == {"fast": ["/dev/sdb"]}
    assert option("pool_devices", pools | {"ha_witness": True}) == option("pool_devices", {}) == {}


def test_a_manager_brings_exporters_unless_they_are_turned_off() -> None:
    assert "prometheus-hacluster-exporter" in option("packages", {}, ("console",))
    assert "prometheus-node-exporter" not in option("packages", {"monitoring_exporters": False}, ("console",))


@pytest.mark.parametrize(
    ("name", "written", "expected"),
    [
        ("osd_devices", {}, []),
        ("osd_devices", {"ceph_osd_filter": {"size_min": "1TiB"}}, ["/dev/*"]),
        ("osd_devices", {"ceph_osd_filter": {"size_min": "1TiB"}, "ceph_osd_devices": ["/dev/sdb"]}, ["/dev/sdb"]),
        ("repositories", {}, []),
        ("mirror", {}, None),
        ("mirror", {"mirror_sites": SITES, "ceph_pools": {"fast": {}}}, {"sites": SITES, "secret": "", "pool": "fast"}),
        ("bmc", {}, None),
        ("bmc", {"ha_bmc": {"address": "192.0.2.21"}}, None),
        ("bmc", {"ha_bmc": LOGIN, "ha_fencing": False}, None),
    ],
)
def test_other_options(name: str, written: dict[str, Any], expected: Any) -> None:
    assert option(name, written) == expected


def test_each_node_tests_the_bmc_of_the_next_one_that_stays() -> None:
    found = [option("bmc", {"ha_bmc": LOGIN}, host=name, leaving=["node2"]) for name in NODES]
    assert [one and one["name"] for one in found] == ["node3", None, "node1"]
    assert found[0].items() >= LOGIN.items()


def test_an_unknown_option_is_refused() -> None:
    with pytest.raises(AnsibleLookupError, match="choose from packages"):
        option("package", {})
