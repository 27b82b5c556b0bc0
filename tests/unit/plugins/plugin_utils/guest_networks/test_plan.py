"""Isolated networks: the plan, and one sentence for each mistake."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.ovn.port import port_name
from ansible_collections.cairn.hci.plugins.plugin_utils.reports.plan_text import plan_lines


@pytest.fixture
def isolated(world: Any) -> Any:
    """The world with its VMs in two networks behind one router."""
    world.nodes |= {
        "network_isolated": {
            "blue": {"cidr": "10.1.0.0/24", "router": "main"},
            "green": {"cidr": ["10.2.0.0/24", "fd00:2::/64"], "router": "main"},
        },
        "network_routers": {"main": {"uplink": "lan", "address": "192.0.2.50"}},
        "network_security_groups": {"web": {"allow": ["tcp/80", "icmp", {"port": "tcp/5432", "from": "green"}]}},
        "network_balancers": {"www": {"address": "192.0.2.70", "port": "tcp/80", "vms": ["web1"]}},
    }
    world.hosts["web1"] |= {
        "ansible_host": "192.0.2.60",
        "vm_nics": [{"network": "blue", "floating": "192.0.2.60", "groups": ["web"]}],
    }
    world.hosts["db1"]["ansible_host"] = "10.2.0.11"
    world.hosts["db1"]["vm_nics"] = [{"network": "green"}]
    return world


def test_without_isolated_networks_there_is_nothing_to_do(world: Any) -> None:
    assert world.plan()["ovn"] is None


def test_ovn_stays_while_an_undeclared_vm_uses_it(world: Any) -> None:
    """Those of the inventory move to a bridge in the same run."""
    there = {"uuid": "", "memory": 2**30, "vcpus": 1, "active": True, "isolated": True}
    world.facts["node1"]["domains"] = [there | {"name": name} for name in ("web1", "forgotten")]
    # The server's own Open vSwitch may have a bridge with the same name.
    assert world.judge()[0] == []
    world.facts["node1"]["files"] = {"/etc/systemd/system/ovn-controller.service.d/cairn-ovn.conf": {}}
    assert world.errors() == [
        "network_isolated can't be removed, because it is used by forgotten; declare it again, or remove what isn't in "
        "the inventory first."
    ]


def test_ovn_stays_for_an_undeclared_vm_that_is_off(world: Any) -> None:
    """Pacemaker's VMs then have no domain on any node."""
    files: dict[str, Any] = {"/etc/systemd/system/ovn-controller.service.d/cairn-ovn.conf": {}}
    world.facts["node1"] |= {"isolated_vms": ["web1", "forgotten"], "files": files}
    assert "it is used by forgotten;" in world.judge()[0][0]


def test_an_undeclared_vm_that_is_off_keeps_its_port(isolated: Any) -> None:
    isolated.facts["node1"]["isolated_vms"] = ["web1", "forgotten"]
    assert isolated.plan()["ovn"]["undeclared"] == ["forgotten"]


def test_bgp_without_isolated_networks_does_nothing(world: Any) -> None:
    world.nodes["network_bgp"] = {"asn": 65010, "neighbors": [{"address": "192.0.2.1", "asn": 65000}]}
    world.facts["node1"]["files"] = {"/etc/frr/frr.conf": {}}
    assert world.plan()["ovn"] is None


