"""A takeover keeps all that a node has, or is refused by name; a rollback restores it."""

from __future__ import annotations

import re
from dataclasses import replace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.network import (
    bridge,
    checks,
    networkd,
    rollback,
    takeover,
)
from ansible_collections.cairn.hci.plugins.module_utils.engines.network.change import apply_script, make_change
from ansible_collections.cairn.hci.plugins.module_utils.engines.network.state import NodeNetwork, Task

FILE = "/etc/network/interfaces"
LAN = networkd.path("lan", "network")
STANZA = "auto eno1\niface eno1 inet static\n  address 192.0.2.11/24\n"
OWN = {"family": "inet", "local": "192.0.2.11", "prefixlen": 24, "scope": "global"}
PREFIX = {"dst": "192.0.2.0/24", "dev": "eno1", "protocol": "kernel", "scope": "link"}
DEFAULT = {"dst": "default", "gateway": "192.0.2.1", "dev": "eno1"}
RULE = {"family": 4, "priority": 90, "src": "192.0.2.11", "table": "7", "protocol": "unspec"}


def link(name, kind=None, data=None, **more):
    info = {"linkinfo": {"info_kind": kind, "info_data": data or {}}} if kind else {}
    return {"ifname": name, "mtu": 1500, "address": "52:54:00:00:00:01", "flags": ["UP"], "addr_info": []} | info | more


def server(routes=(PREFIX, DEFAULT), addresses=(OWN,), stanza=STANZA, links=(), former=None, **more):
    every = [link("lo"), link("eno1", addr_info=list(addresses)), link("eno2"), *links]
    known = {"taken": ["eno1"]} | (former or {})
    return NodeNetwork(
        "node1", {one["ifname"]: one for one in every}, list(routes), former=known, ifupdown={FILE: stanza}, **more
    )


def options(name="lan", **given):
    unset = dict.fromkeys(("bond", "vlan", "vlan_aware", "mtu", "addresses", "gateway", "dns", "routes", "vxlan"))
    return unset | {"name": name, "type": "bridge", "state": "present", "ports": ["eno1"]} | given


def take(node, **given):
    """Return the change, and the warnings."""
    task = Task.of([options(**given)])
    full = bridge.complete(node, options(**given), task)
    checks.check_complete(node, full)
    takeover.check(node, full, task)
    return make_change(node, [full], task), " ".join(takeover.warnings(node, full, task))


def active(change):
    return [line.strip() for line in change.files[FILE].splitlines() if not line.startswith("#")]


