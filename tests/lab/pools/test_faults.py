"""Nodes, paths and the store fail under guests that write to NFS and to a SAN. No record is lost."""

from __future__ import annotations

import subprocess
import time
from contextlib import contextmanager
from functools import partial

import pytest
from host import ssh_command
from network import IN, SILENT
from plan import MANAGEMENT, STORAGE

from tests.lab.harness.basics import record, wait
from tests.lab.pools.kinds import ANSWER_SECONDS, KINDS, LAB, await_records, each, home

pytestmark = LAB
shared = each("nfs", "san")

CEPH, LOCAL = KINDS["ceph"].vm, KINDS["local"].vm
AWAY_SECONDS, LEASE_SECONDS = 120, 90
# Far less than the store is away, but User Mode Linux is slow.
STATUS_SECONDS = BYSTANDER_SECONDS = 60
DROP = """table ip lab {{
    chain input {{ type filter hook input priority -10; ip saddr {{ {0} }} drop; }}
    chain output {{ type filter hook output priority -10; ip daddr {{ {0} }} drop; }}
}}
"""
FILLER = "/srv/vms/.filler"
# The commands that fill a pool, and that make room again.
FILLING = {
    "nas": (
        f"fallocate --length 1T {FILLER}; dd if=/dev/zero of={FILLER}.rest bs=4k conv=fsync; true",
        f"rm -f {FILLER}*",
    ),
    "fast": (
        "lvcreate -qq --thin cairn-fast/+pool --virtualsize 1T --name filler && "
        "! dd if=/dev/zero of=/dev/cairn-fast/filler bs=4M oflag=direct",
        "lvremove -qq --yes cairn-fast/filler",
    ),
}
# The guest's disk has no room for it in the pool yet.
WRITE_MUCH = """
head -c 16777216 /dev/urandom > /run/much
trap '' HUP
(cp /run/much /data/much && sync && touch /run/written) < /dev/null > /dev/null 2>&1 &
"""
READ_MUCH = "test -e /run/written && dd if=/data/much iflag=direct bs=1M status=none | cmp - /run/much"


class Server:
    """The lab's storage server."""

    def __init__(self, cluster):
        self.lab, self.machine = cluster.lab, cluster.lab.plan.storage_server
        self.addresses = [one.partition("/")[0] for one in (self.machine.address, *self.machine.storage_addresses)]

    def run(self, command):
        subprocess.run([*ssh_command(self.addresses[0]), command], stdin=subprocess.DEVNULL, check=True)

    @contextmanager
    def silent(self, *segments):
        self.lab.storage.connect(self.machine, set(segments), SILENT)
        try:
            yield
        finally:
            self.lab.storage.connect(self.machine, set(segments), IN)

    @contextmanager
    def off(self):
        self.lab.storage.kill([self.machine])
        try:
            yield
        finally:
            self.lab.start([self.machine])


@pytest.fixture
def server(cluster):
    return Server(cluster)


@contextmanager
def unharmed(cluster):
    """Afterwards, all guests write again by themselves, and none has restarted or lost a record."""
    runs = cluster.runs()
    yield
    await_records(cluster, time.monotonic())
    assert cluster.harmed(runs) == []


def cut(cluster, node, addresses):
    cluster.run(node, "nft -f -", stdin=DROP.format(", ".join(addresses)).encode())


def fail_over(site, cluster, vm, fault):
    """Apply a fault to a node with this VM and the one in Ceph; return the seconds until each writes elsewhere."""
    node = max(set(site.hosts) - {home(site, LOCAL)})
    site.succeed("vm/migrate", vms=f"{vm},{CEPH}", to=node)
    runs, start = cluster.runs(), time.monotonic()
    fault(node)
    for guest in (vm, CEPH):
        await_records(cluster, start, guest, not_run=runs[guest])
    assert node not in {cluster.homes()[guest] for guest in (vm, CEPH)}
    cluster.heal()
    await_records(cluster, time.monotonic())
    wait(cluster.ill, ANSWER_SECONDS)
    assert [one for guest in runs for one in (*cluster.lost(guest), *cluster.acks.together(guest, start))] == []
    assert LOCAL not in cluster.restarted(runs)
    return [round(cluster.acks.first(guest, start, runs[guest]) - start) for guest in (vm, CEPH)]


