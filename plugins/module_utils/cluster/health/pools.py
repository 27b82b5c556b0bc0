# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pools outside Ceph as the whole cluster has them, and what is wrong with them. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass

from ...base.problem import NOTICE, WARNING, Problem
from ...base.resource import Object
from ...base.units import human, natural
from ...engines.pools.capabilities import CAPABILITIES
from ...engines.pools.pool import SCARCE_METADATA, Condition, Trouble
from .codes import problem
from .nodes import MAKE_ROOM

NEARLY_FULL, FULL = 0.85, 0.99


@dataclass(frozen=True)
class SeenPool:
    """A shared pool, or one node's own. Its bytes are None if it answers no node."""

    name: str
    kind: str
    node: str  # empty if it is shared
    size: int | None
    free: int | None
    errors: Mapping[str, str]  # why it does not answer, by node
    degraded: Mapping[str, str]  # what it lacks although it works, such as a path, by node
    troubles: Sequence[Object] = ()  # each has the fields of a Trouble
    metadata: float = 0  # the part of it that is in use

    @property
    def title(self) -> str:
        """Its name in a sentence."""
        return f"{self.name} on {self.node}" if self.node else self.name


def seen_pools(reports: Mapping[str, Mapping[str, Object]]) -> list[SeenPool]:
    """Return the pools, from what each node reports of its own."""
    views: dict[tuple[str, str, str], dict[str, Object]] = {}
    for node in sorted(reports, key=natural):
        for name, one in reports[node].items():
            can = CAPABILITIES.get(one["kind"])
            views.setdefault((name, one["kind"], "" if can and can.shared else node), {})[node] = one
    found = []
    for (name, kind, home), own in views.items():
        size, free = next(((one["size"], one["free"]) for one in own.values() if not one["error"]), (None, None))
        errors, lacks = ({node: one[key] for node, one in own.items() if one.get(key)} for key in ("error", "degraded"))
        troubles = [trouble for one in own.values() for trouble in one.get("troubles", ())]
        metadata = max(one.get("metadata", 0) for one in own.values())
        found.append(SeenPool(name, kind, home, size, free, errors, lacks, troubles, metadata))
    return sorted(found, key=lambda pool: pool.name)


def troubled_vms(pools: Iterable[SeenPool]) -> list[Trouble]:
    """Return the worst that is wrong with the copies of each VM. Both nodes of a pair report that."""
    seen: dict[str, list[Trouble]] = {}
    for pool in pools:
        sums = Counter[tuple[str, str, str]]()
        for one in pool.troubles:
            sums[one["vm"], one["condition"], one["behind"]] += one["unsynced"]
        for (vm, condition, behind), unsynced in sums.items():
            seen.setdefault(vm, []).append(Trouble(vm, Condition(condition), behind, unsynced))
    order = list(Condition)
    return [
        min(seen[vm], key=lambda one: (order.index(one.condition), -one.unsynced)) for vm in sorted(seen, key=natural)
    ]


def _copy_problem(trouble: Trouble) -> Problem:
    """The `short` sentence has no figure that changes, because an alert would begin anew with each."""
    vm, behind, unsynced = trouble.vm, trouble.behind, human(trouble.unsynced)
    choose = f"Choose one with playbooks/vm/choose_copy.yml -e vm={vm}."
    code, short, more = {
        Condition.LOST: ("split_brain", f"{vm} has no copy that is known to be current.", choose),
        Condition.SPLIT: ("split_brain", f"Both copies of {vm} have changed without the other (split brain).", choose),
        Condition.RESYNC: (
            "one_copy",
            f"{vm} has only one current copy, while {behind} catches up.",
            f"Still to copy: {unsynced}.",
        ),
        Condition.SINGLE: (
            "one_copy",
            f"{vm} has only one copy, because that on {behind} is missing.",
            f"Bring it back, or make another with playbooks/vm/pair.yml -e node={behind}.",
        ),
        Condition.STRANDED: (
            "one_copy",
            f"{vm} can't start on {behind}, whose copy may be stale, and its other copy is out of reach.",
            f"Bring that back. If it is lost for good, see playbooks/vm/choose_copy.yml -e vm={vm}.",
        ),
        Condition.DIFFERENT: (
            "copies_differ",
            f"The two copies of {vm} differ.",
            f"Not equal: {unsynced}. {choose}",
        ),
    }[trouble.condition]
    return problem(code, f"{short} {more}", vm, short=short)


def _metadata_problem(pool: SeenPool) -> Problem:
    """Deleting needs metadata, too, so only growing helps once it is full."""
    text, grow = (
        f"The metadata of the pool {pool.title} is",
        "run site.yml, and if that doesn't help, add a device first.",
    )
    if pool.metadata >= FULL:
        return problem("pool_metadata", f"{text} full, so its VMs wait; {grow}", pool.title)
    return problem("pool_metadata", f"{text} nearly full; delete snapshots, or {grow}", pool.title, level=WARNING)


def pool_problems(pools: Iterable[SeenPool]) -> Iterator[Problem]:
    """The VMs that lack a copy, and the pools that are silent, degraded or full. Thick volumes have all their room."""
    pools = list(pools)
    yield from map(_copy_problem, troubled_vms(pools))
    for pool in pools:
        if pool.errors:
            short = f"The pool {pool.name} does not answer on {', '.join(pool.errors)}, so its VMs there wait."
            yield problem("pool", f"{short} {next(iter(pool.errors.values()), '')}", pool.title, short=short)
        for node, lack in pool.degraded.items():
            yield problem("pool_degraded", f"The pool {pool.name} on {node}: {lack.rstrip('.')}.", node)
        if pool.metadata >= SCARCE_METADATA:
            yield _metadata_problem(pool)
        if pool.metadata < FULL and pool.size and pool.free is not None and CAPABILITIES[pool.kind].thin:
            if (used := 1 - pool.free / pool.size) >= FULL:
                yield problem("pool_full", f"The pool {pool.title} is full, so its VMs wait; {MAKE_ROOM}", pool.title)
            elif used >= NEARLY_FULL:
                text = f"The pool {pool.title} is nearly full; {MAKE_ROOM}"
                yield problem("pool_full", text, pool.title, level=NOTICE)


def pool_cells(pool: SeenPool) -> tuple[str, ...]:
    """One line of a table: name, kind, node, size and free room."""
    room = ("-", "-") if pool.size is None or pool.free is None else (human(pool.size), human(pool.free))
    return pool.name, pool.kind, pool.node or "all", *room