HOPS = [{"gateway": "192.0.2.2", "dev": "eno1", "weight": 2}, {"gateway": "198.51.100.1", "dev": "eno2", "weight": 1}]
# A route, its section, and the line that restores it.
ROUTES = {
    "ifupdown2": (
        DEFAULT | {"protocol": "kernel", "flags": ["onlink"]},
        "Gateway=192.0.2.1\nGatewayOnLink=yes\n",
        "replace default via 192.0.2.1 dev eno1 onlink proto kernel",
    ),
    "metric": (
        DEFAULT | {"metric": 9},
        "Gateway=192.0.2.1\nMetric=9\n",
        "replace default via 192.0.2.1 dev eno1 metric 9",
    ),
    "table": (
        DEFAULT | {"table": "7"},
        "Destination=0.0.0.0/0\nGateway=192.0.2.1\nTable=7\n",
        "replace default via 192.0.2.1 dev eno1 table 7",
    ),
    "source and MTU": (
        DEFAULT | {"dst": "10.0.0.0/8", "prefsrc": "192.0.2.11", "metrics": [{"mtu": 1400}]},
        "Destination=10.0.0.0/8\nGateway=192.0.2.1\nPreferredSource=192.0.2.11\nMTUBytes=1400\n",
        "prepend 10.0.0.0/8 via 192.0.2.1 dev eno1 src 192.0.2.11 mtu 1400",
    ),
    "multipath": (
        {"dst": "10.0.0.0/8", "nexthops": HOPS},
        "Destination=10.0.0.0/8\nMultiPathRoute=192.0.2.2 2\nMultiPathRoute=198.51.100.1@eno2 1\n",
        "prepend 10.0.0.0/8 nexthop via 192.0.2.2 dev eno1 weight 2 nexthop via 198.51.100.1 dev eno2 weight 1",
    ),
    "blackhole": (
        {"dst": "10.0.0.0/8", "type": "blackhole"},
        "Destination=10.0.0.0/8\nType=blackhole\n",
        "prepend blackhole 10.0.0.0/8",
    ),
    "default without a gateway": (
        {"dst": "default", "dev": "eno1", "family": 6, "metric": 1024, "protocol": "77"},
        "Destination=::/0\nScope=link\nProtocol=77\n",
        "replace ::/0 dev eno1 proto 77 metric 1024",
    ),
}
ADDRESSES = {
    "peer": ({"address": "10.0.0.2"}, "Peer=10.0.0.2/32\n", "10.0.0.1 peer 10.0.0.2/32 dev eno1"),
    "label": ({"label": "eno1:1"}, "Label=lan:1\n", "10.0.0.1/32 dev eno1 label eno1:1"),
    "deprecated": ({"deprecated": True}, "PreferredLifetime=0\n", "10.0.0.1/32 dev eno1 preferred_lft 0"),
}


@pytest.mark.parametrize("case", ROUTES)
def test_a_route_is_kept_and_restored(case):
    route, section, line = ROUTES[case]
    node = server([PREFIX, route])
    change, _warnings = take(node)
    assert change.files[LAN].endswith(f"[Route]\n{section}")
    assert change.files[LAN].count("[Route]") == 1
    assert f"route {line}" in rollback.live_batch(node, change)


@pytest.mark.parametrize("case", ADDRESSES)
def test_an_address_is_kept_and_restored(case):
    more, section, line = ADDRESSES[case]
    node = server(
        addresses=[OWN, OWN | {"local": "10.0.0.1", "prefixlen": 32} | more],
        routes=[PREFIX, PREFIX | {"dst": "10.0.0.2"}],
    )
    change, _warnings = take(node)
    assert change.files[LAN].endswith(f"[Address]\nAddress=192.0.2.11/24\n\n[Address]\nAddress=10.0.0.1/32\n{section}")
    assert f"address replace {line}" in rollback.live_batch(node, change)


def taken_over():
    """A node after the takeover of all the routes above, and of a rule."""
    node = server([PREFIX, *(route for route, _section, _line in ROUTES.values())], rules=[RULE])
    links = node.links | {"eno1": link("eno1", master="lan"), "lan": link("lan", "bridge", addr_info=[OWN])}
    routes = [route | {"dev": "lan"} if "dev" in route else route for route in node.routes]
    return replace(node, links=links, routes=routes, files=take(node)[0].files, ifupdown={})


def test_a_second_run_changes_nothing():
    node = taken_over()
    assert bridge.plan(node, bridge.to_dict(node, "lan"), bridge.complete(node, options(), Task())) == []


def test_details_survive_a_change_and_go_with_their_address():
    node = taken_over()
    details = node.files[LAN].partition(networkd.DETAILS)[2]
    assert take(node, mtu=1400)[0].files[LAN].endswith(details)
    assert "192.0.2.1\n" not in take(node, addresses=["10.1.0.1/24"])[0].files[LAN]
    removed = make_change(node, [options(state="absent")], Task(leaving=frozenset({"lan"})))
    assert removed.files[networkd.path("eno1", "network")].endswith(details)


