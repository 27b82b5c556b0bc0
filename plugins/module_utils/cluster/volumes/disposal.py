# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The volumes of a VM that go to the trash, or come back from it: after an interruption, the rest follows.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager
from typing import NamedTuple

from ...engines.pools.names import split
from ...engines.pools.storage import Storage
from ...engines.store.opener import open_store
from ..operations import work
from .creation import require_node


class Way(NamedTuple):
    """The way of one volume. Its ID keeps another one of that name from being taken for it."""

    path: str
    identity: str
    is_leaving: bool


@contextmanager
def disposing(ways: Iterable[tuple[str, Way]]) -> Iterator[None]:
    """Have a note for each claimed VM while its volumes are on their ways."""
    own: dict[str, list[Way]] = {}
    for vm, way in ways:
        own.setdefault(vm, []).append(way)
    notes = [work.Note(vm, work.Job.TRASH, work.Hold.OPERATIONS, {"ways": there}) for vm, there in own.items()]
    with ExitStack() as stack:
        if notes and (store := stack.enter_context(open_store())):
            stack.enter_context(work.doing(store, notes))
        yield


def settle(storage: Storage, note: work.Note) -> None:
    """Move the volumes that are not where they should be yet."""
    ways = [Way(*one) for one in note.details["ways"]]
    require_node(storage, note, [way.path for way in ways])
    for way in ways:
        pool, name = split(way.path)
        if way.is_leaving:
            if storage.volumes(pool).get(name) == way.identity:
                storage[pool].trash(name)
        elif any(entry["id"] == way.identity for entry in storage[pool].bin.entries()):
            storage[pool].bin.restore(way.identity, name)
