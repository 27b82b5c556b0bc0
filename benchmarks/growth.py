"""Measure site.yml while a lab of its own grows from 3 to 16 to 32 nodes, or to the sizes in NODES.

So that one machine holds them, only three nodes have OSDs and monitors, packages are preinstalled, and the ten VMs (or
VMS, of which all others are off and belong to one node each) have no operating system. Only five nodes (or MEMBERS)
are full members, because each of those processes every change of the CIB. The manager's machine also holds the backups.
The lab stays, with the inventory build/lab-growth/hosts.

With NODES="3 16" PROTECTED="30 300", one run at each size adds highly available VMs until there are that many, another
adds one more, and a node reboots. That fails if a daemon of Pacemaker is restarted, or a node is fenced.
"""

from __future__ import annotations

import os
import re
import resource
import subprocess
import sys
import time
from itertools import pairwise

import yaml
from _bench import ROOT, Bench, Object

from tests.lab.harness.machines import Machines
from tests.lab.harness.repository import FOLDER, SERVER

SOURCE = ROOT / "tests/lab/inventories/growth.yml"
HOSTS = ROOT / "build/lab-growth/hosts"
MEMBERS = int(os.environ.get("MEMBERS", "5"))
RUNNING = 10
VMS = int(os.environ.get("VMS", RUNNING))
# Nodes that boot at once; more would exceed the lab's timeouts.
BATCH = 8
WITH_DISKS = 3
# No backup begins during the benchmark.
WINDOW = "{0:02}:00-{0:02}:59".format((time.gmtime().tm_hour + 12) % 24)
PROTECTED = [int(one) for one in os.environ.get("PROTECTED", "").split()]
# The highly available VMs that have been added to the first ten.
ADDED: list[int] = []


def node(number: int) -> Object:
    """Return the variables of a node."""
    return {
        "ansible_host": f"10.116.0.{10 + number}",
        "ha_bmc": {"address": "10.116.0.1", "port": 6230 + number, "user": "admin", "password": f"Power-of-{number}"},
        "ceph_osd_devices": ["/dev/disk/by-id/nvme-*"] if number <= WITH_DISKS else [],
    }


def write(count: int, vms: int) -> None:
    """Write the inventory."""
    tree = yaml.safe_load(SOURCE.read_text())
    tree["nodes"]["hosts"] = {f"node{number}": node(number) for number in range(1, count + 1)}
    # VMs that are off need room, too.
    tree["nodes"]["vars"] |= {"ha_members_max": MEMBERS, "backup_window": WINDOW}
    tree["nodes"]["vars"]["libvirt_cpu_overcommit"] = max([VMS, *PROTECTED])
    # 300 would need 13 GiB with disks, and two cores to idle. Only the VMs that are added alone have one, and run.
    tree["vms"]["hosts"] |= {
        f"ha{number}": {} if number in PROTECTED else {"vm_disks": [], "vm_power": "paused"} for number in ADDED
    }
    # Pacemaker would probe each of them on every node, which is too much for processors that all nodes share.
    for number in range(RUNNING + 1, vms + 1):
        tree["vms"]["hosts"][f"vm{number}"] = {"vm_power": "stopped", "vm_ha": False}
    HOSTS.parent.mkdir(parents=True, exist_ok=True)
    HOSTS.write_text(yaml.safe_dump(tree, sort_keys=False))


def lab(verb: str, count: int, vms: int) -> None:
    """Write the inventory, and run a command of lab.py."""
    write(count, vms)
    packages = {"LAB_PACKAGES": "roles,pacemaker-remote" if count > MEMBERS else "roles"}
    subprocess.run((sys.executable, "lab/lab.py", verb, "-i", HOSTS), cwd=ROOT, env=os.environ | packages, check=True)


def measure(*command: str, changes: bool = False) -> tuple[float, float]:
    """Run Ansible; return its seconds, and those that it kept a processor of the controller busy."""
    start, used = time.monotonic(), sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    log = HOSTS.with_name("ansible.log")
    log.unlink(missing_ok=True)
    settings = os.environ | {"ANSIBLE_FORKS": str(5 * (os.cpu_count() or 1)), "ANSIBLE_LOG_PATH": str(log)}
    subprocess.run((*command, "-i", HOSTS), cwd=ROOT, env=settings, stdin=subprocess.DEVNULL, check=True)
    if not changes and re.search("changed=[1-9]", log.read_text()):
        sys.exit("The second run has changed something.")
    return time.monotonic() - start, sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - used