def test_the_files_of_the_last_release_stay_as_they_are():
    text = (
        f"{networkd.HEADER}[Match]\nName=eno1\n\n[Link]\nRequiredForOnline=yes\n\n[Network]\nConfigureWithoutCarrier=yes\n"
        "LinkLocalAddressing=ipv6\nIPv6AcceptRA=no\nAddress=192.0.2.11/24\n\n[Route]\nGateway=192.0.2.1\n"
    )
    node = server(
        [PREFIX, DEFAULT | {"protocol": "static"}, DEFAULT | {"metric": 5}],
        links=[link("eno1", addr_info=[OWN], mtu=9000)],
        rules=[RULE],
    )
    node = replace(node, files={networkd.path("eno1", "network"): text} | networkd.COMMON)
    full = bridge.complete(node, options("eno1", type="interface", ports=None), Task())
    assert bridge.plan(node, bridge.to_dict(node, "eno1"), full) == []


def test_a_fallback_route_stays_the_fallback():
    text = take(server([PREFIX, DEFAULT, DEFAULT | {"gateway": "192.0.2.2", "metric": 200}]))[0].files[LAN]
    assert "[Route]\nGateway=192.0.2.1\n\n" in text
    assert text.endswith("[Route]\nDestination=0.0.0.0/0\nGateway=192.0.2.2\nMetric=200\n")


def test_the_own_network_stays_behind_the_gateway():
    node = server([DEFAULT | {"dst": "192.0.2.0/24"}, PREFIX])
    change, _warnings = take(node)
    assert "[Address]\nAddress=192.0.2.11/24\nRouteMetric=1\n" in change.files[LAN]
    assert "route prepend 192.0.2.0/24 via 192.0.2.1 dev eno1" in rollback.live_batch(node, change)


def test_a_gateway_outside_the_network_is_accepted_if_it_is_in_use():
    assert (
        "Gateway=10.0.0.1\nGatewayOnLink=yes" in take(server([PREFIX, DEFAULT | {"gateway": "10.0.0.1"}]))[0].files[LAN]
    )


def test_the_mtu_is_kept():
    files = take(server(links=[link("eno1", addr_info=[OWN], mtu=9000)]))[0].files
    assert all("MTUBytes=9000" in files[networkd.path(name, "network")] for name in ("lan", "eno1"))


def test_a_lease_keeps_its_metric_and_a_static_address_beside_it():
    addresses = [OWN | {"dynamic": True}, OWN | {"local": "192.0.2.12"}]
    node = server([PREFIX, DEFAULT | {"metric": 5}], addresses, "iface eno1 inet dhcp\n")
    text = take(node)[0].files[LAN]
    assert ("Address=192.0.2.12/24" in text, "RouteMetric=5" in text, "Gateway=" in text) == (True, True, False)


def test_a_rule_moves_with_its_link_and_that_of_another_link_is_protected():
    other = RULE | {"priority": 91, "src": "all", "table": "8"}
    routes = [PREFIX, DEFAULT | {"table": "7"}, DEFAULT | {"table": "8", "dev": "eno2"}]
    node = server(routes, rules=[RULE | {"iif": "eno1"}, other])
    change, _warnings = take(node)
    assert change.files[LAN].endswith("Priority=90\nIncomingInterface=lan\nTable=7\nFamily=ipv4\nFrom=192.0.2.11\n")
    assert "ManageForeignRoutingPolicyRules=no" in change.files["/etc/systemd/networkd.conf.d/05-cairn-rules.conf"]
    assert "ip -4 rule add priority 91 table 8" in apply_script(change, [], 1)
    assert rollback.restore_rules(node, change)[:2] == [
        "ip -4 rule delete priority 90 protocol static",
        "ip -4 rule add from 192.0.2.11 priority 90 iif eno1 table 7 protocol unspec",
    ]


