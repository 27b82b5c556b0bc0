"""One of the two clusters between which a VM moves."""

from __future__ import annotations

import json
import re
import subprocess
from contextlib import ExitStack, contextmanager

import yaml

from tests.lab.harness.basics import play, succeed, wait
from tests.lab.harness.machines import Machines

VM = "db1"
SECONDS = 600.0
LAUNCHER, HELD = "/usr/local/lib/cairn/receive.py", "/run/cairn-held"
# Prints the number and the boot of each record that the first disk counts.
READ = """
import json, struct, rados, rbd
with rados.Rados(conffile="/etc/ceph/ceph.conf", name="client.admin") as ceph, ceph.open_ioctx({pool!r}) as pool:
    with rbd.Image(pool, "db1.disk0", read_only=True) as first, rbd.Image(pool, "db1.disk1", read_only=True) as second:
        count = struct.unpack("<I", first.read(512, 4))[0]
        data = second.read(0, 512 * (count + 1))
print(json.dumps([struct.unpack_from("<II", data, 512 * number) for number in range(1, count + 1)]))
"""
# Lets the gate stand still at a moment that lasts milliseconds otherwise.
HOLD = """
    import pathlib, threading
    from ansible_collections.cairn.hci.plugins.module_utils.verbs.move_to_cluster import gate, tunnel
    def hold(*_arguments):
        pathlib.Path({held!r}).touch()
        threading.Event().wait()
    usual = tunnel.to_qemu
    {moment}
"""
MOMENTS = {
    # The disks are alike, and each write crosses the link. The memory is still to be copied.
    "early": "tunnel.to_qemu = lambda port, kind: (hold if kind == tunnel.MEMORY else usual)(port, kind)",
    # The source has given the VM, and the target has not heard of it.
    "late": "gate.Gate.take = hold",
}
CUT = """table inet cut {
  chain heard { type filter hook input priority -300; tcp dport 49216-49231 drop; }
  chain said { type filter hook output priority -300; tcp sport 49216-49231 drop; }
}
"""


class Side:
    """A lab, and the pool in which it has the VM's disks."""

    def __init__(self, lab, pool):
        self.lab, self.pool, self.machines = lab, pool, Machines(lab.inventory)
        self.nodes = list(self.machines.nodes)

    def succeed(self, playbook, **answers):
        """Run a playbook that must succeed."""
        return succeed(self.lab.inventory, playbook, "-e", json.dumps(answers))

    def move(self, other):
        """Run the command that moves the VM, which may fail."""
        return play(self.lab.inventory, "vm/move_to_cluster", "-e", f"vm={VM} to={other.lab.inventory}")

    def declare(self, lines):
        """Add what a playbook has shown to the inventory."""
        tree = yaml.safe_load(self.lab.inventory.read_text())
        tree["vms"]["hosts"] = yaml.safe_load(lines)["vms"]["hosts"]
        self.lab.inventory.write_text(yaml.safe_dump(tree))

    def where(self):
        """Return the nodes on which the guest runs. A paused copy doesn't."""
        return [
            node for node in self.nodes if VM in self.machines.ask(node, "virsh list --state-running --name").split()
        ]

    def ask(self, command, stdin=""):
        """Return the first answer of a node."""
        return next(filter(None, (self.machines.ask(node, command, stdin) for node in self.nodes)), "")

    def records(self):
        """Return the records on this cluster's disks."""
        return json.loads(self.ask("timeout 60 python3 -", READ.format(pool=self.pool)) or "[]")

    def await_records(self, more_than):
        """Wait until the guest writes here, and return its records."""
        wait(lambda: [] if len(self.records()) > more_than + 1 else [f"{VM} does not write"], SECONDS)
        return self.records()

    @contextmanager
    def holding(self, moment):
        """Let the next VM that arrives here stop at a moment. Yield what waits for that, and returns the node."""
        usual = self.machines.run(self.nodes[0], f"cat {LAUNCHER}")
        call = "    sys.exit(main())"
        held = usual.replace(call, HOLD.format(held=HELD, moment=MOMENTS[moment]) + call)

        def install(text):
            for node in self.nodes:
                self.machines.ask(node, f"rm -f {HELD}; cat > {LAUNCHER}; sync", text)

        def reached():
            wait(lambda: [] if self.ask(f"ls {HELD}") else [f"the move is not {moment} yet"], SECONDS)
            (node,) = (node for node in self.nodes if self.machines.ask(node, f"ls {HELD}"))
            # Now, because that node may be off later.
            install(usual)
            return node

        install(held)
        yield reached

    @contextmanager
    def cut(self, node):
        """Drop all packets between a node and the other cluster."""
        self.machines.run(node, "nft -f -", CUT)
        try:
            yield
        finally:
            self.machines.run(node, "nft delete table inet cut")

    def revive(self, node):
        """Start a node that was killed, and wait until its cluster is whole."""
        self.lab("start", node)
        self.succeed("cluster_start", wait=int(SECONDS))


def pause_of(sides, work):
    """Return the seconds between QEMU's STOP and RESUME while something moves the VM. All nodes have one clock."""
    command = "stdbuf -oL virsh qemu-monitor-event --loop > /run/events 2>&1 & echo $!; read end; kill $!"
    nodes = [(side.machines, node) for side in sides for node in side.nodes]
    with ExitStack() as stack:
        for machines, node in nodes:
            pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
            stack.enter_context(subprocess.Popen([*machines.login(node), command], **pipes)).stdout.readline()
        work()
    text = "\n".join(machines.run(node, "cat /run/events") for machines, node in nodes)
    times = [re.findall(rf"event {name} at ([\d.]+) for domain '{VM}'", text) for name in ("STOP", "RESUME")]
    (stopped,), (resumed,) = times
    return float(resumed) - float(stopped)
