"""The cluster under test: its nodes and guests, its state, and its power and cables."""

from __future__ import annotations

import json
import os
import shlex
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from typing import Any, Self
from xml.etree import ElementTree

from host import read_inventory, ssh_command
from network import IN
from plan import group_hosts

from lab import Lab
from tests.lab.harness import table, witness
from tests.lab.harness.acks import PORT, Acks, lost
from tests.lab.harness.basics import ROOT, Failure, expect, wait
from tests.lab.harness.locks import Locks
from tests.lab.harness.sampler import Sampler

COMMAND_SECONDS = 30.0
OFF_SECONDS = 300.0
SSH_SECONDS = 600.0
SSH_FAILED = 255  # ssh's exit status if it can't connect
FILE = "/var/lib/witness"
PROGRAM = "/usr/local/lib/witness"
# Without the default dependencies, it starts to write before cloud-init and the network are ready.
UNIT = """\
[Unit]
DefaultDependencies=no
After=systemd-remount-fs.service
Conflicts=shutdown.target
Before=shutdown.target
[Service]
ExecStart=/bin/bash -eu {program} {file} {arguments}
Restart=always
[Install]
WantedBy=sysinit.target
"""
# The tiny guest always runs the witness, and starts it again with the arguments from this file.
INSTALL_IN_TINY = 'echo {arguments} > "/data/witness.$(hostname)" && sync && service restart-witness'
# cloud-init has done its work; without it, emulated guests boot twice as fast.
INSTALL_IN_DEBIAN = (
    "touch /etc/cloud/cloud-init.disabled && cat > {program} && printf %s {unit} > /etc/systemd/system/witness.service"
    " && systemctl daemon-reload && systemctl enable -q witness && systemctl restart witness && sync"
)
BLOCK = 4096
PYTHON = table.PYTHON
# Only a node without Ceph has it.
ETCD = "/etc/cairn/etcd.json"
ETCD_MEMBERS = """
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.etcd_report import report
found = report()
print("away:", *set(found["members"]) - set(found["quorum"]))
"""


def benchmark(name: str, inventory: Path) -> dict[str, float]:
    """Run a benchmark on a lab; return its figures by metric."""
    command = (sys.executable, f"benchmarks/{name}.py")
    if subprocess.run(command, cwd=ROOT, env=os.environ | {"INVENTORY": str(inventory)}, check=False).returncode:
        raise Failure(f"benchmarks/{name}.py failed")
    return {one["metric"]: one["value"] for one in json.loads((ROOT / f"build/bench/{name}.json").read_text())}


