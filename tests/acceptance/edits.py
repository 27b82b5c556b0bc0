"""Edit the inventory of a running cluster, run site.yml, and check that it changes exactly what was edited.

    PYTHONPATH=tests/faults python tests/acceptance/edits.py INVENTORY [FIRST]

The inventory needs at least three nodes and the bridge lan. The edits concern the VM ``app``, which has vm_node
and a disk of 4GiB; if it is missing, it is created first.
Each entry of EDITS has the new values for the inventory, the tasks that must change something, what the diffs must
show, and the expected output of commands on the guest and its node. New vcpus are checked with libvirt, because an
emulated guest only sees them after a restart (Linux hotplugs them only if it detects a hypervisor).
The edited inventory is written to INVENTORY-edited. FIRST is the number of the first edit to run.
"""

from __future__ import annotations

import os
import re
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass, field
from ipaddress import ip_address
from pathlib import Path
from typing import Any

import yaml
from host import ssh_command

from tests.lab.harness.basics import Outcome, play, report

GUEST, HOME, AWAY = "app", 1, 2
BOOT, UUID = "cat /proc/sys/kernel/random/boot_id", 36


@dataclass(frozen=True)
class Edit:
    """An edit. Keys of ``sets`` are dotted paths; ``None`` removes them. All patterns of ``diff`` must match the diffs.

    Exactly the tasks in ``tasks`` must change something.
    """

    title: str
    sets: dict[str, Any]
    tasks: frozenset[str] = frozenset()
    diff: tuple[str, ...] = ()
    guest: dict[str, str] = field(default_factory=dict)
    node: dict[str, str] = field(default_factory=dict)
    says: str = ""
    boots: bool = False
    answers: bool = True


