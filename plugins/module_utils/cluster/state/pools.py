# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pools outside Ceph as one node sees them.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import asdict

from ...base.resource import Object, ResourceError
from ...engines.pools.pool import Pool, PoolSilent
from ...engines.pools.storage import Storage, stale_volumes
from ...engines.store.interface import StoreSilent


def room(pool: Pool) -> Object:
    """Return the `size` and `free` bytes of a pool, and the `troubles` of one with two copies."""
    found = asdict(pool.status())
    if pool.can.paired:
        with suppress(PoolSilent):  # That the store is silent is a problem of its own.
            found["troubles"] = [asdict(one) | {"condition": str(one.condition)} for one in pool.troubles()]
    return found


def contents(pool: Pool) -> Object:
    """Return its room, and the size of each volume but those that a migration has left or is filling."""
    found, sizes = room(pool), pool.sizes()
    if sizes and pool.can.local:
        with suppress(StoreSilent):
            stale = stale_volumes()
            own = {name for name, identity in pool.volumes().items() if identity not in stale}
            sizes = {name: size for name, size in sizes.items() if name in own}
    if pool.can.paired:
        found["pairs"] = {vm: asdict(copies) for vm, copies in pool.pairs().items()}
    return found | {"volumes": sizes}


def ask_all(question: Callable[[Pool], Object], **unknown: None) -> dict[str, Object]:
    """Ask each pool of the node, all at once, as each may be silent for seconds. Then `error` says why."""
    try:
        storage = Storage()
    except ResourceError:
        return {}  # The role pools replaces the damaged settings.

    def describe(name: str) -> Object:
        found = {"kind": storage.declared[name]["kind"], "size": None, "free": None, "error": None, **unknown}
        try:
            return found | question(storage[name])
        except ResourceError as error:
            return found | {"error": str(error)}

    with ThreadPoolExecutor(len(storage.declared) or 1) as threads:
        return dict(zip(storage.declared, threads.map(describe, storage.declared), strict=True))


def rooms() -> dict[str, Object]:
    """Return the kind and the room of each pool, for the status."""
    return ask_all(room)


def names() -> dict[str, Object]:
    """Return the same with the names of the `volumes`, which tell what is lost."""
    return ask_all(lambda pool: room(pool) | {"volumes": list(pool.volumes())}, volumes=None)


def report() -> dict[str, Object]:
    """Return the same with the sizes of the `volumes`, for the plan."""
    return ask_all(contents, volumes=None)
