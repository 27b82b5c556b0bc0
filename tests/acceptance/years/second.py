"""Test a cluster's second year: what happens to it is repaired with the commands of the handbook, and with no others.

    python tests/acceptance/years/second.py tests/acceptance/years/labs/rooms TEST

Each test continues with the cluster of the one before. The first one recreates the lab of rooms.py, with 200 VMs or the
number in VMS. They halt in their firmware. Every tenth has a disk.
"""

from __future__ import annotations

import datetime
import os
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import daemons
import drift
import rooms
import sampler
import yaml
from rooms import LONG, Rooms, ceph

from tests.lab.harness.basics import (
    HALTING,
    ROOT,
    SEABIOS,
    expect,
    expect_no_change,
    main,
    play,
    recreate,
    succeed,
    wait,
)
from tests.lab.harness.machines import Machines

HOSTS = ROOT / "build/years/second/hosts"
# The node that writes records, and the one that stands for the handbook's node2.
WRITER, NODE = "east1", "west2"
SMALL = {"vm_memory": "32MiB", "vm_nics": [], "vm_vnc": False, "vm_shutdown_timeout": 1, "vm_wait": 0}
# Five nodes share two cores.
PATIENT = {"ha_token_ms": 20000, "ha_storage_timeout": 10, "ceph_timeout": 300, "verify_timeout": 900}
PLAYBOOK = "ansible-playbook playbooks/"


def enter(cluster: Rooms, command: str, node: str = "") -> str:
    """Run a command that must succeed, by default on a monitor."""
    return cluster.run(node or cluster.leader(), command, seconds=LONG)


def follow(cluster: Rooms, page: str, *commands: str, node: str = "") -> None:
    """Run commands from a page of the handbook. A unit test checks that it has them."""
    for command in commands:
        print(f"{page}.md: {command}")
        if command.startswith(PLAYBOOK):
            playbook, *words = command.removeprefix(PLAYBOOK).replace("node2", NODE).split()
            succeed(HOSTS, playbook.removesuffix(".yml"), *words)
        else:
            enter(cluster, command, node)


def replace_firmware(cluster: Rooms) -> None:
    """Make VMs halt at once."""
    for node in cluster.nodes.keys() - {rooms.ARBITER}:
        enter(cluster, f"{HALTING} > {SEABIOS}", node)


def expect_status(*symptoms: str) -> None:
    """Fail unless status.yml says what is wrong."""
    text = succeed(HOSTS, "status").text
    for symptom in symptoms:
        expect(symptom in text, f"status.yml does not say {symptom!r}")


@contextmanager
def undisturbed() -> Iterator[Rooms]:
    """Fail if a VM stops or runs twice meanwhile, if a record is lost, or if site.yml has work left afterwards."""
    vms = list(yaml.safe_load(HOSTS.read_text())["vms"]["hosts"])
    with Rooms(HOSTS) as cluster, cluster.writing(WRITER):
        wait(lambda: [f"{vm} does not run" for vm in vms if not cluster.sampler.nodes(vm)], LONG)
        since = time.monotonic()
        yield cluster
        seconds = time.monotonic() - since
        expect_no_change(HOSTS, "site")
        for vm in vms:
            seen = cluster.sampler.seen[vm]
            expect(all(one.nodes for one in seen if one.time > since), f"{vm} was stopped")
            twice = sampler.ran_twice(seen, since)
            expect(not twice, f"{vm} {'; '.join(twice)}")
    print(f"{seconds:.0f} s; none of {len(vms)} VMs stopped; {cluster.figure()}")


def built(inventory: Path) -> None:
    """Two rooms get their VMs."""
    count = int(os.environ.get("VMS") or 200)
    tree = yaml.safe_load(rooms.variant(inventory, libvirt_cpu_overcommit=count, **PATIENT).read_text())
    HOSTS.parent.mkdir(parents=True, exist_ok=True)
    HOSTS.write_text(yaml.safe_dump(tree, sort_keys=False))
    recreate(HOSTS)
    succeed(HOSTS, "site")
    # Later, Debian's own updates might reboot the node that writes.
    succeed(HOSTS, "rolling_update")
    with Rooms(HOSTS) as cluster:
        replace_firmware(cluster)
    for number in range(1, count):
        tree["vms"]["hosts"][f"web{number}"] = SMALL | {"vm_disks": [{"size": "16MiB"}] if number % 10 == 1 else []}
    HOSTS.write_text(yaml.safe_dump(tree, sort_keys=False))
    seconds = succeed(HOSTS, "site").seconds
    started = time.monotonic()
    expect_no_change(HOSTS, "site")
    print(f"{count} VMs in {seconds:.0f} s; a second run changes nothing in {time.monotonic() - started:.0f} s")


