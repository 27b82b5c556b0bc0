# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pools outside Ceph, as this node sees them."""

from __future__ import annotations

import threading
import time

from ansible_collections.cairn.hci.plugins.module_utils.look.pools import ask_all, contents, rooms
from ansible_collections.cairn.hci.plugins.module_utils.watch.watcher import Watcher, pause

ROOM_SECONDS = 20
VOLUME_SECONDS = 120


def pools(watcher: Watcher, bell: threading.Event) -> None:
    """Report their room or that they don't answer, and less often the size of each volume."""
    told: object = {}
    due = 0.0
    while True:
        if (found := rooms()) != told:
            watcher.say(pools=found)
            told = found
        if found and time.monotonic() > due:
            listed = ask_all(lambda pool: contents(pool) | {"ids": pool.volumes()}, volumes=None, ids=None)
            sizes, ids = (
                {f"{pool}/{name}": value for pool, one in listed.items() for name, value in (one[key] or {}).items()}
                for key in ("volumes", "ids")
            )
            # A pool that has just fallen silent must not pass for empty.
            told = {pool: {key: one[key] for key in one.keys() - {"volumes", "ids"}} for pool, one in listed.items()}
            watcher.say(pools=told, images={path: [size, None] for path, size in sizes.items()}, identities=ids)
            due = time.monotonic() + VOLUME_SECONDS
        pause(bell, ROOM_SECONDS)
