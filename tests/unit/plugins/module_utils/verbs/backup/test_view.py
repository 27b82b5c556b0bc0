"""The folder that restic reads."""

from __future__ import annotations

import errno
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools import chunks
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.ceph.changes import CephChanges
from ansible_collections.cairn.hci.plugins.module_utils.verbs.backup.view import PIECE, Limit, View

from ...engines.pools.fake import Pools

CHUNK = chunks.CHUNK
DISKS = [
    {"folder": "disk0", "size": 300 * CHUNK + 100, "chunks": [[1, 1, 7], [300, 1, 9]]},
    {"folder": "disk1", "size": CHUNK, "chunks": []},
]


def broken(_disk: int, _at: int, _length: int) -> bytes:
    raise OSError(errno.EIO, "unreadable")


@pytest.fixture
def view() -> View:
    return View(DISKS, {"manifest.json": "{}"}, lambda disk, at, length: f"{disk}/{at}/{length}".encode())


def test_only_chunks_with_data_are_files(view: View) -> None:
    tree = {path: view("readdir", path, 0)[2:] for path in ("/", "/disk0", "/disk0/0000", "/disk0/0001", "/disk1")}
    assert tree == {
        "/": ["manifest.json", "disk0", "disk1"],
        "/disk0": ["0000", "0001"],
        "/disk0/0000": ["01"],
        "/disk0/0001": ["2c"],
        "/disk1": [],
    }
    for path in ("/disk0/0000/00", "/disk0/0002", "/disk2", "/other"):
        with pytest.raises(FileNotFoundError):
            view("getattr", path, None)


def test_a_files_time_is_the_number_of_its_last_change(view: View) -> None:
    found = view("getattr", "/disk0/0001/2c", None)
    assert (found["st_mtime"], found["st_ctime"], found["st_size"]) == (9 * 10**9, 9 * 10**9, 100)


def test_each_part_of_a_chunk_comes_from_one_read(view: View) -> None:
    handle = view("open", "/disk0/0001/2c", 0)
    whole = f"0/{300 * CHUNK}/100".encode()
    assert view("read", "/disk0/0001/2c", 4, 2, handle) == whole[2:6]
    assert view("read", "/disk0/0001/2c", 99, 0, handle) == whole


def test_an_unreadable_chunk_is_an_error() -> None:
    view = View(DISKS, {}, broken)
    handle = view("open", "/disk0/0000/01", 0)
    with pytest.raises(OSError, match="unreadable"):
        view("read", "/disk0/0000/01", 4, 0, handle)


def test_zeros_from_a_snapshot_that_was_removed_are_no_data() -> None:
    pools: Any = Pools(vms={})
    pool = pools["vms"]
    disk = {"pool": "vms", "id": "a1", "snapshot": 26}
    image = SimpleNamespace(read=lambda _at, length: bytes(length))
    # As Ceph writes it.
    pool.objects["rbd_header.a1"] = {"snapshot_000000000000001a": b"..."}
    assert CephChanges(pools).read(image, disk, Limit(0).pieces(0, 3)) == bytes(3)
    pool.objects["rbd_header.a1"] = {"snapshot_000000000000001b": b"..."}
    with pytest.raises(ResourceError, match="removed"):
        CephChanges(pools).read(image, disk, Limit(0).pieces(0, 3))


def test_a_chunk_is_read_in_pieces() -> None:
    assert list(Limit(0).pieces(CHUNK, PIECE + 5)) == [(CHUNK, PIECE), (CHUNK + PIECE, 5)]
