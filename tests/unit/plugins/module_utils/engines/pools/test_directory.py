"""A pool in a directory keeps the contract, and what is not its own."""

from __future__ import annotations

import os
import subprocess
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.directory import pool as directory
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.pool import PoolSilent

from .contract import Contract


@pytest.fixture
def pool(tmp_path):
    (tmp_path / "pool").mkdir()
    return directory.DirectoryPool("near", {"kind": "directory", "folder": str(tmp_path / "pool")})


class TestDirectory(Contract):
    """The contract."""


def test_an_empty_mount_point_is_not_an_empty_pool(pool, tmp_path):
    pool.marker = "marker"
    for call in (pool.volumes, pool.status, lambda: pool.create("a", 512)):
        with pytest.raises(PoolSilent, match="not available on this node"):
            call()
    assert list((tmp_path / "pool").iterdir()) == []


def test_a_directory_that_hangs_does_not_hang_its_caller(pool, tmp_path):
    pool.create("a", 512)
    (tmp_path / "pool/a/id").unlink()
    os.mkfifo(tmp_path / "pool/a/id")
    with pytest.raises(PoolSilent, match="did not answer"):
        pool.call(directory.files.volumes, seconds=0.2)


def test_the_files_of_others_stay(pool, tmp_path):
    (tmp_path / "pool/photos").mkdir()
    for name in ("photos/cat.jpg", "old.qcow2"):
        (tmp_path / "pool" / name).touch()
    pool.create("a", 512)
    assert list(pool.volumes()) == ["a"]
    for call in (pool.remove, lambda name: pool.create(name, 512)):
        for name in ("photos", "old.qcow2"):
            with pytest.raises(directory.ResourceError):
                call(name)
    pool.remove("a")
    assert sorted(path.name for path in (tmp_path / "pool").rglob("*")) == ["cat.jpg", "old.qcow2", "photos"]


@pytest.mark.parametrize(
    ("shape", "gibibytes", "most"),
    [(directory.SHAPE, 1024, 200), pytest.param("cluster_size=64K", 320, 2500, marks=pytest.mark.slow)],
)
def test_a_snapshot_of_a_full_disk_needs_few_requests(pool, monkeypatch, shape, gibibytes, most):
    """The guest waits for each of them. Volumes of 1.2.0 have the small clusters."""
    monkeypatch.setattr(directory, "SHAPE", shape)
    pool.create("a", 512)
    subprocess.run(
        ["qemu-img", "resize", "-q", "--preallocation=metadata", pool.place("a"), f"{gibibytes}G"], check=True
    )
    run, log = pool.run, Path(pool.folder, "requests")
    # A thread does each read, write and flush of the file.
    trace = ("qemu-img", "--trace", f"thread_pool_submit*,file={log}", "snapshot")
    pool.run = lambda *words, **more: run(*(trace + words[2:] if words[1] == "snapshot" else words), **more)
    with pool.open("a") as volume:
        for change in (volume.take_snapshot, volume.remove_snapshot):
            change("one")
            assert 16 < len(log.read_text().splitlines()) <= most
            log.unlink()
