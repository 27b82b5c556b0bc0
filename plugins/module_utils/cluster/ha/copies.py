# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the VMs of mirrored pools on the nodes that have a current copy.

That only spares attempts that would fail: the pool itself refuses to start a VM on a copy that is not current. So a
record that is late costs time, and never data.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Set
from contextlib import suppress

from ...base.resource import ResourceError
from ...engines.pools.pool import Copies
from ...engines.pools.storage import Storage, recorded_copies
from . import stored
from .table import Table
from .view import read_table


def allowed_nodes() -> dict[str, set[str]]:
    """Return the nodes of each VM that can't run on all."""
    with suppress(ResourceError):
        return {name: set(vm.terms.nodes) for name, vm in read_table().vms.items() if vm.terms.nodes is not None}
    return {}


def follow(table: Table, records: Mapping[str, Copies]) -> None:
    """Note the pair of each VM, and its stale copy. Pure.

    A VM should start again where it was, so that after a cold start there is still room for each failover.
    """
    for name in records.keys() & table.vms.keys():
        copies = records[name]
        if table.vms[name].pair:
            pair = sorted(copies.pair, key=lambda node: (node not in copies.current, node != copies.owner, node))
            stale = (node for node in pair if node not in (*copies.current, copies.owner))
            table.set(name, pair=tuple(pair), stale=next(stale, ""))


def follow_copies() -> None:
    """Bring the records of all VMs up to date. Any node may call it at any time; usually it only reads."""
    # They are read after the table, so that older ones never replace what newer ones have led to.
    stored.order(lambda table: follow(table, recorded_copies(Storage())))


def copy_blockers(down: Set[str], at: Mapping[str, str]) -> Iterator[str]:
    """Yield a sentence for each VM that runs on another node, but has no current copy without these nodes."""
    for vm, copies in sorted(recorded_copies(Storage()).items()):
        if vm in at and at[vm] not in down and down >= {*copies.current}:
            yield (
                f"{vm}, on {at[vm]}, has its only current copy on {' and '.join(copies.current)}; wait until the other "
                "has caught up, see playbooks/status.yml."
            )