def test_the_plan_is_complete(isolated: Any) -> None:
    ovn = isolated.plan()["ovn"]
    macs = [port.pop("mac") for port in ovn["ports"]]
    nodes = ovn["routers"]["main"].pop("nodes")
    hosts = ovn.pop("hosts")
    assert "192.0.2.11" in hosts
    assert sorted(nodes) == ovn["central"] == ["node1", "node2", "node3"]
    seen: dict[str, Any] = {"router": "main", "dns": ["192.0.2.53"], "mtu": 1442, "reached": True, "routed": []}
    tcp: dict[str, Any] = {"protocol": "tcp", "group": None, "cidrs": []}
    assert ovn == {
        "central": ["node1", "node2", "node3"],
        "mtu": 1442,
        "domain": "internal",
        "networks": {
            "blue": {"cidrs": ["10.1.0.0/24"], **seen},
            "green": {"cidrs": ["10.2.0.0/24", "fd00:2::/64"], **seen},
        },
        "routers": {
            "main": {
                "uplink": "lan",
                "mtu": 1500,
                "addresses": ["192.0.2.50/24"],
                "gateways": ["192.0.2.1"],
                "nat": True,
            },
        },
        "groups": {
            "web": [
                tcp | {"ports": [80, 80]},
                tcp | {"protocol": "icmp", "ports": None},
                tcp | {"ports": [5432, 5432], "cidrs": ["10.2.0.0/24", "fd00:2::/64"]},
            ]
        },
        "sends": {},
        "balancers": {
            "www": {"address": "192.0.2.70", "router": "main", "protocol": "tcp", "port": 80, "macs": macs[:1]}
        },
        "ports": [
            {"vm": "web1", "network": "blue", "address": None, "floating": "192.0.2.60", "groups": ["web"]},
            {"vm": "db1", "network": "green", "address": "10.2.0.11", "floating": None, "groups": []},
        ],
        "undeclared": [],
    }


def test_ovn_survives_what_ceph_survives(isolated: Any) -> None:
    """Its databases follow the monitors, also where earlier runs made three of them."""
    for name in ("node1", "node2", "node3"):
        isolated.facts[name]["ovn_databases"] = True
    isolated.grow(6)
    found = isolated.plan()
    assert found["ovn"]["central"] == [one["name"] for one in found["monitors"]]
    assert len(found["ovn"]["central"]) == 5


def test_vms_are_connected_to_their_ports(isolated: Any) -> None:
    """They get their addresses by DHCP, so their seeds have none."""
    found = isolated.plan()
    domain = next(one for home in found["domains"].values() for one in home if one["name"] == "web1")
    (nic,) = domain["nics"]
    (port,) = (one for one in found["ovn"]["ports"] if one["vm"] == "web1")
    assert nic == {
        "name": "blue",
        "bridge": "br-int",
        "port": port_name(port["mac"]),
        "mac": port["mac"],
        "vlan": 0,
        "mtu": 1442,
    }
    seed = next(one for one in found["seeds"] if one["name"] == "web1.seed")
    (link,) = seed["network_config"]["ethernets"].values()
    dhcp = {"dhcp4": True, "dhcp4-overrides": {"use-domains": True}}
    assert link == {"match": {"macaddress": port["mac"]}, **dhcp, "mtu": 1442}


def put(world: Any, variable: str, name: str, **options: Any) -> Any:
    """Change options of one network, router, group or balancer; None removes one. Return what is declared."""
    declared = world.nodes[f"network_{variable}"]
    changed = {**declared.get(name, {}), **options}
    declared[name] = {key: value for key, value in changed.items() if value is not None}
    return declared


