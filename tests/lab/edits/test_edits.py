"""After an edit of the inventory, site.yml changes exactly what was edited.

New vcpus are checked with libvirt, because an emulated guest only sees them after a restart (Linux hotplugs them only
if it detects a hypervisor).
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from typing import Any

import pytest

from tests.lab.harness.machines import Machines

pytestmark = [pytest.mark.lab("acceptance"), pytest.mark.story, pytest.mark.number(14)]

GUEST = "app"
# A real system, which takes new memory and devices while it runs, and new addresses from cloud-init.
DEBIAN = {"ansible_user": "debian", "vm_image": "debian-13", "vm_memory": "384MiB", "vm_wait": 600}
# The manager is left out, because it commits every edit.
OPTIONS = ("--diff", "--skip-tags=manager")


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
    # Another VM, which must come up.
    new: str = ""


NETWORK = frozenset({"cairn.hci.network : Change the network of this node"})
RULES = frozenset({"cairn.hci.libvirt : Write the rules", "cairn.hci.libvirt : Load the rules"})
# Updates a node's capacity in Pacemaker when a VM's share of the node changes.
ROOM = frozenset({"cairn.hci.ha : Configure Pacemaker and fencing"})
IMAGES = frozenset({"cairn.hci.vm : Restore, move, clone, create and grow disks, and write the seeds"})
DOMAINS = frozenset({"cairn.hci.vm : Define, change, start and stop the VMs of each node"})
RECORD = frozenset({"cairn.hci.vm : Define, change, start and stop the VMs of the cluster"})
TRASH = frozenset(
    {"cairn.hci.vm : Free the names of removed VMs, move their disks to the trash, and remove their seeds"}
)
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
        ROOM | IMAGES | RECORD | DOMAINS,  # Each disk costs QEMU memory.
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
        "the I/O limit removed",
        {f"{VM}.vm_disks": [ROOT, {"size": "2GiB"}]},
        DOMAINS,
        (r"\+ disks\.disk1\.iops: 0",),
        node={f"virsh blkdeviotune {GUEST} vdc": r"total_iops_sec\s*: 0"},
    ),
    Edit(
        "an interface on a new overlay",
        {"nodes.vars.network_overlays": {"blue": {"vni": 100}}, f"{VM}.vm_nics": [LAN, BLUE]},
        NETWORK | RULES | IMAGES | RECORD | DOMAINS,
        ("blue",),
        {"ls /sys/class/net | grep -cv lo": "^2$"},
        {XML: "bridge='blue'", "nft list table inet cairn_firewall": "to_overlays"},
    ),
    Edit(
        "an interface on a second bridge",
        {"nodes.vars.network_bridges.aux": {"ports": [], "addresses": []}, f"{VM}.vm_nics": [LAN, BLUE, AUX]},
        NETWORK | IMAGES | RECORD | DOMAINS,
        ("aux",),
        {"ls /sys/class/net | grep -cv lo": "^3$"},
        {XML: "bridge='aux'"},
    ),
    Edit(
        "an interface and a disk removed",
        {f"{VM}.vm_nics": [LAN, BLUE], f"{VM}.vm_disks": [ROOT]},
        ROOM | IMAGES | RECORD | DOMAINS,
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
        {f"{VM}.vm_power": None, f"{VM}.vm_node": "node3"},
        ROOM | DOMAINS,
        node={XML: GUEST, "virsh list --name": f"^{GUEST}$"},
        boots=True,
    ),
    Edit(
        "a new VM",
        {TINY: {"ansible_host": "10.121.0.105", "vm_vcpus": 1, "vm_node": "node2", "vm_disks": [ROOT, DATA]}},
        ROOM | IMAGES | RECORD | DOMAINS,
        (r"tiny\.disk0", r"tiny\.disk1"),
        node={"rbd ls vms": r"tiny\.disk0"},
        new="tiny",
    ),
    Edit(
        "a VM removed, its disks kept",
        {f"{TINY}.vm_state": "absent"},
        ROOM | RECORD | DOMAINS | TRASH,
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


def put(tree, sets):
    """Set values in an inventory, or remove them."""
    for path, value in sets.items():
        *parents, last = path.split(".")
        place = tree
        for name in parents:
            place = place[name]
        if value is None:
            place.pop(last, None)
        else:
            place[last] = value


def changed(output):
    """Return the tasks that changed something, and the changed lines of the diffs."""
    task, tasks, lines = "", set(), []
    for line in output.splitlines():
        if line.startswith("TASK ["):
            task = line.removeprefix("TASK [").rstrip("*] ")
        elif line.startswith("changed: ["):
            tasks.add(task)
        elif re.match(r"[+-](?![+-]{2} ).*[\w]", line):
            lines.append(re.sub(r"\s+", " ", line))
    return tasks, "\n".join(lines)


@pytest.fixture(scope="module")
def boots():
    """The guest's boot ID after each test that has left it running."""
    return []


def test_a_vm_is_added(site, boots):
    put(site.tree, {VM: {"ansible_host": "10.121.0.104", "vm_node": "node2", "vm_disks": [ROOT], **DEBIAN}})
    site.succeed("site", *OPTIONS)
    boots.append(Machines(site.path).boot(GUEST))
    assert boots[-1]


@pytest.mark.parametrize("edit", EDITS, ids=lambda edit: re.sub(r"\W+", "_", edit.title))
def test_an_edit_changes_only_itself(site, boots, edit):
    put(site.tree, edit.sets)
    output = site.succeed("site", *OPTIONS)
    tasks, diffs = changed(site.shown)
    assert tasks == edit.tasks
    assert [pattern for pattern in edit.diff if not re.search(pattern, diffs)] == []
    assert edit.says in output
    machines = Machines(site.path)
    for name, expected in ((machines.variables[GUEST]["vm_node"], edit.node), (GUEST, edit.guest)):
        for command, pattern in expected.items():
            assert re.search(pattern, machines.ask(name, command), re.MULTILINE), f"{name}: {command}"
    if edit.answers:
        boots.append(machines.boot(GUEST))
        assert boots[-1], f"{GUEST} does not answer"
        assert (boots[-1] != boots[-2]) == edit.boots
    if edit.new:
        machines.await_ssh(edit.new)
