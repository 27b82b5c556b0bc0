"""Test isolated networks, security groups and names, and measure what guests notice of faults.

    PYTHONPATH=tests/faults python tests/acceptance/networks/networks.py INVENTORY STEP

The lab of INVENTORY must be converged. The program prints a step's figure as its last line. Stand-ins answer in the
places of VMs that are off: OVN sees no difference, and they need no minutes to start.
"""

from __future__ import annotations

import ipaddress
import json
import os
import re
import socket
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from itertools import pairwise
from pathlib import Path
from typing import Any

import yaml
from host import ssh_command

from lab import Lab
from tests.lab.harness.basics import ROOT, command_line, expect, main, play, succeed, wait
from tests.lab.harness.cluster import benchmark

PROGRAM = "/usr/local/lib/stand_in.py"
STAND_IN = Path(__file__).with_name("stand_in.py")
PLACES = {"web1": "node1", "web2": "node2", "db1": "node3", "alone1": "node1", "lan1": "node2", "open1": "node3"}
NB = "set -a; . /etc/default/ovn-nbctl; ovn-nbctl"
ELECTIONS = "sed -n '/timeout expired, starting election/p' /var/log/ovn/ovsdb-server-?b.log"
FLOATING, BALANCER, ON_LAN = "10.97.0.60", "10.97.0.70", "10.97.0.101"
# The node of a namespace that is the site's router and name server, and its addresses.
SITE_NODE, SITE, SITE6 = "node1", "10.97.0.53", "fd97::53"
SITE_FRR = """
router bgp 65000
 no bgp ebgp-requires-policy
 neighbor nodes peer-group
 neighbor nodes remote-as 65010
 neighbor nodes password Secret-of-BGP
 bgp listen range 10.97.0.0/24 peer-group nodes
 address-family ipv6 unicast
  neighbor nodes activate
"""
SECONDS = 30  # of traffic around a fault
KILLS = 20  # of routers, of which the worst one does not count
# Seconds: with a lost router, and where no packet may be lost: TCP would send it again after 0.2 s.
GAP, OPEN = 2.0, 0.19
# With netplan, like Debian's own image.
IMAGES = {"debian-13": {"path": "{{ inventory_dir }}/../../build/lab/guest-debian-13-packages.qcow2"}}
GUEST = {
    "ansible_user": "debian",
    "vm_image": "debian-13",
    "vm_power": "running",
    "vm_memory": "384MiB",
    "vm_wait": 1800,  # Three emulated guests boot at once.
    "vm_disks": [{"size": "4GiB"}],
}
# Ansible reaches deep1 only through a node.
GUESTS: dict[str, dict[str, Any]] = {
    "far1": {"network": "blue", "floating": "10.97.0.61"},
    "deep1": {"network": "green"},
    "near1": {"network": "lan", "address": "10.97.0.102", "groups": ["bound"]},
}
# Pings an address from the guest's own one, and then from one that it has taken.
FORGE = "sudo sh -c 'ping -c 3 {0}; ip address add {1}/32 dev lo; ping -c 3 -I {1} {0}; ip address del {1}/32 dev lo'"
# Prints who answers on a TCP port.
ASK = "timeout 5 bash -c 'head -c 3 < /dev/tcp/{}/{}' || echo nobody"
LEFT = """
pgrep -l 'ovn|knotd|bgpd'; pgrep -af 'ovn[ns]b_db'; dpkg -l | grep '^ii  ovn-'
ovs-vsctl list-br | grep -v tunnel; nft list table bridge cairn_protection; true"""