NOBODY = "{}: ansible_host: the VM has no address {}; remove it, or set it as `address` or `floating` in vm_nics."
MISTAKES: dict[str, tuple[Callable[[Any], object], str]] = {
    "overlap": (
        lambda world: put(world, "isolated", "green", cidr="10.1.0.0/16"),
        "network_isolated.green.cidr: 10.1.0.0/16 overlaps 10.1.0.0/24 of blue; change one of them.",
    ),
    "overlap outside": (
        lambda world: put(world, "isolated", "red", cidr="192.0.2.0/25", router="main"),
        "network_isolated.red.cidr: 192.0.2.0/25 overlaps 192.0.2.0/24 of the uplink of main; change one of them.",
    ),
    "two ranges of one family": (
        lambda world: put(world, "isolated", "red", cidr=["10.3.0.0/24", "10.4.0.0/24"]),
        "network_isolated.red.cidr: write one address range, or a list with an IPv4 and an IPv6 range.",
    ),
    "small": (
        lambda world: put(world, "isolated", "red", cidr="10.3.0.0/30"),
        "network_isolated.red.cidr: 10.3.0.0/30 is too small; use one with at least 8 addresses.",
    ),
    "large packets": (
        lambda world: put(world, "isolated", "blue", mtu=1500),
        "network_isolated.blue.mtu 1500 is too large: the storage network has room for 1442 bytes; lower it, or raise "
        "network_storage.mtu.",
    ),
    "unknown router": (
        lambda world: put(world, "isolated", "blue", router="mian"),
        "network_isolated.blue.router: mian is not in network_routers; did you mean main?",
    ),
    "unknown uplink": (
        lambda world: put(world, "routers", "main", uplink="lna"),
        "network_routers.main.uplink: lna is not in network_bridges; did you mean lan?",
    ),
    "router outside": (
        lambda world: put(world, "routers", "main", address="198.51.100.50"),
        "network_routers.main.address: 198.51.100.50 is not in the network of lan (192.0.2.0/24); correct it, or write "
        "it with its prefix.",
    ),
    "router has the address of a node": (
        lambda world: put(world, "routers", "main", address="192.0.2.11"),
        "node1 and the router main have the same address 192.0.2.11; change one of them.",
    ),
    "balancer has the address of a VM": (
        lambda world: put(world, "balancers", "www", address="192.0.2.60"),
        "web1 and the balancer www have the same address 192.0.2.60; change one of them.",
    ),
    "balancer without members": (
        lambda world: put(world, "balancers", "www", vms=[]),
        "network_balancers.www.vms is empty; add the VMs.",
    ),
    "balancer with an unknown VM": (
        lambda world: put(world, "balancers", "www", vms=["web1", "web2"]),
        "network_balancers.www.vms: web2 is not in the group vms; did you mean web1?",
    ),
    "balancer with a VM on a bridge": (
        lambda world: (
            put(world, "balancers", "www", vms=["web1", "db1"]),
            world.hosts["db1"].update(ansible_host="192.0.2.102", vm_nics=[{"network": "lan"}]),
        ),
        "network_balancers.www.vms: db1 has no interface in an isolated network with a router.",
    ),
    "balancer outside": (
        lambda world: put(world, "balancers", "www", address="198.51.100.70"),
        "network_balancers.www.address: 198.51.100.70 is not in the network of the router main (192.0.2.0/24).",
    ),
    "balancer with many ports": (
        lambda world: put(world, "balancers", "www", port="tcp"),
        "network_balancers.www.port: 'tcp' is not a single port; write one such as tcp/80.",
    ),
    "floating outside": (
        lambda world: world.hosts["web1"]["vm_nics"][0].update(floating="198.51.100.60"),
        "web1: vm_nics[0].floating: 198.51.100.60 is not in the network of the router main (192.0.2.0/24).",
    ),
    "floating on a bridge": (
        lambda world: world.hosts["web1"]["vm_nics"][0].update(network="lan"),
        "web1: vm_nics[0].floating: lan is not an isolated network with a router; remove it.",
    ),
    "unknown group": (
        lambda world: world.hosts["web1"]["vm_nics"][0].update(groups=["wbe"]),
        "web1: vm_nics[0].groups: wbe is not in network_security_groups; did you mean web?",
    ),
    "another family": (
        lambda world: (
            put(world, "routers", "main", address=["192.0.2.50", "2001:db8::50/64"], gateway="fe80::1"),
            world.hosts["web1"]["vm_nics"][0].update(floating="2001:db8::60"),
        ),
        "web1: vm_nics[0].floating: 2001:db8::60 needs an IPv6 range in the VMs' network; add one to its cidr.",
    ),
    "unknown source": (
        lambda world: put(world, "security_groups", "web", allow=[{"port": "tcp/80", "from": "gren"}]),
        "network_security_groups.web.allow[0].from: gren is not a group or network; did you mean green?",
    ),
    "no port": (
        lambda world: put(world, "security_groups", "web", allow=["http"]),
        "network_security_groups.web.allow[0].port: 'http' is not a port; write one such as tcp/80, udp/5000-5010, "
        "tcp, icmp or all.",
    ),
    "a group like a network": (
        lambda world: put(world, "security_groups", "blue", allow=["all"]),
        "network_security_groups.blue: network_isolated has the same name; rename one of them.",
    ),
    "the router's address": (
        lambda world: world.hosts["db1"].update(ansible_host="10.2.0.1"),
        "db1: vm_nics: 10.2.0.1 is reserved or too high for the network; choose one from 10.2.0.2 to 10.2.0.253.",
    ),
    "the storage network": (
        lambda world: (
            world.nodes.update(network_storage={"interface": "eno2", "cidr": "10.10.0.0/24"}),
            put(world, "isolated", "red", cidr="10.10.0.0/28", router="main"),
        ),
        "network_isolated.red.cidr: 10.10.0.0/28 overlaps 10.10.0.0/24, where node1 has an address; change it.",
    ),
    "the gateway": (
        lambda world: put(world, "balancers", "www", address="192.0.2.1"),
        "the gateway of lan and the balancer www have the same address 192.0.2.1; change one of them.",
    ),
    "a router without an address": (
        lambda world: put(world, "routers", "main", address=[]),
        "network_routers.main.address is missing; set a free address in the network of lan.",
    ),
    "the gateway's name": (
        lambda world: put(world, "routers", "main", gateway="gw"),
        "network_routers.main.gateway: 'gw' is not an IP address.",
    ),
    "a gateway in another network": (
        lambda world: put(world, "routers", "main", gateway="203.0.113.1"),
        "network_routers.main.gateway: 203.0.113.1 is not in the router's network (192.0.2.0/24); correct one of them.",
    ),
    "no gateway": (
        lambda world: [one.update(routes=[]) for one in world.facts.values()],
        "network_routers.main.gateway: the nodes have no IPv4 gateway on lan that 192.0.2.50 could use; set it, or set "
        "[] if VMs need no way out over IPv4.",
    ),
    "no gateway for IPv6": (
        lambda world: put(world, "routers", "main", address=["192.0.2.50", "2001:db8::50/64"]),
        "network_routers.main.gateway: the nodes have no IPv6 gateway on lan that 2001:db8::50 could use; set it, or "
        "set [192.0.2.1] if VMs need no way out over IPv6.",
    ),
    "a number": (
        lambda world: put(world, "isolated", "red", cidr=10),
        "network_isolated.red.cidr: '10' is not a network; write one such as 192.0.2.0/24.",
    ),
    "the name of a server": (
        lambda world: put(world, "isolated", "red", cidr="10.3.0.0/24", dns=["ns1"]),
        "network_isolated.red.dns: 'ns1' is not an IP address.",
    ),
    "several sources": (
        lambda world: put(world, "security_groups", "web", allow=[{"port": "tcp/80", "from": ["blue", "green"]}]),
        "network_security_groups.web.allow[0].from: ['blue', 'green'] is not one source; write a rule for each.",
    ),
    "two balancers on one port": (
        lambda world: put(world, "balancers", "other", address="192.0.2.70", port="tcp/80", vms=["web1"]),
        "the balancer www and the balancer other have the same port tcp/80 of 192.0.2.70; change one of them.",
    ),
    "an address of another network": (
        lambda world: world.hosts["db1"].update(ansible_host="192.0.2.102"),
        NOBODY.format("db1", "192.0.2.102"),
    ),
    "an address that is too high": (
        lambda world: world.hosts["db1"].update(ansible_host="fd00:2::1:0"),
        "db1: vm_nics: fd00:2::1:0 is reserved or too high for the network; choose one from fd00:2::2 to fd00:2::fd.",
    ),
    "an old address beside a floating one": (
        lambda world: world.hosts["web1"].update(ansible_host="192.0.2.101"),
        NOBODY.format("web1", "192.0.2.101"),
    ),
    "the address of the second interface": (
        lambda world: world.hosts["db1"].update(
            ansible_host="192.0.2.102", vm_nics=[{"network": "green"}, {"network": "lan", "address": "192.0.2.103"}]
        ),
        NOBODY.format("db1", "192.0.2.102"),
    ),
    "a floating address and an interface there": (
        lambda world: world.hosts["web1"]["vm_nics"].append({"network": "lan", "address": "192.0.2.101"}),
        "web1: vm_nics[0].floating: answers would leave by the interface on lan; remove it, and use the address there.",
    ),
    "the router hides a source": (
        lambda world: (
            put(world, "security_groups", "db", allow=["icmp", {"port": "tcp/5432", "from": "blue"}]),
            world.hosts["db1"].update(ansible_host="192.0.2.102", vm_nics=[{"network": "lan", "groups": ["db"]}]),
        ),
        "network_security_groups.db.allow[1].from: VMs on bridges see blue with the address of its router; write "
        "192.0.2.50 instead.",
    ),
    "a source without an address": (
        lambda world: (
            put(world, "routers", "main", nat=False),
            put(world, "security_groups", "db", allow=[{"port": "tcp/5432", "from": "web"}]),
            world.hosts["web1"].update(ansible_host="web1", vm_nics=[{"network": "blue", "groups": ["web"]}]),
            world.hosts["db1"].update(ansible_host="192.0.2.102", vm_nics=[{"network": "lan", "groups": ["db"]}]),
        ),
        "network_security_groups.db.allow[0].from: the address of web1 is unknown; set `address` in its vm_nics.",
    ),
    "a future address of a node": (
        lambda world: (
            world.hosts["node2"].update(
                network_bridges={"lan": {"ports": ["eno1"]}, "dmz": {"addresses": ["10.5.0.12/24"]}}
            ),
            put(world, "isolated", "red", cidr="10.5.0.0/24", router="main"),
        ),
        "network_isolated.red.cidr: 10.5.0.0/24 overlaps 10.5.0.0/24, where node2 has an address; change it.",
    ),
    "multicast": (
        lambda world: put(world, "isolated", "red", cidr="224.0.0.0/4"),
        "network_isolated.red.cidr: 224.0.0.0/4 has no addresses for hosts; use a private range such as 10.1.0.0/24.",
    ),
    "loopback": (
        lambda world: put(world, "isolated", "red", cidr="127.0.0.0/8"),
        "network_isolated.red.cidr: 127.0.0.0/8 has no addresses for hosts; use a private range such as 10.1.0.0/24.",
    ),
    "link-local": (
        lambda world: put(world, "isolated", "red", cidr="fe80::/64"),
        "network_isolated.red.cidr: fe80::/64 has no addresses for hosts; use a private range such as 10.1.0.0/24.",
    ),
    "an impossible autonomous system": (
        lambda world: world.nodes.update(
            network_bgp={"asn": 65010, "neighbors": [{"address": "192.0.2.1", "asn": 2**32}]}
        ),
        "node1, node2, node3: network_bgp.neighbors[0].asn is 4294967296; it must be from 1 to 4294967295.",
    ),
    "a password with a space": (
        lambda world: world.nodes.update(
            network_bgp={"asn": 65010, "neighbors": [{"address": "192.0.2.1", "asn": 65000, "password": "a b"}]}
        ),
        "network_bgp.neighbors: the password of 192.0.2.1 can't have spaces.",
    ),
    "somebody's FRR": (
        lambda world: (
            world.nodes.update(network_bgp={"asn": 65010, "neighbors": [{"address": "192.0.2.1", "asn": 65000}]}),
            world.facts["node2"].update(files={"/etc/frr/frr.conf": {}}),
        ),
        "node2: network_bgp would replace its own /etc/frr/frr.conf; announce the networks there, or remove FRR.",
    ),
    "Debian 12": (
        lambda world: world.facts["node2"].update(version="12"),
        "network_isolated needs Debian 13, but node2 has Debian 12, where any UDP packet from port 53 gets past OVN's "
        "security groups; upgrade it, or use network_overlays.",
    ),
}


