"""Who reaches whom: isolated networks, security groups, balancers, names and BGP."""

from __future__ import annotations

import ipaddress
import re
from contextlib import contextmanager

import pytest

from tests.lab.harness.basics import wait
from tests.lab.harness.cluster import benchmark
from tests.lab.networks.stand_ins import BALANCER, FLOATING, ON_LAN, PROGRAM

pytestmark = pytest.mark.lab("networks")

ELECTIONS = "sed -n '/timeout expired, starting election/p' /var/log/ovn/ovsdb-server-?b.log"
# The node of a namespace that is the site's router and name server, and its addresses.
SITE_NODE, SITE, SITE6 = "node1", "10.97.0.53", "fd97::53"
SITE_FRR = """
router bgp 65000
 no bgp ebgp-requires-policy
 neighbor nodes peer-group
 neighbor nodes remote-as 65010
 neighbor nodes password Secret-of-BGP
 bgp listen range 10.97.0.0/24 peer-group nodes
 address-family ipv6 unicast
  neighbor nodes activate
"""


@contextmanager
def site_server(net):
    """Start a server of the site with both families, and give two stand-ins the IPv6 addresses of their VMs."""
    net.places["site"] = SITE_NODE
    net.on(SITE_NODE, f"python3 {PROGRAM} start site 02:00:00:00:00:53 lan")
    net.inside("site", f"sh -c 'ip address add {SITE}/24 dev site; ip address add {SITE6}/64 dev site nodad'")
    for vm in ("web2", "open1"):
        own = ipaddress.IPv6Interface(f"{net.addresses6[vm]}/64")
        net.inside(vm, f"sh -c 'ip address add {own} dev {vm} nodad; ip route replace default via {own.network[1]}'")
    yield
    net.on(SITE_NODE, f"systemctl stop 'site-*'; python3 {PROGRAM} stop site")


@pytest.mark.number(71)
def test_isolated_networks_give_addresses_and_names_and_stay_apart(net):
    for vm in ("web1", "web2", "db1", "alone1"):
        assert net.addresses[vm] in net.inside(vm, "ip -4 -o address show scope global")
    # OVN refuses questions for IPv6 addresses that don't exist.
    assert net.addresses["db1"] in net.inside("web1", "busybox nslookup -type=a db1.vms.example.com")
    assert not net.reaches("alone1", net.addresses["db1"], 5432)


@pytest.mark.number(72)
def test_security_groups_allow_only_what_is_declared_also_on_a_bridge(net):
    declared = {
        ("web1", "db1", 5432): True,
        ("web1", "db1", 22): False,
        ("web1", "web2", 80): True,
        ("db1", "web2", 22): False,
        ("db1", "lan1", 80): True,
        ("db1", "lan1", 22): False,
    }
    seen = {(vm, to, port): bool(net.reaches(vm, net.addresses[to], port)) for vm, to, port in declared}
    assert seen == declared


@pytest.mark.number(73)
def test_a_router_leads_out_and_a_floating_address_leads_in(net):
    assert net.reaches("db1", ON_LAN, 80) == "lan1"
    assert net.reaches(None, FLOATING, 80) == "web1"


@pytest.mark.number(74)
def test_a_balancer_leaves_out_a_dead_member(net, record_property):
    def members():
        return {net.reaches("db1", BALANCER, 80) for _try in range(12)}

    # The members have only just started.
    wait(lambda: [] if members() == {"web1", "web2"} else ["not all members get connections"], 30)
    net.on(net.places["web2"], "systemctl stop stand-in-web2")
    took = wait(lambda: [] if members() == {"web1"} else ["connections go to a dead member"], 30)
    record_property("a balancer leaves out a dead member after", f"{took:.0f} s")


@pytest.mark.number(75)
@pytest.mark.usefixtures("net")
@pytest.mark.parametrize(("port", "fate"), [("5432", "arrives"), ("22", "does NOT arrive")], ids=["open", "closed"])
def test_trace_says_what_happens_to_a_packet(play, port, fate):
    output = play("trace", "-e", f"from=web1 to=db1 port={port}")
    assert f"tcp/{port} {fate}" in output
    assert "OVN says the same" in output


@pytest.mark.number(76)
def test_all_nodes_serve_the_zone_and_only_the_secondary_may_transfer_it(net):
    for address in net.nodes.values():
        assert net.on("node1", f"kdig +short @{address} web1.vms.example.com") == FLOATING
    transfer = f"kdig @{net.nodes['node2']} AXFR vms.example.com"
    assert FLOATING not in net.inside("lan1", transfer, check=False)
    with site_server(net):
        assert FLOATING in net.inside("site", transfer)


@pytest.mark.number(86)
def test_the_site_learns_a_network_without_nat_by_bgp_and_others_have_nat_for_ipv6(net, record_property):
    both = (net.addresses["open1"], net.addresses6["open1"])
    with site_server(net):
        assert net.reaches("web2", SITE6, 80) == "site"
        assert not net.reaches("site", both[0], 80), "the site knows the way without BGP"
        net.on(SITE_NODE, "install -d -o frr /run/frr/site; cat > /run/frr/site/bgpd.conf", stdin=SITE_FRR)
        for daemon, settings in (("zebra", "/dev/null"), ("bgpd", "/run/frr/site/bgpd.conf")):
            program = f"/usr/lib/frr/{daemon} --pathspace site --config_file {settings}"
            net.on(SITE_NODE, f"systemd-run --collect --unit=site-{daemon} ip netns exec site {program}")
        took = wait(lambda: [f"no way to {one}" for one in both if net.reaches("site", one, 80) != "open1"], 180)
        routes = net.inside("site", "sh -c 'ip -4 route show proto bgp; ip -6 route show proto bgp'")
    assert re.findall(r"^(\S+/\d+) ", routes, re.MULTILINE) == ["198.51.100.0/24", "2001:db8:1::/64"]
    record_property("the site has learned the routes after", f"{took:.0f} s")


@pytest.mark.number(77)
@pytest.mark.usefixtures("net")
def test_a_second_run_changes_nothing(site):
    site.unchanged()


@pytest.mark.number(84)
def test_a_thousand_ports_cost_no_database_its_leader(lab, net):
    def elections():
        return sum(len(net.on(node, ELECTIONS).splitlines()) for node in net.nodes)

    before = elections()
    benchmark("networks", lab.inventory)
    assert elections() == before
