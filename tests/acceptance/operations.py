"""Test the operator's playbooks on a running cluster, and measure how long they take.

    PYTHONPATH=tests/faults python tests/acceptance/operations.py INVENTORY [TITLE]

The lab needs three nodes, the guest ``web1`` (Debian, on the lab's bridge) and others. The group ``small``, or else all
others, are migrated together, so one node must have room for them; the comparison of parallel migrations needs ten or
more. TRIES lists the tests. One that fails may leave the lab in disorder. TITLE is the first test to run.
"""

from __future__ import annotations

import contextlib
import itertools
import json
import os
import re
import signal
import socket
import struct
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from host import read_inventory
from plan import group_hosts

from tests.lab.harness.basics import Failure, Outcome, expect, lab_py, play, report, start, succeed, wait
from tests.lab.harness.machines import Machines

BUSY = "nohup sh -c 'while :; do dd if=/dev/zero of=/dev/shm/x bs=1M count=48; sync; done' >/dev/null 2>&1 &"
STARTED = "systemctl show -p ActiveEnterTimestampMonotonic libvirtd"
PING_SECONDS, BOOT_SECONDS = 0.05, 180.0
GUEST, MANY = "web1", 10


class Cluster(Machines):
    """The cluster and its inventory."""

    def __init__(self, inventory: Path) -> None:
        super().__init__(inventory)
        others = [name for name in self.guests if name != GUEST]
        self.small = group_hosts(read_inventory(inventory), "small") or others

    def speaker(self) -> str:
        """Return a node that answers."""
        return next(node for node in self.nodes if self.ask(node, "true && echo up"))

    def leftovers(self) -> list[str]:
        """Return what a playbook must not leave behind: drained nodes, temporary constraints and attributes, flags."""
        node = self.speaker()
        cib = self.ask(node, "cibadmin --query --scope configuration")
        found = re.findall(r'id="((?:drained|moved)-[^"]+|cairn-stopped)"', cib)
        found += re.findall(r'name="(standby|cairn-reboot|cairn-update)"', cib)
        dump = json.loads(self.ask(node, "ceph osd dump --format json") or "{}")
        flags = set(dump.get("flags_set", [])) & {"noout", "norecover", "nobackfill", "norebalance"}
        return found + sorted(flags) + [f"noout of {host}" for host in dump.get("crush_node_flags", {})]


def echo(number: int) -> bytes:
    """Return an ICMP echo request (RFC 792)."""
    plain = struct.pack("!BBHHH", 8, 0, 0, os.getpid() & 0xFFFF, number)
    total = sum(struct.unpack("!4H", plain))
    return struct.pack("!BBHHH", 8, 0, ~(total + (total >> 16)) & 0xFFFF, os.getpid() & 0xFFFF, number)


@contextmanager
def pinging(address: str) -> Iterator[list[float]]:
    """Ping a guest; at the end, the list has the longest time without an answer in seconds. Needs root."""
    gap: list[float] = []
    times, ended = [time.monotonic()], threading.Event()

    def ping() -> None:
        with socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_ICMP) as wire:
            wire.settimeout(PING_SECONDS)
            for number in itertools.count():
                if ended.wait(PING_SECONDS):
                    return
                wire.sendto(echo(number & 0xFFFF), (address, 0))
                with contextlib.suppress(TimeoutError):
                    while wire.recvfrom(1500)[1][0] != address:
                        pass
                    times.append(time.monotonic())

    thread = threading.Thread(target=ping)
    thread.start()
    try:
        yield gap
    finally:
        ended.set()
        thread.join()
    gap.append(max(later - earlier for earlier, later in itertools.pairwise([*times, time.monotonic()])))


def refuse(cluster: Cluster, sentence: str, playbook: str, *words: str) -> None:
    """Run a playbook that must refuse with a message and not move any VM."""
    before = cluster.where()
    done = play(cluster.inventory, playbook, *words)
    expect(done.status and re.search(sentence, done.text), f"{playbook}.yml does not say {sentence!r}")
    expect(cluster.where() == before, "a VM has moved")


# -- tests


def migration(cluster: Cluster) -> str:
    """Migrate a busy guest to each node in turn."""
    cluster.ask(GUEST, BUSY)
    boot = cluster.boot(GUEST)
    gaps = []
    for node in [*cluster.nodes, cluster.nodes[0]]:
        with pinging(cluster.variables[GUEST]["ansible_host"]) as gap:
            succeed(cluster.inventory, "vm/migrate", "-e", f"vms={GUEST}", "-e", f"to={node}")
        expect(cluster.where()[GUEST] == node, f"{GUEST} is not on {node}")
        gaps += gap
    expect(boot and cluster.boot(GUEST) == boot, f"{GUEST} was restarted, or does not answer")
    cluster.ask(GUEST, "pkill -f dev/shm/x; rm -f /dev/shm/x")
    return "longest interruption per migration: " + ", ".join(f"{gap:.2f} s" for gap in gaps)