def coordinator_lost(_inventory: Path) -> None:
    """Pacemaker's coordinator dies. The next one has to read what all nodes know about all VMs."""
    with Rooms(HOSTS) as cluster:
        lost = cluster.ask("crmadmin --dc_lookup --quiet").strip()
        others, since = cluster.nodes.keys() - {lost}, int(time.time())
        # Fencing would switch it on again.
        cluster.kill_bmc(lost)
        cluster.kill(lost)

        def logged(text: str) -> list[str]:
            search = f"journalctl -u pacemaker --since @{since} --grep '{text}'"
            return [node for node in others if cluster.succeeds(node, search)]

        seconds = wait(lambda: [] if logged("Calculated transition") else ["no node has taken over"], 90)
        vms = yaml.safe_load(HOSTS.read_text())["vms"]["hosts"]
        more = wait(lambda: [vm for vm in vms if not cluster.sampler.nodes(vm) & others], LONG)
        expect(not logged("Could not recover"), "the new coordinator has given up")
        cluster.start(lost)
        wait(lambda: cluster.ill() or rooms.unclean(cluster), LONG)
    print(f"without {lost}, another node decides after {seconds:.0f} s, and all VMs run {more:.0f} s later")


def update(library: str) -> None:
    """Replace a library as dpkg does, on all nodes but the writer. After the update, no daemon has the old one."""
    replace = f'f=$(realpath /usr/lib/*/{library}* | head -n 1) && cp "$f" "$f.new" && mv "$f.new" "$f"'
    # Our own sampler uses Ceph, too, in a session of SSH.
    groups = f"grep -ls '{library}.*deleted' /proc/*/maps | sed s/maps/cgroup/"
    in_use = f"{groups} | xargs -r grep -Ls /session- | grep ."
    with undisturbed() as cluster:
        nodes = sorted(cluster.nodes.keys() - {WRITER})

        def outdated() -> list[str]:
            return [one for one in nodes if cluster.succeeds(one, in_use)]

        for node in nodes:
            enter(cluster, replace, node)
        expect(NODE in outdated(), f"nothing uses {library}, so this tests nothing")
        follow(cluster, "maintenance/rolling", "ansible-playbook playbooks/rolling_update.yml")
        left = outdated()
        expect(not left, f"{', '.join(left)}: the old {library} is still in use")


def libvirt_updated(_inventory: Path) -> None:
    """An update restarts libvirt."""
    update("libvirt.so")


def ceph_updated(_inventory: Path) -> None:
    """An update restarts what uses Ceph's library."""
    update("ceph/libceph-common.so")


def systemd_updated(_inventory: Path) -> None:
    """An update needs a reboot."""
    update("systemd/libsystemd-core")


def replaced(_inventory: Path) -> None:
    """A server that still works makes way for a new one. nodes.py replaces a dead one."""
    with undisturbed() as cluster:
        follow(cluster, "maintenance/drain", "ansible-playbook playbooks/drain.yml -e node=node2")
        cluster.on(NODE, "systemctl poweroff")
        cluster.wait_off(NODE)
        expect_status(f"{NODE} DOES NOT ANSWER")
        cluster.lab.reinstall([cluster.nodes[NODE]], keep_disks=False)
        follow(cluster, "maintenance/remove-node", "ansible-playbook playbooks/replace_node.yml -e node=node2")
        expect(enter(cluster, "virsh list --name", NODE).split(), f"{NODE} has not got its VMs back")
        replace_firmware(cluster)


def room_lost(_inventory: Path) -> None:
    """A room is lost with half of the VMs. site.yml without it verifies that all of them run in the other one."""
    rooms.room_lost(HOSTS)


def balanced(_inventory: Path) -> None:
    """The room that is back gets VMs again."""
    with undisturbed() as cluster:
        follow(cluster, "maintenance/balance", "ansible-playbook playbooks/balance.yml -e apply=true")
        for node in cluster.nodes.keys() - {rooms.ARBITER}:
            expect(enter(cluster, "virsh list --name", node).split(), f"{node} has no VMs")


