# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes Pacemaker's constraints follow the records of the mirrored pools.

They only spare it attempts that would fail: the pool itself refuses to start a VM on a copy that is not current. So a
constraint that is late, or lost with a part of the cluster, costs time and never data.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Set
from xml.etree.ElementTree import Element

from ...engines.pools.pool import Copies
from ...engines.pools.storage import Storage, recorded_copies
from . import moves
from .cib import ALWAYS, COPY_CONSTRAINTS, merge, same_element
from .placement import HINT


def constraints(vm: str, copies: Copies, running: str | None) -> Iterator[Element]:
    """Yield the pair of a VM, the ban of its stale copy, and the node on which it should start again.

    Pacemaker would stop a VM on a banned node, where it may be running well on the other node's disk. After a cold
    start, the VMs should be where they were, so that there is still room for each failover.
    """
    yield moves.limit("pair", vm, {*copies.pair, *filter(None, [running])})
    stale = [node for node in copies.pair if node not in (*copies.current, copies.owner, running)]
    if stale:
        yield moves.pull(moves.STALE + vm, vm, stale[0], f"-{ALWAYS}")
    if copies.current:
        yield moves.pull(moves.OWNER + vm, vm, min(copies.current, key=lambda node: node != copies.owner), HINT)


def following(cib: Element, records: Mapping[str, Copies], at: Mapping[str, str]) -> Element:
    """Return a CIB whose constraints match the records; the same one if they do. `at` has where VMs run. Pure."""
    paired = moves.pairs(cib).keys()
    wanted = {one.get("id"): one for vm in paired & records.keys() for one in constraints(vm, records[vm], at.get(vm))}
    there = {one.get("id"): one for one in cib.iterfind("configuration/constraints/rsc_location")}
    # Those of VMs in a pool that this node lacks are left to the nodes that have it.
    outdated = [
        identity
        for kind in COPY_CONSTRAINTS
        for identity, vm, _node in moves.pulls(cib, kind)
        if identity not in wanted and (vm in records or vm not in paired)
    ]
    changed = [one for name, one in sorted(wanted.items()) if name not in there or not same_element(there[name], one)]
    return merge(cib, [("constraints", one) for one in changed], outdated) if changed or outdated else cib


def copy_blockers(down: Set[str], at: Mapping[str, str]) -> Iterator[str]:
    """Yield a sentence for each VM that runs on another node, but has no current copy without these nodes."""
    for vm, copies in sorted(recorded_copies(Storage()).items()):
        if vm in at and at[vm] not in down and down >= {*copies.current}:
            yield (
                f"{vm}, on {at[vm]}, has its only current copy on {' and '.join(copies.current)}; wait until the other "
                "has caught up, see playbooks/status.yml."
            )
