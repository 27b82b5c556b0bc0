"""No part of a disk is fetched twice, however slow the line is."""

from __future__ import annotations

import threading
from collections import Counter
from contextlib import closing

from ansible_collections.cairn.hci.plugins.module_utils.engines.vsphere import serve

DISK = {"name": "web1.disk0", "size": 100 * serve.CHUNK, "content": "1", "extent": "flat"}


class Line:
    """Counts the requests for each chunk. Those after the first three wait until the line is open."""

    def __init__(self):
        self.asked, self.open = Counter(), threading.Event()

    def located(self, disk):
        return disk

    def get(self, _disk, _file, part):
        self.asked[part.start // serve.CHUNK] += 1
        assert part.start < 3 * serve.CHUNK or self.open.wait(60)
        return b"x"

    def close(self):
        pass


def test_a_reader_that_waits_for_the_line_is_not_idle(monkeypatch):
    monkeypatch.setattr(serve, "IDLE_SECONDS", 0.5)
    with closing(serve.Reader(line := Line())) as reader:
        for number in range(3):
            reader.chunk(DISK, number)
        reader.used -= 1
        reader.rest()
        line.open.set()
        for number in range(3, 9):
            reader.chunk(DISK, number)
    assert max(line.asked.values()) == 1


def test_nothing_is_read_ahead_for_somebody_who_lags_behind():
    with closing(serve.Reader(line := Line())) as reader:
        line.open.set()
        for number in range(60):
            for wanted in (number, *range(min(number, 10) - 2, min(number, 10) + 1)):
                reader.chunk(DISK, max(wanted, 0))
    assert max(line.asked.values()) == 1
