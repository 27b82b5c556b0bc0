"""The configuration of FRR, which announces isolated networks and speaks EVPN."""

from __future__ import annotations

import re

import pytest

from tests.unit.roles.common import evaluate
from tests.unit.roles.ovn.test_files import NETWORKS, ROUTERS

OVN = {"routers": ROUTERS, "networks": NETWORKS, "hosts": ["fd00::1"]}
EVPN = {
    "asn": 65010,
    "origin": "65010:7",
    "reflectors": ["node1", "node2"],
    "shared": [{"vni": 100, "target": "65000:1"}],
    "private": [200],
}
VARIABLES = {
    "network_bgp": {"asn": 65010, "neighbors": [{"address": "192.0.2.1", "asn": 65000, "password": "secret"}]},
    "network_evpn": {"asn": 65010, "neighbors": [{"address": "10.0.0.250", "asn": 65000}]},
    "__network_forwarding": {"stdout_lines": ["1", "0"]},
}


def lines(folder, node, **plan):
    addresses = {f"node{number}": {"storage_ip": f"10.0.0.{number}"} for number in range(1, 5)}
    variables = VARIABLES | {"cairn_plan": {"ovn": None, "evpn": None, "addresses": addresses} | plan}
    return evaluate(folder, "network", "__network_frr_files[-1].secret", variables, node).splitlines()


def neighbors(found, ending):
    return [line.split()[1] for line in found if line.endswith(ending)]


def test_only_networks_without_nat_are_announced_and_forwarding_is_left_alone(tmp_path):
    found = lines(tmp_path, "node4", ovn=OVN)
    announced = [line.strip() for line in found if line.startswith("  network")]
    assert announced == ["network 198.51.100.0/24 route-map public", "network 2001:db8:1::/64 route-map public"]
    assert [line for line in found if line.endswith(" forwarding")] == ["ip forwarding", "no ipv6 forwarding"]
    # A node without an IPv4 address needs one as its ID.
    assert any(re.fullmatch(r" bgp router-id (\d+\.){3}\d+", line) for line in found)
    assert not any("evpn" in line for line in found)


@pytest.mark.parametrize(
    ("node", "clients", "others"),
    [("node1", ["10.0.0.2", "10.0.0.3", "10.0.0.4"], ["10.0.0.250"]), ("node4", [], ["10.0.0.1", "10.0.0.2"])],
)
def test_only_reflectors_have_sessions_with_the_outside(tmp_path, node, clients, others):
    found = lines(tmp_path, node, evpn=EVPN)
    assert neighbors(found, "route-reflector-client") == clients
    for ending in ("activate", "evpn.shared in", "evpn.shared out"):
        assert neighbors(found, ending) == clients + others


def test_one_frr_serves_both_purposes_with_different_neighbors(tmp_path):
    found = lines(tmp_path, "node4", ovn=OVN, evpn=EVPN)
    assert [line for line in found if line.startswith("router ")] == ["router bgp 65010"]
    assert neighbors(found, "activate") == ["10.0.0.1", "10.0.0.2", "192.0.2.1", "192.0.2.1"]
