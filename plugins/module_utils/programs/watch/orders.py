# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The table of the highly available VMs, and what the nodes report of them."""

from __future__ import annotations

import threading
from contextlib import suppress

from ...engines.store.interface import StoreSilent
from ...engines.store.opener import open_store
from .records import Records
from .watcher import Watcher, pause

LOOK_SECONDS = 0.5


def orders(watcher: Watcher, bell: threading.Event) -> None:
    """Report each change soon, also while nobody watches: the state of a VM depends on it."""
    records = Records(watcher, ("ha", "reports"))
    while True:
        with suppress(StoreSilent):
            if watcher.cluster:
                with open_store() as store:
                    records.forget()
                    while store and watcher.cluster:
                        records.look("", store)
                        pause(bell, LOOK_SECONDS)
        pause(bell, 2 if watcher.cluster else 3600)
