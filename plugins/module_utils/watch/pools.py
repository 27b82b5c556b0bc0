# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The pools outside Ceph, as this node sees them."""

from __future__ import annotations

import threading

from ansible_collections.cairn.hci.plugins.module_utils.look.pools import rooms
from ansible_collections.cairn.hci.plugins.module_utils.watch.watcher import Watcher, pause

EVERY_SECONDS = 20


def pools(watcher: Watcher, bell: threading.Event) -> None:
    """Report their room, or that they don't answer."""
    told: object = {}
    while True:
        if (found := rooms()) != told:
            watcher.say(pools=found)
            told = found
        pause(bell, EVERY_SECONDS)
