"""Which processes may write to a pool, and the stop of one that a silent pool keeps from ending."""

from __future__ import annotations

from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.lvm.names import device_of
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import FOLDERS
from ansible_collections.cairn.hci.plugins.module_utils.programs.agent import processes, vm

FILE, DEVICE = f"{FOLDERS}/nas/a.disk0/disk.qcow2", device_of("san", "a.disk0")


@pytest.fixture
def process(monkeypatch, tmp_path):
    monkeypatch.setattr(processes, "PROC", tmp_path)
    monkeypatch.setattr(processes, "POOLS", tmp_path / "pools.json")
    processes.POOLS.touch()
    (tmp_path / "70/task/71/fd").mkdir(parents=True)
    (tmp_path / "70/comm").write_text("qemu-system-x86\n")
    return tmp_path / "70"


@pytest.mark.parametrize(
    ("command", "file", "found"),
    [
        ('{"driver":"rbd"}', "/dev/null", [70]),
        (f'{{"driver":"file","filename":"{FILE}"}}', FILE, [70]),
        (f'{{"driver":"host_device","filename":"{DEVICE}"}}', "/dev/dm-3", [70]),
        ('{"driver":"host_device","filename":"/dev/other/firewall"}', "/dev/dm-3", []),
        ('{"driver":"host_device","filename":"/dev/cairn-1-vg/firewall"}', "/dev/dm-3", []),
        # Its main thread has ended.
        ("", FILE, [70]),
        ("", "/dev/dm-3", [70]),
        ("", "/dev/null", []),
    ],
)
def test_the_guests_that_a_fenced_node_must_end(process, command, file, found):
    (process / "cmdline").write_text(command)
    (process / "task/71/fd/9").symlink_to(file)
    assert processes.guests() == found


def test_a_node_with_only_ceph_does_not_wait_for_a_guest_that_hangs_on_its_own_disk(process):
    processes.POOLS.unlink()
    (process / "task/71/fd/9").symlink_to("/dev/dm-3")
    assert processes.guests() == []


@pytest.mark.parametrize(("command", "kills"), [(f'"filename":"{DEVICE}"', 4), ('"driver":"rbd"', 50)])
def test_a_stop_does_not_fail_because_a_pool_is_silent(process, monkeypatch, command, kills):
    (process / "cmdline").write_text(command)
    done = []
    monkeypatch.setattr(vm, "time", SimpleNamespace(monotonic=lambda: 10 * len(done), sleep=lambda _seconds: None))
    monkeypatch.setattr(vm, "lives", lambda _pid: len(done) < 50)
    monkeypatch.setattr(vm, "cut_power", lambda *guest: done.append(guest))
    vm.end("a", 70)
    assert len(done) == kills