def grow(bench: Bench, before: int, count: int) -> None:
    """Grow the lab from one size to the next."""
    for size in range(before + 1, count + 1):
        # Members boot apart from remote nodes, which have other packages.
        if size in (MEMBERS, count) or size % BATCH == 0:
            lab("up", size, VMS if before else RUNNING)
    if not before:
        Machines(HOSTS).run("console", f"mkdir -p {FOLDER}\n{SERVER}")
    bench.add(f"{count} nodes, first run", [measure("ansible-playbook", "playbooks/site.yml", changes=True)[0]], "s")
    if not before and VMS > RUNNING:
        write(count, VMS)
        seconds = measure("ansible-playbook", "playbooks/site.yml", changes=True)[0]
        bench.add(f"{count} nodes, {VMS - RUNNING} more VMs", [seconds], "s")


def repeat(bench: Bench, count: int) -> None:
    """Measure a run that changes nothing."""
    floor = bench.add(f"{count} nodes, ping", [measure("ansible", "nodes", "-m", "ansible.builtin.ping")[0]], "s")
    seconds, busy = measure("ansible-playbook", "playbooks/site.yml")
    bench.add(f"{count} nodes, second run", [seconds], "s", against=floor, note=f"the controller: {busy:.0f} s of CPU")
    metric = f"site.yml that changes nothing on {count} nodes with {VMS} VMs, against Ansible's ping"
    bench.add(metric, [seconds / floor["value"]], "times as long", target="8")


def add_protected(count: int, vms: int, tags: str) -> float:
    """Add highly available VMs until there are that many, with these tags of site.yml; return the seconds."""
    ADDED[:] = range(RUNNING, vms)
    write(count, VMS)
    return measure("ansible-playbook", "playbooks/site.yml", f"--tags={tags}", changes=True)[0]


def crowd(bench: Bench, count: int, vms: int) -> float:
    """Add many VMs, then one, and reboot the last node. Return the seconds for the one."""
    machines, last = Machines(HOSTS), f"node{count}"

    def daemons() -> dict[str, str]:
        return {name: machines.boot(name) + machines.ask(name, "pgrep ^pacemaker") for name in machines.nodes}

    def check(before: dict[str, str], what: str) -> None:
        machines.run("node1", "crm_resource --wait")
        history = machines.run("node1", "stonith_admin --history '*' --output-as=xml")
        now, fenced = daemons(), re.findall(r'<fence_event [^>]*target="(.*?)"', history)
        if (restarted := [name for name in before if before[name] != now[name]]) or fenced:
            sys.exit(f"{what} went wrong. Nodes with restarted daemons: {restarted}. Fenced nodes: {fenced}.")

    before, more = daemons(), vms - RUNNING - len(ADDED)
    bench.add(f"{count} nodes, {more} more highly available VMs", [add_protected(count, vms, "all")], "s")
    one = add_protected(count, vms + 1, "vm")
    bench.add(f"{count} nodes with {vms} highly available VMs, one more", [one], "s")
    check(before, "Adding VMs")
    measure("ansible-playbook", "playbooks/reboot.yml", "-e", f"node={last}", changes=True)
    del before[last]
    check(before, f"The return of {last}")
    return one


def main() -> None:
    """Run the benchmark."""
    bench = Bench("growth")
    lab("down", WITH_DISKS, RUNNING)
    singles = []
    for step, (before, count) in enumerate(pairwise([0, *map(int, os.environ.get("NODES", "3 16 32").split())])):
        grow(bench, before, count)
        repeat(bench, count)
        if step < len(PROTECTED):
            singles.append(crowd(bench, count, PROTECTED[step]))
            if step:
                metric = f"a new highly available VM on {count} nodes, against the smallest cluster"
                bench.add(metric, [singles[-1] / singles[0]], "times as long", target="2")
        bench.finish()


if __name__ == "__main__":
    main()
