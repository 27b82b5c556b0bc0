"""Disks that qemu-nbd serves: their bytes and extents, and each way to fail."""

from __future__ import annotations

import json
import os
import random
import signal
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.command import start, wait
from ansible_collections.cairn.hci.plugins.module_utils.base.resource import NotInstalled, ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.engines.image import nbd

MIB = 1 << 20
SIZE = 5 << 30
DATA = random.Random(1).randbytes(MIB)


@pytest.fixture
def disk(tmp_path):
    subprocess.run(["qemu-img", "create", "-qf", "qcow2", tmp_path / "disk", str(SIZE)], check=True)
    return str(tmp_path / "disk")


@pytest.fixture
def servers(monkeypatch):
    """The processes that `served` starts."""
    found = []
    monkeypatch.setattr(nbd, "start", lambda *words, **options: found.append(start(*words, **options)) or found[-1])
    return found


@pytest.mark.parametrize(("at", "length"), [(0, 0), (1, 3), (4095, 17 * MIB), (SIZE - 700, 700)])
def test_any_part_is_written_and_read(disk, at, length):
    data = (DATA * 17)[:length]
    with nbd.served("-f", "qcow2", disk) as export:
        export.write(at, data)
        export.flush()
        assert export.read(at, length) == data
        assert export.read(20 * MIB + 1, MIB) == bytes(MIB)


def test_a_disk_with_large_sectors_takes_single_bytes(disk):
    os.truncate(disk, MIB)
    options = {"driver": "blkdebug", "align": 4096, "image": {"driver": "file", "filename": disk}}
    with nbd.served(f"json:{json.dumps({'driver': 'raw', 'file': options})}") as export:
        export.write(1001, b"abc")
        assert export.read(1000, 5) == b"\0abc\0"


def test_threads_share_a_connection(disk):
    parts = {number * MIB: DATA[number:] for number in range(16)}
    with nbd.served("-f", "qcow2", disk) as export, ThreadPoolExecutor(8) as threads:
        list(threads.map(export.write, parts, parts.values()))
        assert list(threads.map(export.read, parts, map(len, parts.values()))) == list(parts.values())


def test_extents_cover_the_disk_and_say_where_data_is(disk):
    with nbd.served("-f", "qcow2", disk) as export:
        export.write(MIB, DATA)
        export.write(SIZE - MIB, DATA)
        found = list(export.extents())
    assert [(at, length) for at, length, flags in found if not flags & nbd.ZERO] == [(MIB, MIB), (SIZE - MIB, MIB)]
    assert sum(length for _at, length, _flags in found) == export.size == SIZE


def test_a_bitmap_says_what_has_changed_and_a_missing_one_is_refused(disk, tmp_path):
    subprocess.run(["qemu-img", "bitmap", "--add", disk, "night"], check=True)
    with nbd.served("-f", "qcow2", disk) as export:
        export.write(3 * MIB, DATA)
    place = tmp_path / "socket"
    with subprocess.Popen(["qemu-nbd", "-rt", "-k", place, "-x", "vda", "-B", "night", disk]) as server:
        try:
            assert wait(place.exists, 30, pause=0.05)
            with closing(nbd.Export(nbd.dial(str(place)), "vda", nbd.BITMAP + "night")) as export:
                assert [(at, length) for at, length, flags in export.extents() if flags & nbd.DIRTY] == [(3 * MIB, MIB)]
            with pytest.raises(ResourceError, match="it has no qemu:dirty-bitmap:day"):
                nbd.Export(nbd.dial(str(place)), "vda", nbd.BITMAP + "day")
            with pytest.raises(ResourceError, match="QEMU failed to serve a disk"):
                nbd.Export(nbd.dial(str(place)), "vdb")
        finally:
            server.kill()


@pytest.mark.parametrize(("number", "words"), [(5, "Input/output error"), (28, "No space left on device")])
def test_an_error_of_the_storage_is_named_and_ends_the_connection(disk, number, words):
    fault = {"event": "write_aio", "errno": number, "once": True}
    options = {"driver": "blkdebug", "inject-error": [fault], "image": {"driver": "file", "filename": disk}}
    with nbd.served(f"json:{json.dumps({'driver': 'qcow2', 'file': options})}") as export:
        with pytest.raises(ResourceError, match=rf"^QEMU failed to serve a disk: {words}\.$"):
            export.write(0, DATA)
        with pytest.raises(ResourceError, match="QEMU failed to serve a disk"):
            export.flush()


@pytest.mark.parametrize("action", [lambda export: export.read(0, MIB), lambda export: export.write(0, DATA)])
def test_a_server_that_hangs_gives_a_timeout(disk, servers, action):
    with nbd.served("-f", "qcow2", disk) as export:
        export.seconds = 0.3
        servers[0].send_signal(signal.SIGSTOP)
        with pytest.raises(ResourceError, match=r"disk: timed out\.$"):
            action(export)
        servers[0].send_signal(signal.SIGCONT)
        with pytest.raises(ResourceError, match="QEMU failed to serve a disk"):
            export.read(0, 512)


def test_a_server_that_dies_during_a_request_is_noticed(disk, servers):
    with nbd.served("-f", "qcow2", disk) as export, ThreadPoolExecutor(1) as thread:
        servers[0].send_signal(signal.SIGSTOP)
        reading = thread.submit(export.read, 0, MIB)
        time.sleep(0.1)
        servers[0].kill()
        with pytest.raises(ResourceError, match="QEMU failed to serve a disk"):
            reading.result(10)


def test_the_server_ends_with_the_connection(disk, servers):
    with nbd.served("-f", "qcow2", disk) as export:
        export.flush()
    assert servers[0].returncode == 0


def test_qemu_says_why_it_does_not_start(tmp_path):
    with pytest.raises(ResourceError, match=r"Could not open .*No such file"), nbd.served(str(tmp_path / "none")):
        pass


def test_a_node_without_libnbd_is_told_what_to_do(disk, monkeypatch):
    monkeypatch.setitem(sys.modules, "nbd", None)
    with pytest.raises(ResourceError, match=r"python3-libnbd; run site\.yml") as raised, nbd.served(disk):
        pass
    assert not isinstance(raised.value, NotInstalled)
