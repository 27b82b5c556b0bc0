"""Which chunks are read again, according to Ceph."""

from __future__ import annotations

import random
from collections.abc import Callable, Iterator
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools import chunks
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.ceph.changes import CephChanges
from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.names import ROLLED_BACK

from .....ceph import Opened
from ...engines.pools.fake import Pools

CHUNK = chunks.CHUNK
Parts = list[tuple[int, int, bool]]
DISK = {"folder": "disk0", "pool": "vms", "image": "vms/web1.disk0", "full": False}
OLD = {"folder": "disk0", "id": "a1", "snapshot": 7, "chunks": [(0, 4, 7)]}


class NotCloned(Exception):
    """What librbd raises for an image without a parent."""


class Image(Opened):
    """A snapshot of five chunks. `fast` is Ceph's difference by the object map, `exact` the one by object."""

    def __init__(self, fast: Parts, exact: Parts, valid: bool) -> None:
        self.fast, self.exact, self.valid = fast, exact, valid
        self.metadata: dict[str, str] = {}

    def size(self) -> int:
        return 5 * CHUNK

    def id(self) -> str:
        return "a1"

    def features(self) -> int:
        return 16

    def flags(self) -> int:
        return 0 if self.valid else 2

    def set_snap(self, snap: str) -> None:
        """Stay."""

    def list_snaps(self) -> Iterator[dict[str, Any]]:
        return iter([{"name": "last", "id": 7}, {"name": "new", "id": 9}])

    def metadata_list(self) -> Iterator[tuple[str, str]]:
        return iter(self.metadata.items())

    def parent_info(self) -> None:
        raise NotCloned

    def diff_iterate(
        self,
        offset: int,
        length: int,
        from_snapshot: str | None,
        iterate_cb: Callable[[int, int, bool], None],
        **options: bool,
    ) -> None:
        for at, size, exists in self.fast if options.get("whole_object") else self.exact:
            if offset <= at < offset + length:
                iterate_cb(at, size, exists)


