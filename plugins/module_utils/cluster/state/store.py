# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How to read the state of this node's store, whichever it is.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import NamedTuple

from ...base.resource import Object
from ...engines.store import etcd_report
from ...engines.store.opener import has_ceph
from . import ceph, etcd


class Reader(NamedTuple):
    """The questions to one kind of store. The defaults are for a store to which one doesn't apply."""

    name: str
    query: Callable[[Object], Object]  # its whole state, with the backups
    summary: Callable[[Object], Object]  # its `health` and `checks`, for any node
    contents: Callable[[bool], Object]  # what it has of the VMs; if true, also what the roles compare
    prefix: str = ""  # for checks that don't name the store
    image_files: bool = False  # the base images are files on the nodes
    can_ask: Callable[[str], bool] = lambda _conf: True
    stalls: Callable[[Object], list[str]] = lambda _options: []
    stale_locks: Callable[[Object, Mapping[str, str | None]], list[Object]] = lambda _params, _where: []
    # Whether it answers, and what its members lack. For Ceph, the playbooks wait with ceph_info.
    redundancy: Callable[[], Object] = lambda: {"answers": True, "missing": []}


CEPH = Reader(
    "Ceph",
    ceph.query_ceph,
    ceph.summary,
    ceph.contents,
    prefix="Ceph: ",
    can_ask=ceph.can_ask,
    stalls=ceph.stalls,
    stale_locks=ceph.stale_locks,
)
ETCD = Reader("etcd", etcd.query_etcd, etcd.summary, etcd.contents, image_files=True, redundancy=etcd.redundancy)


def reader() -> Reader:
    """Return the reader of this node's store."""
    return CEPH if has_ceph() else ETCD


def store_facts() -> Object:
    """Return the facts that tell the controller which store this node has."""
    return {"has_ceph": has_ceph(), "etcd": etcd_report.report()}
