"""OVN itself does with packets what the trace says: the plan goes into real databases, and ovn-trace is asked."""

from __future__ import annotations

import subprocess
from typing import Any

from ansible_collections.cairn.hci.plugins.action.trace import NEW, reaches
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import converge
from ansible_collections.cairn.hci.plugins.module_utils.engines.ovn.network import IsolatedNetworks
from ansible_collections.cairn.hci.plugins.plugin_utils.guest_networks.trace import Trace, follow

WEB = "10.1.0.21"
SERVERS = "203.0.113.3-203.0.113.8"
PACKETS = [
    ("web1", "db1", "5432", True),
    ("web1", "db1", "22", False),
    ("192.0.2.99", "web1", "80", True),
    ("192.0.2.99", "web1", "22", False),
    ("web1", "203.0.113.5", "443", True),
    ("db1", "web1", "icmp", True),
    ("192.0.2.11", "web2", "22", True),
    ("192.0.2.99", "192.0.2.70", "80", True),
    ("web1", "192.0.2.70", "80", True),
    ("db1", "192.0.2.70", "80", True),
    ("db1", "203.0.113.5", "udp/53", True),
    ("db1", "203.0.113.9", "udp/53", False),
    ("db1", "203.0.113.5", "443", False),
    ("db1", "web1", "80", False),
    ("db1", "web2", "icmp", False),
]


def test_ovn_agrees(world: Any, northbound: dict[str, str]) -> None:
    world.nodes |= {
        "network_isolated": {
            "blue": {"cidr": "10.1.0.0/24", "router": "main"},
            "green": {"cidr": "10.2.0.0/24", "router": "main"},
        },
        "network_routers": {"main": {"uplink": "lan", "address": "192.0.2.50"}},
        "network_security_groups": {
            "web": {"allow": ["tcp/80", "icmp"]},
            "db": {"allow": [{"port": "tcp/5432", "from": "web"}]},
            "quiet": {"send": [{"port": "icmp", "to": "web"}, {"to": "192.0.2.70"}, {"port": "udp/53", "to": SERVERS}]},
        },
    }
    world.nodes["network_balancers"] = {"www": {"address": "192.0.2.70", "port": "tcp/80", "vms": ["web1", "web2"]}}
    world.groups["vms"].append("web2")
    world.hosts["web2"] = {"vm_disks": [{"size": "20GiB"}], "vm_nics": [{"network": "blue"}]}
    world.hosts["web1"]["vm_nics"] = [{"network": "blue", "address": WEB, "floating": "192.0.2.60", "groups": ["web"]}]
    del world.hosts["web1"]["ansible_host"], world.hosts["db1"]["ansible_host"]
    world.hosts["db1"]["vm_nics"] = [{"network": "green", "groups": ["db", "quiet"]}]
    networks = IsolatedNetworks({"plan": world.plan()["ovn"]})
    converge(networks, [], check_mode=False)
    networks.close()
    subprocess.run(["ovn-nbctl", "--wait=sb", "--timeout=60", "sync"], env=northbound, check=True)
    trace = Trace(world.inventory(), networks.addresses)
    for source, target, port, arrives in PACKETS:
        found = follow(trace, (source, target), port)
        network, flow, ends = found["flow"]
        command = ["ovn-trace", "--minimal", *NEW, network, flow]
        done = subprocess.run(command, env=northbound, capture_output=True, text=True, check=False)
        assert (found["arrives"], reaches(ends, done.stdout)) == (arrives, arrives), (source, target, port, done)
    check_limits(trace, northbound)


def check_limits(trace: Trace, northbound: dict[str, str]) -> None:
    """What the first packet of an ordinary connection doesn't show of db1's limits."""

    def ask(network: str, flow: str, *options: str) -> str:
        command = ["ovn-trace", "--minimal", *options, network, flow]
        return subprocess.run(command, env=northbound, capture_output=True, text=True, check=True).stdout

    # Later packets to a balancer get the address of its VM before the rules see them.
    network, flow, ends = follow(trace, ("db1", "192.0.2.70"), "80")["flow"]
    later = 6 * ("--ct=est",)
    assert reaches(ends, ask(network, flow, *later, f"--lb-dst={WEB}"))
    network, flow, ends = follow(trace, ("db1", "web1"), "80")["flow"]
    assert not reaches(ends, ask(network, flow, *later))
    # The ports of DHCP are no way out.
    network, flow, ends = follow(trace, ("db1", "203.0.113.9"), "udp/67")["flow"]
    flow += " && udp.src == 68"
    assert not reaches(ends, ask(network, flow, *NEW))
    for server in ("255.255.255.255", "10.2.0.1"):
        assert "put_dhcp_opts" in ask(network, flow.replace("203.0.113.9", server), *NEW)
