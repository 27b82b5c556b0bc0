"""What playbooks/status.yml shows of the isolated networks and security groups."""

from __future__ import annotations

from typing import Any

from ansible_collections.cairn.hci.plugins.plugin_utils.reports.guest_networks import network_tables

NODE: dict[str, Any] = {
    "network_isolated": {"blue": {"cidr": "10.1.0.0/24", "router": "main"}, "lonely": {"cidr": ["10.2.0.0/24"]}},
    "network_routers": {"main": {"uplink": "lan", "address": "192.0.2.50"}},
    "network_security_groups": {"web": {"allow": ["tcp/80", {"port": "tcp/5432", "from": "db"}]}, "db": {"allow": []}},
    "network_balancers": {"www": {"address": "192.0.2.70", "port": "tcp/80", "vms": ["web1", "web2"]}},
}
VMS: dict[str, dict[str, Any]] = {
    "web1": {"vm_nics": [{"network": "blue", "floating": "192.0.2.60", "groups": ["web"]}]},
    "db1": {"ansible_host": "192.0.2.102", "vm_nics": [{"network": "lan", "groups": ["db"]}]},
    "old1": {"ansible_host": "192.0.2.103", "vm_nics": [{"network": "lan"}]},
}
LIVE: dict[str, Any] = {
    "interfaces": [{"vm": "web1", "network": "blue", "mac": "", "addresses": ["10.1.0.2"], "up": True}],
    "routers": {"main": "node2"},
}


def test_who_has_which_address_and_who_may_talk_to_whom() -> None:
    assert "\n".join(network_tables(NODE, VMS, LIVE)) == (
        """\
ISOLATED NETWORK  RANGE        ROUTER  OUTSIDE            THROUGH
blue              10.1.0.0/24  main    192.0.2.50 on lan  node2
lonely            10.2.0.0/24  -       -                  -

VM    NETWORK  ADDRESS      FLOATING    GROUPS
web1  blue     10.1.0.2     192.0.2.60  web
db1   lan      192.0.2.102  -           db

SECURITY GROUP  ALLOWS
web             tcp/80, tcp/5432 from db
db              nothing

BALANCER  ADDRESS            VMS
www       192.0.2.70 tcp/80  web1, web2
"""
    )


def test_a_cluster_with_plain_bridges_only_has_no_such_tables() -> None:
    assert network_tables({}, {"old1": VMS["old1"]}, None) == []


def test_routers_forward_while_the_databases_are_silent() -> None:
    lines = network_tables(NODE, VMS, None)
    assert lines[0] == "OVN's databases don't answer; VMs keep their network."
    assert lines[3].split()[-1] == "unknown"
    assert network_tables(NODE, VMS, LIVE | {"routers": {"main": None}})[1].endswith("NO NODE")