def test_what_is_missing_afterwards_is_noticed():
    node = server(links=[link("mgmt", "vlan", link="eno1")])
    links = {
        "lo": link("lo"),
        "eno1": link("eno1"),
        "eno2": link("eno2"),
        "lan": link("lan", "bridge", addr_info=[OWN]),
    }
    after = replace(node, links=links, routes=[DEFAULT | {"dev": "lan", "metric": 1}])
    missing = set(take(node)[0].expected) - takeover.facts(after)
    assert missing == {"the link mgmt", "the route to 0.0.0.0/0 via 192.0.2.1 dev lan"}


def test_netplans_other_settings_are_copied():
    text = "[Match]\nName=eno1\n[Link]\nARP=yes\n[Network]\nAddress=192.0.2.11/24\n"
    text += "DNS=192.0.2.53\nDomains=a.example\nVLAN=mgmt\n"
    files = take(server(stanza="", former={"networkd": {"eno1": {"10-netplan-eno1.network": text}}}))[0].files
    assert files[networkd.kept_path("eno1", "network")].endswith("[Link]\nARP=yes\n\n[Network]\nVLAN=mgmt\n")
    assert "DNS=192.0.2.53\n" in files[LAN]
    assert files[LAN].endswith("[Network]\nDomains=a.example\n")


def test_an_existing_bridge_keeps_its_ports_and_its_spanning_tree():
    itself = link("lan", "bridge", {"stp_state": 1, "forward_delay": 400}, addr_info=[OWN])
    node = server(
        [PREFIX | {"dev": "lan"}], links=[itself, link("eno1", master="lan"), link("tap0", "tun", master="lan")]
    )
    files = take(node, ports=None)[0].files
    assert networkd.ports_in_files(files, "lan") == ["eno1"]
    assert files[networkd.kept_path("lan", "netdev")].endswith("[Bridge]\nSTP=yes\nForwardDelaySec=4000ms\n")
    with pytest.raises(ResourceError, match="it has the port eno1, which the next boot would lose"):
        take(node, ports=[])


@pytest.mark.parametrize(
    ("line", "stays"),
    [
        ("pre-up iptables-restore /etc/rules", True),
        ("post-up ethtool -K $IFACE tso off", True),
        ("up : >/run/flag", True),
        ("offload-tso off", True),
        ("post-down /usr/local/bin/notify", True),
        ("up ip address add 10.0.0.1/32 dev lo", True),
        ("up ip route add 10.0.0.0/8 dev wg0", True),
        ("up /sbin/ip -4 route add 10.0.0.0/8 via 192.0.2.1 dev $IFACE >/dev/null 2>&1 || true", False),
        ("up for n in 1 2; do ip a add 10.0.0.$n/32 dev eno1; done", False),
        ("down route del -net 10.0.0.0/8 gw 192.0.2.1", False),
        ("up /etc/routes.sh", False),
        ("dns-nameservers 192.0.2.53", False),
    ],
)
def test_ifupdown_keeps_running_what_networkd_does_not_replace(line, stays):
    scripts = {"/etc/routes.sh": "#!/bin/sh\nset -e\nip rule add from 192.0.2.11 lookup 7 # backup\n"}
    change, warnings = take(server(stanza=f"{STANZA}  {line}\n", former={"scripts": scripts}))
    wait = "up /lib/systemd/systemd-networkd-wait-online --timeout=30 --interface=lan || true"
    assert active(change) == (["auto eno1", "iface eno1 inet manual", wait, line] if stays else [])
    assert (f"{line.split()[0]} ({FILE}:4)" in warnings) is stays


def test_ifupdown2_is_told_to_leave_addresses_and_mtu_alone_also_after_a_change():
    node = server(stanza=f"{STANZA}  up true >/run/flag\n", ifupdown2=True)
    first = take(node, mtu=9000)[0]
    second = take(replace(node, ifupdown={FILE: first.files[FILE]}), mtu=1400)[0]
    assert active(first)[2:4] == ["address-purge no", "mtu 9000"]
    assert second.files[FILE] == first.files[FILE].replace("mtu 9000", "mtu 1400")


