"""A restore waits for many pieces at once, on a single connection, too."""

from __future__ import annotations

import json
import os
import socket
from collections.abc import Iterator
from contextlib import contextmanager
from http.client import parse_headers
from pathlib import Path
from threading import Barrier, Thread
from types import SimpleNamespace
from typing import Any, BinaryIO

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.base.command import wait
from ansible_collections.cairn.hci.plugins.module_utils.engines.image.qcow2 import Qcow2
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.chunks import chunk_path
from ansible_collections.cairn.hci.plugins.module_utils.verbs.restore import backup_disk, server
from ansible_collections.cairn.hci.plugins.module_utils.verbs.restore.repository import open_disk

CHUNK = 4096
# Every third chunk has no data.
RUNS = [[first, 2, 7] for first in range(0, 300, 3)]
DATA = [first + second for first, _count, _number in RUNS for second in (0, 1)]


def content(number: int) -> bytes:
    return f"{number:8}".encode() * (CHUNK // 8) if number in DATA else bytes(CHUNK)


@pytest.fixture
def backup(tmp_path: Path) -> Path:
    disk = {"folder": "disk0", "size": 300 * CHUNK, "chunks": RUNS}
    (tmp_path / "manifest.json").write_text(json.dumps({"chunk": CHUNK, "disks": [disk]}))
    for number in DATA:
        file = tmp_path / "disk0" / chunk_path(number)
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(content(number))
    return tmp_path


@pytest.fixture
def fetched(monkeypatch: pytest.MonkeyPatch) -> set[int]:
    """The chunks that have been read from the repository."""
    found, pread = set(), os.pread

    def noted(handle: int, count: int, at: int) -> bytes:
        found.add(int(pread(handle, 8, 0)))
        return pread(handle, count, at)

    monkeypatch.setattr(os, "pread", noted)
    monkeypatch.setattr(os, "sendfile", lambda _to, handle, at, count: noted(handle, count, at))
    return found


@contextmanager
def asked(backup: Path, numbers: list[int]) -> Iterator[BinaryIO]:
    """Ask for chunks as librbd does, without waiting for the answers, and yield the stream of these."""
    repository: Any = SimpleNamespace(backup=lambda _ident: backup, doubt=lambda: None)
    disk = open_disk(backup, "disk0")
    places = [Qcow2(disk.chunks, disk.read).data_at + number * CHUNK for number in numbers]
    text = "".join(f"GET /word/aaaaaaaa/disk0 HTTP/1.1\r\nRange: bytes={at}-{at + CHUNK - 1}\r\n\r\n" for at in places)
    with server.Server(socket.create_server(("127.0.0.1", 0)), server.Shelf(repository), "word") as own:
        Thread(target=own.serve_forever, args=(0.01,)).start()
        try:
            with socket.create_connection(own.socket.getsockname(), 60) as client, client.makefile("rb") as answers:
                client.sendall(text.encode())
                yield answers
        finally:
            own.shutdown()


def answer(answers: BinaryIO) -> bytes | int:
    status = int(answers.readline().split()[1])
    body = answers.read(int(parse_headers(answers)["Content-Length"]))
    return body if status == 206 else status


def test_the_requests_of_one_connection_are_fetched_together(backup: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    numbers, pread = DATA[::-10], os.pread
    together = Barrier(len(numbers), timeout=30)
    monkeypatch.setattr(os, "pread", lambda *part: (together.wait(), pread(*part))[1])
    with asked(backup, numbers) as answers:
        assert [answer(answers) for _number in numbers] == [content(number) for number in numbers]


def test_more_requests_than_fit_are_answered_in_order(backup: Path) -> None:
    with asked(backup, list(range(300))) as answers:
        assert [answer(answers) for _number in range(300)] == [content(number) for number in range(300)]


def test_no_answer_follows_an_error(backup: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(server, "PATIENCE", 0.5)
    monkeypatch.setattr(server, "PAUSE", 0.1)
    (backup / "disk0" / chunk_path(30)).write_bytes(b"short")
    with asked(backup, [2, 30, 60]) as answers:
        assert (answer(answers), answer(answers), answers.read()) == (content(2), 503, b"")


def test_who_reads_in_order_finds_the_next_chunks_fetched(backup: Path, fetched: set[int]) -> None:
    disk = open_disk(backup, "disk0")
    assert disk.read(0, 30 * CHUNK) == b"".join(map(content, range(30)))
    wait(lambda: fetched == set(DATA[: 20 + backup_disk.AHEAD]), 30, "The next chunks were not fetched")


def test_scattered_reads_fetch_nothing_else(backup: Path, fetched: set[int]) -> None:
    disk, numbers = open_disk(backup, "disk0"), [90, 91, 3, 240, 240, 240, 150]
    for number in numbers:
        assert disk.read(number * CHUNK + 8, 8) == content(number)[:8]
    assert not any(file.ahead for file in disk.files.values())
    assert fetched == set(numbers)


def test_a_disk_keeps_few_files_open_and_none_after_its_end(backup: Path) -> None:
    def opened() -> int:
        return sum(os.path.realpath(link).startswith(str(backup)) for link in Path("/proc/self/fd").iterdir())

    disk = open_disk(backup, "disk0")
    disk.read(0, disk.size)
    wait(lambda: 0 < opened() <= backup_disk.OPEN, 30, "Files were not closed")
    disk.close()
    wait(lambda: not opened(), 30, "Files were not closed")
