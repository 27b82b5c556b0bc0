"""What stops a packet on its way to a VM, in words."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.plugin_utils.guest_networks.trace import Trace, follow

Follow = Callable[..., dict[str, Any]]


@pytest.fixture
def ask(world: Any) -> Follow:
    """Follow a packet in a world with two routers, and one network without."""
    world.nodes |= {
        "network_isolated": {
            "blue": {"cidr": "10.1.0.0/24", "router": "main"},
            "green": {"cidr": "10.2.0.0/24", "router": "main"},
            "red": {"cidr": "10.3.0.0/24", "router": "routed"},
            "lonely": {"cidr": "10.1.0.0/24"},
        },
        "network_routers": {
            "main": {"uplink": "lan", "address": "192.0.2.50"},
            "routed": {"uplink": "lan", "address": "192.0.2.51", "nat": False},
        },
        "network_security_groups": {
            "web": {"allow": ["tcp/80-90"]},
            "db": {"allow": [{"port": "tcp/5432", "from": "web"}, {"port": "icmp", "from": "192.0.2.0/24"}]},
        },
    }

    def run(source: Any, target: Any, port: str) -> dict[str, Any]:
        world.hosts["web1"] |= {"ansible_host": "192.0.2.21", "vm_nics": [source]}
        world.hosts["db1"] |= {"ansible_host": "192.0.2.22", "vm_nics": [target]}
        return follow(Trace(world.inventory(), {}), ("web1", "db1"), port)

    return run


LAN = {"network": "lan"}
BLUE = {"network": "blue", "address": "10.1.0.11", "groups": ["web"]}
GREEN = {"network": "green", "address": "10.2.0.11", "groups": ["db"]}


REFUSED = "The security groups of db1 (db) don't allow it from {}. Add a rule to network_security_groups.db.allow."
OPEN = "db1 has no security group, so everything reaches it."
TO_GREEN = "web1 (10.1.0.11) -> blue -> router main -> green -> db1 (10.2.0.11)"
TO_LAN = "web1 (10.1.0.11) -> blue -> router main -> lan -> db1 (192.0.2.22)"


@pytest.mark.parametrize(
    ("source", "target", "port", "lines"),
    [
        (LAN, LAN, "22", ["web1 (192.0.2.21) -> lan -> db1 (192.0.2.22)", f"tcp/22 arrives. {OPEN}"]),
        (BLUE, GREEN, "5432", [TO_GREEN, "tcp/5432 arrives. The security group db allows tcp/5432 from web."]),
        (BLUE, GREEN, "22", [TO_GREEN, f"tcp/22 does NOT arrive. {REFUSED.format('web1')}"]),
        (
            BLUE,
            LAN | {"groups": ["db"]},
            "5432",
            [TO_LAN, f"tcp/5432 does NOT arrive. {REFUSED.format('192.0.2.50, the address of its router')}"],
        ),
        (
            BLUE | {"floating": "192.0.2.60"},
            LAN | {"groups": ["db"]},
            "icmp",
            [TO_LAN, "icmp arrives. The security group db allows icmp from 192.0.2.0/24."],
        ),
        (
            LAN,
            GREEN,
            "5432",
            [
                "tcp/5432 does NOT arrive. db1 has no floating address, so only nodes and VMs behind the router main "
                "reach it. Set `floating` in its vm_nics."
            ],
        ),
        (
            LAN,
            {"network": "red", "address": "10.3.0.9"},
            "udp/53",
            ["web1 (192.0.2.21) -> lan -> router routed -> red -> db1 (10.3.0.9)", f"udp/53 arrives. {OPEN}"],
        ),
        (
            {"network": "lonely"},
            LAN,
            "22",
            ["tcp/22 does NOT arrive. lonely has no router, so web1 only reaches VMs in lonely."],
        ),
    ],
)
def test_ways(ask: Follow, source: Any, target: Any, port: str, lines: list[str]) -> None:
    found = ask(source, target, port)
    assert found["lines"] == lines
    assert found["arrives"] == ("NOT" not in lines[-1])


def test_other_machines(ask: Follow, world: Any) -> None:
    """An IP address can be that of a VM, or of any machine."""
    ask(BLUE, GREEN | {"floating": "192.0.2.61"}, "22")
    trace = Trace(world.inventory(), {})
    assert follow(trace, ("203.0.113.5", "192.0.2.61"), "22")["lines"][0] == (
        "203.0.113.5 (203.0.113.5) -> the outside network -> lan -> router main -> green -> db1 (192.0.2.61)"
    )
    assert follow(trace, ("web1", "203.0.113.5"), "443")["arrives"]
    with pytest.raises(ResourceError, match="web9 is not in the group vms; did you mean web1"):
        follow(trace, ("web9", "db1"), "22")
    with pytest.raises(ResourceError, match="tcp is not a single port"):
        follow(trace, ("web1", "db1"), "tcp")


def test_a_mistake_in_a_router_does_not_stop_others(ask: Follow, world: Any) -> None:
    """Traces are needed most when something is wrong."""
    for node in world.facts.values():
        node["routes"] = []
    assert ask(LAN, LAN, "22")["arrives"]
    with pytest.raises(ResourceError, match="network_routers"):
        ask(BLUE, LAN, "22")


def test_nodes_need_no_floating_address(ask: Follow, world: Any) -> None:
    """Ansible logs in through them."""
    ask(BLUE, {"network": "green", "address": "10.2.0.11"}, "22")
    assert follow(Trace(world.inventory(), {}), ("192.0.2.12", "db1"), "22")["lines"] == [
        "192.0.2.12 (192.0.2.12) -> the outside network -> lan -> router main -> green -> db1 (10.2.0.11)",
        f"tcp/22 arrives. {OPEN}",
    ]
    # They have no route to the second network with the same range.
    world.nodes["network_isolated"]["red"]["cidr"] = "10.2.0.0/24"
    world.nodes["network_routers"]["routed"]["nat"] = True
    world.hosts["db1"]["vm_nics"] = [{"network": "red", "address": "10.2.0.12"}]
    (line,) = follow(Trace(world.inventory(), {}), ("192.0.2.12", "db1"), "22")["lines"]
    assert "so only VMs behind the router routed reach it" in line


def test_balancers(ask: Follow, world: Any) -> None:
    world.nodes["network_balancers"] = {"www": {"address": "192.0.2.70", "port": "tcp/80", "vms": ["web1", "db1"]}}
    ask(BLUE, GREEN | {"groups": ["web"]}, "22")

    def lines(source: str, port: str) -> Any:
        return follow(Trace(world.inventory(), {}), (source, "192.0.2.70"), port)["lines"]

    assert lines("203.0.113.5", "80") == [
        "203.0.113.5 (203.0.113.5) -> the outside network -> lan -> router main -> blue -> web1 (192.0.2.70)",
        "The balancer www passes it to any of web1, db1.",
        "tcp/80 arrives. The security group web allows tcp/80-90.",
    ]
    assert lines("203.0.113.5", "443") == [
        "tcp/443 does NOT arrive. 192.0.2.70 is the address of a balancer (www), which only takes tcp/80."
    ]
    world.hosts["db1"]["vm_nics"] = [GREEN]
    assert lines("203.0.113.5", "80")[1:] == [
        "The balancer www passes it to any of web1, db1.",
        f"tcp/80 does NOT arrive. {REFUSED.format('203.0.113.5')}",
    ]


@pytest.mark.parametrize(
    ("names", "port", "says"),
    [
        (("web1", "fd00:2::b"), "22", "The security groups of db1 (db) don't allow it from web1."),
        (("web1", "fd00:2::b"), "5432", "web1 (2001:db8:1::b) -> blue -> router main -> green -> db1 (fd00:2::b)"),
        # A global range is not translated.
        (("2001:db8::7", "web1"), "80", "tcp/80 arrives."),
        (("2001:db8::7", "db1"), "5432", "db1 has no floating address"),
        (("192.0.2.7", "2001:db8:1::b"), "80", "192.0.2.7 has no IPv6 address"),
        (("db1", "2001:db8::7"), "80", "tcp/80 arrives."),
    ],
)
@pytest.mark.usefixtures("ask")
def test_both_families(world: Any, names: tuple[str, str], port: str, says: str) -> None:
    world.nodes["network_isolated"]["blue"]["cidr"] = ["10.1.0.0/24", "2001:db8:1::/64"]
    world.nodes["network_isolated"]["green"]["cidr"] = ["10.2.0.0/24", "fd00:2::/64"]
    world.nodes["network_routers"]["main"] |= {
        "address": ["192.0.2.50", "2001:db8::50/64"],
        "gateway": ["192.0.2.1", "2001:db8::1"],
    }
    world.hosts["web1"] |= {"ansible_host": "10.1.0.11", "vm_nics": [BLUE]}
    world.hosts["db1"] |= {"ansible_host": "10.2.0.11", "vm_nics": [GREEN]}
    assert says in " ".join(follow(Trace(world.inventory(), {}), names, port)["lines"])
