"""Isolated networks in a real northbound database of OVN."""

from __future__ import annotations

import re
import subprocess
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.module import SilentModule
from ansible_collections.cairn.hci.plugins.module_utils.engines.ovn.database import Northbound
from ansible_collections.cairn.hci.plugins.module_utils.engines.ovn.network import withdraw_floating
from ansible_collections.cairn.hci.plugins.module_utils.engines.ovn.port import port_name
from ansible_collections.cairn.hci.plugins.module_utils.engines.ovn.report import describe_networks
from ansible_collections.cairn.hci.plugins.module_utils.engines.ovn.rows import router_mac
from ansible_collections.cairn.hci.plugins.module_utils.programs.watch import routers

Configure = Callable[..., dict[str, Any]]
WEB1, WEB2, DB1 = (f"52:54:00:00:00:0{number}" for number in (1, 2, 3))
RULE: dict[str, Any] = {"protocol": "tcp", "ports": [80, 80], "group": None, "cidrs": []}


def port(vm: str, mac: str, network: str, **options: Any) -> dict[str, Any]:
    """A VM's interface."""
    return {"vm": vm, "mac": mac, "network": network, "address": None, "floating": None, "groups": []} | options


def network(cidrs: list[str], **options: Any) -> dict[str, Any]:
    """An isolated network."""
    return {"cidrs": cidrs, "router": "main", "dns": ["192.0.2.53"], "mtu": 1442, "reached": True} | options


PLAN: dict[str, Any] = {
    "domain": "internal",
    "networks": {"blue": network(["10.1.0.0/24"]), "green": network(["10.2.0.0/24", "fd00:2::/64"])},
    "routers": {
        "main": {
            "uplink": "lan",
            "mtu": 1500,
            "addresses": ["192.0.2.50/24"],
            "gateways": ["192.0.2.1"],
            "nat": True,
            "nodes": ["node2", "node1", "node3"],
        }
    },
    "groups": {"web": [RULE]},
    "balancers": {"www": {"address": "192.0.2.70", "router": "main", "protocol": "tcp", "port": 80, "macs": [WEB2]}},
    "ports": [
        port("web1", WEB1, "blue", floating="192.0.2.60", groups=["web"]),
        port("web2", WEB2, "blue", address="10.1.0.2", groups=["web"]),
        port("db1", DB1, "green"),
    ],
    "hosts": ["192.0.2.11", "192.0.2.12"],
    "undeclared": [],
}


def rows():
    """The database, without the state of its ports, which ovn-northd writes when it gets to it."""
    return {key: row | {"up": None} for key, row in Northbound().read().items()}


@pytest.fixture
def configure(northbound: dict[str, str], run_module: Any) -> Configure:
    """Run the module with a changed plan."""

    def run(check_mode: bool = False, **changes: Any) -> dict[str, Any]:
        result: dict[str, Any] = run_module("ovn_network", plan=PLAN | changes, check_mode=check_mode)
        assert not result.get("failed"), result["msg"]
        return result

    return run


def test_a_second_run_changes_nothing(configure: Configure) -> None:
    assert configure(check_mode=True)["changed"]
    assert configure()["changed"]
    assert configure()["diff"]["after"] == {}
    assert not configure(check_mode=True)["changed"]


def test_everything_is_removed_except_what_others_made(configure: Configure, northbound: dict[str, str]) -> None:
    subprocess.run(["ovn-nbctl", "ls-add", "foreign"], env=northbound, check=True)
    configure()
    assert configure(networks={}, routers={}, groups={}, balancers={}, ports=[])["addresses"] == {}
    show = ["ovn-nbctl", "--bare", "--columns=name", "list", "Logical_Switch"]
    assert subprocess.run(show, env=northbound, check=True, capture_output=True).stdout == b"foreign\n"
    assert Northbound().read().keys() == {"NB_Global "}


def test_a_vm_keeps_its_address(configure: Configure) -> None:
    ports = PLAN["ports"]
    assert configure()["addresses"] == {"web1": ["10.1.0.3"], "web2": ["10.1.0.2"], "db1": ["10.2.0.2", "fd00:2::2"]}
    new = port("web0", "52:54:00:00:00:00", "blue")
    assert configure(ports=[new, *ports])["addresses"]["web1"] == ["10.1.0.3"]
    assert configure(ports=ports)["addresses"]["web1"] == ["10.1.0.3"]


