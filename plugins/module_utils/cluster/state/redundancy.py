# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the other nodes have all that this one stores outside Ceph, so that it may go down, or is fully back.

Private to the collection.
"""

from __future__ import annotations

import os
from collections.abc import Iterator

from ...base.command import wait
from ...base.resource import Object, ResourceError
from ...engines.pools.storage import Storage
from .store import reader

PAUSE_SECONDS = 2
# A sentence names no more volumes than this.
NAMED = 5


def single_copies(node: str) -> Iterator[str]:
    """Yield a sentence for each pool in which volumes of a node lack a current copy, there or on its peer."""
    storage = Storage()
    for pool in (name for name in storage.declared if storage[name].can.paired):
        try:
            copies = storage[pool].copies()
        except ResourceError as error:
            yield error.sentence
            continue
        single = sorted(name for name, one in copies.items() if node in one.pair and set(one.pair) - set(one.current))
        if single:
            more = f" and {len(single) - NAMED} more" if len(single) > NAMED else ""
            yield f"The pool {pool} lacks a current copy of {', '.join(single[:NAMED])}{more}."


def query_redundancy(params: Object) -> Object:
    """Return what is `missing` as soon as nothing is, or else after `wait` seconds, and whether the store `answers`."""
    found: Object = {}

    def is_whole() -> bool:
        found.update(reader().redundancy())
        if found["answers"]:
            found["missing"] += single_copies(os.uname().nodename)
        return not found["missing"]

    wait(is_whole, params["wait"], pause=PAUSE_SECONDS)
    return found