class Cluster:
    """A converged lab whose guests are being watched."""

    def __init__(self, inventory: Path, group: str = "vms", slow: float = 1) -> None:
        """Start to watch the guests of a group; `slow` multiplies the timeouts for slow nodes."""
        self.seconds = COMMAND_SECONDS * slow
        self.inventory = inventory
        self.lab = Lab(inventory)
        self.lab.require_up()
        self.nodes = {node.name: node for node in self.lab.plan.nodes}
        listed = read_inventory(inventory)
        variables = listed["_meta"]["hostvars"]
        self.guests = {name: str(variables[name]["ansible_host"]) for name in group_hosts(listed, group)}
        self.users = {name: str(variables[name]["ansible_user"]) for name in self.guests}
        self.acks = Acks(str(self.lab.gateway))
        self.sampler = Sampler(self.lab.plan.lab_id)
        self.has_ceph = not self.succeeds(next(iter(self.nodes)), f"test -e {ETCD}")
        self.locks = Locks({name: self._ssh(name) for name in self.nodes if self.has_ceph}, list(self.guests), slow)
        self.checked = dict.fromkeys(self.guests, 1)
        self.addresses = {address: name for name in self.nodes for address in self._addresses(name)}
        # What ends the faults that would outlast a test.
        self.repairs = ExitStack()
        self.pacemaker = self.succeeds(next(iter(self.nodes)), "systemctl is-active pacemaker")

    def __enter__(self) -> Self:
        """Return the cluster."""
        return self

    def __exit__(self, *_exception: object) -> None:
        """Stop watching, and restore the network's quality."""
        self.repairs.close()
        for watcher in (self.locks, self.sampler, self.acks):
            watcher.close()

    # -- nodes and guests

    def _ssh(self, name: str) -> list[str]:
        node = self.nodes.get(name)
        if node:
            return ssh_command(node.address.partition("/")[0])
        return ssh_command(self.guests[name], self.users[name])

    def on(self, name: str, command: str, *, stdin: bytes = b"", seconds: float = 0) -> Any:
        """Run a command on a node or in a guest; return the completed process."""
        line = ["timeout", str(seconds or self.seconds), *self._ssh(name), command]
        return subprocess.run(line, input=stdin, capture_output=True, check=False)

    def succeeds(self, name: str, command: str) -> bool:
        """Whether a command succeeds on a node or in a guest."""
        return not self.on(name, command).returncode

    def run(self, name: str, command: str, *, stdin: bytes = b"", seconds: float = 0) -> str:
        """Run a command that must succeed, and return its output."""
        done = self.on(name, command, stdin=stdin, seconds=seconds)
        expect(not done.returncode, f"{name}: '{command[:200]}' failed: {done.stderr.decode(errors='replace')[-500:]}")
        return str(done.stdout.decode())

    def _addresses(self, name: str) -> list[str]:
        links = json.loads(self.on(name, "ip -json -4 address").stdout or "[]")
        return [str(entry["local"]) for link in links for entry in link["addr_info"]]

    def ask(self, command: str) -> str:
        """Run a command on the first node that answers and return its output; empty if none does."""
        for name, node in self.nodes.items():
            if self.lab.driver.running(node) and not self.lab.driver.unplugged(node):
                done = self.on(name, command)
                if not done.returncode:
                    return str(done.stdout.decode())
        return ""

    # -- the witness

    def install_witness(self, period: float = witness.PERIOD_SECONDS) -> None:
        """Install and start the witness in all guests, with the seconds between two records."""
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda name: self._install_witness(name, period), self.guests))

    def _install_witness(self, name: str, period: float) -> None:
        arguments = f"{period} {name} {self.lab.gateway} {PORT}"
        unit = UNIT.format(program=PROGRAM, file=FILE, arguments=arguments)
        tiny = INSTALL_IN_TINY.format(arguments=arguments)
        debian = INSTALL_IN_DEBIAN.format(program=PROGRAM, unit=shlex.quote(unit))
        script = f"if [ -d /run/systemd ]; then {debian}; else {tiny}; fi"
        done = self._login(name, f"sudo sh -c {shlex.quote(script)}", stdin=witness.SCRIPT.read_bytes())
        if done.returncode:
            raise Failure(f"{name}: cannot install the witness: {done.stderr.decode().strip()}")
        # Otherwise, its first record would look like a restart of the guest. Earlier ones may be of an old witness.
        now = time.monotonic()
        wait(lambda: [] if self.acks.since(name, now) else [f"the witness of {name} does not start"], SSH_SECONDS)

    def _login(self, name: str, command: str, stdin: bytes = b"") -> Any:
        """Run a command; retry while SSH can't connect, because a guest may still boot or be slow on a busy machine."""
        tries: list[Any] = []

        def attempt() -> list[str]:
            tries.append(self.on(name, command, stdin=stdin, seconds=SSH_SECONDS))
            return [f"{name} does not answer on SSH"] if tries[-1].returncode == SSH_FAILED else []

        wait(attempt, SSH_SECONDS)
        return tries[-1]

    def lost(self, name: str) -> list[str]:
        """Return what is missing or corrupt in the records that a guest has acknowledged since the last call."""
        acks = list(self.acks.of[name])
        first = (self.checked[name] - 1) // (BLOCK // witness.SIZE)
        # Bypass the guest's page cache, which would hide a loss on the disk.
        read = f"sudo dd if={FILE} iflag=direct bs={BLOCK} skip={first} status=none"
        done = self._login(name, read)
        if done.returncode:
            return [f"cannot read its file: {done.stderr.decode().strip()}"]
        self.checked[name] = acks[-1].record.number if acks else 1
        return lost(acks, done.stdout, first * (BLOCK // witness.SIZE) + 1)

    # -- state

    def places(self) -> dict[str, frozenset[str]]:
        """Return the nodes on which each guest has a process."""
        return {name: self.sampler.nodes(name) for name in self.guests}

    def holder(self, guest: str) -> str:
        """Return the node that has a guest's disk open according to Ceph, which also works if nodes are VMs."""
        wait(lambda: [] if self.locks.of[guest] else [f"nobody has the disk of {guest} open"], SSH_SECONDS)
        return self.addresses.get(self.locks.of[guest][-1].address, "")

    def silent(self, seconds: float = 2.0) -> list[str]:
        """Return a sentence for each guest that has not answered lately."""
        now = time.monotonic()
        return [f"{name} does not answer" for name in self.guests if not self.acks.since(name, now - seconds)]

    def off(self) -> list[str]:
        """Return the nodes without power."""
        return [name for name, node in self.nodes.items() if not self.lab.driver.running(node)]

    def runs(self) -> dict[str, str]:
        """Return the run of each guest's witness, for `restarted`."""
        return {guest: self.acks.runs(guest) for guest in self.guests}

    def restarted(self, runs: dict[str, str]) -> list[str]:
        """Return the guests that have restarted since they had these runs."""
        return [guest for guest, run in runs.items() if self.acks.runs(guest) != run]

    def harmed(self, runs: dict[str, str]) -> list[str]:
        """Return a sentence for each guest that has restarted since it had these runs, or has lost records."""
        losses = [f"{guest}: {problem}" for guest in runs for problem in self.lost(guest)]
        return [f"{guest} was restarted" for guest in self.restarted(runs)] + losses

    def crm_mon(self, *options: str) -> ElementTree.Element:
        """Return Pacemaker's status; it is empty if no node answers."""
        return ElementTree.fromstring(self.ask(" ".join(("crm_mon -1 --output-as=xml", *options))) or "<none/>")

    def view(self) -> dict[str, Any]:
        """Return what table.VIEW prints; nothing if no node answers, or if the cluster is of a release 1.x."""
        return dict(json.loads(self.ask(table.VIEW) or "{}"))

    def homes(self) -> dict[str, str]:
        """Return the node of each VM that runs according to the cluster."""
        return dict(self.view().get("homes", {}))

    def dc(self) -> str:
        """Return the name of Pacemaker's DC."""
        found = self.crm_mon().find(".//current_dc")
        return found.get("name", "") if found is not None else ""

    def quorum(self) -> tuple[int, str]:
        """Return the monitors' election epoch and the name of their leader."""
        found = json.loads(self.ask("ceph quorum_status -f json") or "{}")
        return found.get("election_epoch", 0), found.get("quorum_leader_name", "")

    def leader(self) -> str:
        """Return the name of the leader of Ceph's monitors."""
        return self.quorum()[1]

    def ill(self, seconds: float = 2.0) -> list[str]:
        """Return the reasons why the cluster is not healthy. Each guest must have answered within `seconds`."""
        store = self._ill_ceph if self.has_ceph else self._ill_etcd
        return self.silent(seconds) or [f"{name} is off" for name in self.off()] or store() or self._ill_pacemaker()

    def _ill_etcd(self) -> list[str]:
        words = self.ask(f"{PYTHON} -c {shlex.quote(ETCD_MEMBERS)}").split()
        return [f"etcd lacks {name}" for name in words[1:]] if words else ["etcd does not answer"]

    def _ill_ceph(self) -> list[str]:
        text = self.ask(f"timeout {self.seconds / 3:.0f} ceph health -f json")
        if not text:
            return ["Ceph does not answer"]
        found = json.loads(text)["checks"]
        checks = set(found)
        # A monitor keeps the report of a failed OSD for ten minutes if it has missed that it was taken back.
        if "SLOW_OPS" in found and "osd." not in found["SLOW_OPS"]["summary"]["message"]:
            checks.remove("SLOW_OPS")
        # Ceph 18 raises this too early, while some OSDs still run Ceph 16.
        if "OSD_UPGRADE_FINISHED" in checks and "pacific" in self.ask("timeout 30 ceph osd versions"):
            checks.remove("OSD_UPGRADE_FINISHED")
        # Ceph keeps warning about slow heartbeats for 15 minutes, and about a slow disk for a day.
        return [f"Ceph: {check}" for check in sorted(checks) if "SLOW_PING" not in check and "_ALERT" not in check]

    def _ill_pacemaker(self) -> list[str]:
        if not self.pacemaker:
            return []
        text = self.ask("crm_mon -1 -r --output-as=xml")
        if not text:
            return ["Pacemaker does not answer"]
        shown = ElementTree.fromstring(text)
        nodes = shown.findall("./nodes/node")
        wanted = {"online": "true", "pending": "false", "unclean": "false", "standby": "false", "maintenance": "false"}
        wrong = [
            f"{node.get('name')} is not {'' if value == 'true' else 'without '}{key}"
            for node in nodes
            for key, value in wanted.items()
            if node.get(key) != value
        ]
        for one in shown.iterfind("resources/resource[@resource_agent='ocf:cairn:vms']"):
            name = one.attrib["id"].removeprefix("vms-")
            works = (one.get("role"), one.get("failed"), one.get("pending")) == ("Started", "false", None)
            if name in self.nodes and not (works and one.find(f"node[@name='{name}']") is not None):
                wrong.append(f"{name} is not ready for VMs")
        return wrong or ([] if len(nodes) >= len(self.nodes) else ["Pacemaker does not know all nodes"])

    def failures(self) -> list[str]:
        """Return the resources and VMs that stay failed or stopped until an administrator cleans up."""
        off = self.view().get("off", {"each VM": "no node can read the table"})
        return [f"{vm} is off: {why}" for vm, why in off.items()] + [
            f"{one.get('id')} stays {one.get('role')} after a failure"
            for one in self.crm_mon("-r").iterfind("resources/resource")
            if one.get("failed") == "true" or one.get("active") != "true"
        ]

    # -- actions

    def kill(self, *names: str) -> None:
        """Cut the power of nodes."""
        self.lab.driver.kill([self.nodes[name] for name in names])

    def kill_bmc(self, *names: str) -> None:
        """Cut the power of the nodes' BMCs."""
        self.lab.driver.kill_bmc([self.nodes[name] for name in names])

    def cable(self, how: str, names: tuple[str, ...], segments: set[str] | None = None) -> None:
        """Unplug, silence or plug in cables of nodes."""
        for name in names:
            self.lab.driver.connect(self.nodes[name], segments or set(self.lab.plan.segments), how)

    def start(self, *names: str) -> None:
        """Start nodes and their BMCs, and wait for SSH."""
        self.lab.start([self.nodes[name] for name in names])

    def heal(self) -> None:
        """Plug in all cables, start all nodes, and end all delays."""
        self.repairs.close()
        for node in self.nodes.values():
            self.lab.driver.delay_bmc(node, 0)
        self.cable(IN, tuple(self.nodes))
        self.start(*self.nodes)

    def wait_off(self, *names: str) -> None:
        """Wait until nodes have shut down."""
        wait(lambda: [f"{name} is still on" for name in names if name not in self.off()], OFF_SECONDS)
