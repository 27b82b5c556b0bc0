"""Backups are complete, or say that they have failed."""

from __future__ import annotations

import json
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.lab.backup.small import Backups
from tests.lab.harness.basics import wait
from tests.lab.harness.cluster import benchmark
from tests.lab.harness.repository import FOLDER, NIGHT_SECONDS

pytestmark = pytest.mark.lab("data")

# Holds a node in the middle of its next backup.
CATCH = "until pkill -STOP -f '^restic backup . --json'; do sleep 0.1; done"
MISTAKES = {
    "no_repository": ("backup_repository", "nas:/backup", "is not a repository"),
    "no_password": ("backup_password", None, "needs backup_password"),
    "wrong_password": ("backup_password", "another", "its password is not backup_password"),
    "wrong_port": ("backup_repository", "rest:http://10.94.0.11:1/lab/", "it is unreachable"),
}


@pytest.fixture
def backups(site):
    return Backups(site)


@pytest.fixture
def vm(backups):
    """A new small VM, which is the only one that the nodes back up."""
    name = f"small{time.time():.0f}"
    backups.create(name)
    backups.choose(name)
    return name


@pytest.mark.number(44)
def test_two_backups_of_running_guests_equal_their_disks(backups, site, cluster, record_property):
    for which in ("first", "second"):
        start = time.monotonic()
        site.succeed("vm/backup", vms=",".join(cluster.guests))
        seconds = time.monotonic() - start
        read = [backups.points(name)[-1]["summary"] for name in cluster.guests]
        files = sum(one["files_new"] + one["files_changed"] for one in read)
        record_property(f"{which} backup of two guests", f"{seconds:.0f} s, {files} files read")
    # The first prune follows the backups, and locks the repository.
    for node in cluster.nodes:
        backups.work(node)
    for name in cluster.guests:
        backups.expect_equal(name)
    site.unchanged()


@pytest.mark.number(45)
@pytest.mark.usefixtures("backups")
@pytest.mark.parametrize(("variable", "value", "sentence"), MISTAKES.values(), ids=MISTAKES)
def test_a_wrong_repository_or_password_is_said_at_once(site, variable, value, sentence):
    values = site.tree["nodes"]["vars"]
    right, values[variable] = values[variable], value
    done = site.play("site", "--tags", "backup")
    assert done.status
    assert sentence in done.text
    values[variable] = right
    site.succeed("site", "--tags", "backup")


@pytest.mark.number(46)
def test_a_full_or_stopped_repository_is_noticed_and_the_next_backup_succeeds(backups, vm):
    assert not backups.back_up(vm)
    backups.run("write", f"{vm}.disk0", 8, 12)
    backups.on(f"mount -o remount,size=$(($(du -sm {FOLDER} | cut -f1) + 2))M {FOLDER}")
    backups.on(f"dd if=/dev/zero of={FOLDER}/filler bs=64k 2>/dev/null; true")
    assert backups.back_up(vm), "the full repository was not noticed"
    assert len(backups.points(vm)) == 1
    backups.on(f"cairn-backup points {vm} newest")
    backups.on(f"rm {FOLDER}/filler; mount -o remount,size=3G {FOLDER}; systemctl stop cairn-backup-test")
    assert backups.back_up(vm), "the stopped server was not noticed"
    backups.serve()
    assert not backups.back_up(vm)
    backups.expect_equal(vm)


@pytest.mark.number(47)
def test_an_unreadable_chunk_makes_no_backup_and_leaves_the_old_one(backups, vm):
    assert not backups.back_up(vm)
    backups.run("write", f"{vm}.disk0", 0, 8)
    with backups.injected("fail_reads"):
        assert "can't be read" in backups.back_up(vm)
    assert len(backups.points(vm)) == 1
    assert not backups.back_up(vm)
    backups.expect_equal(vm)


