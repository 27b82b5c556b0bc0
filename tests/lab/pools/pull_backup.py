"""Runs on a node, by test_life.py: backups of a running domain, with the real libvirt, QEMU, FUSE and restic.

The domain has a disk in the pool POOL of the environment, and no guest: QEMU's monitor writes to the disk instead.
"""

from __future__ import annotations

import os
import subprocess
import sys
from contextlib import closing, nullcontext
from importlib import import_module
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.claims import Busy
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt import pull
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.arrival import is_migrating
from ansible_collections.cairn.hci.plugins.module_utils.engines.libvirt.connection import binding, connect
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.chunks import CHUNK, chunk_path
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.places import place_of
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.storage import Storage
from ansible_collections.cairn.hci.plugins.module_utils.engines.store.opener import open_store
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup import job, save, served
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.restic import Restic
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.settings import Settings
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.find import FoundVm
from ansible_collections.cairn.hci.plugins.module_utils.verbs.snapshot.take import pass_backup

NAME, VOLUME, COUNT = "pull-trial", "pull-trial.disk0", 100
# The first chunks. Only they change after the first backup, and a node has little room.
COMPARED = 16
DOMAIN = """<domain type='qemu'><name>{name}</name><memory unit='MiB'>32</memory><os><type machine='q35'>hvm</type></os>
<devices><controller type='usb' model='none'/><disk type='{can.disk_type}'><source {key}='{place}'/><target dev='vda'/>
<driver type='{can.format}' cache='none' discard='unmap'/><alias name='ua-disk0'/></disk></devices></domain>"""
KILLED = f"""
import libvirt, os
from {pull.__name__} import PullBackup
PullBackup(libvirt.open("qemu:///system").lookupByName({NAME!r}), ["vda"], {CHUNK}).begin()
os._exit(0)
"""


class Trial:
    """A running domain. `marks` has the first byte of each chunk."""

    def __init__(self, folder, connection):
        self.folder, self.connection, self.storage = folder, connection, Storage()
        self.pool, self.marks = self.storage[os.environ["POOL"]], [0] * COUNT
        self.restic = Restic(Settings("vms", [], str(folder / "repository"), "secret", {}, False, "", 0, {}))
        self.restic.open()
        self.domain = None

    def start(self):
        key = "dev" if self.pool.can.disk_type == "block" else "file"
        self.pool.acquire(VOLUME)
        text = DOMAIN.format(
            name=NAME, can=self.pool.can, key=key, place=place_of(self.pool.can, f"{self.pool.name}/{VOLUME}")
        )
        # Its firmware would keep a processor busy.
        self.domain = self.connection.createXML(text, binding().VIR_DOMAIN_START_PAUSED)

    def stop(self):
        if self.domain:
            self.domain.destroy()
        self.domain = None
        self.pool.release(VOLUME)

    def write(self, chunk, mark):
        command = f'qemu-io -d /machine/peripheral/ua-disk0/virtio-backend "write -q -P {mark} {chunk * CHUNK} 4k"'
        assert not import_module("libvirt_qemu").qemuMonitorCommand(self.domain, command, 1)
        self.marks[chunk] = mark

    def vm(self):
        return FoundVm(NAME, "<domain/>", (f"{self.pool.name}/{VOLUME}",), (), self.domain and "own", self.domain)

    def back_up(self, meanwhile=lambda: None):
        """Make a backup, compare it with the disk as it was, and return how many chunks were read."""
        vm = self.vm()
        finder = SimpleNamespace(storage=self.storage, own="own", get=lambda _name: vm, is_here=lambda _vm: True)
        expected, watch, summary = self.marks[:COMPARED], save.watch, {}

        def watched(*arguments):
            meanwhile()
            summary.update(watch(*arguments))
            return summary

        with open_store() as finder.store, pytest.MonkeyPatch.context() as patch:
            patch.setattr(save, "watch", watched)
            patch.setattr(Storage, "connection", SimpleNamespace(cluster_id=lambda: "own"))
            point = job.VmBackup(finder, self.restic, self.restic.settings, lambda *_progress: None).run(NAME)[-1]
        assert self.restored(point["id"]) == expected
        # Four files describe the backup.
        return summary["files_new"] + summary["files_changed"] - 4

    def restored(self, point):
        target = self.folder / point
        self.restic.run("restore", point, "--target", str(target), "--include", "/disk0/0000/0*", seconds=600)
        files = (target / "disk0" / chunk_path(chunk) for chunk in range(COMPARED))
        found = [file.read_bytes()[0] if file.exists() else 0 for file in files]
        subprocess.run(["rm", "-r", target], check=True)
        return found

    def leftovers(self):
        nodes = pull.ask_qemu(self.domain, "query-named-block-nodes", {"flat": True})
        bitmaps = sum(len(node.get("dirty-bitmaps", ())) for node in nodes)
        return bitmaps, [file.name for file in pull.folder_of(self.domain).glob(f"{pull.OURS}*")]


