"""Today's code takes over a cluster of a release, with what it stored. Its VMs have no system, to save time.

RELEASE=0.1 chooses another release than the newest. test_upgrade.py does the same on Debian 12, with guests
that write. tests/unit/releases opens what needs no cluster.
"""

from __future__ import annotations

import json

import pytest

from tests.lab.harness import basics
from tests.lab.harness.basics import recreate, wait
from tests.lab.harness.cluster import Cluster
from tests.lab.harness.repository import SERVER
from tests.unit.last_release import chosen_release

# The fixture `released` creates the machines, because a stock lab would also build images for guests.
pytestmark = [pytest.mark.lab("release", start="nothing", guests="none"), pytest.mark.story]

VMS = ("vm1", "vm2")
# It is stopped, so that the test can write to its disk.
STORED = "vm3"
HOME = "node1"
SECONDS = 300
DISK = f"""
import sys, rados, rbd
ceph = rados.Rados(conffile="/etc/ceph/ceph.conf")
ceph.connect()
with rbd.Image(ceph.open_ioctx("vms"), "{STORED}.disk0", read_only=sys.argv[1] == "read") as disk:
    content = sys.argv[2].encode().ljust(16) * (disk.size() // 16)
    if sys.argv[1] == "write":
        disk.write(content, 0)
    same = disk.read(0, disk.size()) == content
sys.exit(0 if same else "The disk has other content.")
""".encode()


@pytest.fixture
def released(lab, tmp_path):
    """Let the release build a cluster. `released("vm/backup")` runs more of its playbooks."""
    release = chosen_release()
    clone = release.unpack(tmp_path)

    def run(playbook, *words):
        assert not basics.play(lab.inventory, playbook, *words, clone=clone).status, f"{playbook}.yml of {release}"

    recreate(lab.inventory)
    lab("ssh", HOME, SERVER)
    run("site")
    return run


def disk(cluster: Cluster, verb: str, word: str) -> None:
    """Fill the disk of the stopped VM with a word (write), or fail unless it is full of that word (read)."""
    cluster.run(HOME, f"python3 - {verb} {word}", stdin=DISK, seconds=SECONDS)


def store(cluster: Cluster, released) -> str:
    """Let the release take a snapshot and a backup, each of other content. Return the ID of the backup."""
    disk(cluster, "write", "snapshot")
    released("vm/snapshot", "-e", f"vms={STORED} snapshot=released")
    disk(cluster, "write", "backup")
    released("vm/backup", "-e", f"vms={STORED}")
    disk(cluster, "write", "later")
    return str(json.loads(cluster.run(HOME, f"cairn-backup points {STORED} newest", seconds=SECONDS))["id"])


@pytest.mark.number(341)
@pytest.mark.timeout(7200)
def test_upgrade_from_the_last_release(released, cluster, site, play, record_property):
    release = chosen_release()
    record_property("built by", release.name)
    point = store(cluster, released) if {"snapshot", "backup"} <= release.formats.keys() else None
    wait(lambda: [f"{vm} does not run" for vm in VMS if not cluster.sampler.pids(vm)], 60)
    before = list(map(cluster.sampler.pids, VMS))

    if release.formats["inventory"] == 1:
        asked = site.play("site")
        assert asked.status, "backups have begun without a question"
        assert "preflight_new_defaults" in asked.text
        play("site", "-e", "preflight_new_defaults=true")
    else:
        play("site")
    site.unchanged()
    assert list(map(cluster.sampler.pids, VMS)) == before, "a VM was restarted"

    other = min(cluster.nodes.keys() - cluster.sampler.nodes("vm1"))
    play("vm/migrate", vms="vm1", to=other)
    assert other in cluster.sampler.nodes("vm1")

    if point:
        play("vm/rollback", vm=STORED, snapshot="released")
        disk(cluster, "read", "snapshot")
        play("vm/restore", vm=STORED, over=STORED, point=point)
        disk(cluster, "read", "backup")


@pytest.mark.number(342)
def test_the_remaining_steps_of_the_changelog_stop_no_vm(cluster, site, play):
    play("rolling_reboot")
    cluster.run(HOME, SERVER, seconds=SECONDS)
    # By default, it would keep the secrets of a cluster that is younger than an hour.
    assert "The old keys are no longer valid." in play("rotate_secrets", older_than=0)
    play("verify")
    site.unchanged()
    for vm in VMS:
        assert {bool(one.nodes) for one in cluster.sampler.seen[vm]} == {True}, f"{vm} has stopped"
