"""Lose a whole cluster, go on in the second one, and come back: how long it takes, and what is lost.

The steps build on each other. They have two labs of their own, clusters of one server, which the folder sites
describes and the last step removes. The VM db1 writes numbers to two disks (counter.py), so a missing number or disks
of different age show.
"""

from __future__ import annotations

import json
import re
import subprocess
import time

import counter
from host import ssh_command
from nodes import Site

from lab import Lab
from tests.lab.harness.basics import ROOT, expect, succeed, wait

VM, DISKS = "db1", ("db1.disk0", "db1.disk1")
FOLDER = ROOT / "tests/acceptance/sites"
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
# The number from which the VM went on after the disaster.
TAKEN = ROOT / "build/lab/taken"
COPY_SECONDS, START_SECONDS, CALM_SECONDS = 900.0, 300.0, 150.0


class Side:
    """One of the two clusters."""

    def __init__(self, name: str) -> None:
        """Read its inventory."""
        self.name = name
        self.inventory = FOLDER / name
        self.lab = Lab(self.inventory)
        (self.node,) = self.lab.plan.nodes

    def play(self, playbook: str, *words: str) -> str:
        """Run a playbook that must succeed; return its output."""
        return succeed(self.inventory, playbook, *words).stdout

    def ask(self, command: str, stdin: str = "") -> str:
        """Run a command on the server; empty if it fails."""
        line = [*ssh_command(self.node.address.partition("/")[0]), command]
        done = subprocess.run(line, input=stdin, capture_output=True, text=True, check=False)
        return done.stdout if done.returncode == 0 else ""

    def numbers(self, snapshot: str | None = None) -> list[int]:
        """Return the number on each disk."""
        text = self.ask("python3 -", READ.format(disks=DISKS, snapshot=snapshot))
        expect(text, f"the disks can't be read in {self.name}")
        return [counter.number_in(bytes.fromhex(one)) for one in json.loads(text)]

    def content(self, snapshot: str) -> str:
        """Return the checksums of the disks in a snapshot; empty if there is none."""
        disks = " ".join(f"vms/{disk}@{snapshot}" for disk in DISKS)
        return self.ask(f"set -eo pipefail; for disk in {disks}; do rbd export --no-progress $disk - | sha256sum; done")

    def runs(self) -> bool:
        """Whether the VM has a process."""
        # The pattern doesn't match the shell that runs this command.
        return bool(self.ask(f"pgrep -f 'guest=[{VM[0]}]{VM[1:]},'").strip())

    def copied(self) -> str:
        """Return the time of the newest copy of the VM; empty if there is none."""
        text = self.ask(f"rados -p vms getomapval cairn.mirror {VM} /dev/stdout 2>/dev/null")
        found = re.search(r'"at": "([^"]+)"', text)
        return found[1] if found else ""

    def await_copy(self) -> float:
        """Wait until a copy that begins now has arrived; return the seconds."""
        before = self.copied()
        return wait(lambda: [] if self.copied() > before else [f"no new copy in {self.name}"], COPY_SECONDS)

    def await_writes(self) -> float:
        """Wait until the VM writes; return the seconds."""
        first = self.numbers()[0]
        return wait(lambda: [] if self.numbers()[0] > first else [f"{VM} does not write"], START_SECONDS)


def differ(east: Side, west: Side) -> list[str]:
    """Return a sentence if the newest copy is not what the VM had."""
    point = west.copied()
    texts = {side.content(f"mirror-{point}") for side in (east, west)}
    return [] if len(texts) == 1 and "" not in texts else [f"the disks of {point} differ"]


# -- steps