def gather(cluster: Cluster, node: str) -> None:
    """Migrate all small VMs to one node."""
    succeed(cluster.inventory, "vm/migrate", "-e", f"vms={','.join(cluster.small)}", "-e", f"to={node}")


def in_parallel(cluster: Cluster) -> str:
    """Drain a node with different numbers of parallel migrations, and compare the times."""
    node, found = cluster.nodes[1], {}
    for limit in (1, 2, 5):
        gather(cluster, node)
        cluster.ask(cluster.nodes[0], f"crm_attribute --type crm_config --name migration-limit --update {limit}")
        output = succeed(cluster.inventory, "drain", "-e", f"node={node}").text
        expect(node not in {cluster.where().get(vm) for vm in cluster.small}, f"{node} is not empty")
        found[limit] = max(int(seconds) for seconds in re.findall(r"after (\d+) s", output))
        succeed(cluster.inventory, "undrain", "-e", f"node={node}")
        expect({cluster.where()[vm] for vm in cluster.small} == {node}, "not all VMs were migrated back")
    cluster.ask(cluster.nodes[0], "crm_attribute --type crm_config --name migration-limit --delete")
    # One faster limit is enough, because emulated CPUs saturate before the network. A few VMs are too quick to compare.
    faster = min(found[2], found[5]) < found[1]
    expect(faster or len(cluster.small) < MANY, f"parallel migrations are not faster: {found}")
    return ", ".join(f"{limit} at a time {seconds} s" for limit, seconds in found.items())


def bad_input(cluster: Cluster) -> str:
    """Check that bad input is refused before any VM moves."""
    first, second, third = cluster.nodes
    cluster.ask(second, f"virsh create /dev/stdin <<'E'\n{DOMAIN}\nE")
    refuse(cluster, f"alone can't leave {second}: it has vm_node or vm_ha: false", "drain", "-e", f"node={second}")
    cluster.ask(second, "virsh destroy alone")
    refuse(cluster, "delta is not a node of this cluster", "drain", "-e", "node=delta")
    refuse(cluster, "nobody can't be moved: Pacemaker has no resource for it", "vm/migrate", "-e", "vms=nobody")
    refuse(cluster, "can't move to delta: this cluster has only", "vm/migrate", "-e", f"vms={GUEST}", "-e", "to=delta")
    for node in (second, third):
        refuse(cluster, "would be no quorum", "drain", "-e", f"node={node},{first}")
    succeed(cluster.inventory, "drain", "-e", f"node={second}")
    refuse(cluster, f"{second} is drained, so only 1 of 3 nodes would be left", "drain", "-e", f"node={third}")
    refuse(cluster, f"can't move to {second}: that node is drained", "vm/migrate", "-e", f"vms={GUEST} to={second}")
    succeed(cluster.inventory, "undrain", "-e", f"node={second}")
    only = f'<rsc_location id="cairn-nodes-{GUEST}" rsc="vm-{GUEST}"><rule id="only" score="-INFINITY"><expression '
    only += f'id="one" attribute="#uname" operation="ne" value="{cluster.where()[GUEST]}"/></rule></rsc_location>'
    cluster.ask(first, f"cibadmin --create --scope constraints --xml-text '{only}'")
    refuse(cluster, "only .* may run it", "vm/migrate", "-e", f"vms={GUEST}")
    cluster.ask(first, f"cibadmin --delete --scope constraints --xml-text '<rsc_location id=\"cairn-nodes-{GUEST}\"/>'")
    return "all refused"


def failed_migration(cluster: Cluster) -> str:
    """Let a live migration fail; the playbook must report the reason, and the VM must run afterwards."""
    vm, (first, second, _third) = cluster.small[0], cluster.nodes
    succeed(cluster.inventory, "vm/migrate", "-e", f"vms={vm}", "-e", f"to={first}")
    certificate = "/etc/pki/qemu/server-cert.pem"
    cluster.ask(second, f"mv {certificate} {certificate}.away")
    done = play(cluster.inventory, "vm/migrate", "-e", f"vms={vm}", "-e", f"to={second}")
    cluster.ask(second, f"mv {certificate}.away {certificate}")
    expect(f"{vm}: migrate_to failed on {first}" in done.text, "migrate.yml does not give the reason")
    node = cluster.speaker()
    cluster.ask(node, f"crm_resource --cleanup --resource vm-{vm}; crm_resource --wait")
    expect(vm in cluster.where(), f"{vm} does not run")
    return f"reported, exit status {done.status}"


