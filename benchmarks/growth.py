"""Measure site.yml while a lab of its own grows from 3 to 16 to 32 nodes, or to the sizes in NODES.

So that one machine holds them, only three nodes have OSDs and monitors, packages are preinstalled, and the ten VMs (or
VMS, of which all others are off and belong to one node each) have no operating system. Only five nodes (or MEMBERS)
are full members, because each of those processes every change of the CIB. The manager's machine also holds the backups.
The lab stays, with the inventory build/lab-growth/hosts.

With NODES="3 16" PROTECTED="30 300", one run at each size adds highly available VMs until there are that many, and
another adds one more. Those beyond the first PAUSED=300 are off. Then a member is drained and returns, and the last
node reboots and is lost. That fails if a daemon is restarted, or another node is fenced. To leave the memory to the
guests, this lab has no manager and no backups, and their firmware halts at once.
"""

from __future__ import annotations

import json
import os
import re
import resource
import subprocess
import sys
import time
from itertools import pairwise

import yaml
from _bench import ROOT, Bench, Object

from tests.lab.harness import table
from tests.lab.harness.basics import HALTING, SEABIOS, lab_py, wait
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
PAUSED = int(os.environ.get("PAUSED", "300"))
WAIT_SECONDS = 900
# Longer than any pause of the nodes' services.
IDLE_SECONDS = 40
# Containers have no CPU weights, and a kernel that groups processes by session ignores their nice values. Then
# Pacemaker gets no more time than each of the 64 guests that 16 nodes start at once, and kills its own daemons.
WEIGH = """
for pid in $(ps -eo pid=,ni=,sid= | awk '$2 == -10 && !seen[$3]++ {print $1}'); do
    echo -10 > /proc/$pid/autogroup || true
done
"""
# What `crowd` returns, with the targets.
RATIOS = {"a new highly available VM": "1.5", "from the verdict until a VM runs": "1.3"}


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
        f"ha{number}": {"vm_disks": [], "vm_power": "paused" if number < PAUSED else "stopped"} for number in ADDED
    } | {f"ha{number}": {} for number in ADDED if number in PROTECTED}
    for number in range(RUNNING + 1, vms + 1):
        tree["vms"]["hosts"][f"vm{number}"] = {"vm_power": "stopped", "vm_ha": False}
    if PROTECTED:
        del tree["manager"], tree["lab"]["children"]["manager"]
        tree["nodes"]["vars"] = {key: one for key, one in tree["nodes"]["vars"].items() if "backup" not in key}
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
    # SeaBIOS keeps a timer running even without a system. With 200 guests, that takes more than a core.
    for name in Machines(HOSTS).nodes[before:] if PROTECTED else ():
        Machines(HOSTS).run(name, f"{HALTING} > {SEABIOS}")
    if not (before or PROTECTED):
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


def view(machines: Machines) -> Object:
    """Return what the cluster says about its VMs; nothing while it doesn't answer."""
    return dict(json.loads(machines.ask("node1", table.VIEW) or "{}"))


def homes(machines: Machines) -> dict[str, str]:
    """Return the node of each VM that runs or is paused, as soon as the cluster answers."""
    found: Object = {}
    wait(lambda: found.update(view(machines)) or ([] if found else ["the cluster does not answer"]), WAIT_SECONDS)
    return dict(found["homes"])


def await_calm(machines: Machines) -> None:
    """Wait until nothing starts, stops or moves."""
    wait(lambda: ["the cluster is busy"] if view(machines).get("busy", True) else [], WAIT_SECONDS)
    machines.run("node1", "crm_resource --wait")


