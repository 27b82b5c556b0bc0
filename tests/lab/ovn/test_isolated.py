"""Test an isolated network in the kernel's Open vSwitch, with jumbo frames inside and a VLAN of 1500 bytes as uplink.

Network namespaces take the places of two VMs, and of the site's gateway in that VLAN.
"""

from __future__ import annotations

import json
from collections.abc import Callable

import pytest

from tests.lab.harness import ROOT
from tests.lab.harness.basics import wait
from tests.lab.harness.machines import Machines

pytestmark = [pytest.mark.lab("ovn"), pytest.mark.number(85), pytest.mark.timeout(4 * 3600)]

STAND_IN = ROOT / "tests/lab/harness/files/stand_in.py"
PROGRAM = "/usr/local/lib/stand_in.py"
NB = "set -a; . /etc/default/ovn-nbctl; ovn-nbctl --no-leader-only"
GATEWAY, ROUTER, FLOATING = "198.18.30.1", "198.18.30.50", "198.18.30.60"
NODES = ("eta", "iota")
ROUTER_PORT = "Logical_Router_Port router-main/wan"
MTU, HEADERS = 8942, 28
SECONDS = 120.0


class StandIns:
    """The namespaces. The gateway is on another node than the router, so their packets pass a cable."""

    def __init__(self, on: Callable[..., str]) -> None:
        """Start them."""
        self.on = on
        # Busy nodes miss heartbeats, and the router would move.
        on("eta", f"{NB} set NB_Global . options:bfd-min-rx=10000 options:bfd-min-tx=10000")
        on("eta", f"{NB} --timeout={SECONDS:.0f} wait-until {ROUTER_PORT} status:hosting-chassis=eta")
        self.places = {"web1": "eta", "web2": "iota", "site": "iota"}
        self.addresses = {}
        for node in NODES:
            on(node, f"cat > {PROGRAM}", stdin=STAND_IN.read_text())
        for vm in ("web1", "web2"):
            found = on("eta", f"{NB} -f json --columns=name,addresses find Logical_Switch_Port external_ids:vm={vm}")
            [(port, addresses)] = json.loads(found)["data"]
            mac, self.addresses[vm] = addresses.split()
            on(self.places[vm], f"python3 {PROGRAM} start {vm} {mac} {port}")
        on(self.places["site"], f"python3 {PROGRAM} start site 02:00:00:00:30:01 wan")
        self.run("site", f"ip address add {GATEWAY}/24 dev site")

    def run(self, name: str, command: str) -> str:
        """Run a command in a namespace; return all its output."""
        return self.on(self.places[name], f"ip netns exec {name} {command} 2>&1; true")

    def until(self, name: str, command: str, text: str) -> None:
        """Repeat a command until it prints a text, because the first packets wait for ARP."""
        wait(lambda: [] if text in (found := self.run(name, command)) else [f"{name}: {found}"], SECONDS)


@pytest.fixture
def vms(lab):
    """The namespaces."""
    found = StandIns(Machines(lab.inventory).run)
    yield found
    for name, node in found.places.items():
        found.on(node, f"python3 {PROGRAM} stop {name}")


def test_the_kernel_switches_the_packets(host):
    for node in NODES:
        assert host(node).check_output("ovs-appctl dpctl/dump-dps").split() == ["system@ovs-system"]


def test_jumbo_frames_pass_the_tunnel_in_one_piece(vms):
    assert f"mtu {MTU}" in vms.run("web2", "ip link show web2")
    vms.until("web2", f"ping -c 3 -W 5 -M do -s {MTU - HEADERS} {vms.addresses['web1']}", "3 received")


def test_the_way_out_is_in_the_vlan(vms):
    vms.until("web2", f"python3 {PROGRAM} ask {GATEWAY} 80", "site\n")
    assert ROUTER in vms.run("site", "ip neighbour")
    assert vms.on("eta", f"{NB} get {ROUTER_PORT} status:hosting-chassis").split() == ["eta"]


def test_a_floating_address_leads_in_as_far_as_the_group_allows(vms):
    vms.until("site", f"python3 {PROGRAM} ask {FLOATING} 80", "web1\n")
    assert "timed out" in vms.run("site", f"python3 {PROGRAM} ask {FLOATING} 22")
    assert "web1" in vms.run("site", f"python3 {PROGRAM} ask {FLOATING} 80")


def test_a_vm_learns_that_the_uplink_is_narrower(vms):
    vms.until("web2", f"ping -c 3 -W 5 -M do -s {1500 - HEADERS} {GATEWAY}", "3 received")
    vms.until("web2", f"sh -c 'ping -c 3 -W 5 -M do -s {MTU - HEADERS} {GATEWAY}; ip route get {GATEWAY}'", "mtu 1500")
