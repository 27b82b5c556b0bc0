"""Snapshots of a VM with two disks, to both of which it writes the same numbered records in turn."""

from __future__ import annotations

import base64
import json
import re
import time
from pathlib import Path
from typing import Any

from data_life import BOOT_SECONDS, home, remove
from nodes import Site

from tests.lab.harness import witness
from tests.lab.harness.acks import lost
from tests.lab.harness.basics import expect, wait
from tests.lab.harness.cluster import PROGRAM

VM, CLONE = "db1", "db1-clone"
NAME = "acceptance"
FILES = ("/var/lib/pair", "/data/pair")
FEW_SECONDS = 5.0
# The second disk is /dev/vdb. The writer is gone after a restart, so that the files stay as the snapshot had them.
WRITER = f"""
import os, sys, time
sys.path.insert(0, {PROGRAM.rpartition("/")[0]!r})
from tests.lab.harness.witness import SIZE, Record
files = [os.open(name, os.O_RDWR | os.O_CREAT | os.O_TRUNC) for name in {FILES!r}]
number = 0
while True:
    number += 1
    for file in files:
        os.pwrite(file, Record(number, "pair").pack(), (number - 1) * SIZE)
        os.fsync(file)
    time.sleep(0.02)
"""
START = f"""
sudo blkid /dev/vdb || sudo mkfs.ext4 -q /dev/vdb
sudo mkdir -p /data; mountpoint -q /data || sudo mount /dev/vdb /data
sudo systemctl stop pair; sudo rm -f {" ".join(FILES)}
sudo systemd-run --quiet --collect --unit=pair python3 -c "$(cat)"
"""
READ = f"mountpoint -q /data || sudo mount /dev/vdb /data; sudo stat -c %s {' '.join(FILES)}"
# Ends the module as soon as the disks are being rolled back.
KILL = rb"""
import subprocess, rados, rbd
ceph = rados.Rados(conffile="/etc/ceph/ceph.conf")
ceph.connect()
pool = ceph.open_ioctx("vms")
while not any(name.endswith(".cairn-rollback") for name in rbd.RBD().list(pool)):
    pass
# Ansible sends a module to Python's standard input, so its process has no other name.
subprocess.run(["pkill", "-9", "-fx", "/usr/bin/python3[.0-9]*"])
"""


def written(site: Site) -> tuple[int, int]:
    """Return the number of records on each disk, once the guest answers."""
    found: list[int] = []

    def silent() -> list[str]:
        found[:] = map(int, site.cluster.on(VM, READ).stdout.split())
        return [] if len(found) == len(FILES) else [f"{VM} does not answer"]

    wait(silent, BOOT_SECONDS)
    return found[0] // witness.SIZE, found[1] // witness.SIZE


def write(site: Site) -> int:
    """Let the guest write from now on; return how many records it has a little later."""
    # Only its records are needed: it would go on writing after the rollback.
    site.cluster.on(VM, f"sudo tee {PROGRAM} > /dev/null", stdin=Path(witness.__file__).read_bytes())
    site.cluster.on(VM, START, stdin=WRITER.encode(), seconds=BOOT_SECONDS)
    time.sleep(FEW_SECONDS)
    return min(written(site))


def begin(site: Site) -> int:
    """Take a snapshot while the guest writes; return how many records it has at least."""
    least = write(site)
    output = site.succeed("vm/snapshot", "-e", f"vms={VM}", "-e", f"snapshot={NAME}")
    expect("were not frozen" not in output, f"the file systems of {VM} were not frozen")
    time.sleep(FEW_SECONDS)
    return least


def same_moment(site: Site, least: int, most: int) -> str:
    """Check that both disks have all records up to the same moment, which is between two others."""
    first, second = written(site)
    expect(0 <= first - second <= 1, f"disk0 has {first} records, disk1 has {second}")
    expect(least <= first < most, f"{first} records, but the snapshot was taken between {least} and {most}")
    for file in FILES:
        data = site.cluster.on(VM, f"sudo cat {file}").stdout
        expect(data and not lost([], data), f"{file} is unreadable or has corrupt records")
    return f"{first} and {second} records on the two disks; {least} before the command, {most} after it"


