"""A pool in memory whose objects can have data, too."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

from .....ceph import Ioctx, compare, rados


class Pool(Ioctx):
    """`data` has that of each object."""

    def __init__(self) -> None:
        super().__init__()
        compare(Pool, rados.Ioctx)
        self.data: dict[str, bytes] = {}

    def stat(self, key: str) -> tuple[int, None]:
        return (len(self.data[key]), None) if key in self.data else super().stat(key)

    def read(self, key: str, length: int) -> bytes:
        return self.data[key][:length]

    def write_full(self, key: str, data: bytes) -> None:
        self.data[key] = data

    def remove_object(self, key: str) -> None:
        self.stat(key)
        del self.data[key]


def finder_of(pools: Any, **more: Any) -> Any:
    """Return a finder of VMs whose cluster has these pools, and the ID `own` unless they have a cluster."""
    pools.cluster = pools.cluster or SimpleNamespace(fsid=lambda: "own")
    storage = pools.storage
    return SimpleNamespace(storage=storage, store=storage.store("vms"), **{"names": set, **more})