def rolling_reboot(cluster: Cluster) -> str:
    """Kill a rolling reboot at the second node and repeat it; each node must reboot once, and no VM may restart."""
    before, guest = cluster.boots(cluster.nodes), cluster.boot(GUEST)
    begin, second = time.monotonic(), cluster.nodes[1]
    with start(cluster.inventory, "rolling_reboot") as run:
        while run.poll() is None and cluster.boot(second) == before[second]:
            time.sleep(2)
        os.killpg(run.pid, signal.SIGKILL)
    middle = cluster.boots(cluster.nodes)
    expect(middle[cluster.nodes[0]] != before[cluster.nodes[0]], "the first node was not rebooted")
    wait_up(cluster, second)
    middle = cluster.boots(cluster.nodes)
    succeed(cluster.inventory, "rolling_reboot")
    after = cluster.boots(cluster.nodes)
    expect(all(after[node] != before[node] for node in cluster.nodes), "a node was not rebooted")
    expect(after[cluster.nodes[0]] == middle[cluster.nodes[0]], "the first node was rebooted twice")
    expect(after[second] == middle[second], "the second node was rebooted twice")
    expect(guest and cluster.boot(GUEST) == guest, f"{GUEST} was restarted, or does not answer")
    return f"{time.monotonic() - begin:.0f} s for three nodes, interrupted once"


def wait_up(cluster: Cluster, node: str) -> None:
    """Wait until a node answers on SSH."""
    wait(lambda: [] if cluster.ask(node, "echo up") else [f"{node} does not answer"], BOOT_SECONDS)


def rolling_update(cluster: Cluster) -> str:
    """Replace a library on a node; rolling_update.yml must restart the service that uses it, and reboot nothing."""
    before = cluster.boots(cluster.nodes)
    node = cluster.nodes[2]
    cluster.ask(node, "f=$(ls /usr/lib/x86_64-linux-gnu/libvirt.so.0.*); cp $f $f.new && mv $f.new $f")
    started = cluster.ask(node, STARTED)
    seconds = succeed(cluster.inventory, "rolling_update").seconds
    expect(cluster.boots(cluster.nodes) == before, "a node was rebooted")
    expect(cluster.ask(node, STARTED) != started, "libvirtd was not restarted")
    return f"{seconds:.0f} s"


def stop_and_start(cluster: Cluster) -> str:
    """Stop and power off the cluster; starting it must be refused with too few nodes, and then succeed."""
    vms = set(cluster.where())
    stopping = succeed(cluster.inventory, "cluster_stop", "-e", "poweroff=true").seconds
    lab_py(cluster.inventory, "start", cluster.nodes[0])
    wait_up(cluster, cluster.nodes[0])
    refuse(cluster, "Nothing was started: of 3 nodes only .* 2 are needed", "cluster_start", "-e", "wait=10")
    lab_py(cluster.inventory, "start", "all")
    starting = succeed(cluster.inventory, "cluster_start").seconds
    expect(set(cluster.where()) == vms, "not all VMs run")
    return f"stopped and off in {stopping:.0f} s, started in {starting:.0f} s"


def power_cut(cluster: Cluster) -> str:
    """Cut the power of all nodes, and start the cluster again."""
    vms = set(cluster.where())
    lab_py(cluster.inventory, "kill", "all")
    lab_py(cluster.inventory, "start", "all")
    seconds = succeed(cluster.inventory, "cluster_start").seconds
    expect(set(cluster.where()) == vms, "not all VMs run")
    return f"all VMs run after {seconds:.0f} s"


def site(cluster: Cluster) -> str:
    """Check that site.yml does not undo a drain."""
    node = cluster.nodes[1]
    succeed(cluster.inventory, "drain", "-e", f"node={node}")
    seconds = succeed(cluster.inventory, "site", "--tags", "ha,vm").seconds
    expect(node not in cluster.where().values(), f"{node} has VMs again")
    succeed(cluster.inventory, "undrain", "-e", f"node={node}")
    return f"{seconds:.0f} s"


DOMAIN = "<domain type='qemu'><name>alone</name><memory unit='MiB'>32</memory><os><type>hvm</type></os></domain>"


TRIES = (
    ("live migration of a busy guest", migration),
    ("drain with parallel migrations", in_parallel),
    ("bad input", bad_input),
    ("site.yml and a drained node", site),
    ("failed live migration", failed_migration),
    ("rolling reboot, interrupted", rolling_reboot),
    ("rolling update", rolling_update),
    ("stop and start", stop_and_start),
    ("power cut", power_cut),
)


def cases(inventory: Path, first: str | None) -> Iterator[Outcome]:
    """Run the tests from the title `first` on."""
    cluster = Cluster(inventory)
    titles = [title for title, _test in TRIES]
    for title, test in TRIES[titles.index(first) if first else 0 :]:
        try:
            yield f"{title}: {test(cluster)}", [f"left behind: {one}" for one in cluster.leftovers()]
        except Failure as error:
            yield title, [str(error)]


if __name__ == "__main__":
    os.environ.setdefault("LAB_SSH_TIMEOUT", "20")
    report(cases(Path(sys.argv[1]).resolve(), sys.argv[2] if len(sys.argv) > 2 else None))