@pytest.mark.parametrize("stanza", [f"{STANZA}  dns-nameservers 192.0.2.53\n", "auto eno1\niface eno1 inet dhcp\n"])
def test_resolvconf_still_gets_its_name_servers(stanza):
    change, _warnings = take(server(stanza=stanza, former={"resolvconf": "nameserver 192.0.2.53\n"}))
    assert active(change)[-1] == "dns-nameservers 192.0.2.53"


def test_cloud_init_does_not_write_its_stanza_again():
    node = replace(server(), ifupdown={"/etc/network/interfaces.d/50-cloud-init": STANZA})
    assert "network: {config: disabled}" in take(node)[0].files["/etc/cloud/cloud.cfg.d/99-cairn-network.cfg"]


REFUSED = {
    "the route to 10.0.0.0/8 has encap": {"routes": [PREFIX, DEFAULT | {"dst": "10.0.0.0/8", "encap": "mpls"}]},
    "the rule 90 has goto": {"rules": [RULE | {"goto": 99}]},
    ":4: this up command, or its script, sets": {
        "stanza": f"{STANZA} up ip route add 10.0.0.0/8 dev eno1; logger up\n"
    },
    ":4: this up command names eno1": {"stanza": f"{STANZA} up iptables -A INPUT -i $IFACE -j DROP\n"},
    ":4: this pre-up command names eno1": {"stanza": f"{STANZA} pre-up sysctl net.ipv4.conf.eno1.proxy_arp=1\n"},
    "command of lo sets addresses": {"stanza": "iface lo inet loopback\n up ip route add 10.0.0.0/8 via 192.0.2.1\n"},
    ":1 (mapping) may configure eno1": {"stanza": "mapping en*\n script /bin/pick\n"},
    ":1 (auto) may configure eno1": {"stanza": "auto eno1=office\niface office inet dhcp\n"},
    "the option vrf can't be taken over": {"stanza": f"{STANZA} vrf blue\n"},
    "the method ppp": {"stanza": "iface eno1 inet ppp\n"},
    "the firewall has rules for eno1": {"former": {"firewall": ["eno*"]}},
    "networkd-dispatcher hook /hook names eno1": {
        "former": {"dispatcher": {"/hook": '[ "$IFACE" = eno1 ] && mount -a'}}
    },
    "/script sets addresses": {"former": {"up_scripts": {"/script": "ip route add 10.0.0.0/8 dev $IFACE"}}},
    "NetworkManager would undo": {"former": {"network_manager": True}},
    "mv0 is a macvlan on eno1": {"links": [link("mv0", "macvlan", link="eno1")]},
}


@pytest.mark.parametrize("message", REFUSED)
def test_what_cannot_be_kept_is_refused_by_name(message):
    with pytest.raises(ResourceError, match=f"^node1: bridge lan: .*{re.escape(message)}.*; "):
        take(server(**REFUSED[message]))


def test_a_firewall_that_knows_the_bridge_is_accepted():
    assert take(server(former={"firewall": ["eno1", "lan"]}))[1] == ""


def test_an_address_that_the_options_remove_is_named():
    assert "eno1 loses 192.0.2.11/24" in take(server(), addresses=["192.0.2.12/24"])[1]


def test_networkd_may_give_a_table_to_a_rule_that_rejects():
    rule = {"family": 4, "priority": 5250, "src": "all", "fwmark": "0x80000", "action": "unreachable"}
    assert takeover.facts(server(rules=[rule])) == takeover.facts(server(rules=[rule | {"table": "254"}]))


