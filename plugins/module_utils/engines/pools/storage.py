# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The one way to a pool: by its name. A pool that this node's settings don't list as another kind is Ceph's.

A cluster without Ceph has one more: that in its store, which is named after the home.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Collection, Iterable, Iterator
from contextlib import AbstractContextManager, ExitStack
from pathlib import Path
from typing import Any

from ...base.basics import ADMIN
from ...base.resource import Object, Resource, ResourceError
from ..ceph.connection import SERVED, Cluster, client_here
from ..store.ceph import CephConnection, CephStore
from ..store.interface import Connection, Store
from ..store.opener import connection, has_ceph, home_pool, open_store
from .capabilities import CAPABILITIES, CEPH, STORED, Capabilities
from .ceph.configuration import configuration_files
from .ceph.pool import CephPool
from .ceph.read import Pools
from .directory.pool import DirectoryPool
from .drbd.pool import MirroredPool
from .local.pool import LocalPool
from .names import split
from .nfs.pool import NfsPool
from .pool import Copies, Elsewhere, Pool, PoolSilent, Volume
from .san.pool import SanPool
from .stored.pool import StoredPool

# The pools outside Ceph: the settings of each by name, with its `kind`.
SETTINGS = Path("/etc/cairn/pools.json")
# The store's table of the local volumes that a migration has left or is filling; see verbs/migrate/disks.py.
STALE = "cairn.stale_volumes"
# For so long, a pool that was silent is not listed again.
SILENT_SECONDS = 60
# What makes a pool of each kind from its name and settings.
KINDS: dict[str, Callable[[str, Object], Pool]] = {
    "directory": DirectoryPool,
    "local": LocalPool,
    "mirrored": MirroredPool,
    "nfs": NfsPool,
    "san": SanPool,
}


def declared() -> dict[str, Object]:
    """Return the settings of the pools outside Ceph that this node has, by name."""
    return {name: settings for name, settings in _listed().items() if not settings.get("elsewhere")}


def capabilities() -> dict[str, Capabilities]:
    """Return what each pool outside Ceph can do, also one that only other nodes have."""
    kinds = {name: settings["kind"] for name, settings in _listed().items()}
    if unknown := [name for name, kind in kinds.items() if kind not in CAPABILITIES]:
        raise ResourceError(f"The pool {unknown[0]} has the unknown kind {kinds[unknown[0]]}; run site.yml.")
    return {name: CAPABILITIES[kind] for name, kind in kinds.items()} | ({} if has_ceph() else {home_pool(): STORED})


def _listed() -> dict[str, Object]:
    try:
        return dict(json.loads(SETTINGS.read_bytes()))
    except FileNotFoundError:
        return {}
    except (OSError, ValueError) as error:
        raise ResourceError(f"{SETTINGS} can't be read ({error}); run site.yml.") from error


def stale_volumes() -> set[str]:
    """Return the IDs of the volumes that are no VM's disks, on all nodes."""
    with open_store() as store:
        return set(store.entries(STALE)) if store else set()


def is_served(pool: str) -> bool:
    """Whether a pool belongs to a storage client, so that nothing in it is a part of a VM."""
    return pool.startswith(SERVED)