def lose(machines: Machines, node: str) -> float:
    """Cut the power of a node; return the seconds from Pacemaker's verdict until the first of its VMs runs."""
    own, since = {vm for vm, home in homes(machines).items() if home == node}, int(time.time())

    def missing() -> list[str]:
        now = homes(machines)
        return [f"{vm} does not run" for vm in own if now.get(vm, node) == node]

    lab_py(HOSTS, "kill", node)
    wait(missing, WAIT_SECONDS)
    journal = f"journalctl -o short-unix --since @{since} -u pacemaker -u cairn-migrate"
    text = "\n".join(machines.ask(name, journal) for name in machines.nodes if name != node)
    verdicts = re.findall(rf"(?m)^(\S+) .*local execution of start operation for vms-{node} ", text)
    starts = [moment for moment, vm in re.findall(r"(?m)^(\S+) .*: (\S+) runs\.$", text) if vm in own]
    lab_py(HOSTS, "start", node)
    at_home = f"crm_resource --resource vms-{node} --locate --quiet"
    wait(lambda: [] if machines.ask("node1", at_home) == node else [f"{node} is not back"], WAIT_SECONDS)
    return min(map(float, starts)) - min(map(float, verdicts))


def add_quiet(bench: Bench, machines: Machines, title: str, cib: str) -> None:
    """Add whether the `cib` has changed, after a migration and a start; and whether an idle cluster writes."""
    machines.run("node1", f"cairn vm migrate vm1 --to node{len(machines.nodes)}")
    machines.run("node1", "cairn vm power-off vm2 && cairn vm start vm2")
    await_calm(machines)
    changed = cib != machines.run("node1", "cibadmin --query")
    bench.add(f"{title}, changes of the CIB for a new VM, a migration and a start", [changed], "", target="0")
    before = machines.run("node1", table.REVISIONS)
    time.sleep(IDLE_SECONDS)
    written = before != machines.run("node1", table.REVISIONS)
    bench.add(f"{title}, writes to the table while idle", [written], "", target="0")


def crowd(bench: Bench, count: int, vms: int) -> tuple[float, float]:
    """Add many VMs and then one, drain a member, and reboot and lose the last node.

    Return the seconds for the one VM, and those after the verdict.
    """
    machines, last, title = Machines(HOSTS), f"node{count}", f"{count} nodes with {vms} highly available VMs"

    def daemons() -> dict[str, str]:
        processes = "pgrep ^pacemaker; systemctl show --property=MainPID cairn-migrate corosync"
        return {name: machines.boot(name) + machines.ask(name, processes) for name in machines.nodes}

    def check(before: dict[str, str], what: str, *lost: str) -> None:
        await_calm(machines)
        history = machines.run("node1", "stonith_admin --history '*' --output-as=xml")
        now, fenced = daemons(), set(re.findall(r'<fence_event [^>]*target="(.*?)"', history)) - set(lost)
        if (restarted := [name for name in before if before[name] != now[name]]) or fenced:
            sys.exit(f"{what} went wrong. Nodes with restarted daemons: {restarted}. Fenced nodes: {sorted(fenced)}.")

    for name in machines.nodes:
        machines.run(name, WEIGH)
    before, more = daemons(), vms - RUNNING - len(ADDED)
    bench.add(f"{count} nodes, {more} more highly available VMs", [add_protected(count, vms, "all")], "s")
    check(before, "Adding VMs")
    cib, one = machines.run("node1", "cibadmin --query"), add_protected(count, vms + 1, "vm")
    bench.add(f"{title}, one more", [one], "s", note=f"{len(homes(machines))} run or are paused")
    add_quiet(bench, machines, title, cib)
    for verb in ("drain", "undrain"):
        seconds = measure("ansible-playbook", f"playbooks/{verb}.yml", "-e", "node=node2", changes=True)[0]
        bench.add(f"{title}, {verb}.yml for a member", [seconds], "s")
    check(before, "The drain of node2")
    measure("ansible-playbook", "playbooks/reboot.yml", "-e", f"node={last}", changes=True)
    del before[last]
    check(before, f"The return of {last}")
    after_verdict = lose(machines, last)
    bench.add(f"{title}, from the verdict until a VM runs", [after_verdict], "s")
    check(before, f"The loss of {last}", last)
    machines.run("node1", "stonith_admin --cleanup --history '*'")
    return one, after_verdict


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
            for (what, target), now, first in zip(RATIOS.items(), singles[-1], singles[0], strict=True) if step else ():
                metric = f"{what} among {PROTECTED[step]:,} on {count} nodes, against the smallest cluster"
                bench.add(metric, [now / first], "times as long", target=target)
        bench.finish()


if __name__ == "__main__":
    main()