@pytest.mark.parametrize("mistake", MISTAKES)
def test_a_mistake_is_one_sentence(isolated: Any, mistake: str) -> None:
    change, sentence = MISTAKES[mistake]
    change(isolated)
    assert isolated.judge()[0] == [sentence]


def test_a_router_without_a_way_out(isolated: Any) -> None:
    put(isolated, "routers", "main", gateway=[])
    assert isolated.plan()["ovn"]["routers"]["main"]["gateways"] == []


def test_a_router_with_a_way_out_for_one_family(isolated: Any) -> None:
    put(isolated, "routers", "main", address=["192.0.2.50", "2001:db8::50/64"], gateway="192.0.2.1")
    assert isolated.plan()["ovn"]["routers"]["main"]["gateways"] == ["192.0.2.1"]


def test_balancers_share_an_address(isolated: Any) -> None:
    put(isolated, "balancers", "secure", address="192.0.2.70", port="tcp/443", vms=["web1"])
    assert isolated.judge()[0] == []


def test_nodes_reach_one_of_two_equal_ranges(isolated: Any) -> None:
    """They have one route only, so Ansible must not take the VM of one network for that of the other."""
    put(isolated, "routers", "second", uplink="lan", address="192.0.2.51")
    put(isolated, "isolated", "copy", cidr="10.1.0.0/24", router="second")
    put(isolated, "isolated", "lonely", cidr="10.4.0.0/24")
    assert {name: one["reached"] for name, one in isolated.plan()["ovn"]["networks"].items()} == {
        "blue": True,
        "green": True,
        "copy": False,
        "lonely": False,
    }


