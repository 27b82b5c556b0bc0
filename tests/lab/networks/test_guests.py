"""Real guests in isolated networks, and a cluster that gives these networks up."""

from __future__ import annotations

import json
import re
import socket
import subprocess
import time
from contextlib import suppress
from itertools import pairwise

import pytest

from tests.lab.harness import ROOT
from tests.lab.harness.basics import command_line
from tests.lab.harness.machines import Machines
from tests.lab.networks.stand_ins import BALANCER, GAP, ON_LAN, PLACES

pytestmark = pytest.mark.lab("networks")

FAR, NEAR = "10.97.0.61", "10.97.0.102"
TINY = {"ansible_user": "root", "vm_image": "tiny", "vm_wait": 0}
DEBIAN = {
    "ansible_user": "debian",
    "vm_image": "debian-13",
    "vm_memory": "384MiB",
    "vm_disks": [{"size": "4GiB"}],
    "vm_wait": 1800,
}
# In isolated networks, guests need leases of both families.
GUESTS = {
    "far1": DEBIAN | {"vm_nics": [{"network": "blue", "floating": FAR}]},
    "near1": TINY | {"vm_nics": [{"network": "lan", "address": NEAR, "groups": ["bound"]}], "ansible_host": NEAR},
    # Ansible reaches it only through a node.
    "deep1": DEBIAN | {"vm_nics": [{"network": "green"}]},
}
# Pings an address from the guest's own one, and then from one that it has taken.
FORGE = "sudo sh -c 'ping -c 3 {0}; ip address add {1}/32 dev lo; ping -c 3 -I {1} {0}; ip address del {1}/32 dev lo'"
# Prints who answers on a TCP port.
ASK = "timeout 5 bash -c 'head -c 3 < /dev/tcp/{}/{}' || echo nobody"
VARIABLES = ("isolated", "routers", "security_groups", "balancers", "dns", "bgp")
# Open vSwitch stays, because the lab has a bridge of its own.
LEFT = """
pgrep -l 'ovn|knotd|bgpd'; pgrep -af 'ovn[ns]b_db'; dpkg -l | grep '^ii  ovn-'
ovs-vsctl list-br | grep -v tunnel; nft list table bridge cairn_protection; true"""


@pytest.fixture
def guest(site, net):
    """`guest("far1", "uptime")` runs a command in a real guest, with Ansible. The first test creates the guests."""

    def run(name, command):
        line = ["ansible", "-i", str(site.path), name, "-m", "raw", "-a", command]
        return subprocess.run(line, cwd=ROOT, input="", capture_output=True, text=True, check=False).stdout

    if "far1" not in site.tree["vms"]["hosts"]:
        groups = site.tree["nodes"]["vars"]["network_security_groups"]
        groups["bound"] = {"allow": ["tcp/22", "icmp"], "antispoofing": True}
        site.tree["vms"]["hosts"] |= {name: own | {"vm_power": "running"} for name, own in GUESTS.items()}
        site.succeed("site")
        Machines(site.path).await_ssh("near1")
    return run


def longest_silence(address, command):
    """Ping an address every 20 ms while a command runs; return the longest time without an answer."""
    with (
        subprocess.Popen(command, cwd=ROOT, stdin=subprocess.DEVNULL) as running,
        socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_ICMP) as echo,
    ):
        echo.connect((address, 0))
        echo.settimeout(0.02)
        answers = []
        while running.poll() is None:
            echo.send(b"\x08\0\xf7\xfe\0\x01\0\0")  # an echo request with its checksum
            # Also late answers, which would hide a later silence.
            with suppress(TimeoutError):
                while echo.recv(99):
                    answers.append(time.monotonic())
    assert running.returncode == 0
    assert answers, f"{address} does not answer"
    assert time.monotonic() - answers[-1] < GAP, f"{address} no longer answers"
    return max(later - earlier for earlier, later in pairwise(answers))


def remove_networks(site):
    """Leave one VM on a bridge, unless that has been done."""
    if "network_isolated" in site.tree["nodes"]["vars"]:
        for name in VARIABLES:
            del site.tree["nodes"]["vars"][f"network_{name}"]
        gone = {name: {"vm_state": "absent"} for name in (*GUESTS, *PLACES)}
        site.tree["vms"]["hosts"] = gone | {"lan1": {"vm_nics": [{"network": "lan"}]}}
        site.succeed("site")


@pytest.mark.number(83)
def test_debian_gets_leases_and_names_of_both_families_and_reaches_what_is_allowed(net, guest):
    answers = {
        "sudo ping -4 -c 3 far1": "from far1|from 10.1.0.",
        "sudo ping -6 -c 3 far1.vms.example.com": "from far1|from fd00:1::",
        ASK.format(net.addresses["web1"], 80): "^web",
        ASK.format(net.addresses["web1"], 22): "^nobody",
        ASK.format(ON_LAN, 80): "^lan",
        ASK.format(BALANCER, 80): "^web",
    }
    for command, answer in answers.items():
        assert re.search(answer, guest("deep1", command), re.MULTILINE), command


@pytest.mark.number(87)
@pytest.mark.parametrize(
    ("name", "target", "taken"),
    [("far1", "web1", "10.1.0.99"), ("near1", "lan1", "10.97.0.99")],
    ids=["in_an_isolated_network", "on_a_bridge"],
)
def test_packets_with_a_forged_address_do_not_arrive(net, guest, name, target, taken):
    def pings():
        return json.loads(net.inside(target, "nstat --json -asz IcmpInEchos"))["kernel"]["IcmpInEchos"]

    before = pings()
    sent = guest(name, FORGE.format(net.addresses[target], taken))
    assert sent.count("3 packets transmitted") == 2
    assert re.search("3 (packets )?received", sent)
    assert pings() - before == 3


@pytest.mark.number(81)
@pytest.mark.usefixtures("guest")
def test_a_migration_interrupts_an_isolated_network_hardly_longer_than_a_bridge(site, record_property):
    far = longest_silence(FAR, command_line(site.path, "vm/migrate", "-e", "vms=far1"))
    near = longest_silence(NEAR, command_line(site.path, "vm/migrate", "-e", "vms=near1"))
    record_property("no answer during a live migration", f"{far:.2f} s")
    record_property("no answer during a live migration, on a bridge", f"{near:.2f} s")
    assert far <= max(GAP, 2 * near)


@pytest.mark.number(82)
@pytest.mark.usefixtures("guest")
def test_removed_networks_leave_no_process_package_or_rule(site, net):
    remove_networks(site)
    assert {node: net.on(node, LEFT) for node in net.nodes} == dict.fromkeys(net.nodes, "")


@pytest.mark.number(88)
def test_without_isolated_networks_their_roles_do_nothing(site, monkeypatch):
    remove_networks(site)
    # Our own callback would hide the tasks that run and change nothing.
    monkeypatch.setenv("ANSIBLE_STDOUT_CALLBACK", "default")
    monkeypatch.setenv("ANSIBLE_DISPLAY_SKIPPED_HOSTS", "false")
    site.succeed("site")
    assert not re.findall(r"TASK \[cairn.hci.(?:ovn|dns) : (?!Validating arguments)(.*)\]", site.shown)
