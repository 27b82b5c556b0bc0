"""The tests against a simulated vCenter; `make vcenter` builds it."""

from __future__ import annotations

import random

import pytest

from tests.vcenter.node import Node

MIB = 1 << 20


@pytest.fixture
def disk(tmp_path):
    """`disk("a", 9)` is a raw file of 9 MiB and a sector, with a hole in its middle."""

    def make(name, mebibytes=1):
        data = bytearray(random.Random(name).randbytes(mebibytes * MIB + 512))
        data[len(data) // 3 : len(data) // 2] = bytes(len(data) // 2 - len(data) // 3)
        (tmp_path / f"{name}.raw").write_bytes(data)
        return tmp_path / f"{name}.raw"

    return make


@pytest.fixture
def node(tmp_path, monkeypatch):
    found = Node(tmp_path, monkeypatch)
    yield found
    found.stop(*found.units)