def expired(_inventory: Path) -> None:
    """The authority has expired. The next update shows that VMs migrate with the new certificates."""
    with undisturbed() as cluster:
        daemons.grow_old(Machines(HOSTS), -datetime.timedelta(hours=1))
        expect_status(f"The certificate of {NODE} expired")
        follow(cluster, "maintenance/secrets", "ansible-playbook playbooks/site.yml")


def ceph_full(_inventory: Path) -> None:
    """A disk in the trash fills Ceph. The limits are lowered, to leave BlueStore room on the lab's small OSDs."""
    with undisturbed() as cluster:

        def full() -> list[str]:
            return [check for check in ceph(cluster, "health")["checks"] if check.endswith("FULL")]

        osds = ceph(cluster, "osd df")["nodes"]
        used, size = max(osd["utilization"] for osd in osds) / 100, osds[0]["kb"] // 1024 // 5
        enter(cluster, f"rbd create --thick-provision --size {size} vms/ballast && rbd trash mv vms/ballast")
        for limit, share in (("nearfull", 0.1), ("backfillfull", 0.11), ("full", 0.12)):
            enter(cluster, f"ceph osd set-{limit}-ratio {used + share:.2f}")
        wait(lambda: [] if "POOL_FULL" in full() else ["Ceph is not full"], LONG)
        written = len(cluster.writes)
        expect_status("OSD_FULL", "recovery/full.md")
        expect(len(cluster.writes) <= written + 1, "writes go on, so this tests nothing")
        follow(cluster, "recovery/full", "ceph osd set-full-ratio 0.96", "rbd trash purge vms")
        # The two lower limits show that there is room again.
        wait(full, LONG)
        follow(cluster, "recovery/full", "ceph osd set-full-ratio 0.95")
        enter(cluster, "ceph osd set-backfillfull-ratio 0.9 && ceph osd set-nearfull-ratio 0.85")


def root_full(_inventory: Path) -> None:
    """An old log fills the system disk of a node."""
    with undisturbed() as cluster:
        # It fails, and keeps all that there was.
        cluster.on(NODE, "fallocate --length 1T /var/log/ballast.1.gz")
        expect_status("recovery/full.md")
        done = play(HOSTS, "site")
        expect(done.status and "recovery/full.md" in done.text, "site.yml does not say that the disk is full")
        follow(cluster, "recovery/full", "apt-get clean", "journalctl --vacuum-size=200M", node=NODE)
        follow(cluster, "recovery/full", "find /var/log -name '*.gz' -delete", node=NODE)
        follow(cluster, "recovery/full", "ansible-playbook playbooks/site.yml")


def by_hand(_inventory: Path) -> None:
    """An administrator changes what site.yml leaves alone, and then what it puts back."""
    with undisturbed() as cluster:
        enter(cluster, f"crm_attribute -n maintenance-mode -v true && crm_resource -r vm-web1 --ban -N {NODE}")
        enter(cluster, "ceph osd set noout")
        expect_status("Pacemaker is in maintenance mode", "web1: it was moved or banned", "recovery/by-hand.md")
        follow(cluster, "recovery/by-hand", "crm_resource -r vm-web1 --clear", "crm_attribute -n maintenance-mode -D")
        follow(cluster, "recovery/by-hand", "ceph osd unset noout")
        for one in drift.DRIFTS:
            enter(cluster, f"{one.change} && ! ( {one.repaired} )", NODE)
        follow(cluster, "recovery/by-hand", "ansible-playbook playbooks/site.yml")
        for one in drift.DRIFTS:
            expect(cluster.succeeds(NODE, one.repaired), f"not repaired: {one.title}")


if __name__ == "__main__":
    # All variants of the inventory are one lab.
    os.environ.setdefault("LAB_NAME", str(Path(sys.argv[1]).resolve()))
    os.environ.setdefault("LAB_SSH_TIMEOUT", "60")
    os.environ.setdefault("ANSIBLE_TIMEOUT", "60")
    # At its usual rate, it would take much of a core.
    sampler.PERIOD_SECONDS = 1.0
    main(
        built,
        libvirt_updated,
        replaced,
        room_lost,
        balanced,
        expired,
        ceph_updated,
        ceph_full,
        root_full,
        by_hand,
        systemd_updated,
        coordinator_lost,
    )
