"""A restore to a pool that can't fetch: the real server, and a real pool in a directory."""

from __future__ import annotations

import json
import os
import socket
from threading import Thread
from types import SimpleNamespace

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.image.qcow2 import Chunks
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.chunks import CHUNK, chunk_path
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import UNFINISHED
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.storage import Storage
from ansible_collections.cairn.hci.plugins.module_utils.verbs.restore import server
from ansible_collections.cairn.hci.plugins.module_utils.verbs.restore.copied import copy_disk

from ...engines.pools.near import declare_near

SIZE = 3 * CHUNK + 512
DATA = {0: os.urandom(CHUNK), 1: bytes(CHUNK), 3: os.urandom(512)}
CHUNKS = Chunks(SIZE, CHUNK, [(0, 2), (3, 1)])


@pytest.fixture
def url(tmp_path, monkeypatch):
    declare_near(tmp_path, monkeypatch)
    disk = {"folder": "disk0", "size": SIZE, "chunks": CHUNKS.runs}
    (tmp_path / "manifest.json").write_text(json.dumps({"chunk": CHUNK, "disks": [disk]}))
    (tmp_path / "disk0/0000").mkdir(parents=True)
    for number, data in DATA.items():
        (tmp_path / "disk0" / chunk_path(number)).write_bytes(data)
    shelf = server.Shelf(SimpleNamespace(backup=lambda _id: tmp_path, doubt=lambda: None))
    with server.Server(socket.create_server(("127.0.0.1", 0)), shelf, "word") as running:
        Thread(target=running.serve_forever, args=(0.01,), daemon=True).start()
        yield f"http://127.0.0.1:{running.server_address[1]}/word/aaaaaaaa/disk0"
        running.shutdown()


def test_a_disk_has_every_byte_and_its_zeros_take_no_room(url):
    pool = Storage()["near"]
    pool.create(f"web1.disk0{UNFINISHED}", 512)
    copy_disk(pool, "web1.disk0", url, CHUNKS, {"cairn.backup": "aaaaaaaa"})
    assert list(pool.volumes()) == ["web1.disk0"]
    with pool.open("web1.disk0", read_only=True) as volume:
        assert volume.read(0, volume.size()) == DATA[0] + bytes(2 * CHUNK) + DATA[3]
        assert [at // CHUNK for at, _length in volume.extents()] == [0, 3]
        assert volume.notes() == {"cairn.backup": "aaaaaaaa"}


def test_no_disk_is_left_if_a_chunk_is_missing(url, tmp_path, monkeypatch):
    monkeypatch.setattr(server, "PATIENCE", 0)
    (tmp_path / "disk0" / chunk_path(3)).unlink()
    with pytest.raises(ResourceError, match="Chunk 3 of the backup can't be read"):
        copy_disk(Storage()["near"], "web1.disk0", url, CHUNKS, {})
    assert not Storage()["near"].volumes()
