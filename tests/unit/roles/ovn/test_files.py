"""The files of the role ovn, written for a cluster whose storage network has IPv6."""

from __future__ import annotations

import pytest

from tests.unit.roles.common import evaluate

NODES = {f"node{number}": {"storage_ip": f"fd00::{number}"} for number in range(1, 5)}
ROUTERS = {
    "main": {"uplink": "lan", "addresses": ["192.0.2.50/24", "2001:db8::50/64"], "nat": True},
    "public": {"uplink": "lan", "addresses": ["192.0.2.51/24", "2001:db8::51/64"], "nat": False},
}
PUBLIC = ["198.51.100.0/24", "2001:db8:1::/64"]
NETWORKS = {
    "blue": {"cidrs": ["10.1.0.0/24"], "router": "main", "reached": True, "routed": []},
    "alone": {"cidrs": ["10.2.0.0/24"], "router": None, "reached": False, "routed": []},
    "green": {"cidrs": PUBLIC, "router": "public", "reached": True, "routed": PUBLIC},
}


@pytest.fixture(scope="module")
def written(tmp_path_factory: pytest.TempPathFactory) -> dict[str, str]:
    """The files of node4, by path. It has no databases."""
    ovn = {"central": ["node1", "node2", "node3"], "routers": ROUTERS, "networks": NETWORKS, "hosts": ["fd00::1"]}
    variables = {
        "cairn_plan": {"nodes": NODES, "ovn": ovn},
        "ovn_uplink": "lan",
        "more": {"uplink.conf": "{{ lookup('ansible.builtin.template', 'uplink.conf.j2') }}"},
    }
    files = "ovn_files | items2dict('path', 'content') | combine(more)"
    return dict(evaluate(tmp_path_factory.mktemp("ovn"), "ovn", files, variables, "node4"))


def test_a_node_knows_all_databases(written: dict[str, str]) -> None:
    southbound = "ssl:[fd00::1]:6642,ssl:[fd00::2]:6642,ssl:[fd00::3]:6642"
    unit = written["/etc/systemd/system/ovn-controller.service.d/cairn-ovn.conf"]
    assert f"""'external_ids:ovn-remote="{southbound}"'""" in unit
    assert """'external_ids:ovn-encap-ip="fd00::4"'""" in unit
    assert f"\nOVN_SB_DB={southbound}\n" in written["/etc/default/ovn-nbctl"]


def test_the_kernel_follows_more_connections(written: dict[str, str]) -> None:
    """It only knows the setting when Open vSwitch runs."""
    assert written["/etc/sysctl.d/50-cairn-ovn-controller.conf"] == "net.netfilter.nf_conntrack_max = 1048576\n"
    assert (
        "systemd-sysctl --prefix=/net/netfilter\n"
        in written["/etc/systemd/system/ovn-controller.service.d/cairn-ovn.conf"]
    )


def test_a_node_has_one_way_to_each_network_with_a_router(written: dict[str, str]) -> None:
    lines = [line for line in written["uplink.conf"].splitlines() if line.startswith(("Destination", "Gateway="))]
    assert lines == [
        "Destination=10.1.0.0/24",
        "Gateway=192.0.2.50",
        "Destination=198.51.100.0/24",
        "Gateway=192.0.2.51",
        "Destination=2001:db8:1::/64",
        "Gateway=2001:db8::51",
    ]