NETWORK = frozenset({"cairn.hci.network : Change the network of this node"})
RULES = frozenset({"cairn.hci.libvirt : Write the rules", "cairn.hci.libvirt : Load the rules"})
# Updates a node's capacity in Pacemaker when a VM's share of the node changes.
ROOM = frozenset({"cairn.hci.ha : Configure Pacemaker and fencing"})
IMAGES = frozenset({"cairn.hci.vm : Import images, clone and grow disks"})
SEEDS = frozenset({"cairn.hci.vm : Write the cloud-init seeds"})
DOMAINS = frozenset({"cairn.hci.vm : Define, change, start and stop the VMs of each node"})
TRASH = frozenset({"cairn.hci.vm : Move the disks of removed VMs to the trash"})
NO_SEEDS = frozenset({"cairn.hci.vm : Remove the seeds of removed VMs"})
VM = f"vms.hosts.{GUEST}"
TINY = "vms.hosts.tiny"
ROOT, DATA = {"size": "4GiB"}, {"size": "1GiB"}
LAN = {"network": "lan"}
BLUE, AUX = {"network": "blue", "address": "172.16.0.5/24"}, {"network": "aux", "address": "172.17.0.5/24"}
XML = f"virsh dumpxml {GUEST}"
EDITS = (
    Edit("no edit", {}),
    Edit(
        "more memory",
        {f"{VM}.vm_memory": "512MiB"},
        ROOM | DOMAINS,
        (r"\+ memory: 512MiB",),
        {"grep MemTotal /proc/meminfo": r" 4\d{5} kB"},
    ),
    Edit(
        "another vcpu",
        {f"{VM}.vm_vcpus": 2},
        ROOM | DOMAINS,
        (r"\+ vcpus: 2",),
        node={f"virsh vcpucount {GUEST} --live --current": "^2$"},
    ),
    Edit(
        "another disk",
        {f"{VM}.vm_disks": [ROOT, DATA]},
        ROOM | IMAGES | DOMAINS,  # Each disk costs QEMU memory.
        (rf"{GUEST}\.disk1", r"disks\.disk1"),
        {"lsblk -bdno SIZE": "^ *1073741824$"},
    ),
    Edit(
        "a larger disk",
        {f"{VM}.vm_disks": [ROOT, {"size": "2GiB"}]},
        IMAGES | DOMAINS,
        (r"\+ size: 2147483648",),
        {"lsblk -bdno SIZE": "^ *2147483648$"},
    ),
    Edit(
        "an I/O limit",
        {f"{VM}.vm_disks": [ROOT, {"size": "2GiB", "iops": 500}]},
        DOMAINS,
        (r"disks\.disk1\.iops: 500",),
        node={f"virsh blkdeviotune {GUEST} vdc": r"total_iops_sec\s*: 500"},
    ),
    Edit(
        "an interface on a new overlay",
        {"nodes.vars.network_overlays": {"blue": {"vni": 100}}, f"{VM}.vm_nics": [LAN, BLUE]},
        NETWORK | RULES | SEEDS | DOMAINS,
        ("blue",),
        {"ls /sys/class/net | grep -cv lo": "^2$"},
        {XML: "bridge='blue'", "nft list table inet cairn_protection": "4789 drop"},
    ),
    Edit(
        "an interface on a second bridge",
        {"nodes.vars.network_bridges.aux": {"ports": [], "addresses": []}, f"{VM}.vm_nics": [LAN, BLUE, AUX]},
        NETWORK | SEEDS | DOMAINS,
        ("aux",),
        {"ls /sys/class/net | grep -cv lo": "^3$"},
        {XML: "bridge='aux'"},
    ),
    Edit(
        "an interface and a disk removed",
        {f"{VM}.vm_nics": [LAN, BLUE], f"{VM}.vm_disks": [ROOT]},
        ROOM | SEEDS | DOMAINS,
        (r"\+ nics\.aux: null", r"\+ disks\.disk1: null"),
        {"ls /sys/class/net | grep -cv lo": "^2$", "lsblk -dno NAME | wc -l": "^2$"},
        {"rbd ls vms": rf"{GUEST}\.disk1"},
    ),
    Edit(
        "paused",
        {f"{VM}.vm_power": "paused"},
        DOMAINS,
        (r"\+ power: paused",),
        node={f"virsh domstate {GUEST}": "paused"},
        answers=False,
    ),
    Edit(
        "running again",
        {f"{VM}.vm_power": None},
        DOMAINS,
        (r"\+ power: running",),
        node={f"virsh domstate {GUEST}": "running"},
    ),
    Edit(
        "a change that has to wait for a restart",
        {f"{VM}.vm_watchdog": True},
        DOMAINS,
        (r"\+ watchdog: true",),
        says=f"{GUEST}: watchdog will change",
    ),
    Edit(
        "vm_restart: allowed",
        {f"{VM}.vm_restart": "allowed"},
        DOMAINS,
        ("- watchdog",),
        guest={"ip -br address": r"172\.16\.0\.5/24"},
        node={XML: "<watchdog [^>]*action='reset'"},
        boots=True,
    ),
    Edit(
        "stopped",
        {f"{VM}.vm_power": "stopped"},
        DOMAINS,
        (r"\+ power: stopped",),
        node={f"virsh domstate {GUEST}": "shut off"},
        answers=False,
    ),
    Edit(
        "moved to another node",
        {f"{VM}.vm_power": None, f"{VM}.vm_node": AWAY},
        ROOM | DOMAINS,
        node={XML: GUEST, "virsh list --name": f"^{GUEST}$"},
        boots=True,
    ),
    Edit(
        "a new VM",
        {TINY: {"vm_vcpus": 1, "vm_node": HOME, "vm_disks": [ROOT, DATA]}},
        ROOM | IMAGES | SEEDS | DOMAINS,
        (r"tiny\.disk0", r"tiny\.disk1"),
        node={"rbd ls vms": r"tiny\.disk0"},
    ),
    Edit(
        "a VM removed, its disks kept",
        {f"{TINY}.vm_state": "absent"},
        ROOM | DOMAINS | NO_SEEDS,
        node={"rbd ls vms": r"tiny\.disk0"},
    ),
    Edit(
        "its disks moved to the trash",
        {f"{TINY}.vm_delete_disks": True},
        TRASH,
        (r"\+ state: absent",),
        node={"rbd trash ls vms": r"tiny\.disk0"},
    ),
    Edit("no edit, again", {}),
)


def following(address: str) -> str:
    """Return the next address."""
    return str(ip_address(address) + 1)


