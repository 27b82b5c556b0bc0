"""Guests beside the nodes can't pose as the cluster, or reach its ports. This machine is one outside the cluster."""

from __future__ import annotations

import json
import re
import subprocess
from dataclasses import replace

import pytest
import yaml
from ansible_collections.cairn.hci.plugins.plugin_utils.cluster import ports

from tests.lab.harness.basics import wait
from tests.lab.harness.cluster import Cluster
from tests.lab.harness.machines import Machines
from tests.lab.harness.repository import Repository
from tests.lab.harness.scenarios import SCENARIOS, kill
from tests.lab.harness.trial import survive

pytestmark = [pytest.mark.lab("access", guests="tiny"), pytest.mark.story]
GUEST, OUTSIDE, MANAGER = "web1", "10.88.0.1", "console"
NEW_NODE = {
    "ansible_host": "10.88.0.14",
    "ha_bmc": {"address": OUTSIDE, "port": 6234, "user": "admin", "password": "Power-of-node4"},
}
SECONDS = 60
# Counts what a guest claims before the firewall, and what it gets of another machine's traffic after it.
WATCH = """table bridge watch {{
  chain sent {{ type filter hook prerouting priority -10; iifname "vnet*" arp saddr ip {address} counter; }}
  chain got {{ type filter hook postrouting priority 10;
    oifname "vnet*" ip daddr {address} ether daddr {macs} counter; }}
}}"""
CLAIM = """ip address add {address}/24 dev eth0
for mac in {own} {stolen}; do
  ip link set eth0 address $mac
  for other in {others}; do ping -I {address} -c 3 -W 1 $other & done; wait
done
ip link set eth0 address {own}; ip address delete {address}/24 dev eth0"""
# Notes what has passed the firewall.
PASSED = """table inet watch {
  set seen { type ipv4_addr . inet_proto . inet_service; flags dynamic; }
  chain passed {
    type filter hook input priority 10;
    tcp flags & (syn | ack) == syn add @seen { ip saddr . meta l4proto . th dport }
    meta l4proto udp add @seen { ip saddr . meta l4proto . th dport }
  }
}"""


@pytest.fixture
def machines(site):
    site.save()
    return Machines(site.path)


def address(machines, name):
    return machines.variables[name]["ansible_host"]


@pytest.mark.parametrize("victim", ["its own node", "another node", "the manager"])
def test_a_guest_that_takes_an_address_gets_nothing_and_disturbs_nothing(site, machines, victim, record_property):
    home = machines.where()[GUEST]
    name = {"its own node": home, "another node": min(set(machines.nodes) - {home}), "the manager": MANAGER}[victim]
    target, others = address(machines, name), [one for one in (*machines.nodes, MANAGER) if one != name]
    (link,) = json.loads(machines.run(name, f"ip -json route get {OUTSIDE}"))
    stolen = machines.ask(name, f"cat /sys/class/net/{link['dev']}/address")
    own = machines.ask(GUEST, "cat /sys/class/net/eth0/address")
    claim = CLAIM.format(
        address=target, own=own, stolen=stolen, others=" ".join(address(machines, one) for one in others)
    )

    def take():
        machines.run(home, "nft -f -", WATCH.format(address=target, macs=f"{{ {own}, {stolen} }}"))
        for other in others:
            machines.run(
                other,
                f"systemd-run --collect bash -c 'for i in $$(seq 100); do echo > /dev/udp/{target}/9; sleep 0.1; done'",
            )
        machines.inside(GUEST, claim)

    try:
        site.undisturbed(take)
        sent, got = map(int, re.findall(r"packets (\d+)", machines.run(home, "nft list table bridge watch")))
    finally:
        machines.ask(home, "nft delete table bridge watch")
    record_property(f"a guest claims the address of {victim}", f"{sent} claims, {got} packets received")
    assert sent > 0
    assert got == 0
    assert all(stolen in machines.run(other, f"ip neighbor show {target}") for other in others)
    assert site.cluster.ill() == []


def listening(machines, name):
    """The ports on which a machine can be reached, such as ("tcp", 22)."""
    lines = (line.split() for line in machines.run(name, "ss -Hlntu").splitlines())
    ends = ((words[0], *words[4].rsplit(":", 1)) for words in lines)
    return {(protocol, int(number)) for protocol, host, number in ends if not host.startswith(("127.", "[::1]"))}


def declared(table):
    """Who may reach each port of a table."""
    found = {}
    for port in table:
        for first, _dash, last in (number.partition("-") for number in port.numbers):
            numbers = range(int(first), int(last or first) + 1)
            found |= {(protocol, number): port.who for protocol in port.protocols for number in numbers}
    return found


def reached(machines, name, probed):
    """Which of a guest, a machine outside and a node get through to each port. A datagram to port 9 is the last."""
    node = min(set(machines.nodes) - {name})
    senders = {address(machines, GUEST): "guest", OUTSIDE: "outside", address(machines, node): "node"}
    target = address(machines, name)
    knocks = "".join(
        f"timeout 3 bash -c 'echo > /dev/{kind}/{target}/{number}' 2>/dev/null &\n" for kind, number in probed
    )
    script = f"{knocks}wait; echo > /dev/udp/{target}/9"
    machines.run(name, "nft -f -", PASSED)
    try:
        subprocess.run(["bash"], input=script, text=True, check=True)
        for sender in (GUEST, node):
            machines.run(sender, "bash", script)
        listed = machines.run(name, "nft list set inet watch seen")
    finally:
        machines.ask(name, "nft delete table inet watch")
    seen = {(one, kind, int(number)) for one, kind, number in re.findall(r"([\d.]+) \. (tcp|udp) \. (\d+)", listed)}
    assert all((one, "udp", 9) in seen for one in senders)
    return {port: {word for one, word in senders.items() if (one, *port) in seen} for port in probed}