def mirrored(_site: Site) -> str:
    """Set up both clusters, and wait for the first copy."""
    east, west = Side("east"), Side("west")
    counter.write_image(ROOT / "build/lab/counter.raw")
    west.lab.up()
    east.lab.up()
    # West only creates the VM as a copy if east answers.
    west.play("site", "-e", "vm_state=absent")
    east.play("site")
    # Like a disk that was taken out of vm_disks. It must not stand in the way of any later step.
    east.ask(f"rbd create --size 4M vms/{VM}.data")
    seconds = west.await_copy()
    wait(lambda: [] if f"{VM}.data" in west.ask("rbd ls vms") else ["west lacks the detached disk"], COPY_SECONDS)
    west.play("site")
    expect(not west.runs(), f"{VM} runs in both clusters")
    rename = ("ansible", "nodes", "-i", east.inventory, "-m", "cairn.hci.vm_rename", "-a", f"name={VM} to=other")
    said = subprocess.run((*rename, "--check"), capture_output=True, text=True, check=False).stdout
    expect("is mirrored" in said, f"{VM} could be renamed: {said}")
    return f"first copy after {seconds:.0f} s"


def move(source: Side, target: Side) -> str:
    """Move the VM to the other cluster; nothing may be lost. Return the time."""
    start = time.monotonic()
    source.play("vm/demote", "-e", f"vms={VM}")
    last = source.numbers()
    # While it is off, because it would soon have written lost numbers again.
    arrived = target.numbers()
    expect(arrived == last, f"{source.name} had the numbers {last}, but {target.name} has {arrived}")
    target.play("vm/promote", "-e", f"vms={VM}")
    missing = last[0] - target.numbers()[0]
    expect(missing <= 0, f"{missing} records are lost")
    target.await_writes()
    return f"{time.monotonic() - start:.0f} s"


def moved_over(_site: Site) -> str:
    """Move the VM to the other cluster and back."""
    east, west = Side("east"), Side("west")
    return f"moved in {move(east, west)} and {move(west, east)}, 0 records lost"


def cluster_lost(_site: Site) -> str:
    """Cut the power of the whole cluster, and go on in the other one."""
    east, west = Side("east"), Side("west")
    east.await_copy()
    east.lab.driver.kill([east.node])
    start = time.monotonic()
    west.play("vm/promote", "-e", f"vms={VM}", "-e", "lost=east")
    west.await_writes()
    seconds = time.monotonic() - start
    # The promotion has removed all newer ones.
    first, second = west.numbers(max(re.findall(r"mirror-\d\S+", west.ask(f"rbd snap ls vms/{DISKS[0]}"))))
    expect(0 <= first - second <= 1, f"the disks are of different age: {first} and {second}")
    TAKEN.write_text(str(first))
    return f"runs in west {seconds:.0f} s after the decision"


def cluster_back(_site: Site) -> str:
    """Switch the lost cluster on: it may not start the VM, even after site.yml, until that is moved back."""
    east, west = Side("east"), Side("west")
    east.lab.driver.start(east.node)
    wait(lambda: [] if east.ask("ceph health") else ["east is not back"], START_SECONDS)
    end = time.monotonic() + CALM_SECONDS
    while time.monotonic() < end:
        expect(not east.runs(), f"{VM} runs in both clusters")
        time.sleep(1)
    east.play("site")
    expect(not east.runs() and west.runs(), f"after site.yml, {VM} runs in east or not in west")
    lost = east.numbers()[0] - int(TAKEN.read_text())
    east.play("vm/resync", "-e", f"vms={VM}")
    seconds = west.await_copy()
    # A copy could have parts of what was given up. The first one may still be from before the disaster.
    west.await_copy()
    wait(lambda: differ(east, west), START_SECONDS)
    back = move(west, east)
    east.play("site", "-e", '{"vm_mirror": false}')
    east.play("site", "-e", '{"vm_mirror": false, "mirror_sites": {}, "mirror_secret": ""}')
    keys = east.ask("ceph auth ls | grep ^client")
    expect("client.admin" in keys and not re.search(r"client\.\w+-mirror", keys), f"after mirroring, east has {keys}")
    for side in (east, west):
        side.lab.down()
    return (
        f"{lost} numbers lost ({lost / counter.RATE:.0f} s); copied again after {seconds:.0f} s, moved back in {back}"
    )


STEPS = (mirrored, moved_over, cluster_lost, cluster_back)
