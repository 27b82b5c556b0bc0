# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What is being done to the VMs, whoever has asked for it."""

from __future__ import annotations

import threading
import time
from contextlib import suppress
from dataclasses import asdict, replace

from ...cluster.operations.claims import interrupted, under_way
from ...engines.store.interface import Store, StoreSilent
from ...engines.store.opener import open_store
from .watcher import Watcher, pause

# Seconds between two looks for interrupted work, each of which reads the records of all VMs.
NOTES_SECONDS = 5.0


def claims(watcher: Watcher, bell: threading.Event) -> None:
    """Report the claims on VMs; none while the store is silent."""
    while True:
        if watcher.cluster:
            with suppress(StoreSilent), open_store() as store:
                if store:
                    follow(watcher, bell, store)
            watcher.say(claims=[], interrupted=[])
        pause(bell, watcher.every if watcher.cluster else 3600)


def follow(watcher: Watcher, bell: threading.Event, store: Store) -> None:
    """Look every second while somebody watches. That a claim was renewed is no news."""
    told, due, notes = None, 0.0, []
    while watcher.cluster:
        if time.monotonic() > due:
            due, notes = time.monotonic() + NOTES_SECONDS, [note.shown() for note in interrupted(store)]
        found = {"claims": [asdict(replace(one, renewed=0.0)) for one in under_way(store)], "interrupted": notes}
        if found != told:
            watcher.say(**found)
        # New orders may mean that another node has spoken meanwhile.
        told = None if pause(bell, watcher.pace) else found