def test_large_packets_stay_inside(isolated: Any) -> None:
    """A network with a way out has no larger packets than that; Geneve over IPv6 needs 20 bytes more."""
    isolated.nodes["network_storage"] = {"interface": "eno2", "cidr": "fd00:99::/64", "mtu": 9000}
    put(isolated, "isolated", "lonely", cidr="10.4.0.0/24")
    assert {name: one["mtu"] for name, one in isolated.plan()["ovn"]["networks"].items()} == {
        "blue": 1500,
        "green": 1500,
        "lonely": 8922,
    }


@pytest.mark.parametrize(
    ("address", "nics"),
    [
        ("203.0.113.60", [{"network": "blue", "floating": "192.0.2.60"}]),  # translated by the site
        ("192.0.2.101", [{"network": "blue"}, {"network": "lan", "address": "dhcp"}]),
        ("192.0.2.101", [{"network": "blue"}, {"network": "lan", "address": "192.0.2.101"}]),
        ("203.0.113.70", [{"network": "blue"}]),  # the balancer's
        ("fd00:2::b", [{"network": "green", "address": "10.2.0.11"}]),
    ],
)
def test_ansible_may_reach_a_vm_by(isolated: Any, address: str, nics: list[Any]) -> None:
    isolated.hosts["web1"] |= {"ansible_host": address, "vm_nics": nics}
    del isolated.hosts["db1"]["ansible_host"]
    assert isolated.judge()[0] == []


