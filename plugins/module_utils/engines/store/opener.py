# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How to reach the store from this node. Only this file knows where the store is.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from contextvars import ContextVar

from ...base import basics
from ...base.resource import NotInstalled, Object, ResourceError
from .. import etcd
from ..ceph import connection as ceph
from ..node.system import read_text
from .ceph import ENCRYPTED, CephConnection
from .etcd import EtcdConnection, settings
from .interface import Connection, Store, StoreSilent

TIMEOUT_SECONDS = 10
# The options of a module that say how to connect.
CONNECTION = ceph.CONNECTION


def has_ceph() -> bool:
    """Whether the store is in Ceph, and not in etcd. That is also assumed of a machine that is in no cluster yet."""
    return not etcd.in_use()


def connection(options: Object, *, encrypted: bool = False) -> Connection:
    """Return a connection that is not open yet. One that carries secrets must be `encrypted`; with etcd, all are."""
    if not has_ceph():
        return EtcdConnection(options["timeout"])
    cluster = ceph.Cluster(options)
    cluster.settings |= ENCRYPTED if encrypted else {}
    return CephConnection(cluster)


def options_here(seconds: int) -> Object:
    """Return the options with which a program on this node connects."""
    return {"conf": basics.CONF, "client": ceph.client_here(), "timeout": seconds}


def is_admin() -> bool:
    """Whether this node may read secrets and change the cluster."""
    return ceph.is_admin() or not has_ceph()


def noted_home() -> str:
    """Return the pool of the VMs as it is noted before there is high availability; empty if it is not."""
    return read_text(ceph.NOTED_POOL).strip() if has_ceph() else settings()["home"]


def home_pool() -> str:
    """Return the home that the roles have noted on this node; empty if they have not."""
    with suppress(FileNotFoundError):
        return str(basics.settings()["pool"])
    return noted_home()


# The connection that this thread has open. A claim, its stamps and the claims for its parts share it.
OPEN: ContextVar[Store | None] = ContextVar("store", default=None)


@contextmanager
def open_store(seconds: int = TIMEOUT_SECONDS) -> Iterator[Store | None]:
    """Open this node's home; yield None on a machine that is in none of our clusters.

    Nothing takes longer than `seconds`. The connection is not that of any pool, so a job whose disks hang doesn't lose
    its claim.
    """
    with ExitStack() as stack:
        if not (store := OPEN.get()):
            try:
                if home := home_pool():
                    store = stack.enter_context(stack.enter_context(connection(options_here(seconds))).store(home))
            except NotInstalled:
                store = None
            except ResourceError as error:
                raise StoreSilent(error.sentence) from error
            OPEN.set(store)
            stack.callback(OPEN.set, None)
        yield store
