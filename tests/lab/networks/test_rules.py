"""The rules of security groups and tunnels outlast a firewall that removes all rules."""

from __future__ import annotations

import pytest

from tests.lab.harness.basics import wait
from tests.lab.networks.stand_ins import ON_LAN

pytestmark = pytest.mark.lab("networks")

# That of the stand-in lan1, whose group allows port 80, but not 22.
NODE = "node2"
TABLES = ("bridge cairn_protection", "inet cairn_firewall", "bridge cairn_firewall")
UNITS = "cairn-protection"
SECONDS = 10
OPENED = "nft insert rule bridge cairn_protection to_vms tcp dport 22 accept"


def wrong_rules(net):
    shown = net.on(NODE, "nft --terse list ruleset")
    missing = [f"the table {table} is missing" for table in TABLES if f"table {table} {{" not in shown]
    return missing + (["the rule by hand is there"] if "tcp dport 22 accept" in shown else [])


def open_ports(net):
    return [port for port in (22, 80) if net.reaches(None, ON_LAN, port) == "lan1"]


@pytest.mark.parametrize(
    "command",
    ["nft flush ruleset", "systemctl start nftables && systemctl stop nftables", OPENED],
    ids=["flushed", "firewall", "altered"],
)
def test_the_rules_return_without_a_run(net, command, request, record_property):
    assert open_ports(net) == [80]
    net.on(NODE, command)
    took = wait(lambda: wrong_rules(net), SECONDS)
    record_property(f"rules are back ({request.node.callspec.id}) after", f"{took:.1f} s")
    assert open_ports(net) == [80]


def test_lost_rules_are_reported_and_repaired_although_their_units_are_active(net, site):
    net.on(NODE, f"systemctl kill --signal=STOP {UNITS}")
    net.on(NODE, f"{OPENED} && nft delete table inet cairn_firewall")
    net.on(NODE, f"systemctl is-active {UNITS}")
    assert open_ports(net) == [22, 80]

    verified = site.play("verify")
    assert verified.status
    assert f"{NODE}: the nftables rules for security groups are altered" in verified.text
    assert f"{NODE}: the nftables rules for its firewall are missing" in verified.text
    assert NODE in site.play("site", "--check").changed
    assert open_ports(net) == [22, 80]

    site.succeed("site")
    assert wrong_rules(net) == []
    assert open_ports(net) == [80]
    site.unchanged()


def test_a_run_links_a_router_to_its_bridge_again(net, site):
    net.on(NODE, "ovs-vsctl del-port ovn-lan")
    site.succeed("site")
    assert net.on(NODE, "ovs-vsctl port-to-br ovn-lan") == "br-lan"
