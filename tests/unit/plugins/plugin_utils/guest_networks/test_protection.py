"""Security groups of VMs on plain bridges: who is protected, and which nftables rules come from the inventory's."""

from __future__ import annotations

import json
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.options import derive_mac


def test_without_groups_there_is_nothing_to_do(world: Any) -> None:
    """Neither on the nodes nor in the definitions of the VMs."""
    before = world.plan()
    assert before["protection"]["members"] == []
    world.nodes["network_security_groups"] = {"web": {"allow": ["tcp/80"], "antispoofing": True}}
    changed = world.plan()
    assert (changed["protection"], changed["domains"]) == (before["protection"], before["domains"])


def test_rules(world: Any) -> None:
    world.nodes["network_security_groups"] = {
        "web": {"allow": ["tcp/80-90", "icmp"]},
        "db": {"allow": [{"port": "tcp/5432", "from": "web"}, {"from": "198.51.100.0/24"}], "antispoofing": True},
    }
    world.hosts["web1"]["vm_nics"] = [{"network": "lan", "groups": ["web"]}]
    world.hosts["db1"]["vm_nics"] = [{"network": "lan", "groups": ["db"], "mac": "52:54:00:AA:BB:CC"}]
    made = world.plan()
    found = made["protection"]
    (web,) = set(found["members"]) - {"52:54:00:aa:bb:cc"}
    assert found["groups"]["web"] == {
        "members": [web],
        "rules": ["tcp dport 80-90 accept", "meta l4proto { icmp, ipv6-icmp } accept"],
    }
    address = world.hosts["web1"]["ansible_host"]
    assert found["groups"]["db"]["rules"] == [
        f"ether saddr {{ {web} }} tcp dport 5432 accept",
        f"ip saddr {{ {address} }} tcp dport 5432 accept",
        "ip saddr { 198.51.100.0/24 } accept",
    ]
    assert found["bound"]["taps"] == ['"vm-525400aabbcc" . 52:54:00:aa:bb:cc']


def test_groups_span_bridges_and_isolated_networks(world: Any) -> None:
    """A group as a source means all of its members, wherever they are."""
    world.nodes |= {
        "network_isolated": {"blue": {"cidr": "10.1.0.0/24"}},
        "network_security_groups": {"web": {"allow": []}, "db": {"allow": [{"port": "tcp/5432", "from": "web"}]}},
    }
    world.hosts["web1"]["vm_nics"] = [{"network": "lan", "groups": ["web"]}]
    world.hosts["db1"] |= {"ansible_host": "db1", "vm_nics": [{"network": "blue", "groups": ["db"]}]}
    rule = world.plan()["ovn"]["groups"]["db"][0]
    assert (rule["group"], rule["cidrs"]) == ("web", [world.hosts["web1"]["ansible_host"]])


@pytest.mark.parametrize(("images", "kept"), [({"vms/web1.disk0": 1}, True), (None, True), ({}, False)])
def test_a_vm_outside_the_inventory_stays_protected_while_it_exists(world: Any, images: Any, kept: bool) -> None:
    """Clones and restored VMs are in the inventory for one run only. Without `images`, Ceph does not answer."""
    world.nodes["network_security_groups"] = {"web": {"allow": ["tcp/80"], "antispoofing": True}}
    world.hosts["web1"]["vm_nics"] = [{"network": "lan", "groups": ["web"]}]
    before = world.plan()["protection"]
    for facts in world.facts.values():
        facts |= {"protected": json.loads(json.dumps(before.get("interfaces"))), "images": images}
    world.hosts["web1"]["vm_nics"] = [{"network": "lan"}]
    nothing = world.plan()["protection"]
    assert nothing["members"] == []
    world.groups["vms"].remove("web1")
    assert world.plan()["protection"] == (before if kept else nothing)


@pytest.mark.parametrize("groups", [{}, {"www": {"allow": ["tcp/80"]}}])
def test_the_group_of_a_vm_outside_the_inventory_is_neither_removed_nor_renamed(world: Any, groups: Any) -> None:
    world.nodes["network_security_groups"] = {"web": {"allow": ["tcp/80"]}}
    world.hosts["web1"]["vm_nics"] = [{"network": "lan", "groups": ["web"]}]
    protected = world.plan()["protection"]["interfaces"]
    for facts in world.facts.values():
        facts |= {"protected": protected, "images": {"vms/web1.disk0": 1}}
    world.groups["vms"].remove("web1")
    world.nodes["network_security_groups"] = groups
    assert "lacks web, which protects VMs outside the inventory: web1; declare it again" in world.errors()[0]


def test_a_group_that_limits_sending_binds_its_vms(world: Any) -> None:
    world.nodes["network_security_groups"] = {"few": {"send": [{"port": "udp/53", "to": "lan"}]}, "open": {}}
    world.hosts["web1"]["vm_nics"] = [{"network": "lan", "groups": ["few", "open"]}]
    world.hosts["db1"]["vm_nics"] = [{"network": "lan", "groups": ["open"]}]
    plan = world.plan()["protection"]
    assert plan["limited"]["members"] == plan["bound"]["known"] == [derive_mac("web1", "lan")]
    assert plan["limited"]["groups"]["few"]["rules"][0] == "ip daddr { 192.0.2.0/24 } udp dport 53 accept"
    world.nodes["network_security_groups"]["few"]["send"] = [{"from": "lan"}]
    assert "few.send[0]: {'from': 'lan'} is not a rule; write tcp/80, or {port: tcp/80, to: web}." in world.errors()[0]