@shared
def test_a_node_is_killed(site, writing, kind):
    seconds, on_ceph = fail_over(site, writing, kind.vm, writing.kill)
    most = on_ceph + LEASE_SECONDS if kind == KINDS["nfs"] else round(1.5 * on_ceph)
    print(note := f"{kind.vm} writes again after {seconds} s, and {CEPH} after {on_ceph} s")
    record(f"failover in the pool {kind.pool}", seconds, "s", str(most), note)


@shared
def test_a_node_is_cut_off_but_reaches_the_store(site, writing, kind, record_property):
    def fault(node):
        cut(writing, node, {address for address, name in writing.addresses.items() if name != node} - {"127.0.0.1"})

    seconds, _ = fail_over(site, writing, kind.vm, fault)
    record_property(f"failover of {kind.vm} from a node that is cut off", f"{seconds} s")


@shared
def test_the_store_is_away_for_two_minutes(writing, server, kind, record_property):
    """The NAS loses its cables, so that leases end. The SAN loses its power, and with it all sessions."""
    node = writing.homes()[kind.vm]
    with unharmed(writing), server.silent(MANAGEMENT, STORAGE) if kind == KINDS["nfs"] else server.off():
        start = time.monotonic()
        time.sleep(AWAY_SECONDS / 2)
        status = writing.on(node, "cairn status", seconds=STATUS_SECONDS)
        time.sleep(max(0, start + AWAY_SECONDS - time.monotonic()))
        end = time.monotonic()
    assert f"pool {kind.pool}" in (status.stdout + status.stderr).decode()
    assert writing.acks.stall(kind.vm, start, end) > AWAY_SECONDS / 2
    assert max(writing.acks.stall(vm, start, end) for vm in (CEPH, LOCAL)) < BYSTANDER_SECONDS
    record_property(f"{kind.vm} writes after its store's return", f"{writing.acks.first(kind.vm, end) - end:.0f} s")


@each("nfs", "local")
def test_a_full_pool_pauses_its_vm_until_there_is_room(writing, server, kind):
    node = writing.homes()[kind.vm]
    run = server.run if kind == KINDS["nfs"] else partial(writing.run, node, seconds=ANSWER_SECONDS)
    fill, empty = FILLING[kind.pool]

    def running():
        state = writing.run(node, f"virsh domstate --reason {kind.vm}")
        return [] if "I/O error" in state else [f"{kind.vm} is {state}"]

    with unharmed(writing):
        # After a migration, a local disk has all its blocks.
        writing.run(kind.vm, "fstrim /data")
        try:
            run(fill)
            writing.on(kind.vm, WRITE_MUCH)
            wait(running, ANSWER_SECONDS)
            await_records(writing, time.monotonic(), *writing.guests.keys() - {kind.vm})
        finally:
            run(empty)
    wait(lambda: [] if writing.succeeds(kind.vm, READ_MUCH) else ["its new file is not whole"], ANSWER_SECONDS)


@each("san")
def test_a_full_lun_refuses_a_larger_disk(site, writing, kind):
    """Its volumes are thick, so a guest never runs out of room."""
    disk = site.tree["vms"]["hosts"][kind.vm]["vm_disks"][0]
    size, disk["size"] = disk["size"], "64GiB"
    with unharmed(writing):
        site.refuse(f"pool {kind.pool}", "site", "--tags", "vm")
    disk["size"] = size


@each("san")
def test_each_path_is_lost_in_turn(writing, server, kind, record_property):
    node = writing.homes()[kind.vm]

    def paths(working):
        states = writing.run(node, "multipathd show paths raw format %t").split()
        return [] if states.count("active") == working else [f"the paths of {node} are {states}"]

    start = time.monotonic()
    with unharmed(writing):
        for segment in (MANAGEMENT, STORAGE):
            wait(lambda: paths(2), ANSWER_SECONDS)
            with server.silent(segment):
                wait(lambda: paths(1), ANSWER_SECONDS)
                await_records(writing, time.monotonic(), kind.vm)
    record_property("longest wait for a lost path", f"{writing.acks.stall(kind.vm, start, time.monotonic()):.0f} s")


@each("nfs")
def test_one_node_loses_its_path_for_longer_than_the_lease(writing, server, kind):
    """The other nodes still reach the share, and must leave the VM where it is."""
    node = writing.homes()[kind.vm]
    with unharmed(writing):
        cut(writing, node, server.addresses[1:])
        try:
            time.sleep(AWAY_SECONDS)
            assert writing.acks.since(kind.vm, time.monotonic() - LEASE_SECONDS) == []
        finally:
            writing.run(node, "nft delete table ip lab")
    assert writing.homes()[kind.vm] == node
