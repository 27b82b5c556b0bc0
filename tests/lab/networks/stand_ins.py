"""Stand-ins answer in the places of VMs that are off: OVN sees no difference, and they start at once on any node."""

from __future__ import annotations

import json
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

from host import ssh_command

from lab import Lab
from tests.lab.harness import ROOT
from tests.lab.harness.basics import expect

PROGRAM = "/usr/local/lib/stand_in.py"
STAND_IN = ROOT / "tests/lab/harness/files/stand_in.py"
PLACES = {"web1": "node1", "web2": "node2", "db1": "node3", "alone1": "node1", "lan1": "node2", "open1": "node3"}
NB = "set -a; . /etc/default/ovn-nbctl; ovn-nbctl"
FLOATING, BALANCER, ON_LAN = "10.97.0.60", "10.97.0.70", "10.97.0.101"
# The seconds without an answer that are allowed when a router or a VM changes its node.
GAP = 2.0


class StandIns:
    """The lab with stand-ins for all VMs."""

    def __init__(self, inventory):
        """Restart them all."""
        self.lab = Lab(inventory)
        self.nodes = {node.name: node.address.partition("/")[0] for node in self.lab.plan.nodes}
        self.places = dict(PLACES)
        self.addresses, self.addresses6 = {}, {}
        with ThreadPoolExecutor() as pool:
            list(pool.map(self._start_on, self.nodes))

    def _start_on(self, node):
        self.on(node, f"cat > {PROGRAM}", stdin=STAND_IN.read_text())
        for vm, place in self.places.items():
            if place == node:
                self.start(vm)

    def on(self, node, command, *, stdin="", check=True):
        """Run a command on a node; return its output."""
        line = ["timeout", "120", *ssh_command(self.nodes[node]), command]
        done = subprocess.run(line, input=stdin, capture_output=True, text=True, check=False)
        print(f"{node}$ {command}\n{done.stdout}{done.stderr}", flush=True)
        expect(not check or not done.returncode, f"{node}: {command.partition(' ')[0]} failed: {done.stderr[-200:]}")
        return done.stdout.strip()

    def start(self, vm):
        """Start the stand-in of a VM on its node."""
        find = f"{NB} -f json --columns=name,addresses find Logical_Switch_Port external_ids:vm={vm}"
        if ports := json.loads(self.on("node1", find))["data"]:
            place, addresses = ports[0]
            mac, self.addresses[vm], *more = addresses.split()
            self.addresses6 |= dict(zip([vm], more, strict=False))
        else:
            rules = self.on("node1", "nft list chain bridge cairn_protection to_vms")
            mac, place = re.findall(r"(\S+) jump group_web", rules)[0], "lan"
        self.on(self.places[vm], f"python3 {PROGRAM} start {vm} {mac} {place}")
        if place == "lan":
            self.addresses[vm] = ON_LAN
            self.on(self.places[vm], f"ip -n {vm} address add {ON_LAN}/24 dev {vm}")

    def stop(self, vm):
        """Remove the stand-in of a VM."""
        self.on(self.places[vm], f"python3 {PROGRAM} stop {vm}")

    def inside(self, vm, command, *, check=True):
        """Run a command in the place of a VM."""
        return self.on(self.places[vm], f"ip netns exec {vm} {command}", check=check)

    def command(self, vm, words):
        """Return the command line of stand_in.py in the place of a VM, or without a VM on this machine."""
        if vm is None:
            return [sys.executable, str(STAND_IN), *words.split()]
        return [*ssh_command(self.nodes[self.places[vm]]), f"ip netns exec {vm} python3 {PROGRAM} {words}"]

    def reaches(self, vm, address, port):
        """Who answers a VM, or this machine, at an address; empty if nobody does."""
        line = self.command(vm, f"ask {address} {port}")
        return subprocess.run(line, input="", capture_output=True, text=True, timeout=120, check=False).stdout.strip()

    def gap(self, vm, address, fault, seconds):
        """Cause a fault under a connection of a VM, or of this machine; return the longest time without an answer."""
        line = self.command(vm, f"echo {address} 80 {seconds}")
        with subprocess.Popen(line, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True) as echo:
            expect(echo.stdout and echo.stdout.readline(), f"{address} accepts no connection")
            fault()
            expect(echo.poll() is None, "the connection has ended before the fault")
            longest = echo.communicate()[0]
        expect(longest, "the connection did not survive")
        return float(longest)