@pytest.fixture(scope="module")
def trial(tmp_path_factory):
    with closing(connect("qemu:///system")) as connection:
        found = Trial(Path(tmp_path_factory.mktemp("trial")), connection)
        found.pool.create(VOLUME, COUNT * CHUNK)
        try:
            found.start()
            yield found
        finally:
            found.stop()
            found.pool.remove(VOLUME)


def test_of_a_thin_disk_only_the_data_is_read(trial):
    trial.write(2, 1)
    trial.stop()
    assert trial.back_up() == (1 if trial.pool.can.thin else COUNT)
    trial.start()
    trial.write(4, 1)
    assert trial.back_up() == (2 if trial.pool.can.thin else COUNT)


def test_after_one_percent_has_changed_one_percent_is_read(trial):
    for chunk in range(COUNT):
        trial.write(chunk, 1)
    assert trial.back_up() == COUNT
    trial.write(7, 2)
    assert trial.back_up() == 1
    assert trial.leftovers() == (1, [])


def test_a_write_during_a_backup_is_in_the_next_one(trial):
    def write():
        assert not is_migrating(trial.domain)
        assert pull.end_forgotten() == []
        trial.write(8, 4)
        trial.write(9, 4)

    trial.write(8, 3)
    assert trial.back_up(write) == 1
    assert trial.back_up() == 2


def test_a_snapshot_is_taken_during_a_backup(trial):
    def snapshot():
        pass_backup(trial.storage, trial.vm())
        with trial.pool.open(VOLUME, domain=trial.domain) as volume:
            volume.take_snapshot("during")
            trial.write(14, 9)
            volume.remove_snapshot("during")

    if not trial.pool.can.snapshots:
        pytest.skip("This pool has no snapshots.")
    trial.write(14, 8)
    with pytest.raises(Busy) if trial.pool.can.format == "qcow2" else nullcontext():
        trial.back_up(snapshot)
    assert trial.back_up() == 1


def test_a_backup_gives_way_and_loses_no_change(trial):
    trial.write(10, 5)
    with pytest.raises(Busy):
        trial.back_up(lambda: pull.end_backup(trial.domain))
    assert trial.leftovers() == (1, [])
    trial.write(11, 5)
    assert trial.back_up() == 2


def test_a_backup_ends_before_the_node_is_full(trial, monkeypatch):
    def fill():
        monkeypatch.setattr(served, "SCRATCH_RESERVE", 1)
        pull.wait(lambda: not pull.is_backed_up(trial.domain), 30, "The backup goes on")

    trial.write(12, 6)
    with pytest.raises(ResourceError, match="make room there"):
        trial.back_up(fill)
    assert trial.leftovers() == (1, [])


def test_the_backup_of_a_killed_process_is_ended(trial):
    subprocess.run([sys.executable, "-c", KILLED], check=True)
    assert pull.end_forgotten() == [NAME]
    assert trial.back_up() == 1
    assert trial.leftovers() == (1, [])
