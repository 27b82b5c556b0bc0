# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pools outside Ceph as the whole cluster has them, and what is wrong with them. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass

from ansible_collections.cairn.hci.plugins.module_utils.health.codes import problem
from ansible_collections.cairn.hci.plugins.module_utils.health.nodes import MAKE_ROOM
from ansible_collections.cairn.hci.plugins.module_utils.pools.capabilities import CAPABILITIES
from ansible_collections.cairn.hci.plugins.module_utils.problem import NOTICE, Problem
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object
from ansible_collections.cairn.hci.plugins.module_utils.units import human, natural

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
        found.append(SeenPool(name, kind, home, size, free, errors, lacks))
    return sorted(found, key=lambda pool: pool.name)


def pool_problems(pools: Iterable[SeenPool]) -> Iterator[Problem]:
    """The pools that are silent or degraded, or fill up. Volumes that are not thin have all the room they need."""
    for pool in pools:
        if pool.errors:
            short = f"The pool {pool.name} does not answer on {', '.join(pool.errors)}, so its VMs there wait."
            yield problem("pool", f"{short} {next(iter(pool.errors.values()), '')}", pool.title, short=short)
        for node, lack in pool.degraded.items():
            yield problem("pool_degraded", f"The pool {pool.name} on {node}: {lack.rstrip('.')}.", node)
        if pool.size and pool.free is not None and CAPABILITIES[pool.kind].thin:
            if (used := 1 - pool.free / pool.size) >= FULL:
                yield problem("pool_full", f"The pool {pool.title} is full, so its VMs wait; {MAKE_ROOM}", pool.title)
            elif used >= NEARLY_FULL:
                text = f"The pool {pool.title} is nearly full; {MAKE_ROOM}"
                yield problem("pool_full", text, pool.title, level=NOTICE)


def pool_cells(pool: SeenPool) -> tuple[str, ...]:
    """One line of a table: name, kind, node, size and free room."""
    room = ("-", "-") if pool.size is None or pool.free is None else (human(pool.size), human(pool.free))
    return pool.name, pool.kind, pool.node or "all", *room
