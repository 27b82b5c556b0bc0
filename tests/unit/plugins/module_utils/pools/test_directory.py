"""A pool in a directory keeps the contract, and what is not its own."""

from __future__ import annotations

import os

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.pools.directory import pool as directory
from ansible_collections.cairn.hci.plugins.module_utils.pools.pool import PoolSilent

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