def changes(backups, disk):
    """Change a disk in one way after another, and yield the name of each change when it is made."""
    image, snapshot = f"vms/{disk}", f"vms/{disk}@old"
    yield "first"
    backups.on(f"rbd resize --no-progress --size 41 {image}")
    backups.run("write", disk, 22, 19)
    yield "grown"
    backups.on(f"rbd snap create --no-progress {snapshot}")
    backups.run("discard", disk, 0, 5)
    yield "discarded"
    backups.run("write", disk, 0, 6)
    yield "written"
    # Ceph's fast difference doesn't see what this changes.
    backups.on(f"rbd snap rollback --no-progress {snapshot}; rbd snap rm --no-progress {snapshot}")
    yield "rolled back"
    backups.on(f"rbd snap purge --no-progress {image}; rbd rm --no-progress {image}; rbd create --size 13 {image}")
    backups.run("write", disk, 0, 13)
    yield "recreated smaller"
    # Another disk takes its name, with the same size, and a snapshot of the same name as that of the last backup.
    last = json.loads(backups.on(f"rbd snap ls --format json {image}"))[-1]["name"]
    backups.on(f"rbd rename {image} {image}-old && rbd trash mv {image}-old && rbd create -s 13 {image}-new")
    backups.run("write", f"{disk}-new", 0, 13)
    backups.on(f"rbd snap create --no-progress {image}-new@{last} && rbd rename {image}-new {image}")
    yield "renamed"


@pytest.mark.number(48)
def test_each_backup_equals_a_disk_that_grows_rolls_back_and_is_replaced(backups, vm):
    for what in changes(backups, f"{vm}.disk0"):
        print(f"The disk: {what}")
        assert not backups.back_up(vm)
        backups.expect_equal(vm)


@pytest.mark.number(64)
def test_after_a_clock_went_back_the_next_backup_comes_unasked_and_is_the_newest(backups, vm):
    backups.on("apt-get install -y -qq --no-install-recommends libfaketime")
    with backups.injected("run_ahead"):
        assert not backups.back_up(vm)
    backups.run("write", f"{vm}.disk0", 0, 8)
    backups.on("systemctl start cairn-backup.service")
    days = [one["at"][:10] for one in backups.record(vm)["points"]]
    assert len(days) > 1
    assert days[-2] > days[-1]
    backups.expect_equal(vm)


@pytest.mark.number(50)
def test_a_backup_that_two_nodes_ask_for_is_made_once(backups, vm):
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda node: backups.run("request", vm, node=node), ("node1", "node2")))
        list(pool.map(backups.work, backups.cluster.nodes))
    assert backups.record(vm).get("at"), backups.record(vm)
    assert len(backups.points(vm)) == 1


@pytest.mark.number(70)
def test_the_backups_of_another_cluster_are_only_continued_with_backup_replaces(backups, vm, play):
    assert not backups.back_up(vm)
    # A backup that has failed earlier may have left its lock.
    backups.restic("unlock", "--remove-all")
    backups.restic("tag", "--host", vm, "--remove cluster=$(ceph fsid) --add cluster=lost")
    assert "backup_replaces: lost" in backups.back_up(vm)
    assert len(backups.points(vm)) == 1
    play("site", "--tags", "backup", backup_replaces="lost")
    backups.choose(vm)
    assert not backups.back_up(vm)


@pytest.mark.number(65)
@pytest.mark.usefixtures("backups")
def test_a_backup_reads_little_more_than_has_changed(site, cluster):
    # Their writes would be noise in the measurement.
    site.succeed("vm/power", vms=",".join(cluster.guests), power="stopped")
    found = benchmark("backup", site.path)
    assert found["objects read for each that has changed"] <= 2


@pytest.mark.number(49)
def test_thirty_vms_are_each_backed_up_once_although_a_node_is_lost(backups, cluster, record_property):
    prefix, staying, lost = f"night{time.time():.0f}", ("node1", "node2"), "node3"
    names = sorted(f"{prefix}-{number}" for number in range(1, 31))
    with ThreadPoolExecutor(3) as pool:
        # Not on the node that is lost: libvirt knows each only on one.
        list(pool.map(backups.create, names, staying * 15))
    backups.choose(*names)
    start, waiting = time.monotonic(), list(names)
    for node in cluster.nodes:
        cluster.on(node, "systemctl start --no-block cairn-backup.service")
    wait(lambda: [] if backups.record(names[5]).get("at") else ["no backup yet"], NIGHT_SECONDS)
    backups.on(CATCH, lost)
    cluster.kill(lost)

    def missing():
        for node in staying:
            cluster.on(node, "systemctl start --no-block cairn-backup.service")
        while waiting and backups.record(waiting[0]).get("at"):
            del waiting[0]
        return [f"{name} has no backup: {backups.record(name).get('problem')}" for name in waiting[:1]]

    wait(missing, NIGHT_SECONDS)
    record_property("30 VMs backed up, with a node lost", f"{time.monotonic() - start:.0f} s")
    assert sorted(point["hostname"] for point in backups.points(*names)) == names
    cluster.start(lost)