def end(site: Site, least: int, most: int) -> str:
    """Check the disks, and remove the snapshot."""
    site.succeed("vm/remove_snapshot", "-e", f"vm={VM}", "-e", f"snapshot={NAME}")
    return same_moment(site, least, most)


def rolled_back(site: Site) -> str:
    """Roll back."""
    least = begin(site)
    most = min(written(site))
    site.succeed("vm/rollback", "-e", f"vm={VM}", "-e", f"snapshot={NAME}")
    return end(site, least, most)


def rollback_killed(site: Site) -> str:
    """Kill a rollback halfway. The VM can't start until another run has finished it."""
    least = begin(site)
    most = min(written(site))
    for node in site.hosts:
        site.cluster.on(node, 'systemd-run --quiet --collect --unit=cairn-kill python3 -c "$(cat)"', stdin=KILL)
    status = site.play("vm/rollback", "-e", f"vm={VM}", "-e", f"snapshot={NAME}").status
    for node in site.hosts:
        site.cluster.on(node, "systemctl stop cairn-kill")
    expect(status, "the rollback was not interrupted")
    site.refuse("is being rolled back or renamed", "site")
    site.succeed("vm/rollback", "-e", f"vm={VM}", "-e", f"snapshot={NAME}")
    return end(site, least, most)


def inside(site: Site, vm: str, *words: str) -> str:
    """Run a command in a guest through its agent, because its address is unknown."""
    node = home(site, vm)
    expect(node, f"{vm} does not run")

    def ask(command: str, **arguments: Any) -> Any:
        text = json.dumps({"execute": command, "arguments": arguments})
        done = site.cluster.on(node, f"virsh qemu-agent-command {vm} '{text}'")
        return json.loads(done.stdout.strip() or b"{}").get("return")

    answer: dict[str, Any] = {}

    def silent() -> list[str]:
        started = ask("guest-exec", path=words[0], arg=list(words[1:]), **{"capture-output": True})
        if started:
            time.sleep(1)
            answer.update(ask("guest-exec-status", pid=started["pid"]) or {})
        return [] if answer.get("exited") else [f"the agent of {vm} does not answer"]

    wait(silent, BOOT_SECONDS)
    return base64.b64decode(answer.get("out-data", "")).decode().strip()


def cloned(site: Site) -> str:
    """Clone a running VM. The clone has its own identity, and its origin can't be removed."""
    # Other tests disable cloud-init, which gives the clone its identity.
    site.cluster.on(VM, "sudo rm -f /etc/cloud/cloud-init.disabled; sync")
    start = time.monotonic()
    site.succeed("vm/clone", "-e", f"vm={VM}", "-e", f"new_name={CLONE}")
    took = time.monotonic() - start
    site.adopt()

    def unnamed() -> list[str]:
        # cloud-init sets the name after the agent has started.
        return [] if inside(site, CLONE, "/usr/bin/hostname") == CLONE else [f"{CLONE} has another name"]

    wait(unnamed, BOOT_SECONDS)
    for file in ("/etc/machine-id", "/etc/ssh/ssh_host_ed25519_key.pub"):
        expect(inside(site, CLONE, "/usr/bin/cat", file) != inside(site, VM, "/usr/bin/cat", file), f"same {file}")
    hosts = site.tree["vms"]["hosts"]
    own, hosts[VM] = hosts[VM], hosts[VM] | {"vm_state": "absent", "vm_delete_disks": True}
    try:
        site.refuse(f"{VM} can't be removed while .*{CLONE}", "site")
    finally:
        hosts[VM] = own
    remove(site, CLONE)
    # Each disk of the clone is in the trash now, and the refusal says what to do.
    words = ("vm/remove_snapshot", "-e", f"vm={VM}", "-e", f"snapshot=clone-{CLONE}")
    for _disk in FILES:
        site.refuse("rbd trash rm", *words)
        site.cluster.ask(re.findall(r"rbd trash rm [\w/]+", site.shown)[0])
    site.succeed(*words)
    return f"cloned and started in {took:.0f} s"


STEPS = (rolled_back, rollback_killed, cloned)
