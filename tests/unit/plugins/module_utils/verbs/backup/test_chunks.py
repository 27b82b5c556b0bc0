"""Which chunks of a disk restic has to read."""

from __future__ import annotations

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools import chunks
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.ceph.changes import same_disk

CHUNK = chunks.CHUNK


@pytest.mark.parametrize(
    ("part", "expected"),
    [
        ((CHUNK, CHUNK, True), [5, 9, 5, 0]),
        ((CHUNK, CHUNK, False), [5, 0, 5, 0]),
        ((CHUNK + 4096, 10, True), [5, 9, 5, 0]),
        # The rest of the chunk may have data.
        ((CHUNK + 4096, 10, False), [5, 9, 5, 0]),
        ((CHUNK - 1, CHUNK + 2, False), [9, 0, 9, 0]),
        # The last chunk is shorter, and a difference may reach beyond the disk.
        ((3 * CHUNK, CHUNK, True), [5, 5, 5, 9]),
        ((2 * CHUNK, 2 * CHUNK, False), [5, 5, 0, 0]),
    ],
)
def test_a_difference_gives_touched_chunks_a_new_number(part: tuple[int, int, bool], expected: list[int]) -> None:
    size = 3 * CHUNK + 512
    numbers = chunks.from_runs([(0, 3, 5)], size)
    chunks.mark_changed(numbers, size, part, 9)
    assert list(numbers) == expected


@pytest.mark.parametrize(("size", "expected"), [(2, [0, 7]), (5, [0, 7, 7, 8, 0])])
def test_the_manifest_survives_a_new_size(size: int, expected: list[int]) -> None:
    runs = chunks.to_runs(chunks.from_runs([(1, 2, 7), (3, 1, 8)], 4 * CHUNK))
    assert runs == [(1, 2, 7), (3, 1, 8)]
    assert list(chunks.from_runs(runs, size * CHUNK)) == expected


def test_areas_join_chunks_of_different_age() -> None:
    numbers = chunks.from_runs([(1, 2, 7), (3, 1, 8), (5, 1, 7)], 6 * CHUNK)
    assert chunks.areas(numbers, range(1, 9)) == [(CHUNK, 3 * CHUNK), (5 * CHUNK, CHUNK)]
    assert chunks.areas(numbers, range(8, 9)) == [(3 * CHUNK, CHUNK)]


@pytest.mark.parametrize(
    ("old", "same"),
    [
        ({"folder": "disk0", "id": "a1"}, True),
        # Recreated under the same name.
        ({"folder": "disk0", "id": "b2"}, False),
        # Two disks that have changed places: their chunks may have the same numbers.
        ({"folder": "disk1", "id": "a1"}, False),
        (None, False),
    ],
)
def test_only_the_same_disk_in_the_same_folder_is_compared(old: dict[str, str] | None, same: bool) -> None:
    assert same_disk(old, {"folder": "disk0", "id": "a1"}) is same