class Cluster:
    """The cluster and its edited inventory."""

    def __init__(self, inventory: Path) -> None:
        self.tree: dict[str, Any] = yaml.safe_load(inventory.read_text())
        self.path = inventory.with_name(f"{inventory.name}-edited")
        self.hosts = self.tree["nodes"]["hosts"]
        self.nodes = list(self.hosts)
        guests = self.tree["vms"]["hosts"]
        if GUEST not in guests:
            last = max((str(guest["ansible_host"]) for guest in guests.values()), key=ip_address)
            guests[GUEST] = {"ansible_host": following(last), "vm_node": self.nodes[HOME], "vm_disks": [ROOT]}
            self.edit({})
            self.play()

    def edit(self, sets: dict[str, Any]) -> None:
        """Set values in the inventory and write it."""
        for path, value in sets.items():
            *parents, last = path.split(".")
            place = self.tree
            for name in parents:
                place = place[name]
            if value is None:
                place.pop(last, None)
            else:
                place[last] = self.nodes[value] if last == "vm_node" else self.named(value)
        self.path.write_text(yaml.safe_dump(self.tree, sort_keys=False))

    def named(self, value: Any) -> Any:
        """Complete the value of a new VM: its address follows the guest's, and its vm_node becomes a node's name."""
        if not isinstance(value, dict) or "vm_node" not in value:
            return value
        return value | {"vm_node": self.nodes[value["vm_node"]], "ansible_host": following(self.address())}

    def address(self) -> str:
        """Return the address of the guest."""
        return str(self.tree["vms"]["hosts"][GUEST]["ansible_host"])

    def home(self) -> str:
        """Return the address of the guest's node."""
        return str(self.hosts[self.tree["vms"]["hosts"][GUEST]["vm_node"]]["ansible_host"])

    def ask(self, user: str, address: str, command: str) -> str:
        """Run a command on a node or guest and return its output."""
        line = [*ssh_command(address, user), command]
        done = subprocess.run(line, capture_output=True, text=True, check=False)
        return done.stdout + done.stderr

    def play(self) -> str:
        """Run site.yml and return its output. The manager is left out, because it commits every edit."""
        return play(self.path, "site", "--diff", "--skip-tags=manager").stdout


def changed(output: str) -> tuple[list[str], list[str]]:
    """Return the tasks that changed something, and the changed lines of the diffs."""
    task, tasks, lines = "", [], []
    for line in output.splitlines():
        if line.startswith("TASK ["):
            task = line.removeprefix("TASK [").rstrip("*] ")
        elif line.startswith("changed: ["):
            tasks.append(f"{task} ({line.removeprefix('changed: [').partition(']')[0]})")
        elif re.match(r"[+-](?![+-]{2} ).*[\w]", line):
            lines.append(re.sub(r"\s+", " ", line))
    return tasks, lines


def wrong(edit: Edit, output: str, cluster: Cluster, before: str) -> list[str]:
    """Return the problems after an edit."""
    tasks, lines = changed(output)
    text = "\n".join(lines)
    found = [f"the diffs do not show {pattern}" for pattern in edit.diff if not re.search(pattern, text)]
    if "PLAY RECAP" not in output or re.search(r"(failed|unreachable)=[1-9]", output):
        found.append(f"the run failed:\n{output[-3000:]}")
    names = {task.rpartition(" (")[0] for task in tasks}
    found += [f"changed unexpectedly: {name}" for name in sorted(names - edit.tasks)]
    found += [f"did not change: {name}" for name in sorted(edit.tasks - names)]
    if edit.says not in output:
        found.append(f"the output lacks {edit.says!r}")
    for command, pattern in edit.node.items():
        answer = cluster.ask("root", cluster.home(), command)
        found += [] if re.search(pattern, answer, re.M) else [f"{command}: {answer.strip()[-800:]}"]
    for command, pattern in edit.guest.items():
        answer = cluster.ask("debian", cluster.address(), command)
        found += [] if re.search(pattern, answer, re.M) else [f"in the guest, {command}: {answer.strip()[-800:]}"]
    if edit.answers:
        after = cluster.ask("debian", cluster.address(), BOOT).strip()
        if (after != before) != edit.boots or len(after) != UUID:
            found.append(f"the guest's boot ID was {before} and is {after}")
    return found


def cases(inventory: Path, first: int) -> Iterator[Outcome]:
    """Run the edits from the number `first` on."""
    cluster, boot = Cluster(inventory), ""
    for number, edit in enumerate(EDITS):
        cluster.edit(edit.sets)
        if number < first:
            continue
        # A guest that is paused or stopped doesn't answer, so keep its last boot ID.
        answer = cluster.ask("debian", cluster.address(), BOOT).strip()
        boot = answer if len(answer) == UUID else boot
        output = cluster.play()
        tasks, lines = changed(output)
        print(*tasks, *(f"  {line}" for line in lines), sep="\n")
        yield f"{number} {edit.title}", wrong(edit, output, cluster, boot)


if __name__ == "__main__":
    os.environ.setdefault("LAB_SSH_TIMEOUT", "20")
    report(cases(Path(sys.argv[1]).resolve(), int(sys.argv[2]) if len(sys.argv) > 2 else 0))
