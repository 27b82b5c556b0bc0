"""One of two clusters that mirror a VM."""

from __future__ import annotations

import json
import re

from tests.lab.harness.basics import succeed, wait
from tests.lab.harness.machines import Machines
from tests.lab.mirror import counter

VM, DISKS = "db1", ("db1.disk0", "db1.disk1")
# Reads sector 1 of both disks, now or in a snapshot; a copy can be read, too.
READ = """
import json, rados, rbd
with rados.Rados(conffile="/etc/ceph/ceph.conf", name="client.admin") as ceph, ceph.open_ioctx("vms") as pool:
    found = []
    for name in {disks!r}:
        with rbd.Image(pool, name, snapshot={snapshot!r}, read_only=True) as image:
            found.append(image.read(512, 4).hex())
print(json.dumps(found))
"""
COPY_SECONDS, START_SECONDS = 900.0, 300.0


class Side:
    """A lab with one server."""

    def __init__(self, lab):
        """Read its inventory."""
        self.lab, self.machines = lab, Machines(lab.inventory)
        (self.node,) = self.machines.nodes

    def play(self, playbook, **answers):
        """Run a playbook that must succeed."""
        succeed(self.lab.inventory, playbook, "-e", json.dumps(answers))

    def ask(self, command):
        """Run a command on the server that may fail."""
        return self.machines.ask(self.node, command)

    def numbers(self, snapshot=None):
        """Return the number on each disk."""
        text = self.machines.run(self.node, "python3 -", READ.format(disks=DISKS, snapshot=snapshot))
        return [counter.number_in(bytes.fromhex(one)) for one in json.loads(text)]

    def content(self, snapshot):
        """Return the checksums of the disks in a snapshot; empty if one has none."""
        disks = " ".join(f"vms/{disk}@{snapshot}" for disk in DISKS)
        sums = f"for disk in {disks}; do rbd export --no-progress $disk - | sha256sum || exit; done"
        return self.ask(f'set -o pipefail; sums=$({sums}) && echo "$sums"')

    def runs(self):
        """Whether the VM has a process."""
        # The pattern doesn't match the shell that runs this command.
        return bool(self.ask(f"pgrep -f 'guest=[{VM[0]}]{VM[1:]},'"))

    def copied(self):
        """Return the time of the newest copy of the VM; empty if there is none."""
        found = re.search(r'"at": "([^"]+)"', self.ask(f"rados -p vms getomapval cairn.mirror {VM} /dev/stdout"))
        return found[1] if found else ""

    def await_copy(self):
        """Wait until a copy that begins now has arrived; return the seconds."""
        before = self.copied()
        return wait(lambda: [] if self.copied() > before else [f"no new copy in {self.lab.name}"], COPY_SECONDS)

    def await_writes(self):
        """Wait until the VM writes."""
        first = self.numbers()[0]
        wait(lambda: [] if self.numbers()[0] > first else [f"{VM} does not write"], START_SECONDS)