def test_an_address_is_used_twice(isolated: Any) -> None:
    del isolated.hosts["web1"]["ansible_host"]
    isolated.hosts["web1"]["vm_nics"] = [{"network": "green", "address": "fd00:2::b"}]
    isolated.nodes["network_balancers"] = {}
    assert isolated.judge()[0] == ["web1 and db1 have the same address 10.2.0.11; change one of them."]


def test_the_plan_mentions_groups_that_nobody_has(isolated: Any) -> None:
    assert "network_security_groups: no VM has db." not in plan_lines(isolated.plan())
    put(isolated, "security_groups", "db", allow=["icmp"])
    assert "network_security_groups: no VM has db." in plan_lines(isolated.plan())


def test_silent_nodes_are_the_only_problem(isolated: Any) -> None:
    """They may know the networks of the bridge."""
    isolated.answers = {name: {"msg": "no route to host"} for name in isolated.facts}
    assert [one for one in isolated.judge()[0] if "does not answer" not in one] == []


def test_a_balancer_does_without_absent_vms(isolated: Any) -> None:
    put(isolated, "balancers", "www", vms=["web1", "db1"])
    isolated.hosts["db1"]["vm_state"] = "absent"
    assert len(isolated.plan()["ovn"]["balancers"]["www"]["macs"]) == 1
    isolated.hosts["web1"]["vm_state"] = "absent"
    assert isolated.judge()[0] == ["network_balancers.www.vms: all of them are absent; remove the balancer."]


def test_a_vm_needs_no_address(isolated: Any) -> None:
    del isolated.hosts["db1"]["ansible_host"]
    assert isolated.plan()["ovn"]["ports"][1]["address"] is None