def test_each_listening_port_is_declared_and_only_answers_those_who_need_it(machines, record_property):
    count = 0
    for name in (*machines.nodes, MANAGER):
        table = declared(ports.ON_MANAGER if name == MANAGER else ports.ON_NODES)
        # These only listen during a migration or an import.
        probed = listening(machines, name) | (set() if name == MANAGER else {("tcp", 49152), ("tcp", 49232)})
        assert probed - table.keys() == set()
        expected = {port: {"guest", "outside", "node"} if table[port] == ports.ANYBODY else {"node"} for port in probed}
        assert reached(machines, name, sorted(probed)) == expected
        count += len(probed)
    record_property("listening ports, each tried from three places", count)


def test_another_port_is_noticed_by_that_test_and_stays_open(machines):
    machines.run("node1", "systemd-run --collect --unit=other python3 -m http.server --directory /var/empty 8080")
    try:
        wait(lambda: [] if ("tcp", 8080) in listening(machines, "node1") else ["it doesn't listen"], SECONDS)
        assert listening(machines, "node1") - declared(ports.ON_NODES).keys() == {("tcp", 8080)}
        assert reached(machines, "node1", [("tcp", 8080)]) == {("tcp", 8080): {"guest", "outside", "node"}}
    finally:
        machines.ask("node1", "systemctl stop other")


def test_the_firewall_returns_after_a_flush(machines, record_property):
    listing = "nft list table inet cairn_firewall; nft list table bridge cairn_firewall"
    before = sorted(re.findall(r"[\w:.]+", machines.run("node1", listing)))
    machines.run("node1", "nft flush ruleset")
    took = wait(
        lambda: [] if sorted(re.findall(r"[\w:.]+", machines.ask("node1", listing))) == before else ["gone"], SECONDS
    )
    record_property("the firewall is back after", f"{took:.1f} s")


def test_a_variable_narrows_ssh_and_the_console_and_locks_nobody_out(site, machines):
    variables, admin = site.tree["nodes"]["vars"], [("tcp", 22)]
    variables |= {"network_firewall": {"admin": [address(machines, GUEST)]}, "network_rollback_timeout": 20}
    site.refuse("nobody else is logged in; add your network to network_firewall.admin", "site", "--tags", "network")

    # Now somebody is, so only the rollback helps.
    for node in machines.nodes:
        machines.run(GUEST, f"bash -c 'exec 3<>/dev/tcp/{address(machines, node)}/22; sleep 110' >/dev/null 2>&1 &")
    assert "was rolled back to the previous configuration" in site.play("site", "--tags", "network").text
    assert "to_ssh" not in machines.run("node1", "cat /etc/cairn/firewall.nft; nft list ruleset")

    variables["network_firewall"] = {"admin": [OUTSIDE]}
    del variables["network_rollback_timeout"]
    site.succeed("site")
    assert reached(machines, "node1", admin) == {("tcp", 22): {"outside", "node"}}
    assert list(reached(machines, MANAGER, [*admin, ("tcp", 443)]).values()) == [{"outside", "node"}] * 2
    assert "node1" in machines.run(MANAGER, f"runuser -u cairn -- ssh root@{address(machines, 'node1')} hostname")


def test_a_node_is_added_and_a_guest_migrates_there(lab, site):
    tree = yaml.safe_load(lab.inventory.read_text())
    tree["nodes"]["hosts"]["node4"] = site.hosts["node4"] = NEW_NODE
    lab.inventory.write_text(yaml.safe_dump(tree, sort_keys=False))
    lab("up")
    site.succeed("site")
    site.unchanged()
    machines = Machines(site.path)
    boot = machines.boot(GUEST)
    site.succeed("vm/migrate", vms=GUEST, to="node4")
    assert (machines.where()[GUEST], machines.boot(GUEST)) == ("node4", boot)
    assert reached(machines, "node4", [("tcp", 16514)]) == {("tcp", 16514): {"node"}}


def test_a_guest_is_backed_up(site):
    repository = Repository(site)
    site.succeed("vm/backup", vms=GUEST)
    assert repository.points(GUEST)


def test_it_survives_its_node_which_returns_with_its_firewall(machines, site):
    killed = next(one for one in SCENARIOS if one.name == "killed")
    with Cluster(site.path, "tiny") as cluster:
        assert GUEST in survive(cluster, replace(killed, fault=((kill, "node4"),))).hit
    assert reached(machines, "node4", [("tcp", 16514)]) == {("tcp", 16514): {"node"}}


def test_a_removed_node_is_shut_out(machines, site):
    site.succeed("remove_node", node="node4")
    assert "cairn" not in machines.run("node4", "nft list tables")
    del site.hosts["node4"]
    site.save()
    assert "10.88.0.14" not in machines.run("node1", "nft list table inet cairn_firewall")