def test_a_vm_cant_take_the_address_of_another_one(configure: Configure, run_module: Any, warnings: list[str]) -> None:
    """Unless that one gets another address with it."""
    configure()
    thief = port("web0", "52:54:00:00:00:00", "blue", address="10.1.0.3")
    web1, *others = PLAN["ports"]
    assert run_module("ovn_network", plan=PLAN | {"ports": [thief, web1, *others]})["msg"] == (
        "web0 can't have the address 10.1.0.3, which web1 uses; choose another one, or declare one for web1."
    )
    changed = configure(ports=[thief, web1 | {"address": "10.1.0.9"}, *others])
    assert changed["addresses"]["web1"] == ["10.1.0.9"]
    assert warnings == [
        "web1 gets 10.1.0.9 instead of 10.1.0.3. Restart it, or it may have no network for up to an hour."
    ]


def test_a_vm_that_is_no_longer_declared_keeps_its_network(configure: Configure) -> None:
    """It runs on, with its address, its floating address and its protection."""
    configure()
    before = rows()
    without = configure(ports=PLAN["ports"][1:], undeclared=["web1"])
    assert not without["changed"]
    assert rows() == before
    assert configure(ports=PLAN["ports"][1:])["changed"]


def test_a_group_stays_while_an_undeclared_vm_has_it(configure: Configure, run_module: Any) -> None:
    configure()
    before = rows()
    rest = {"groups": {}, "ports": [port | {"groups": []} for port in PLAN["ports"][1:]], "undeclared": ["web1"]}
    assert (
        "lacks groups that VMs outside the inventory use: web (web1)"
        in run_module("ovn_network", plan=PLAN | rest)["msg"]
    )
    assert rows() == before


def test_a_network_stays_while_an_undeclared_vm_uses_it(configure: Configure, run_module: Any) -> None:
    configure()
    before = rows()
    renamed = {"azure" if name == "blue" else name: one for name, one in PLAN["networks"].items()}
    rest = {"networks": renamed, "ports": PLAN["ports"][2:], "balancers": {}}
    assert run_module("ovn_network", plan=PLAN | rest | {"undeclared": ["web1"]})["msg"] == (
        "network_isolated lacks networks that VMs outside the inventory use: blue (web1); declare them again, or "
        "remove the VMs first."
    )
    assert rows() == before


def test_others_can_get_what_a_removed_vm_had(configure: Configure) -> None:
    """A new name for the same interface, or another VM with its floating address."""
    configure()
    web1, web2, db1 = PLAN["ports"]
    heir = web2 | {"floating": web1["floating"]}
    for ports in ([heir, db1], [web1 | {"vm": "renamed"}, web2, db1]):
        assert configure(ports=ports, undeclared=["web1"])["changed"]
        assert not configure(ports=ports, undeclared=["web1"])["changed"]


def test_a_vm_moves_to_a_network_with_the_same_range(configure: Configure) -> None:
    """Two routers may have the same one. The VM gets an address that is free there."""
    second = PLAN["routers"]["main"] | {"addresses": ["192.0.2.51/24"]}
    networks = PLAN["networks"] | {"copy": network(["10.1.0.0/24"], router="second", reached=False)}
    two = {"routers": PLAN["routers"] | {"second": second}, "networks": networks, "balancers": {}}
    web1, web2, db1 = PLAN["ports"]
    there = port("web0", "52:54:00:00:00:09", "copy", address="10.1.0.3")
    configure(**two, ports=[web1, web2, db1, there])
    moved = [web1 | {"network": "copy", "floating": None, "groups": []}, web2, db1, there]
    assert configure(**two, ports=moved)["addresses"].keys() == {"web2", "db1"}
    assert not configure(**two, ports=moved)["changed"]


