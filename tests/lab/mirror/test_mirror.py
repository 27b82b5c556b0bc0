"""Lose a whole cluster, go on in the second one, and come back: how long it takes, and what is lost.

The VM writes numbers to two disks (counter.py), so a missing number or disks of different age show.
"""

from __future__ import annotations

import re
import subprocess
import time

import pytest

from tests.lab.harness import ROOT
from tests.lab.harness.basics import wait
from tests.lab.mirror import counter
from tests.lab.mirror.side import COPY_SECONDS, DISKS, START_SECONDS, VM, Side

pytestmark = [pytest.mark.lab("east", start="stock"), pytest.mark.story]

# How long the cluster that comes back is watched.
CALM_SECONDS = 150.0
# The number from which the VM went on after the disaster.
TAKEN = ROOT / "build/lab-east/taken"


@pytest.fixture
def sides(lab, west):
    """East and west. The first test gets stock servers."""
    image = lab.inventory.with_name("counter.raw")
    if not image.exists():
        counter.write_image(image)
        west.create()
    return Side(lab), Side(west)


def move(source, target):
    """Move the VM to the other cluster; nothing may be lost. Return the time."""
    start = time.monotonic()
    source.play("vm/demote", vms=VM)
    last = source.numbers()
    # While it is off, because it would soon have written lost numbers again.
    assert target.numbers() == last
    target.play("vm/promote", vms=VM)
    assert target.numbers()[0] >= last[0]
    target.await_writes()
    return f"{time.monotonic() - start:.0f} s"


def differ(east, west):
    """Return a sentence if the newest copy is not what the VM had."""
    point = west.copied()
    texts = {side.content(f"mirror-{point}") for side in (east, west)}
    return [] if len(texts) == 1 and "" not in texts else [f"the disks of {point} differ"]


@pytest.mark.number(60)
def test_the_second_cluster_copies_a_vm_and_does_not_run_it(sides, record_property):
    east, west = sides
    # West only creates the VM as a copy if east answers.
    west.play("site", vm_state="absent")
    east.play("site")
    # Like a disk that was taken out of vm_disks. It must not stand in the way of any later test.
    east.ask(f"rbd create --size 4M vms/{VM}.data")
    record_property("first copy", f"{west.await_copy():.0f} s")
    wait(lambda: [] if f"{VM}.data" in west.ask("rbd ls vms") else ["west lacks the detached disk"], COPY_SECONDS)
    west.play("site")
    assert not west.runs()
    rename = ("ansible", "nodes", "-i", east.lab.inventory, "-m", "cairn.hci.vm_rename", "-a", f"name={VM} to=other")
    said = subprocess.run((*rename, "--check"), cwd=ROOT, input="", capture_output=True, text=True, check=False).stdout
    assert "is mirrored" in said


@pytest.mark.number(61)
def test_a_vm_moves_to_the_second_cluster_and_back_without_a_loss(sides, record_property):
    east, west = sides
    record_property("a VM moves to the second cluster", move(east, west))
    record_property("and back", move(west, east))


@pytest.mark.number(62)
def test_the_vm_of_a_lost_cluster_runs_on_the_second_one_with_disks_of_one_moment(sides, record_property):
    east, west = sides
    east.await_copy()
    east.lab("kill", east.node)
    start = time.monotonic()
    west.play("vm/promote", vms=VM, lost="east")
    west.await_writes()
    record_property("a lost cluster's VM runs on the second cluster", f"{time.monotonic() - start:.0f} s")
    # The promotion has removed all newer ones.
    first, second = west.numbers(max(re.findall(r"mirror-\d\S+", west.ask(f"rbd snap ls vms/{DISKS[0]}"))))
    assert 0 <= first - second <= 1
    TAKEN.write_text(str(first))


@pytest.mark.number(63)
def test_the_lost_cluster_comes_back_and_does_not_start_the_vm(sides, record_property):
    east, west = sides
    east.lab("start", east.node)
    wait(lambda: [] if east.ask("ceph health") else ["east is not back"], START_SECONDS)
    end = time.monotonic() + CALM_SECONDS
    while time.monotonic() < end:
        assert not east.runs()
        time.sleep(1)
    east.play("site")
    assert not east.runs()
    assert west.runs()
    lost = east.numbers()[0] - int(TAKEN.read_text())
    record_property("writes that are lost with a cluster", f"{lost / counter.RATE:.0f} s")


@pytest.mark.number(63)
def test_after_a_resync_the_copy_is_exact_and_the_vm_moves_back(sides, record_property):
    east, west = sides
    east.play("vm/resync", vms=VM)
    record_property("copied again after a resync", f"{west.await_copy():.0f} s")
    # A copy could have parts of what was given up. The first one may still be from before the disaster.
    west.await_copy()
    wait(lambda: differ(east, west), START_SECONDS)
    move(west, east)


@pytest.mark.number(63)
def test_the_end_of_mirroring_removes_its_keys(sides):
    east, _west = sides
    east.play("site", vm_mirror=False)
    east.play("site", vm_mirror=False, mirror_sites={}, mirror_secret="")
    keys = east.ask("ceph auth ls | grep ^client")
    assert "client.admin" in keys
    assert not re.search(r"client\.\w+-mirror", keys)
