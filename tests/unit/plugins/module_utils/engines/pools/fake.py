"""Pools with RBD images, in memory."""

from __future__ import annotations

from collections.abc import Iterable
from contextlib import AbstractContextManager, nullcontext
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.engines.pools.storage import Storage

from .....ceph import Ioctx, rados


class Pools(dict[str, Ioctx]):
    """Stands in for `ceph.read.Pools`. Each has the IDs of its images by name: `Pools(vms={"web1.disk0": "a"})`."""

    def __init__(self, rbd: Any = None, **there: dict[str, str]) -> None:
        super().__init__({pool: Ioctx() for pool in there})
        self.rbd, self.there, self.names = rbd, there, set(there)

    cluster = None

    @property
    def storage(self) -> Storage:
        """These pools behind the interface."""
        pools: Any = self
        return Storage.over(pools)

    def await_owner(self, _pool: str, _image: Any) -> None:
        """No image has an owner."""

    def close(self) -> None:
        """Nothing is open."""

    def images(self, pool: str) -> dict[str, str]:
        return dict(self.there[pool])

    def homes(self) -> Iterable[tuple[str, dict[str, str]]]:
        return self.there.items()

    def explained(self, _where: str) -> AbstractContextManager[None]:
        return nullcontext()


class Silent(Ioctx):
    """A pool whose OSDs are lost."""

    def operate_read_op(self, read_op: Any, oid: str) -> None:
        raise rados.TimedOut(f"{read_op}: no answer for {oid}")
