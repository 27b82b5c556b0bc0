"""Virtual qcow2 files, read by QEMU itself."""

from __future__ import annotations

import random
import subprocess
from pathlib import Path

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.image.qcow2 import CLUSTER, ENTRIES, Chunks, Qcow2

CHUNK = 1 << 20


@pytest.mark.parametrize(
    ("size", "runs"),
    [(3 * CHUNK, [(0, 1), (2, 1)]), (3 * CHUNK + 512, [(3, 1)]), (540_672, [(0, 1)]), (2 * CHUNK, [])],
)
def test_qemu_reads_the_disk(tmp_path: Path, size: int, runs: list[tuple[int, int]]) -> None:
    disk = bytearray(size)
    for first, count in runs:
        end = min((first + count) * CHUNK, size)
        disk[first * CHUNK : end] = random.randbytes(end - first * CHUNK)
    file = Qcow2(Chunks(size, CHUNK, runs), lambda at, length: bytes(disk[at : at + length]))
    # In pieces that don't fit anything.
    parts = b"".join(file.read(at, 70_001) for at in range(0, file.size, 70_001))
    assert len(parts) == file.size
    (tmp_path / "disk.qcow2").write_bytes(parts)
    command = ["qemu-img", "convert", "-f", "qcow2", "-O", "raw", "disk.qcow2", "disk.raw"]
    subprocess.run(command, cwd=tmp_path, check=True)
    assert (tmp_path / "disk.raw").read_bytes()[:size] == disk


def test_tables_of_a_large_disk_say_where_it_has_data() -> None:
    span = ENTRIES * CLUSTER
    file = Qcow2(Chunks(1 << 40, 4 << 20, [(span // (4 << 20), 1)]), lambda at, length: b"x" * length)
    tables = file.read(2 * CLUSTER, 24)
    places = [int.from_bytes(tables[at : at + 8], "big") for at in (0, 8, 16)]
    assert places == [0, places[1], 0]
    entries = file.read(places[1], CLUSTER)
    used = [at for at in range(0, CLUSTER, 8) if any(entries[at : at + 8])]
    assert len(used) == (4 << 20) // CLUSTER
    assert int.from_bytes(entries[:8], "big") == file.data_at + span
