# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pools outside Ceph, as this node sees them."""

from __future__ import annotations

import threading
import time

from ...base.resource import Object
from ...cluster.state.pools import ask_all, contents, rooms
from ...cluster.state.store import reader
from ...cluster.volumes.base_images import sizes_here
from ...engines.pools.names import RECORD
from ...engines.pools.pool import Pool
from ...engines.store.opener import home_pool
from .watcher import Watcher, pause

ROOM_SECONDS = 20
VOLUME_SECONDS = 120


def described(pool: Pool) -> Object:
    """Return the room of a pool, and for each volume its size and use, its ID, and the records of its snapshots."""
    # The room comes first, because a silent pool ends that question soonest.
    found, identities, used = contents(pool), pool.volumes(), pool.occupied()
    sizes = {name: size for name, size in found.pop("volumes").items() if name in identities}
    notes = pool.notes_of({name: identities[name] for name in sizes}, RECORD) if pool.can.snapshots else {}
    texts = {name: {key.removeprefix(RECORD): text for key, text in own.items()} for name, own in notes.items() if own}
    images = {name: [size, used.get(name)] for name, size in sizes.items()}
    return found | {"lists": {"images": images, "identities": identities, "descriptions": texts}}


def listing() -> Object:
    """Return the news of all volumes. With them comes the room: a pool that has just fallen silent is not empty."""
    rooms_now = ask_all(described)
    news: Object = {"pools": rooms_now, "images": {}, "identities": {}, "descriptions": {}}
    if reader().image_files:
        news["image_files"] = {f"{home_pool()}/{name}": size for name, size in sizes_here().items()}
    for pool, one in rooms_now.items():
        for kind, values in one.pop("lists", {}).items():
            news[kind] |= {f"{pool}/{name}": value for name, value in values.items()}
    return news


def pools(watcher: Watcher, bell: threading.Event) -> None:
    """Report their room or that they don't answer; less often, and after each order, also their volumes."""
    told: object = {}
    due = 0.0
    while True:
        if (found := rooms()) != told:
            watcher.say(pools=found)
            told = found
        if found and time.monotonic() > due:
            watcher.say(**(news := listing()))
            told, due = news["pools"], time.monotonic() + VOLUME_SECONDS
        if pause(bell, ROOM_SECONDS):
            due = 0.0
