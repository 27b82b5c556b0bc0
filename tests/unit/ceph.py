"""A fake Ceph cluster in memory, with the errors and operations of the real bindings.

It is compared with the bindings, so a test fails if a method doesn't exist there or has other parameters.
"""

from __future__ import annotations

import inspect
import itertools
from collections.abc import Callable, Iterator, Mapping
from typing import Any

import pytest

rados, rbd = pytest.importorskip("rados"), pytest.importorskip("rbd")
Omap = dict[str, bytes]
Pairs = list[tuple[str, bytes]]


def parameters(function: Any) -> list[str]:
    """Return the names of a function's parameters."""
    return list(inspect.signature(function).parameters)


class Opened:
    """The base of objects that `with` opens."""

    def __enter__(self) -> Any:
        return self

    def __exit__(self, *_error: object) -> None:
        """Close nothing."""


class Ioctx(Opened):
    """A pool; `objects` has the omap of each object."""

    def __init__(self) -> None:
        self.objects: dict[str, Omap] = {}
        self._steps: dict[Any, list[Callable[[Omap], object]]] = {}

    def stat(self, key: str) -> tuple[int, None]:
        if key not in self.objects:
            raise rados.ObjectNotFound(f"no object {key}")
        return 0, None

    def get_last_version(self) -> int:
        """Nobody else writes."""
        return 1

    def lock_exclusive(self, key: str, name: str, cookie: str, *_more: Any) -> None:
        """Nobody else has it."""

    def unlock(self, key: str, name: str, cookie: str) -> None:
        """See `lock_exclusive`."""

    def get_omap_vals(self, read_op: Any, start_after: str, filter_prefix: str, max_return: int) -> tuple[Pairs, int]:
        def page(omap: Omap) -> Pairs:
            return [(n, omap[n]) for n in sorted(omap) if n > start_after and n.startswith(filter_prefix)][:max_return]

        return self._answer(read_op, page)

    def get_omap_vals_by_keys(self, read_op: Any, keys: tuple[str, ...]) -> tuple[Pairs, int]:
        return self._answer(read_op, lambda omap: [(name, omap[name]) for name in keys if name in omap])

    def _answer(self, operation: Any, find: Callable[[Omap], Pairs]) -> tuple[Pairs, int]:
        """Return a list that is filled when the operation runs."""
        found: Pairs = []
        self._steps.setdefault(operation, []).append(lambda omap: found.extend(find(omap)))
        return found, 0

    def operate_read_op(self, read_op: Any, oid: str) -> None:
        self.stat(oid)
        for step in self._steps.pop(read_op):
            step(self.objects[oid])

    def set_omap(self, write_op: Any, keys: tuple[str, ...], values: tuple[bytes, ...]) -> None:
        self._steps.setdefault(write_op, []).append(lambda omap: omap.update(zip(keys, values, strict=True)))

    def remove_omap_keys(self, write_op: Any, keys: tuple[str, ...]) -> None:
        self._steps.setdefault(write_op, []).append(lambda omap: [omap.pop(name, None) for name in keys])

    def operate_write_op(self, write_op: Any, oid: str) -> None:
        for step in self._steps.pop(write_op, []):
            step(self.objects.setdefault(oid, {}))


class Rados(Opened):
    """A connection to pools."""

    def __init__(self, pools: dict[str, Ioctx]) -> None:
        self._pools = pools

    def connect(self) -> None:
        """Do nothing."""

    def shutdown(self) -> None:
        """Do nothing."""

    def open_ioctx(self, ioctx_name: str) -> Ioctx:
        if ioctx_name not in self._pools:
            raise rados.ObjectNotFound(f"no pool {ioctx_name}")
        return self._pools[ioctx_name]


class Image(Opened):
    """An RBD image without a lock."""

    def __init__(self, watchers: list[str]) -> None:
        self._watchers = watchers

    def watchers_list(self) -> Iterator[dict[str, Any]]:
        return iter([{"addr": address, "id": 4242, "cookie": 1} for address in self._watchers])

    def lock_get_owners(self) -> Iterator[dict[str, Any]]:
        return iter([])


class Ceph:
    """The cluster. `looks` has the watchers, or the error, for each time that an image is opened."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.pools = {"vms": Ioctx()}
        self.looks: Iterator[list[str] | Exception] = itertools.repeat([])
        self.opened: list[str] = []
        for fake, real in ((Rados, rados.Rados), (Ioctx, rados.Ioctx), (Image, rbd.Image)):
            compare(fake, real)
        monkeypatch.setattr(rados, "Rados", self.connection)
        monkeypatch.setattr(rbd, "Image", self.image)

    def connection(self, *, name: str, conffile: str, conf: Mapping[str, str]) -> Rados:
        """Replace rados.Rados."""
        assert name.startswith("client.")
        assert all(isinstance(value, str) for value in conf.values())
        return Rados(self.pools)

    def image(self, ioctx: Ioctx, name: str) -> Image:
        """Replace rbd.Image."""
        assert ioctx in self.pools.values()
        self.opened.append(name)
        seen = next(self.looks)
        if isinstance(seen, Exception):
            raise seen
        return Image(seen)


def compare(fake: type, real: type) -> None:
    """Check that a binding has each method with the same first parameters; some wrappers only show `args`."""
    for name, method in vars(fake).items():
        if not name.startswith("_"):
            own, theirs = [one for one in parameters(method) if one[0] != "_"], parameters(getattr(real, name))
            assert theirs[: len(own)] == own or "args" in theirs, f"{real.__name__}.{name} takes {theirs}"
