"""Test bonds, VLANs and jumbo frames between nodes with their own kernels.

The nodes have bond0 (eno1 and eno3) in the bridge lan, and the VLAN-aware bridge dmz without addresses. The last node
has a single network card instead, and no dmz. The storage network is a VLAN of lan, with an MTU of 9000. Guests are
only network namespaces, connected to the bridge as libvirt does it, because this lab has no Ceph.
"""

from __future__ import annotations

import json
import socket
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from typing import Any

import pytest
from network import IN, OUT
from testinfra.host import Host

from lab import Lab
from tests.lab.harness.basics import extra_inventory
from tests.lab.harness.machines import Machines

pytestmark = [pytest.mark.lab("vlans"), pytest.mark.number(35), pytest.mark.timeout(4 * 3600)]

JUMBO = 9000 - 28  # payload without the headers of IPv4 and ICMP
NAMES = ("eta", "theta", "iota")
PINGS = 600  # enough to still run when the link fails
PAUSE = 0.1  # seconds
DISCARD = 9  # a TCP port without a service
LOST_AT_MOST = 15  # pings; with miimon 100 ms, two or three are expected
# Seconds: a part of network_rollback_timeout, plus the time to restore the old network.
ROLLBACK = 60
SILENT_AT_LEAST = 15
SILENT_AT_MOST = ROLLBACK + 30


@pytest.fixture
def nodes(host):
    """The nodes, the one with a single card last."""
    return [host(name) for name in NAMES]


@pytest.fixture
def variables(lab):
    """The variables of each node in the inventory."""
    return Machines(lab.inventory).variables


def link(node: Host, name: str) -> dict[str, Any]:
    """Return the details of a link."""
    found: dict[str, Any] = json.loads(node.check_output(f"ip -json -details address show dev {name}"))[0]
    return found


def test_the_bridge_is_on_the_bond(host, variables):
    for name in NAMES[:2]:
        node = host(name)
        assert link(node, "bond0")["master"] == "lan"
        assert {link(node, port)["master"] for port in ("eno1", "eno3")} == {"bond0"}
        addresses = [entry["local"] for entry in link(node, "lan")["addr_info"]]
        assert variables[name]["ansible_host"] in addresses


def test_storage_has_a_vlan_of_the_only_card(nodes):
    node = nodes[2]
    links = json.loads(node.check_output("ip -json -details link"))
    assert [one["ifname"] for one in links if one["ifname"].startswith("eno")] == ["eno1"]
    assert link(node, "eno1")["master"] == "lan"
    san = link(node, "san")
    assert (san["link"], san["linkinfo"]["info_data"]["id"]) == ("lan", 20)
    for other in nodes[:2]:
        address = next(one["local"] for one in link(other, "san")["addr_info"] if one["family"] == "inet")
        node.check_output(f"ping -q -c 3 -i 0.2 -W 5 -I san {address}")


def test_large_packets_reach_every_node_in_one_piece(nodes, variables):
    interface = variables["eta"]["network_storage"]["interface"]
    addresses = [
        entry["local"] for node in nodes for entry in link(node, interface)["addr_info"] if entry["family"] == "inet"
    ]
    for node in nodes:
        for address in addresses:
            node.check_output(f"ping -q -c 3 -i 0.2 -W 5 -M do -s {JUMBO} {address}")


@contextmanager
def guest(node: Host, address: str, vlan: int) -> Iterator[str]:
    """Connect a namespace to the bridge dmz like a guest, with one untagged VLAN."""
    name = f"guest{vlan}"
    node.check_output(
        f"ip netns add {name} && ip link add vnet{vlan} type veth peer name eth0 netns {name}"
        f" && ip link set vnet{vlan} master dmz up && bridge vlan del dev vnet{vlan} vid 1"
        f" && bridge vlan add dev vnet{vlan} vid {vlan} pvid untagged"
        f" && ip -n {name} address add {address}/24 dev eth0 && ip -n {name} link set eth0 up"
    )
    try:
        yield name
    finally:
        node.check_output(f"ip netns delete {name}")


def test_vlans_keep_guests_apart(nodes):
    here, there = nodes[:2]
    with guest(here, "198.18.20.1", 20) as mine, guest(there, "198.18.20.2", 20), guest(there, "198.18.20.3", 30):
        ping = f"ip netns exec {mine} ping -q -c 3 -i 0.3 -W 3"
        here.check_output(f"{ping} 198.18.20.2")
        assert here.run(f"{ping} 198.18.20.3").rc == 1


def test_a_bond_survives_the_loss_of_an_interface(lab, nodes, variables):
    hardware = Lab(lab.inventory)
    (eta,) = hardware.select("eta")
    address = variables["eta"]["ansible_host"]
    with ThreadPoolExecutor() as pool:
        ping = pool.submit(nodes[1].check_output, f"ping -q -c {PINGS} -i {PAUSE} -W 2 {address}")
        while nodes[1].run("pgrep -x ping").rc:
            assert not ping.done()
        hardware.driver.plug(eta, "eno1", OUT)
        try:
            output = ping.result()
            assert link(nodes[0], "bond0")["linkinfo"]["info_data"]["active_slave"] == "eno3"
        finally:
            hardware.driver.plug(eta, "eno1", IN)
    received = int(output.split(" received")[0].rpartition(" ")[2])
    assert received >= PINGS - LOST_AT_MOST


class Probe:
    """Tries to connect to a node repeatedly, in a thread; `silence` is the longest time without an answer.

    It uses a closed port, because sshd blocks addresses that connect repeatedly without logging in.
    """

    def __init__(self, address: str) -> None:
        """Start to probe."""
        self.address = address
        self.silence = 0.0
        self._closed = threading.Event()
        self._thread = threading.Thread(target=self._try, daemon=True)
        self._thread.start()

    def _try(self) -> None:
        reached = time.monotonic()
        while not self._closed.wait(PAUSE):
            try:
                socket.create_connection((self.address, DISCARD), timeout=1).close()
            except ConnectionRefusedError:
                reached = time.monotonic()
            except OSError:
                self.silence = max(self.silence, time.monotonic() - reached)

    def close(self) -> None:
        """Stop probing."""
        self._closed.set()
        self._thread.join()


def test_a_change_that_cuts_the_node_off_is_taken_back(host, variables, site, record_property):
    node, known = host("eta"), variables["eta"]
    # eno4 connects the nodes with each other, but not with the controller.
    wrong = known["network_bridges"]
    wrong["lan"]["ports"], wrong["dmz"]["ports"] = ["eno4"], ["bond0"]
    # Not with -e, which would also apply to the node with a single card.
    own = {"network_bridges": wrong, "network_rollback_timeout": ROLLBACK}
    with extra_inventory({"all": {"hosts": {"eta": own}}}) as more, closing(Probe(known["ansible_host"])) as probe:
        done = site.play("site", "--limit", "eta", "-i", more)
    record_property("a node is back after a network change that cuts it off", f"{probe.silence:.0f} s")
    assert done.status == 2
    assert "was rolled back to the previous configuration" in done.text
    assert SILENT_AT_LEAST < probe.silence <= SILENT_AT_MOST
    assert link(node, "bond0")["master"] == "lan"
    assert link(node, "eno4")["master"] == "dmz"
