# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where claims and stamps are kept: keys of two objects in the pool of the VMs.

It has a connection of its own, so that a job whose disks hang doesn't lose its claim.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
from collections.abc import Collection, Iterator, Mapping
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils import basics
from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import (
    NOTED_POOL,
    PAGE,
    Cluster,
    client_here,
    librados,
    read_omap,
    write_omap,
)
from ansible_collections.cairn.hci.plugins.module_utils.node.system import read_text
from ansible_collections.cairn.hci.plugins.module_utils.resource import NotInstalled, Object, ResourceError

TIMEOUT_SECONDS = 10


class StoreSilent(ResourceError):
    """The store does not answer."""

    code = "store_silent"


class Store:
    """Tables of JSON values. Whoever reads gets all that was written before."""

    def __init__(self, pool: Any) -> None:
        """Take an open pool."""
        self.pool = pool

    def read(self, table: str, keys: Collection[str] | None = None) -> dict[str, Object]:
        """Return the entries that exist among `keys`; None: all."""
        with explained():
            if keys is not None and len(keys) < PAGE:
                found = self._read_some(table, tuple(keys))
            else:
                found = read_omap(self.pool, table)
        return {key: json.loads(text) for key, text in found.items() if keys is None or key in keys}

    def _read_some(self, table: str, keys: tuple[str, ...]) -> dict[str, bytes]:
        rados = librados()
        with rados.ReadOpCtx() as operation, suppress(rados.ObjectNotFound):
            found, _status = self.pool.get_omap_vals_by_keys(operation, keys)
            self.pool.operate_read_op(operation, table)
            return dict(found)
        return {}

    def write(self, table: str, put: Mapping[str, Object], remove: Collection[str] = ()) -> None:
        """Write and remove entries at once."""
        with explained():
            write_omap(self.pool, table, {key: json.dumps(value) for key, value in put.items()}, remove)


@contextmanager
def explained() -> Iterator[None]:
    """Turn the errors of Ceph into StoreSilent."""
    try:
        yield
    except librados().Error as error:
        raise StoreSilent(f"Ceph does not say who else works on the VMs; see 'ceph status'. ({error})") from error


def home_pool() -> str:
    """Return the pool that the roles have noted on this node; empty if they have not."""
    with suppress(FileNotFoundError):
        return str(basics.settings()["pool"])
    return read_text(NOTED_POOL).strip()


# The connection that this thread has open. A claim, its stamps and the claims for its parts share it.
OPEN: ContextVar[Store | None] = ContextVar("store", default=None)


@contextmanager
def open_store(seconds: int = TIMEOUT_SECONDS) -> Iterator[Store | None]:
    """Connect; yield None on a machine that is in none of our clusters. Nothing takes longer than `seconds`."""
    if store := OPEN.get():
        yield store
        return
    cluster, name = Cluster({"conf": basics.CONF, "client": client_here(), "timeout": seconds}), home_pool()
    try:
        try:
            pool = cluster.open().ioctx(name) if name else None
        except NotInstalled:
            pool = None
        except ResourceError as error:
            raise StoreSilent(error.sentence) from error
        if pool is None:
            yield None
        else:
            with pool:
                OPEN.set(Store(pool))
                yield OPEN.get()
    finally:
        OPEN.set(None)
        cluster.close()
