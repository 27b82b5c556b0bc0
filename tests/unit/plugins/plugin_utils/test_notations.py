"""Ranges, MAC addresses as switches print them, and controllers without netaddr."""

from __future__ import annotations

import sys
from typing import Any

import pytest

RANGE = "192.0.2.50-192.0.2.59"
SHARES = {"media": {"nfs": [RANGE], "nfs_read_only": ["192.0.2.56/30", "192.0.2.48/29"]}}
NEEDS_NETADDR = [
    ("nodes", {"network_bridges": {"lan": {"ports": ["eno1"], "pool": "192.0.2.128/26"}}}),
    ("nodes", {"network_security_groups": {"web": {"allow": [{"from": RANGE}]}}}),
    ("nodes", {"services_shares": SHARES, "services_address": "192.0.2.20"}),
    ("vms", {"vm_nics": [{"network": "lan", "mac": "5254.0012.3456"}]}),
]


def protect(world: Any, source: str) -> None:
    world.nodes["network_security_groups"] = {"web": {"allow": [{"from": source}], "antispoofing": True}}
    world.hosts["web1"]["vm_nics"] = [{"network": "lan", "groups": ["web"], "mac": "52-54-00-AB-34-56"}]


@pytest.mark.parametrize(
    ("source", "match"),
    [
        (RANGE, "ip saddr { 192.0.2.50/31, 192.0.2.52/30, 192.0.2.56/30 }"),
        ("192.0.2.7 - 192.0.2.7", "ip saddr { 192.0.2.7 }"),
        ("2001:db8::1-2001:db8::3", "ip6 saddr { 2001:db8::1, 2001:db8::2/127 }"),
    ],
)
def test_a_group_accepts_a_range(world: Any, source: str, match: str) -> None:
    protect(world, source)
    assert world.plan()["protection"]["groups"]["web"]["rules"] == [f"{match} accept"]


@pytest.mark.parametrize("source", ["192.0.2.50-59", "192.0.2.50-", "192.0.2.5-2001:db8::1", "fe80::1%a-fe80::2%a"])
def test_half_a_range_is_refused(world: Any, source: str) -> None:
    protect(world, source)
    assert "is not a range; write both ends in full" in world.errors()[0]


def test_the_smaller_entry_of_an_export_wins_over_the_pieces_of_a_range(cluster: Any) -> None:
    cluster.nodes |= {"services_shares": SHARES, "services_address": "192.0.2.20"}
    assert cluster.plan()["services"]["exports"]["media"]["access"] == [
        *([network, "RO"] for network in ("192.0.2.56/30", "192.0.2.48/29")),
        *([network, "RW"] for network in ("192.0.2.50/31", "192.0.2.52/30", "192.0.2.56/30")),
    ]


@pytest.mark.parametrize("mac", ["0254.00AB.3456", "0254-00ab-3456", "025400-ab3456", "025400AB3456"])
def test_a_mac_address_as_a_switch_prints_it(world: Any, mac: str) -> None:
    world.hosts["web1"]["vm_nics"] = [{"network": "lan", "mac": mac}]
    assert world.plan()["seeds"][0]["network_config"]["ethernets"]["nic0"]["match"]["macaddress"] == "02:54:00:ab:34:56"
    world.hosts["db1"]["vm_nics"] = [{"network": "lan", "mac": "02:54:00:ab:34:56"}]
    assert "have the same MAC address" in world.errors()[0]


@pytest.mark.parametrize("mac", [12345, 41135085296, "0100.5e00.0001", "254.ab.3456", "0254.00ab.3456.0001"])
def test_what_only_netaddr_takes_for_a_mac_address_is_refused(world: Any, mac: Any) -> None:
    world.hosts["web1"]["vm_nics"] = [{"network": "lan", "mac": mac}]
    assert "vm_nics[0].mac" in world.errors()[0]


def test_other_inventories_need_no_netaddr(cluster: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    protect(cluster, "192.0.2.0/24")
    cluster.nodes |= {"services_shares": {"media": {"nfs": ["192.0.2.7"]}}, "services_address": "192.0.2.20"}
    monkeypatch.setitem(sys.modules, "netaddr", None)
    assert cluster.plan()["protection"]["bound"]["derived"] == ["52:54:00:ab:34:56 . 0x505400fffeab3456"]


@pytest.mark.parametrize(("group", "variables"), NEEDS_NETADDR)
def test_a_missing_netaddr_is_named(cluster: Any, monkeypatch: pytest.MonkeyPatch, group: str, variables: Any) -> None:
    getattr(cluster, group).update(variables)
    monkeypatch.setitem(sys.modules, "netaddr", None)
    (error,) = cluster.errors()
    assert "needs the Python package netaddr where Ansible runs; install it with 'pip install netaddr'" in error