class Storage:
    """All pools of this node. A context manager; those outside Ceph also work without :meth:`open`."""

    def __init__(self, params: Object | None = None) -> None:
        """Take the options of a connection to the store."""
        self.params, self.declared, self.capabilities = params, declared(), capabilities()
        # Why `homes` has left out a pool, and when to ask it again.
        self.silent: dict[str, str] = {}
        self._again: dict[str, float] = {}
        self.cluster: Any = None
        self._ceph: Pools | None = None
        # Without Ceph: the connection to the store, and the homes that are open.
        self._connection: Connection | None = None
        self._stores: dict[str, Store] = {}
        self._closing = ExitStack()
        self._stored = [name for name, can in self.capabilities.items() if can is STORED]
        self._pools: dict[str, Pool] = {}

    @classmethod
    def over(cls, pools: Pools) -> Storage:
        """For code whose subject is Ceph: use its pools. Closing leaves the cluster connected."""
        storage = cls()
        storage.cluster, storage._ceph = pools.cluster, pools
        return storage

    def __enter__(self) -> Storage:
        """Connect."""
        return self.open()

    def __exit__(self, *_error: object) -> None:
        """Disconnect."""
        self.close()

    def open(self, *, cache: bool = True) -> Storage:
        """Connect to Ceph, or else to the store. Without `cache`, an open image has none."""
        if self.params is not None and self._stored and not self.is_open:
            self._connection = self._closing.enter_context(connection(self.params))
        return self.open_pools(cache=cache)

    def open_pools(self, *, cache: bool = True) -> Storage:
        """Connect only as far as volumes need it: to Ceph, if there is one."""
        if self.params is None or self._stored or self.is_open:
            return self
        # Only this node can work on its own pools, even if it has no monitor.
        usual = self.declared and self.params["client"] == ADMIN and not self.params.get("keyring")
        self.cluster = Cluster(self.params | ({"client": client_here()} if usual else {})).open()
        try:
            if not cache:
                self.cluster.rados.conf_set("rbd_cache", "false")
            self._ceph = Pools(self.cluster)
        except BaseException:
            self.cluster.close()
            raise
        return self

    def close(self) -> None:
        """Disconnect; harmless when not connected."""
        if self._ceph is not None:
            self._ceph.close()
        if self.params is not None and self.cluster is not None:
            self.cluster.close()
            self._ceph = None
        self._connection = None
        self._stores.clear()
        self._pools.clear()
        self._closing.close()

    @property
    def is_open(self) -> bool:
        """Whether it is connected. In check mode, a node may have no cluster yet."""
        return self._ceph is not None or self._connection is not None

    @property
    def ceph(self) -> Pools:
        """Ceph's pools, for the code that may import Ceph."""
        if self._stored:
            raise ResourceError("This needs Ceph, and this cluster has none.")
        if self._ceph is None:
            raise ResourceError("There is no connection to a Ceph cluster.")
        return self._ceph

    @property
    def connection(self) -> Connection:
        """The open connection to the stores, which is shared with the pools in Ceph."""
        return self._connection or CephConnection(self.ceph.cluster)

    def store(self, home: str) -> Store:
        """Return the store of a home, over that connection."""
        if self._connection is None:
            return CephStore(self.ceph[home])
        if home not in self._stores:
            self._stores[home] = self._closing.enter_context(self._connection.store(home))
        return self._stores[home]

    @property
    def names(self) -> set[str]:
        """The names of all pools."""
        return {*self.declared, *self._stored} | (set() if self._ceph is None else self._ceph.names)

    def __getitem__(self, name: str) -> Pool:
        """Return a pool. If it does not exist, its first use raises ResourceError."""
        if name not in self._pools:
            self._pools[name] = self._new(name)
        return self._pools[name]

    def _new(self, name: str) -> Pool:
        if settings := self.declared.get(name):
            return KINDS[settings["kind"]](name, settings)
        if name in self._stored:
            return StoredPool(name)
        if name in self.capabilities:
            raise Elsewhere(f"This node doesn't have the pool {name}; run this on the node that has the disks.")
        if self._stored:
            raise ResourceError(f"There is no pool {name}; add it to storage_pools, and run site.yml.")
        return CephPool(name, self.ceph)

    def pool_for_parts(self, path: str) -> Pool:
        """Return the pool of a seed or of UEFI variables: one in Ceph, or else that in the store."""
        pool = split(path)[0]
        if not self._stored:
            return CephPool(pool, self.ceph)
        if pool not in self._stored:
            raise ResourceError(
                f"{path}: without Ceph, only the pool {self._stored[0]} has seeds and variables; name that."
            )
        return self[pool]

    def listed_parts(self, paths: Collection[str]) -> dict[str, str]:
        """Return the IDs of those seeds or variables that exist, by path. Each pool is listed once."""
        pools = {split(path)[0]: self.pool_for_parts(path) for path in paths}
        known = self.names - self.declared.keys()
        there = {name: pool.volumes() if name in known else {} for name, pool in pools.items()}
        return {f"{pool}/{name}": there[pool][name] for pool, name in map(split, paths) if name in there[pool]}

    def can(self, pool: str) -> Capabilities:
        """Return what a pool can do."""
        return self.capabilities.get(pool, CAPABILITIES[CEPH])

    def lacks(self, paths: Iterable[str]) -> bool:
        """Whether one of these volumes is in a pool that only other nodes have. Here, it would seem not to exist."""
        others = self.capabilities.keys() - {*self.declared, *self._stored}
        return any(split(path)[0] in others for path in paths)

    def homes(self) -> Iterator[tuple[str, dict[str, str]]]:
        """Yield the pools that may have volumes of VMs, with the ID of each volume by name.

        One outside Ceph that is `silent` is left out, so that it holds up no other VM.
        """
        yield from () if self._ceph is None else self._ceph.homes()
        yield from ((name, self[name].volumes()) for name in self._stored)
        for name in sorted(self.declared):
            if time.monotonic() < self._again.get(name, 0):
                continue
            try:
                self[name].status()
                found = self[name].volumes()
            except PoolSilent as error:
                self.silent[name], self._again[name] = str(error), time.monotonic() + SILENT_SECONDS
            else:
                self.silent.pop(name, None)
                yield name, found

    def configuration(self) -> dict[str, str]:
        """Return what the pools know and the inventory doesn't, as files for the backup of the cluster."""
        if self._connection is not None:
            return self._connection.dump()
        return {} if self._ceph is None else configuration_files(self.cluster)

    def volumes(self, pool: str) -> dict[str, str]:
        """Return the ID of each volume by name; empty if there is no such pool."""
        return self[pool].volumes() if pool in self.names else {}

    def exists(self, path: str) -> bool:
        """Whether there is a volume `pool/name`."""
        pool, name = split(path)
        return name in self.volumes(pool)

    def stale(self, paths: Iterable[str]) -> list[str]:
        """Return those volumes that a migration has left on this node, or is filling."""
        local = [(pool, name) for pool, name in map(split, paths) if self.can(pool).local]
        # The table comes first: a volume leaves it only after it has been deleted.
        listed = stale_volumes() if local else set()
        there = {pool: self.volumes(pool) for pool in dict(local)} if listed else {}
        return [f"{pool}/{name}" for pool, name in local if there.get(pool, {}).get(name) in listed]

    def refuse_stale(self, paths: Iterable[str]) -> None:
        """Raise Elsewhere if one of these volumes is such a copy."""
        for path in self.stale(paths):
            raise Elsewhere(f"On this node, {path} is only a copy from a migration; run this again in a minute.")

    def volume(
        self, path: str, *, snapshot: str | None = None, read_only: bool = False, domain: Any = None
    ) -> AbstractContextManager[Volume]:
        """Open the volume `pool/name`; see :meth:`Pool.open`."""
        pool, name = split(path)
        return self[pool].open(name, snapshot=snapshot, read_only=read_only, domain=domain)


class StorageResource(Resource):
    """A kind of object that consists of volumes."""

    def __init__(self, params: Object) -> None:
        """Keep the parameters; :meth:`open` connects."""
        super().__init__(params)
        self.storage = Storage(params)

    def open(self) -> None:
        """Connect."""
        self.storage.open()

    def close(self) -> None:
        """Disconnect."""
        self.storage.close()


def recorded_copies(storage: Storage) -> dict[str, Copies]:
    """Return the copies of each VM in this node's mirrored pools. A current node is so in all of them."""
    found: dict[str, Copies] = {}
    for pool in (pool for pool in sorted(storage.declared) if storage.can(pool).paired):
        for vm, copies in storage[pool].pairs().items():
            first = found.setdefault(vm, copies)
            found[vm] = Copies(first.pair, first.owner, tuple(one for one in first.current if one in copies.current))
    return found