class Networks:
    """The lab with stand-ins for all VMs."""

    def __init__(self, inventory: Path) -> None:
        """Copy the program of the stand-ins to the nodes."""
        self.inventory, self.lab = inventory, Lab(inventory)
        self.changed = inventory.with_name(f"{inventory.name}-now")
        self.lab.require_up()
        self.nodes = {node.name: node.address.partition("/")[0] for node in self.lab.plan.nodes}
        self.addresses: dict[str, str] = {}
        self.addresses6: dict[str, str] = {}
        for node in self.nodes:
            self.on(node, f"cat > {PROGRAM}", stdin=STAND_IN.read_text())

    def on(self, node: str, command: str, *, stdin: str = "", check: bool = True) -> str:
        """Run a command on a node; return its output."""
        line = ["timeout", "120", *ssh_command(self.nodes[node]), command]
        done = subprocess.run(line, input=stdin, capture_output=True, text=True, check=False)
        print(f"{node}$ {command}\n{done.stdout}{done.stderr}", flush=True)
        expect(not check or not done.returncode, f"{node}: {command.partition(' ')[0]} failed: {done.stderr[-200:]}")
        return done.stdout.strip()

    def start(self, vm: str) -> None:
        """Start the stand-in of a VM on its node."""
        ports = json.loads(
            self.on("node1", f"{NB} -f json --columns=name,addresses find Logical_Switch_Port external_ids:vm={vm}")
        )
        if ports["data"]:
            place, addresses = ports["data"][0]
            mac, self.addresses[vm], *more = addresses.split()
            self.addresses6 |= dict(zip([vm], more, strict=False))
        else:
            rules = self.on("node1", "nft list chain bridge cairn_protection to_vms")
            mac, place = re.findall(r"(\S+) jump group_web", rules)[0], "lan"
        self.on(PLACES[vm], f"python3 {PROGRAM} start {vm} {mac} {place}")
        if place == "lan":
            self.addresses[vm] = ON_LAN
            self.on(PLACES[vm], f"ip -n {vm} address add {ON_LAN}/24 dev {vm}")

    def inside(self, vm: str, command: str, *, check: bool = True) -> str:
        """Run a command in the place of a VM, or of the site's server."""
        return self.on(PLACES.get(vm, SITE_NODE), f"ip netns exec {vm} {command}", check=check)

    def guest(self, name: str, command: str) -> str:
        """Run a command in a real guest, with Ansible; return its output."""
        line = ["ansible", "-i", str(self.changed), name, "-m", "raw", "-a", command]
        output = subprocess.run(line, cwd=ROOT, capture_output=True, text=True, check=False).stdout
        print(f"{name}$ {command}\n{output}", flush=True)
        return output

    def pings(self, vm: str) -> int:
        """How many pings the stand-in of a VM has got."""
        return int(json.loads(self.inside(vm, "nstat --json -asz IcmpInEchos"))["kernel"]["IcmpInEchos"])

    def reaches(self, vm: str, address: str, port: int) -> str:
        """Who answers a VM at an address; empty if nobody does."""
        return self.inside(vm, f"python3 {PROGRAM} ask {address} {port}", check=False)

    def gateway(self) -> str:
        """The node of the router."""
        return self.on("node1", f"{NB} get Logical_Router_Port router-main/lan status:hosting-chassis").strip('"')

    def gap(self, source: str | None, address: str, fault: Callable[[], Any], seconds: int = SECONDS) -> float:
        """Cause a fault under a connection; return the longest time without an answer, from a VM or this machine."""
        words = f"echo {address} 80 {seconds}"
        command = [sys.executable, str(STAND_IN), *words.split()]
        if source:
            command = [*ssh_command(self.nodes[PLACES[source]]), f"ip netns exec {source} python3 {PROGRAM} {words}"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as echo:
            expect(echo.stdout and echo.stdout.readline(), f"{address} accepts no connection")
            fault()
            expect(echo.poll() is None, "the connection has ended before the fault")
            longest = echo.communicate()[0]
        expect(longest, "the connection did not survive")
        return float(longest)

    def unnoticed(self, fault: Callable[[], Any]) -> str:
        """Cause a fault that VMs on different nodes must not notice."""
        longest = self.gap("db1", self.addresses["web1"], fault)
        expect(longest <= OPEN, f"{longest} s without an answer, {OPEN} s are allowed")
        return f"{longest} s without an answer"

    def site(self, change: Callable[[Any], None] | None = None, *options: str) -> str:
        """Run site.yml, with a changed inventory; return its output."""
        tree = yaml.safe_load(self.inventory.read_text())
        if change:
            change(tree)
        self.changed.write_text(yaml.safe_dump(tree, sort_keys=False))
        return succeed(self.changed, "site", *options).stdout


def isolated(lab: Networks) -> str:
    """Addresses by DHCP, names, and networks that can't reach each other."""
    for vm in ("web1", "web2", "db1", "alone1"):
        own = lab.inside(vm, "ip -4 -o address show scope global")
        expect(lab.addresses[vm] in own, f"{vm} has {own} instead of {lab.addresses[vm]}")
    # OVN refuses questions for IPv6 addresses that don't exist.
    found = lab.inside("web1", "busybox nslookup -type=a db1.vms.example.com")
    expect(lab.addresses["db1"] in found, f"web1 can't resolve db1: {found}")
    expect(not lab.reaches("alone1", lab.addresses["db1"], 5432), "a network without a router reaches another one")
    return f"{', '.join(sorted(lab.addresses.values()))}; db1 is found by its name"


def groups(lab: Networks) -> str:
    """What security groups let through, on bridges, too."""
    seen = {
        (source, target, port): lab.reaches(source, lab.addresses[target], port)
        for source, target, port in (
            ("web1", "db1", 5432),
            ("web1", "db1", 22),
            ("web1", "web2", 80),
            ("db1", "web2", 22),
        )
    }
    expect([bool(one) for one in seen.values()] == [True, False, True, False], f"isolated networks: {seen}")
    plain = [bool(lab.reaches("db1", ON_LAN, port)) for port in (80, 22)]
    expect(plain == [True, False], f"bridge: {plain}")
    return "6 of 6 connections as declared"


def outside(lab: Networks) -> str:
    """The way out with the router's address, and the way in to a floating address."""
    expect(lab.reaches("db1", ON_LAN, 80) == "lan1", "db1 can't reach the outside network")
    found = subprocess.run(["python3", STAND_IN, "ask", FLOATING, "80"], capture_output=True, text=True, check=False)
    expect(found.stdout.strip() == "web1", f"{FLOATING} does not lead to web1: {found.stderr[-200:]}")
    return f"db1 reaches the outside network, and {FLOATING} leads to web1"


def balanced(lab: Networks) -> str:
    """A balancer whose member dies."""

    def members() -> set[str]:
        return {lab.reaches("db1", BALANCER, 80) for _try in range(12)}

    expect(members() == {"web1", "web2"}, "not all members get connections")
    lab.on(PLACES["web2"], "systemctl stop stand-in-web2")
    took = wait(lambda: [] if members() == {"web1"} else ["connections go to a dead member"], 30)
    lab.start("web2")
    return f"no connection goes to a dead member after {took:.0f} s"


def router_lost(lab: Networks) -> str:
    """Kill the node of the router under a connection from outside, again and again. The router returns to it."""
    name = lab.gateway()
    if name == PLACES["web1"]:
        PLACES["web1"] = next(node for node in lab.nodes if node != name)
        lab.on(name, f"python3 {PROGRAM} stop web1")
        lab.start("web1")
    nodes, gaps = lab.lab.select(name), []

    def away() -> list[str]:
        # Before it is a member again, it may still be fenced.
        members = lab.on(PLACES["web1"], "crm_mon -1 | grep Online:", check=False)
        return [] if name in members and lab.gateway() == name else [f"the router is not back on {name}"]

    try:
        for _kill in range(KILLS):
            gaps.append(lab.gap(None, FLOATING, lambda: lab.lab.driver.kill(nodes), seconds=6))
            print(f"gap: {gaps[-1]} s", flush=True)
            lab.lab.start(nodes)
            wait(away, 180)
    finally:
        # The next step starts it in its usual place.
        lab.on(PLACES["web1"], f"python3 {PROGRAM} stop web1")
    gaps.sort()
    figure = (
        f"p95 {gaps[-2]} s of {KILLS} kills (median {gaps[KILLS // 2]}, worst {gaps[-1]}); all connections survived"
    )
    expect(gaps[-2] <= GAP, figure)
    return figure


def no_databases(lab: Networks) -> str:
    """Stop all databases."""

    def stop(verb: str) -> None:
        for node in lab.nodes:
            lab.on(node, f"systemctl {verb} ovn-ovsdb-server-nb ovn-ovsdb-server-sb")

    try:
        return lab.unnoticed(lambda: stop("stop"))
    finally:
        stop("start")
        both = f"{NB} --timeout=10 --wait=hv sync && echo done"
        wait(lambda: [] if lab.on("node1", both, check=False) else ["changes in OVN don't reach all nodes"], 60)


def controllers_restarted(lab: Networks) -> str:
    """Restart ovn-controller and ovn-northd on all nodes, as a change of the databases' members does."""

    def restart() -> None:
        for node in lab.nodes:
            lab.on(node, "systemctl restart ovn-northd ovn-controller")
            lab.on(node, "ovn-appctl -t /run/ovn/ovnnb_db.ctl version && ovn-appctl -t /run/ovn/ovnsb_db.ctl version")

    return lab.unnoticed(restart)


def traced(lab: Networks) -> str:
    """playbooks/trace.yml says what really happens."""
    for port, says in (("5432", "tcp/5432 arrives"), ("22", "tcp/22 does NOT arrive")):
        output = play(lab.inventory, "trace", "-e", f"from=web1 to=db1 port={port}").stdout
        expect(says in output and "OVN says the same" in output, f"port {port}: {output[-300:]}")
    return "both answers are right, and OVN says the same"


def named(lab: Networks) -> str:
    """All nodes serve the zone, and transfer it to the site's name server."""
    for address in lab.nodes.values():
        found = lab.on("node1", f"kdig +short @{address} web1.vms.example.com")
        expect(found == FLOATING, f"{address} says {found!r}")
    transfer = f"kdig @{lab.nodes['node2']} AXFR vms.example.com"
    expect(FLOATING not in lab.inside("lan1", transfer, check=False), "anybody can transfer the zone")
    with site_server(lab):
        expect(FLOATING in lab.inside("site", transfer), "the secondary server can't transfer the zone")
    return f"{len(lab.nodes)} of {len(lab.nodes)} nodes know web1; only the secondary server can transfer the zone"


@contextmanager
def site_server(lab: Networks) -> Iterator[None]:
    """Start a server of the site with both families, and give two stand-ins the IPv6 addresses of their VMs."""
    lab.on(SITE_NODE, f"python3 {PROGRAM} start site 02:00:00:00:00:53 lan")
    lab.inside("site", f"sh -c 'ip address add {SITE}/24 dev site; ip address add {SITE6}/64 dev site nodad'")
    for vm in ("web2", "open1"):
        own = ipaddress.IPv6Interface(f"{lab.addresses6[vm]}/64")
        lab.inside(vm, f"sh -c 'ip address add {own} dev {vm} nodad; ip route replace default via {own.network[1]}'")
    try:
        yield
    finally:
        lab.on(SITE_NODE, f"systemctl stop 'site-*'; python3 {PROGRAM} stop site")


def announced(lab: Networks) -> str:
    """A router of the site learns the way to a network without NAT, and uses it. Others get out with NAT for IPv6."""
    with site_server(lab):
        expect(lab.reaches("web2", SITE6, 80) == "site", "web2 can't reach the outside network with IPv6")
        expect(not lab.reaches("site", lab.addresses["open1"], 80), "the site knows the way without BGP")
        lab.on(SITE_NODE, "install -d -o frr /run/frr/site; cat > /run/frr/site/bgpd.conf", stdin=SITE_FRR)
        for daemon, settings in (("zebra", "/dev/null"), ("bgpd", "/run/frr/site/bgpd.conf")):
            program = f"/usr/lib/frr/{daemon} --pathspace site --config_file {settings}"
            lab.on(SITE_NODE, f"systemd-run --collect --unit=site-{daemon} ip netns exec site {program}")
        both = (lab.addresses["open1"], lab.addresses6["open1"])
        took = wait(lambda: [f"no way to {one}" for one in both if lab.reaches("site", one, 80) != "open1"], 180)
        routes = lab.inside("site", "sh -c 'ip -4 route show proto bgp; ip -6 route show proto bgp'")
    learned = re.findall(r"^(\S+/\d+) ", routes, re.MULTILINE)
    expect(learned == ["198.51.100.0/24", "2001:db8:1::/64"], f"the site has learned {learned}")
    return f"the site reaches {' and '.join(learned)} after {took:.0f} s; NAT works with IPv6"


def repeated(lab: Networks) -> str:
    """A second run changes nothing."""
    expect(not re.search(r"changed=[1-9]", lab.site()), "site.yml still has something to change")
    return "changed=0"


def many(lab: Networks) -> str:
    """50 networks and 1,000 ports, without a database losing its leader over them."""

    def elections() -> int:
        return sum(len(lab.on(node, ELECTIONS).splitlines()) for node in lab.nodes)

    before = elections()
    seconds = {name.rpartition(", ")[2]: value for name, value in benchmark("networks", lab.inventory).items()}
    forced = elections() - before
    expect(not forced, f"OVN's databases started {forced} elections because their leader didn't answer in time")
    return ", ".join(
        f"{name} {seconds[name]:.1f} s" for name in ("first run", "until all nodes know it", "unchanged run")
    )


def longest_silence(address: str, command: list[str]) -> float:
    """Ping an address every 20 ms while a command runs; return the longest time without an answer."""
    with (
        subprocess.Popen(command, cwd=ROOT) as running,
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
    expect(not running.returncode, f"{' '.join(command)} failed")
    expect(answers and time.monotonic() - answers[-1] < GAP, f"{address} does not answer")
    return max(later - earlier for earlier, later in pairwise(answers))


def real(lab: Networks) -> str:
    """What Debian guests see: leases and names in both families, security groups, the way out, and the balancer."""

    def add(tree: Any) -> None:
        tree["lab"]["vars"]["vm_images"] = IMAGES
        tree["nodes"]["vars"]["network_security_groups"]["bound"] = {"allow": ["tcp/22", "icmp"], "antispoofing": True}
        tree["vms"]["hosts"] |= {name: GUEST | {"vm_nics": [nic]} for name, nic in GUESTS.items()}
        tree["vms"]["hosts"]["near1"]["ansible_host"] = GUESTS["near1"]["address"]

    lab.site(add)
    answers = {
        "sudo ping -4 -c 3 far1": "from far1|from 10.1.0.",
        "sudo ping -6 -c 3 far1.vms.example.com": "from far1|from fd00:1::",
        ASK.format(lab.addresses["web1"], 80): "^web",
        ASK.format(lab.addresses["web1"], 22): "^nobody",
        ASK.format(ON_LAN, 80): "^lan",
        ASK.format(BALANCER, 80): "^web",
    }
    for command, answer in answers.items():
        expect(re.search(answer, lab.guest("deep1", command), re.MULTILINE), f"deep1 gets a wrong answer to {command}")
    return f"{len(answers)} of {len(answers)} answers are right, in a guest that Ansible reaches through a node"


def forged(lab: Networks) -> str:
    """Real guests take addresses that aren't theirs, in an isolated network and on a bridge."""
    for guest, target, taken in (("far1", "web1", "10.1.0.99"), ("near1", "lan1", "10.97.0.99")):
        before = lab.pings(target)
        sent = lab.guest(guest, FORGE.format(lab.addresses[target], taken))
        expect(sent.count("3 packets transmitted") == 2 and "3 received" in sent, f"{guest} can't ping {target}")
        arrived = lab.pings(target) - before
        expect(arrived == 3, f"{arrived} pings of {guest} have arrived; 3 were from its own address, and 3 were forged")
    return "6 of 6 pings from a guest's own address arrive, 0 of 6 forged ones"


def migrated(lab: Networks) -> str:
    """The real guests, one of them on a bridge, move to another node."""
    move = command_line(lab.changed, "vm/migrate", "-e")
    far = longest_silence(GUESTS["far1"]["floating"], [*move, "vms=far1"])
    near = longest_silence(GUESTS["near1"]["address"], [*move, "vms=near1"])
    expect(far <= max(GAP, 2 * near), f"{far:.2f} s without an answer, {near:.2f} s on a bridge")
    return f"{far:.2f} s without an answer, {near:.2f} s on a bridge"


def without_networks(tree: Any) -> None:
    """Leave an inventory with one VM on a bridge."""
    for name in VARIABLES:
        del tree["nodes"]["vars"][name]
    gone = {name: {"vm_state": "absent"} for name in (*GUESTS, *PLACES)}
    tree["vms"]["hosts"] = gone | {"lan1": {"vm_nics": [{"network": "lan"}]}}


def removed(lab: Networks) -> str:
    """Without isolated networks and groups, nothing of them is left running."""
    lab.site(without_networks)
    for node in lab.nodes:
        # Open vSwitch stays, because the lab has a bridge of its own.
        left = lab.on(node, LEFT)
        expect(not left, f"{node} still has {left}")
    return "no process, package or rule is left"


def unused(lab: Networks) -> str:
    """Without isolated networks, their roles do nothing, and cost no time."""
    # Our own callback would hide the tasks that run and change nothing.
    os.environ.update(ANSIBLE_STDOUT_CALLBACK="default", ANSIBLE_DISPLAY_SKIPPED_HOSTS="false")
    times: dict[str, list[float]] = {"": [], "ovn,dns": []}
    for skipped in [*times] * 3:
        start = time.monotonic()
        output = lab.site(without_networks, f"--skip-tags={skipped}")
        times[skipped].append(time.monotonic() - start)
        ran = re.findall(r"TASK \[cairn.hci.(?:ovn|dns) : (?!Validating arguments)(.*)\]", output)
        expect(not ran, f"these tasks of their roles have run: {ran}")
    whole, bare = map(min, times.values())
    figure = f"no task of theirs runs; {whole:.1f} s with their roles, {bare:.1f} s without"
    expect(whole <= 1.1 * bare, figure)
    return figure


VARIABLES = (
    "network_isolated",
    "network_routers",
    "network_security_groups",
    "network_balancers",
    "network_dns",
    "network_bgp",
)
# From `removed` on, the lab has no isolated networks.
STEPS = (
    *(isolated, groups, outside, balanced, traced, named, announced, repeated, many),
    *(controllers_restarted, no_databases, router_lost, real, forged, migrated, removed, unused),
)


@contextmanager
def stand_ins(inventory: Path) -> Iterator[Networks]:
    """Start the stand-ins, except for the step that has no networks for them."""
    lab = Networks(inventory)
    for vm in PLACES if sys.argv[2] != "unused" else ():
        lab.start(vm)
    yield lab


if __name__ == "__main__":
    main(*STEPS, given=stand_ins)
