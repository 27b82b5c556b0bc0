# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Give linked clones the data that they share with their origins, also while their VMs run.

A clone is whole at each moment of that, so an interruption needs no note, and the next attempt goes on.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection

from ...engines.pools.names import split
from ...engines.pools.storage import Storage
from ...engines.pools.trash import Clone
from ..operations.claims import claim
from ..operations.conflicts import Operation


def refuse_overfill(storage: Storage, clones: Collection[Clone]) -> None:
    """Raise ResourceError unless each pool has room for the data that its clones lack."""
    needs: Counter[str] = Counter()
    for clone in clones:
        pool = split(clone.path)[0]
        needs[pool] += storage[pool].bin.shared(clone.identity)
    for pool, need in needs.items():
        own = sorted(clone.path for clone in clones if split(clone.path)[0] == pool)
        storage[pool].refuse_overfill(need, f"Making {', '.join(own)} independent")


def free_clones(storage: Storage, paths: Collection[str], by: str) -> None:
    """Flatten all clones of some volumes, also those in the trash. Each waits for other work on its VM."""
    there = {pool: storage[pool].volumes() for pool in {split(path)[0] for path in paths}}
    clones = [clone for pool, name in map(split, paths) for clone in storage[pool].bin.clones(there[pool][name])]
    refuse_overfill(storage, clones)
    for clone in clones:
        pool, name = split(clone.path)
        with claim({name.rpartition(".")[0] or name: Operation.FLATTEN}, by=by):
            storage[pool].bin.flatten(clone.identity)
