# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads and writes the table of the VMs, and the reports of the nodes.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

import json
import random
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import TypeVar

from ...base.resource import NotInstalled, Object
from ...engines.store.interface import Outdated, Store
from ...engines.store.opener import TIMEOUT_SECONDS, open_store
from . import bell
from .table import CLUSTER, Table, concerned, difference, key_of, parse

TABLE = "cairn.ha"
# Each node says what its guests do. That decides nothing, so it stays out of the revision of the table.
REPORTS = "cairn.ha.reports"
# For how long a write is repeated while others are faster, and the longest pause between two attempts.
CONTEST_SECONDS = 60.0
PAUSE_SECONDS = 0.5

Result = TypeVar("Result")


@contextmanager
def opened(seconds: int = TIMEOUT_SECONDS) -> Iterator[Store]:
    """Open the store. Raise NotInstalled on a machine that is in no cluster."""
    with open_store(seconds) as store:
        if store is None:
            raise NotInstalled("This node is not in a cluster yet; run the role ha first.")
        yield store


def read(store: Store, known: Table | None = None, node: str = "") -> Table:
    """Return the table, or the part of a `node`. If nothing was written since it was `known`, return that one."""
    revision = store.revision(TABLE)
    while known is None or known.revision != revision:
        entries = store.entries(TABLE, key_of(node) if node else "")
        known = parse(entries | (store.get(TABLE, [CLUSTER]) if node else {}), revision)
        # That may have taken several requests.
        revision = store.revision(TABLE)
    return known


def amend(store: Store, change: Callable[[Table], Result]) -> Result:
    """Let a function change the table as it is now, and write that at once. It runs again if others were faster."""
    begin = time.monotonic()
    while True:
        before = read(store)
        after = before.copy()
        result = change(after)
        put, remove = difference(before, after)
        try:
            if put or remove:
                store.put(TABLE, put, remove, if_revision=before.revision)
                bell.ring(concerned(before, after))
        except Outdated:
            if (taken := time.monotonic() - begin) > CONTEST_SECONDS:
                raise
            time.sleep(random.uniform(0, min(taken, PAUSE_SECONDS)))
        else:
            return result


def order(change: Callable[[Table], Result]) -> Result:
    """The same for a change of VMs. Raise NotInstalled while Pacemaker still has them."""

    def checked(table: Table) -> Result:
        if not table.active:
            raise NotInstalled("The cluster has not been upgraded to this release yet; run site.yml first.")
        return change(table)

    with opened() as store:
        return amend(store, checked)


def reports(store: Store) -> dict[str, Object]:
    """Return what each node has said last."""
    return store.read(REPORTS)


def publish(store: Store, node: str, report: Object) -> None:
    """Replace the report of a node."""
    store.put(REPORTS, {node: json.dumps(report)})
