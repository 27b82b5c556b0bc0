"""Backups of small VMs that never run, whose disks the tests change."""

from __future__ import annotations

import json
from contextlib import contextmanager
from pathlib import Path

from tests.lab.harness.basics import expect
from tests.lab.harness.repository import NIGHT_SECONDS, PASSWORD, Repository

DOMAIN = """
<domain type='qemu'><name>{0}</name><memory>65536</memory><os><type>hvm</type></os><devices>
<disk type='network'><source protocol='rbd' name='vms/{0}.disk0'/><target dev='vda' bus='virtio'/></disk>
</devices></domain>
"""
# Runs the lines in the text of a backup.
JOIN = "sed -n 's/^    //p' RESTORE.txt | grep -v '[.]raw:' > join && sh -e join"
PROGRAM = Path(__file__).with_name("on_node.py").read_bytes()


class Backups(Repository):
    """The repository, and the backup service of the nodes."""

    def run(self, verb, *words, node=""):
        """Run a verb of on_node.py."""
        line = " ".join(("python3 -", verb, *map(str, words)))
        self.cluster.run(node or self.home, line, stdin=PROGRAM, seconds=NIGHT_SECONDS)

    @contextmanager
    def injected(self, fault):
        """Give the backup service a fault of on_node.py for a while."""
        self.run(fault, "yes")
        yield
        self.run(fault, "no")

    def create(self, name, node=""):
        """Create a small VM, with data in a third of its disk."""
        self.on(f"rbd create --size 24 vms/{name}.disk0")
        self.run("write", f"{name}.disk0", 0, 8)
        self.on(f'echo "{DOMAIN.format(name)}" | virsh -q define /dev/stdin', node)

    def choose(self, *names):
        """Let the nodes back up exactly these VMs."""
        for node in self.cluster.nodes:
            self.run("choose", *names, node=node)

    def work(self, node=""):
        """Let a node do what is due, and wait for its end."""
        self.cluster.on(node or self.home, "systemctl start cairn-backup.service", seconds=NIGHT_SECONDS)

    def back_up(self, name):
        """Back up a VM now; return the reason if that fails."""
        self.run("request", name)
        self.work()
        return self.record(name).get("problem", "")

    def expect_equal(self, name):
        """Restore a VM's last backup with restic and the lines in its text, and compare it with the RBD snapshot."""
        point = json.loads(self.on(f"cairn-backup points {name} newest"))
        self.on("rm -rf /tmp/back; mkdir /tmp/back")
        self.restic("dump", point["id"], "/RESTORE.txt", "> /tmp/back/RESTORE.txt")
        self.on(f"cd /tmp/back && export RESTIC_PASSWORD='{PASSWORD}' && {JOIN}")
        source = f"rbd export --no-progress vms/{name}.disk0@{point['snapshot']} -"
        sums = self.on(f"sha256sum < /tmp/back/disk0.raw; {source} | sha256sum; rm -r /tmp/back").split()
        expect(sums[0] == sums[2], f"{name}: the restored disk differs from snapshot {point['snapshot']}")
