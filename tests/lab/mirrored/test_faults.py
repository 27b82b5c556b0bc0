"""Nodes, links, disks and the store fail under guests that write to a mirrored pool. No record is lost."""

from __future__ import annotations

import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from network import OUT

from tests.lab.harness.basics import expect, record, wait
from tests.lab.harness.cluster import PYTHON
from tests.lab.harness.migrations import TABLE, SlowCopy, block
from tests.lab.mirrored.copies import (
    LAB,
    POOL,
    VM,
    WITH_POOL,
    await_alone,
    await_fenced,
    await_home,
    nodes_of,
    survived,
)
from tests.lab.pools.kinds import ANSWER_SECONDS, await_records
from tests.lab.pools.test_faults import BYSTANDER_SECONDS, READ_MUCH, WRITE_MUCH

pytestmark = LAB
MINUTE = 60
SECOND_LOST_SECONDS = 10
DRBD_PORTS = "11000-14999"
GROUP = f"cairn-{POOL}"
# As if somebody had told the table that the copy is current.
ACQUIRE = f"""{WITH_POOL}
try:
    pool.acquire("{VM}.disk0")
except Exception as error:
    print(getattr(error, "code", repr(error)))
"""
# The kernel fails every request for the data of the thin pool, until the next boot.
BREAK_DISK = f"dmsetup wipe_table --noflush --nolockfs --noudevsync {GROUP.replace('-', '--')}-+pool_tdata"
# The pool is never oversold, so it takes somebody else's volume to fill it.
FILL_POOL = f"""
lvcreate --name filler --virtualsize 1T --thin {GROUP}/+pool || exit
dd if=/dev/zero of=/dev/{GROUP}/filler bs=4M oflag=direct status=none
lvs --noheadings --options data_percent {GROUP}/+pool | grep 100
"""


def cut_replication(cluster, node, peer):
    """Keep DRBD on a node from its peer, and nothing else, so that nobody is fenced for it."""
    addresses = ", ".join(
        address for address, name in cluster.addresses.items() if name == peer and address != "127.0.0.1"
    )
    block(cluster, node, *(f"ip saddr {{ {addresses} }} tcp {end} {DRBD_PORTS} drop" for end in ("sport", "dport")))


def test_the_primary_is_killed(writing):
    primary, secondary = nodes_of(writing)
    with survived(writing, primary) as runs:
        start = time.monotonic()
        writing.kill(primary)
        await_records(writing, start, VM, not_run=runs[VM])
        await_home(writing, secondary)
    seconds = round(writing.acks.first(VM, start, runs[VM]) - start)
    print(f"{VM} writes again after {seconds} s")
    record("failover in a mirrored pool", seconds, "s", note="The target is 1.5 times that of Ceph in test-pools.")


def test_the_secondary_is_killed(writing):
    primary, secondary = nodes_of(writing)
    with survived(writing, secondary):
        start = time.monotonic()
        writing.kill(secondary)
        await_alone(writing, primary)
        await_records(writing, time.monotonic(), VM)
        stall = writing.acks.stall(VM, start, time.monotonic())
    print(f"{VM} has waited {stall:.1f} s")
    record("wait of a VM whose second node is lost", round(stall, 1), "s", str(SECOND_LOST_SECONDS))
    assert stall < BYSTANDER_SECONDS


def test_a_stale_copy_does_not_start(writing):
    """The link is cut, the guest writes on, and then its node dies and stays away."""
    primary, secondary = nodes_of(writing)
    driver, machine = writing.lab.driver, writing.nodes[primary]
    with survived(writing, primary):
        cut_replication(writing, secondary, primary)
        await_alone(writing, primary)
        await_records(writing, time.monotonic(), VM)
        # Its fence switches it on again.
        driver.delay_boot(machine, 10 * ANSWER_SECONDS)
        try:
            writing.kill(primary)
            start = time.monotonic()
            writing.run(secondary, f"nft delete table {TABLE}")
            await_fenced(writing, primary)
            time.sleep(2 * MINUTE)
            assert (
                writing.run(secondary, PYTHON, stdin=ACQUIRE.encode(), seconds=ANSWER_SECONDS).strip() == "copy_stale"
            )
            assert VM not in writing.run(secondary, "virsh list --name").split()
            assert writing.acks.since(VM, start + 1) == []
        finally:
            driver.delay_boot(machine, 0)
            writing.kill(primary)


