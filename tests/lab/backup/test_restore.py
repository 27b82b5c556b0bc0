"""VMs start from their backups, also while nodes and the repository fail."""

from __future__ import annotations

import time
from contextlib import contextmanager

import pytest

from tests.lab.harness import life
from tests.lab.harness.acks import lost
from tests.lab.harness.basics import wait
from tests.lab.harness.life import BOOT_SECONDS, COPY_SECONDS, DEBIAN, LOG, LOGIN
from tests.lab.harness.repository import PORT, Repository

pytestmark = pytest.mark.lab("data")

TINY = "web1"
# The records, as a path in the file system of its disk.
RECORDS = "/witness"
AWAY_SECONDS = 120
# What a boot from a backup may take, compared with a normal one.
RATIO = 1.5
# As long as this exists, the nodes don't copy disks.
HOLD = "/var/tmp/hold"
HOLDING = f"""
mkdir -p /etc/systemd/system/cairn-restore-fetch.service.d
printf '[Unit]\\nConditionPathExists=!{HOLD}\\n' > /etc/systemd/system/cairn-restore-fetch.service.d/hold.conf
systemctl daemon-reload; touch {HOLD}"""
SILENCE = f"nft 'table inet away {{ chain input {{ type filter hook input priority 0; tcp dport {PORT} drop; }}; }}'"


@pytest.fixture
def repository(site):
    return Repository(site)


@pytest.fixture
def debian(site, repository):
    """Run only a Debian guest, whose boot reads its disk for a long time. No backup is due afterwards."""
    hosts = site.tree["vms"]["hosts"]
    if DEBIAN not in hosts:
        for own in hosts.values():
            own["vm_power"] = "stopped"
        life.declare_debian(site)
        site.succeed("site", "--tags", "vm")
        life.await_cloud_init(site)
        site.succeed("vm/backup", vms=",".join(hosts))


@contextmanager
def restored_copy(site, vm):
    """Restore a VM as a new one, whose disks are not copied yet. Afterwards, let them be copied, and remove it."""
    copy = f"{vm}-restored"
    for node in site.hosts:
        site.cluster.run(node, HOLDING)
    life.clear_console(site, copy)
    site.succeed("vm/restore", vm=vm, connected="false")
    site.adopt()
    yield copy
    life.end_head_start(site)
    for node in site.hosts:
        site.cluster.run(node, f"rm {HOLD}; systemctl start --no-block cairn-restore-fetch.service")
    wait(lambda: life.incomplete(site), COPY_SECONDS)
    life.remove(site, copy)


@pytest.mark.number(51)
def test_a_backup_has_every_earlier_record_and_boots(repository, cluster, play):
    cluster.install_witness()
    wait(lambda: [] if len(cluster.acks.of[TINY]) > 100 else [f"{TINY} writes nothing"], BOOT_SECONDS)
    before = list(cluster.acks.of[TINY])
    play("vm/backup", vms=TINY)
    read = f"cairn-backup files {TINY} {RECORDS} --to /tmp/files >&2 && cat /tmp/files{RECORDS} && rm -r /tmp/files"
    assert not lost(before, repository.on(read).encode())
    repository.on(f"cairn-backup proof {TINY} >&2")


@pytest.mark.number(53)
@pytest.mark.usefixtures("repository")
def test_a_restore_goes_on_after_the_loss_of_the_vms_node(site, record_property):
    site.succeed("vm/backup", vms=TINY)
    with restored_copy(site, TINY) as copy:
        life.shows(site, copy)
        assert life.incomplete(site), "the disks were copied too early"
        record_property("login after the loss of a node during a restore", f"{life.move_and_kill(site, copy):.0f} s")


@pytest.mark.number(52)
@pytest.mark.usefixtures("debian")
def test_a_deleted_vm_starts_from_its_backup_almost_as_fast_as_from_its_disk(site, cluster, play, record_property):
    def until_login(playbook, **answers):
        life.clear_console(site, DEBIAN)
        start = time.time()
        play(playbook, **answers)
        life.shows(site, DEBIAN)
        # The prompt is the last thing on the console, and may have come before the playbook ended.
        return float(cluster.run(life.home(site, DEBIAN), f"stat -c %.1Y {LOG.format(DEBIAN)}")) - start

    cluster.locks.close()  # It would slow down the disk that is being copied.
    play("vm/power", vms=DEBIAN, power="stopped")
    normal = until_login("vm/power", vms=DEBIAN, power="running")
    play("vm/backup", vms=DEBIAN)
    life.remove(site, DEBIAN)
    restored = until_login("vm/restore", vm=DEBIAN, new_name=DEBIAN)
    life.declare_debian(site)
    wait(lambda: life.incomplete(site), COPY_SECONDS)
    play("site")
    record_property("login after a start from a backup", f"{restored:.0f} s")
    record_property("login after a start from a disk", f"{normal:.0f} s")
    assert restored <= RATIO * normal


@pytest.mark.number(54)
@pytest.mark.usefixtures("debian")
def test_a_guest_waits_without_an_error_while_the_repository_is_silent(site, repository):
    with restored_copy(site, DEBIAN) as copy:
        node, read = life.home(site, copy), f"virsh domblkstat {copy} vda | grep rd_bytes"
        repository.on(SILENCE)
        # The outage has a fixed length. Its first half is for what restic has read ahead.
        time.sleep(AWAY_SECONDS / 2)
        before = repository.on(read, node)
        time.sleep(AWAY_SECONDS / 2)
        assert repository.on(read, node) == before, "the guest goes on reading without the repository"
        assert LOGIN not in repository.on(f"tr -cd '[:print:]' < {LOG.format(copy)}", node), "it had booted before"
        # An error would pause it.
        assert repository.on(f"virsh domstate {copy}", node).strip() == "running"
        repository.on("nft delete table inet away")
        life.shows(site, copy)