@pytest.mark.parametrize(
    ("other", "stanza", "watched"),
    [
        (link("x0", "tun"), "", False),
        (link("x0", "bridge"), "", False),
        (link("x0", "wireguard"), "", False),
        (link("x0", "wireguard"), "iface x0 inet static\n", True),
        (link("x0", "vlan", link="eno1"), "", True),
        (link("x0"), "", True),
    ],
)
def test_links_of_containers_and_vpns_may_come_and_go(other, stanza, watched):
    route = {"dst": "10.9.0.0/16", "dev": "x0"}
    links = [other | {"addr_info": [OWN | {"local": "10.8.0.6"}]}]
    change, _warnings = take(server([PREFIX, DEFAULT, route], links=links, stanza=STANZA + stanza, rules=[RULE]))
    assert sum("x0" in fact for fact in change.expected) == (3 if watched else 0)
    assert any("rule" in fact for fact in change.expected)


VRRP = """vrrp_instance web {
  interface eno1
  unicast_src_ip 192.0.2.11
  virtual_ipaddress {
    192.0.2.50/24 dev eno1  ! the shop
    # 192.0.2.51
  }
  virtual_ipaddress_excluded { 2001:DB8:0::50 }
}
"""
SHARED = [OWN, OWN | {"local": "192.0.2.50"}, OWN | {"family": "inet6", "local": "2001:db8::50", "prefixlen": 128}]


def test_keepalived_must_follow_the_addresses():
    with pytest.raises(ResourceError, match=r"/etc/k\.conf names eno1, whose addresses move to lan; write lan"):
        take(server(addresses=SHARED, former={"keepalived": {"/etc/k.conf": VRRP}}))


def test_no_node_keeps_an_address_of_keepalived():
    node = server(addresses=SHARED, former={"keepalived": {"/etc/k.conf": VRRP.replace("eno1", "lan")}})
    change, _warnings = take(node)
    for text in (change.files[LAN], " ".join(change.expected), " ".join(rollback.live_batch(node, change))):
        assert "192.0.2.11" in text
        assert not re.search(r"[.:]50\b", text)


def test_the_owner_of_a_virtual_address_keeps_it():
    text = "virtual_ipaddress {\n192.0.2.11\n}"
    assert "Address=192.0.2.11/24" in take(server(former={"keepalived": {"/etc/k.conf": text}}))[0].files[LAN]


@pytest.mark.parametrize(
    ("given", "warning"),
    [
        ({"addresses": SHARED}, "192.0.2.50 is in none of the network's files"),
        ({"former": {"settings": {"/etc/frr/frr.conf": "interface eno1\n"}}}, "frr.conf has settings for eno1"),
        ({"former": {"filters_bridges": True}}, "br_netfilter"),
    ],
)
def test_other_software_is_named(given, warning):
    assert warning in take(server(**given))[1]
    assert not take(server())[1]


def test_the_source_of_a_route_is_on_another_link():
    anycast = link("any0", "dummy", addr_info=[OWN | {"local": "198.51.100.9", "prefixlen": 32}])
    with pytest.raises(ResourceError, match=r"the source 198\.51\.100\.9, which is no address of eno1"):
        take(server([PREFIX, DEFAULT | {"prefsrc": "198.51.100.9"}], links=[anycast]))


@pytest.mark.parametrize(
    ("match", "refused"),
    [
        ("Name=wl* en*", True),
        ("Type=ether", True),
        ("Name=!eno1", True),
        ("MACAddress=52:54:00:00:00:01", True),
        ("MACAddress=52:54:00:00:00:09", False),
        ("Name=eno1", False),
        ("Name=eno2", False),
        ("Name=en*\n[Link]\nUnmanaged=yes", False),
    ],
)
def test_starting_networkd_would_change_another_link(match, refused):
    storage = link("eno3", addr_info=[OWN | {"local": "10.10.0.1"}])
    node = server(links=[storage], former={"dormant": {"/etc/89.network": f"[Match]\n{match}\n[Network]\nDHCP=yes\n"}})
    if refused:
        with pytest.raises(ResourceError, match=r"would apply /etc/89\.network to eno3"):
            take(node)
    else:
        assert LAN in take(node)[0].files
