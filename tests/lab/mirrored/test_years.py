"""A comparison finds a block that differs, and a person chooses a stale copy."""

from __future__ import annotations

import re
import time

from tests.lab.harness.basics import wait
from tests.lab.harness.cluster import PYTHON
from tests.lab.harness.machines import Machines
from tests.lab.harness.migrations import TABLE
from tests.lab.mirrored.copies import (
    LAB,
    POOL,
    VM,
    WITH_POOL,
    await_alone,
    await_fenced,
    await_whole,
    nodes_of,
    survived,
)
from tests.lab.mirrored.test_faults import cut_replication
from tests.lab.pools.kinds import ANSWER_SECONDS, await_records, note, write

pytestmark = LAB
WITH_COPY = f"""{WITH_POOL}
from dataclasses import replace
from ansible_collections.cairn.hci.plugins.module_utils.verbs.migrate.copies import choose
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.drbd import drbd, table
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait
import os, subprocess
copy = pool.copy("{VM}.disk0")
"""
# Beneath DRBD, and at the end of the disk, where the guest doesn't write.
LAST_BLOCK = "print(pool.disks.group.device(copy.data), copy.entry.size // 4096 - 1)"
MAKE_DUE = "table.change(copy.entry, lambda now: replace(now, verified=0))"
KEEP = f"print(choose(dict(name={VM!r}, keep=True, by='test'), False)['changed'])"
# As somebody would who takes the handler for an obstacle.
BY_HAND = """
drbd.setup("disk-options", copy.number, "--fencing=dont-care")
drbd.setup("primary", copy.number, "--force=yes")
with open(copy.device, "r+b", buffering=0) as device:
    os.pwrite(device.fileno(), os.urandom(4096), copy.entry.size - 4096)
    os.fsync(device.fileno())
wait(lambda: not subprocess.call([drbd.SETUP, "secondary", str(copy.number)]), 60)
"""
DIFFER = f"The two copies of {VM} differ"


def call(cluster, node, code):
    return cluster.run(node, PYTHON, stdin=(WITH_COPY + code).encode(), seconds=ANSWER_SECONDS).strip()


def status(cluster, node):
    done = cluster.on(node, "cairn status", seconds=ANSWER_SECONDS)
    return " ".join((done.stdout + done.stderr).decode().split())


def test_a_comparison_finds_a_changed_block_and_a_choice_mends_it(writing):
    primary, secondary = nodes_of(writing)
    device, block = call(writing, primary, LAST_BLOCK).split()
    read = f"dd if={device} bs=4096 skip={block} count=1 iflag=direct status=none | sha256sum"
    good = writing.run(primary, read)
    with survived(writing):
        writing.run(secondary, f"dd if=/dev/urandom of={device} bs=4096 seek={block} count=1 oflag=direct")
        assert writing.run(secondary, read) != good
        call(writing, primary, MAKE_DUE)
        wait(lambda: [] if DIFFER in status(writing, primary) else ["no difference is reported"], ANSWER_SECONDS)
        assert call(writing, primary, KEEP) == "True"
        wait(lambda: [] if writing.run(secondary, read) == good else ["the block still differs"], ANSWER_SECONDS)
    assert writing.run(primary, read) == good
    assert DIFFER not in status(writing, primary)


def test_a_split_brain_is_reported_and_a_person_ends_it(site, writing):
    primary, secondary = nodes_of(writing)
    with survived(writing):
        cut_replication(writing, secondary, primary)
        await_alone(writing, primary)
        writing.run(secondary, "systemctl stop cairn-mirrored")
        call(writing, secondary, BY_HAND)
        writing.run(secondary, f"nft delete table {TABLE}; systemctl start cairn-mirrored")
        wait(lambda: [] if "split brain" in status(writing, primary) else ["nothing is reported"], ANSWER_SECONDS)
        shown = site.succeed("vm/choose_copy", vm=VM)
        assert f"{secondary}: {POOL}/{VM}.disk0: UpToDate, NOT current" in shown
        site.succeed("vm/choose_copy", vm=VM, keep=primary, seen=re.findall(r"seen=(\w+)", shown)[0])
    assert "split brain" not in status(writing, primary)


def test_a_person_starts_the_stale_copy_and_the_newer_one_is_replaced(site, writing):
    """Records are lost on purpose here, so a note tells the copies apart."""
    primary, secondary = nodes_of(writing)
    site.save()
    machines, run = Machines(site.path), writing.runs()[VM]
    driver, machine = writing.lab.driver, writing.nodes[primary]
    write(machines, VM, "older")
    try:
        cut_replication(writing, secondary, primary)
        await_alone(writing, primary)
        write(machines, VM, "newer")
        # Its fence switches it on again.
        driver.delay_boot(machine, 10 * ANSWER_SECONDS)
        writing.kill(primary)
        start = time.monotonic()
        writing.run(secondary, f"nft delete table {TABLE}")
        await_fenced(writing, primary)
        assert f"{VM} can't start on {secondary}" in status(writing, secondary)
        shown = site.succeed("vm/choose_copy", vm=VM)
        assert f"{secondary}: {POOL}/{VM}.disk0: UpToDate, NOT current" in shown
        assert writing.acks.since(VM, start + 1) == []
        seen = re.findall(rf"keep={secondary} -e seen=(\w+)", shown)[0]
        site.succeed("vm/choose_copy", vm=VM, keep=secondary, seen=seen, powered_off=True)
        await_records(writing, start + 1, VM, not_run=run)
        assert note(machines, VM) == "older"
    finally:
        driver.delay_boot(machine, 0)
        writing.kill(primary)
        writing.heal()
    await_whole(writing)
    assert machines.inside(VM, "echo 3 > /proc/sys/vm/drop_caches; cat /data/note") == "older"
    assert "split brain" not in status(writing, secondary)
