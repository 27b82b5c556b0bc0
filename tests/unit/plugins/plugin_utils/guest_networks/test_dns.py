"""The DNS zone of the inventory: which address each name has."""

from __future__ import annotations

from typing import Any

import pytest


def test_without_a_zone_there_is_nothing_to_serve(world: Any) -> None:
    assert world.plan()["dns"] is None


def test_every_host_has_a_name(world: Any) -> None:
    """VMs have the address at which others reach them. Those whose address only DHCP knows are left out."""
    world.nodes |= {
        "network_dns": {"zone": "Example.com", "secondaries": ["192.0.2.53"]},
        "network_isolated": {"blue": {"cidr": ["10.1.0.0/24", "fd00:1::/64"], "router": "main"}},
        "network_routers": {"main": {"uplink": "lan", "address": "192.0.2.50"}},
    }
    world.hosts["web1"] |= {"ansible_host": "192.0.2.60", "vm_nics": [{"network": "blue", "floating": "192.0.2.60"}]}
    del world.hosts["db1"]["ansible_host"]
    world.hosts["db1"]["vm_nics"] = [{"network": "lan"}, {"network": "blue", "address": "10.1.0.9"}]
    assert world.plan()["dns"] == {
        "zone": "example.com",
        "servers": ["node1", "node2", "node3"],
        "secondaries": ["192.0.2.53"],
        "leased": {},
        "records": {
            **{f"node{number}": [f"192.0.2.{10 + number}"] for number in (1, 2, 3)},
            "web1": ["192.0.2.60"],
            "db1": ["10.1.0.9", "fd00:1::9"],
        },
    }


def test_a_name_does_not_lead_to_another_vm(world: Any) -> None:
    world.nodes |= {
        "network_dns": {"zone": "example.com"},
        "network_isolated": {"blue": {"cidr": "10.1.0.0/24", "router": "main"}, "alone": {"cidr": "10.1.0.0/24"}},
        "network_routers": {"main": {"uplink": "lan", "address": "192.0.2.50"}},
    }
    for name, network in (("web1", "blue"), ("db1", "alone")):
        world.hosts[name] |= {"ansible_host": "10.1.0.9", "vm_nics": [{"network": network}]}
    del world.hosts["db1"]["ansible_host"]
    world.hosts["db1"]["vm_nics"][0]["address"] = "10.1.0.9"
    assert [name for name, found in world.plan()["dns"]["records"].items() if found == ["10.1.0.9"]] == ["web1"]


@pytest.mark.parametrize(
    ("name", "sentence"),
    [
        ("node1.example.com", "node1 and node1.example.com have the same name node1; change one of them."),
        ("DB1.example.com", "DB1.example.com and db1 have the same name db1; change one of them."),
        (
            "deb.debian.org",
            "deb.debian.org: in an isolated network, this name could hide another machine's; use one without dots, or "
            "in example.com.",
        ),
    ],
)
def test_a_vm_takes_nobodys_name(world: Any, name: str, sentence: str) -> None:
    world.nodes |= {"network_dns": {"zone": "example.com"}, "network_isolated": {"blue": {"cidr": "10.1.0.0/24"}}}
    world.groups["vms"] = [name, "db1"]
    world.hosts[name] = {"vm_nics": [{"network": "blue"}]}
    assert world.judge()[0] == [sentence]


def test_mistakes(world: Any) -> None:
    world.nodes["network_dns"] = {"zone": "vms", "secondaries": ["ns1"]}
    assert world.judge()[0] == [
        "network_dns.zone: 'vms' is not a domain; write one such as vms.example.com.",
        "network_dns.secondaries: 'ns1' is not an IP address.",
    ]