@pytest.fixture
def warnings(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """The module's warnings."""
    found: list[str] = []
    monkeypatch.setattr(SilentModule, "warn", lambda _self, text: found.append(text))
    return found


def test_vms_keep_their_addresses_when_their_network_is_renamed(configure: Configure, warnings: list[str]) -> None:
    """Unless another VM gets them."""
    web1, web2, db1 = PLAN["ports"]
    configure()
    green = PLAN["networks"]["green"]
    ports = [web1 | {"network": "azure"}, web2 | {"network": "azure", "address": None}, db1]
    renamed = configure(networks={"azure": network(["10.1.0.0/24"]), "green": green}, ports=ports)
    assert renamed["addresses"]["web1"] == ["10.1.0.3"]
    assert warnings == []
    swapped = [web1 | {"network": "sky"}, web2 | {"network": "sky", "address": "10.1.0.3"}, db1]
    configure(networks={"sky": network(["10.1.0.0/24"]), "green": green}, ports=swapped)
    assert warnings == [
        "web1 gets 10.1.0.2 instead of 10.1.0.3. Restart it, or it may have no network for up to an hour.",
        "web2 gets 10.1.0.3 instead of 10.1.0.2. Restart it, or it may have no network for up to an hour.",
    ]


def test_a_port_group_of_somebody_else(configure: Configure, northbound: dict[str, str], run_module: Any) -> None:
    subprocess.run(["ovn-nbctl", "pg-add", "web"], env=northbound, check=True)
    assert run_module("ovn_network", plan=PLAN, check_mode=True)["msg"] == (
        "network_security_groups.web: OVN has a port group web that is not from this collection; rename yours, or "
        "remove that one."
    )


def test_a_full_network(configure: Configure, run_module: Any) -> None:
    small = PLAN["networks"] | {"blue": network(["10.1.0.0/29"])}
    ports = [port(f"vm{number}", f"52:54:00:00:01:0{number}", "blue") for number in range(5)]
    plan = PLAN | {"networks": small, "ports": ports, "balancers": {}}
    assert run_module("ovn_network", plan=plan)["msg"] == (
        "blue has no free address left for vm4; use a larger network."
    )


def test_a_live_migration_is_not_disturbed(configure: Configure, northbound: dict[str, str]) -> None:
    configure()
    both = ["lsp-set-options", port_name(WEB1), "requested-chassis=node1,node2"]
    subprocess.run(["ovn-nbctl", *both], env=northbound, check=True)
    assert not configure()["changed"]


# From db1 unless a source is named, and the interface that gets the packet; None drops it.
PACKETS: dict[str, tuple[str, str | None]] = {
    "a port that the group allows": ("ip4.dst == 10.1.0.3 && tcp.dst == 80", port_name(WEB1)),
    "another port": ("ip4.dst == 10.1.0.3 && tcp.dst == 22", None),
    "a stolen address": ("ip4.src == 10.2.0.9 && ip4.dst == 10.1.0.3 && tcp.dst == 80", None),
    "the balancer": ("ip4.dst == 192.0.2.70 && tcp.dst == 80", port_name(WEB2)),
    "outside": ("ip4.dst == 198.51.100.1 && tcp.dst == 80", "lan/bridge"),
    "the DHCP server": (
        "ip4.src == 0.0.0.0 && ip4.dst == 255.255.255.255 && udp.src == 68 && udp.dst == 67",
        port_name(DB1),
    ),
    "the DHCP server for IPv6": (
        "ip6.src == fe80::5054:ff:fe00:3 && ip6.dst == ff02::1:2 && udp.src == 546 && udp.dst == 547",
        port_name(DB1),
    ),
}


@pytest.mark.parametrize(("source", "arrives"), [("192.0.2.11", True), ("192.0.2.99", False)])
def test_only_nodes_reach_vms_behind_nat(
    configure: Configure, northbound: dict[str, str], source: str, arrives: bool
) -> None:
    """A machine outside may have a route to the router, too."""
    configure()
    subprocess.run(["ovn-nbctl", "--wait=sb", "--timeout=60", "sync"], env=northbound, check=True)
    link = f'inport == "lan/bridge" && eth.src == 0a:00:00:00:00:01 && eth.dst == {router_mac("192.0.2.50/24")}'
    packet = f"{link} && ip.ttl == 64 && ip4.src == {source} && ip4.dst == 10.2.0.2 && tcp.dst == 22"
    trace = ["ovn-trace", "--minimal", "--ct=new", "--ct=new", "lan", packet]
    shown = subprocess.run(trace, env=northbound, check=True, capture_output=True, text=True).stdout
    assert ("output(" in shown) == arrives, shown


@pytest.mark.parametrize("packet", PACKETS)
def test_where_packets_arrive(configure: Configure, northbound: dict[str, str], packet: str) -> None:
    configure()
    subprocess.run(["ovn-nbctl", "--wait=sb", "--timeout=60", "sync"], env=northbound, check=True)
    fields, target = PACKETS[packet]
    source = "" if ".src ==" in fields else " && ip4.src == 10.2.0.2"
    link = f'inport == "{port_name(DB1)}" && eth.src == {DB1} && eth.dst == {router_mac("green")} && ip.ttl == 64'
    trace = ["ovn-trace", "--minimal", "--ct=new", "--ct=new", "green", f"{link}{source} && {fields}"]
    done = subprocess.run(trace, env=northbound, check=True, capture_output=True, text=True)
    shown = done.stdout
    assert done.stderr == ""  # It parses everything.
    arrived = re.findall(r'output\("([^"]+)"', shown)
    # A UUID is shortened.
    assert [target and target.startswith(one) for one in arrived] == ([True] if target else []), shown


def test_what_ovn_has_decided_is_reported(configure: Configure, run_module: Any) -> None:
    addresses = configure()["addresses"]
    found = run_module("ovn_info")["ovn"]
    assert [(one["vm"], one["network"], one["up"]) for one in found["interfaces"]] == [
        ("db1", "green", False),
        ("web1", "blue", False),
        ("web2", "blue", False),
    ]
    assert {one["vm"]: one["addresses"] for one in found["interfaces"]} == addresses
    assert found["routers"] == {"main": None}


def test_the_manager_hears_of_the_same_routers(configure: Configure, tmp_path: Path) -> None:
    configure()
    # As there, not in the main thread.
    with ThreadPoolExecutor() as threads:
        assert threads.submit(routers.query).result() == {"main": ""}
    (tmp_path / "nb.socket").unlink()
    assert routers.query() is None


def test_a_router_runs_where_its_uplink_is() -> None:
    port = {"external_ids": {"cairn": "router-main/lan"}, "status": {"hosting-chassis": "node2"}}
    rows = {"Logical_Router_Port router-main/lan": port | {"ha_chassis_group": ["router-main"]}}
    assert describe_networks(rows)["routers"] == {"main": "node2"}


def test_a_lost_member_of_the_databases_is_reported(
    northbound: dict[str, str], run_module: Any, tmp_path: Path
) -> None:
    assert run_module("ovn_info", wait=0)["ovn"]["lost"] == []
    settings = tmp_path / "environment"
    settings.write_text(settings.read_text().replace('sb.socket"', 'sb.socket,tcp:127.0.0.9:1"'))
    assert run_module("ovn_info", wait=0)["ovn"]["lost"] == ["127.0.0.9"]
    assert run_module("ovn_info", wait=0, ignore=["127.0.0.9"])["ovn"]["lost"] == []


def test_a_vm_that_is_given_away_loses_its_floating_address_and_nothing_else(configure):
    """Behind a second router, another VM has the same address."""
    web1, web2, db1 = PLAN["ports"]
    twin = port("twin", "52:54:00:00:00:09", "copy", address="10.1.0.9", floating="192.0.2.61")
    others = [web2 | {"floating": "192.0.2.62"}, db1, twin]
    more = {
        "networks": PLAN["networks"] | {"copy": network(["10.1.0.0/24"], router="other", reached=False)},
        "routers": PLAN["routers"] | {"other": PLAN["routers"]["main"] | {"addresses": ["192.0.2.51/24"]}},
    }
    configure(ports=[web1 | {"address": "10.1.0.9"}, *others], **more)
    assert "NAT 192.0.2.60" in rows()
    for _repetition in range(2):
        withdraw_floating(["web1", "unknown"])
        assert not configure(ports=[web1 | {"address": "10.1.0.9", "floating": None}, *others], **more)["changed"]