@pytest.mark.parametrize("end", ["source", "target"])
def test_a_node_is_killed_during_a_migration(site, writing, end):
    source, target = nodes_of(writing)
    killed, left = (source, target) if end == "source" else (target, source)

    def one_primary():
        return [] if "Primary/Primary" in writing.run(source, "cat /proc/drbd") else ["no copy has two primaries"]

    with ThreadPoolExecutor() as threads, survived(writing, killed):
        copy = SlowCopy(writing, VM, target)
        playbook = threads.submit(site.play, "vm/migrate", vms=VM, to=target)
        wait(lambda: [] if playbook.done() else one_primary(), ANSWER_SECONDS)
        expect(not playbook.done(), "the playbook has ended before the copy began")
        copy.await_begin()
        writing.kill(killed)
        await_records(writing, time.monotonic() + 1, VM)
        await_home(writing, left)
        playbook.result()


def test_all_links_are_out_for_a_minute(writing, record_property):
    with survived(writing):
        writing.cable(OUT, tuple(writing.nodes))
        time.sleep(MINUTE)
        end = time.monotonic()
    seconds = max(writing.acks.first(vm, end) for vm in writing.guests) - end
    record_property("all guests write after the links' return", f"{seconds:.0f} s")


def test_all_nodes_lose_their_power(writing, record_property):
    with survived(writing, *writing.nodes) as runs:
        writing.kill(*writing.nodes)
        start = time.monotonic()
    seconds = max(writing.acks.first(vm, start, runs[vm]) for vm in runs) - start
    record_property("all guests write after the power's return", f"{seconds:.0f} s")


# The full pool comes first: it only hurts a guest that writes blocks for the first time.
@pytest.mark.parametrize("fault", [FILL_POOL, BREAK_DISK], ids=["pool_is_full", "disk_fails"])
def test_the_primary_loses_its_copy_and_comes_back_with_the_old_one(writing, fault):
    primary, secondary = nodes_of(writing)
    with survived(writing, primary) as runs:
        writing.run(primary, fault, seconds=ANSWER_SECONDS)
        writing.run(VM, f"rm -f /run/written; {WRITE_MUCH}")
        await_alone(writing, secondary)
        wait(lambda: [] if writing.succeeds(VM, READ_MUCH) else ["its new file is not whole"], ANSWER_SECONDS)
        await_records(writing, time.monotonic())
        assert writing.restarted(runs) == []
        if fault == FILL_POOL:
            writing.run(primary, f"lvremove --yes {GROUP}/filler && sync")
        start = time.monotonic()
        writing.kill(primary)
        await_records(writing, start, VM, not_run=runs[VM])


def test_a_disk_that_would_oversell_the_pool_is_refused(site, writing):
    declared = site.tree["vms"]["hosts"][VM]
    declared["vm_disks"] = [{"size": "64GiB"}]
    with survived(writing):
        site.refuse(f"pool {POOL}", "site", "--tags", "vm")
    del declared["vm_disks"]


def test_etcd_loses_its_majority(writing):
    """Guests write on. One that then loses its second copy must wait, because nobody could note that."""
    primary, secondary = nodes_of(writing)
    with survived(writing):
        for node in set(writing.nodes) - {primary}:
            writing.repairs.callback(writing.on, node, "systemctl start --no-block etcd")
            writing.run(node, "systemctl stop etcd")
        start = time.monotonic()
        status = writing.on(primary, "cairn status", seconds=2 * MINUTE)
        time.sleep(max(0, start + 2 * MINUTE - time.monotonic()))
        assert max(writing.acks.stall(vm, start, time.monotonic()) for vm in writing.guests) < BYSTANDER_SECONDS
        assert "etcd" in (status.stdout + status.stderr).decode()
        cut_replication(writing, secondary, primary)
        start = time.monotonic()
        time.sleep(MINUTE)
        # A write may have been under way.
        assert writing.acks.since(VM, start + SECOND_LOST_SECONDS) == []
