"""Which chunks are read again, according to Ceph."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.cairn.hci.plugins.module_utils.backup import chunks
from ansible_collections.cairn.hci.plugins.module_utils.backup.changes import changed_chunks

from ....ceph import Opened
from ..pools import Pools

CHUNK = chunks.CHUNK
Parts = list[tuple[int, int, bool]]
DISK = {"folder": "disk0", "pool": "vms", "image": "vms/web1.disk0"}
OLD = {"folder": "disk0", "id": "a1", "snapshot": 7, "chunks": [(0, 4, 7)]}


class NotCloned(Exception):
    """What librbd raises for an image without a parent."""


class Image(Opened):
    """A snapshot of five chunks. `fast` is Ceph's difference by the object map, `exact` the one by object."""

    def __init__(self, fast: Parts, exact: Parts, valid: bool) -> None:
        self.fast, self.exact, self.valid = fast, exact, valid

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


def found(image: Image, old: dict[str, Any] | None) -> dict[str, Any]:
    """Return the manifest's entry for the snapshot `new`."""

    rbd = SimpleNamespace(
        Image=lambda *_names, **_options: image,
        ImageNotFound=NotCloned,
        RBD_FEATURE_FAST_DIFF=16,
        RBD_FLAG_OBJECT_MAP_INVALID=1,
        RBD_FLAG_FAST_DIFF_INVALID=2,
    )

    pools: Any = Pools(rbd, vms={})
    return changed_chunks(pools, DISK, "new", old, 9)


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