class Model(Image):
    """A disk with snapshots, whose object maps are kept, merged, rolled back and compared as librbd does it.

    A state is the content of each chunk (0: none), and the chunks that the map calls changed.
    """

    def __init__(self, count: int) -> None:
        super().__init__([], [], True)
        self.data, self.dirty = [0] * count, set[int]()
        self.snaps: dict[int, tuple[list[int], set[int]]] = {}
        self.clock = self.asked = 0

    def write(self, chunk: int) -> None:
        self.clock += 1
        self.data[chunk] = self.clock
        self.dirty.add(chunk)

    def snap(self) -> int:
        self.clock += 1
        self.snaps[self.clock], self.dirty = (list(self.data), self.dirty), set()
        return self.clock

    def remove(self, snap: int) -> None:
        later = [one for one in self.snaps if one > snap]
        (self.snaps[later[0]][1] if later else self.dirty).update(self.snaps.pop(snap)[1])

    def roll_back(self, snap: int) -> None:
        self.data, self.dirty = list(self.snaps[snap][0]), set(self.snaps[snap][1])

    def size(self) -> int:
        return len(self.data) * CHUNK

    def list_snaps(self) -> Iterator[dict[str, Any]]:
        return iter({"name": "new" if one == max(self.snaps) else str(one), "id": one} for one in self.snaps)

    def diff_iterate(
        self,
        offset: int,
        length: int,
        from_snapshot: str | None,
        iterate_cb: Callable[[int, int, bool], None],
        **options: bool,
    ) -> None:
        since = int(from_snapshot or 0)
        old, new = self.snaps[since][0] if since else [0] * len(self.data), self.snaps[max(self.snaps)][0]
        dirty = set().union(*(state[1] for one, state in self.snaps.items() if one > since > 0))
        for chunk in range(offset // CHUNK, (offset + length) // CHUNK):
            by_map = chunk in dirty or bool(old[chunk]) != bool(new[chunk])
            self.asked += not options.get("whole_object")
            if by_map if options.get("whole_object") else old[chunk] != new[chunk]:
                iterate_cb(chunk * CHUNK, CHUNK, bool(new[chunk]))

    def back_up(self, old: dict[str, Any] | None, *, full: bool = False) -> dict[str, Any]:
        """Make a backup as restic would, which reads a chunk if its number is new. Compare it with the disk."""
        self.asked, number = 0, self.snap()
        entry = found(self, old, number, full=full)
        numbers = list(chunks.from_runs(entry["chunks"], self.size()))
        kept = {chunk for chunk, one in enumerate(numbers) if old and one == old["numbers"][chunk]}
        stored = [one and (old["stored"] if old and at in kept else self.data)[at] for at, one in enumerate(numbers)]
        assert stored == self.data
        if old:
            self.remove(old["snapshot"])
        return entry | {"numbers": numbers, "stored": stored}


def found(image: Image, old: dict[str, Any] | None, number: int = 9, *, full: bool = False) -> dict[str, Any]:
    """Return the manifest's entry for the snapshot `new`."""
    rbd = SimpleNamespace(
        Image=lambda *_names, **_options: image,
        ImageNotFound=NotCloned,
        RBD_FEATURE_FAST_DIFF=16,
        RBD_FLAG_OBJECT_MAP_INVALID=1,
        RBD_FLAG_FAST_DIFF_INVALID=2,
    )

    pools: Any = Pools(rbd, vms={})
    return CephChanges(pools).changed_chunks(DISK | {"full": full}, "new", old, number)


@pytest.mark.parametrize(
    ("old", "fast", "exact", "valid", "expected"),
    [
        (OLD, [(CHUNK, CHUNK, True)], [(CHUNK, 100, True)], True, [7, 9, 7, 7, 0]),
        # After a rollback, the map misses chunk 2.
        (OLD, [(3 * CHUNK, CHUNK, False)], [(2 * CHUNK, 512, True)], True, [7, 7, 9, 0, 0]),
        # The map can't be trusted, there was no backup, or it was made of another disk or a snapshot that is gone.
        (OLD, [], [], False, [9, 9, 9, 9, 9]),
        (None, [(0, CHUNK, True)], [], True, [9, 0, 0, 0, 0]),
        (OLD | {"id": "b2"}, [(0, CHUNK, True)], [], True, [9, 0, 0, 0, 0]),
        (OLD | {"snapshot": 6}, [(0, CHUNK, True)], [], True, [9, 0, 0, 0, 0]),
    ],
)
def test_what_may_have_changed_is_read(
    old: dict[str, Any] | None, fast: Parts, exact: Parts, valid: bool, expected: list[int]
) -> None:
    entry = found(Image(fast, exact, valid), old)
    assert list(chunks.from_runs(entry["chunks"], 5 * CHUNK)) == expected
    assert entry["full"] is (7 not in expected)


def test_the_osds_are_only_asked_about_what_has_changed_since_the_oldest_snapshot() -> None:
    disk = Model(1000)
    for chunk in range(1000):
        disk.write(chunk)
    last, asked = disk.back_up(None), []
    for night in range(6):
        if night == 2:
            disk.snap()
        disk.write(night)
        last = disk.back_up(last)
        asked.append(disk.asked)
    assert asked == [0, 1, 1, 1, 2, 3]


def test_a_full_read_keeps_the_numbers_and_finds_what_a_difference_has_missed() -> None:
    old = OLD | {"older": {}}

    class Wrong(Image):
        def diff_iterate(self, _offset, _length, from_snapshot, iterate_cb, **_options) -> None:
            for chunk in [1] if from_snapshot else [0, 1, 2, 4]:
                iterate_cb(chunk * CHUNK, CHUNK, True)

    entry = found(Wrong([], [], True), old, full=True)
    assert (list(chunks.from_runs(entry["chunks"], 5 * CHUNK)), entry["full"]) == ([7, 9, 7, 0, 9], True)


def test_after_a_rollback_of_ours_each_chunk_is_asked_about_once() -> None:
    disk = Model(10)
    for chunk in range(10):
        disk.write(chunk)
    last = disk.back_up(None)
    disk.metadata[ROLLED_BACK] = "today"
    last, after = disk.back_up(last), disk.asked
    disk.back_up(last)
    assert (after, disk.asked) == (10, 0)


def test_no_history_of_snapshots_and_rollbacks_hides_a_change() -> None:
    for seed in range(100):
        draw, disk = random.Random(seed), Model(6)
        last = disk.back_up(None)
        for step in draw.choices(["write", "snap", "remove", "back", "backup"], [4, 2, 2, 2, 3], k=60):
            others = [one for one in disk.snaps if one != last["snapshot"]]
            if step == "write":
                disk.write(draw.randrange(6))
            elif step == "snap":
                disk.snap()
            elif step == "backup":
                last = disk.back_up(last, full=draw.random() < 0.1)
                if draw.random() < 0.1:
                    # As 1.0.0 has written it.
                    del last["older"]
            elif others:
                (disk.remove if step == "remove" else disk.roll_back)(draw.choice(others))
