# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which node each router of the isolated networks runs on."""

from __future__ import annotations

import os
import threading
from contextlib import closing

from ...base.resource import ResourceError
from ...engines.ovn.database import SETTINGS, Northbound
from ...engines.ovn.report import ROUTER_TABLES, describe_networks
from .watcher import Watcher, pause

ANSWER_SECONDS = 5
# Seconds between questions, at least.
REST = 10


def routers(watcher: Watcher, bell: threading.Event) -> None:
    """Report the routers whenever one has moved; null if OVN's databases don't answer."""
    known = None
    while True:
        if watcher.cluster and os.path.exists(SETTINGS):
            found = query()
            if known != (found,):
                known = (found,)
                watcher.say(routers=found)
        else:
            known = None
        pause(bell, max(watcher.every, REST) if watcher.cluster else 3600)


def query() -> dict[str, str] | None:
    """Return the node of each router; an empty name if there is none."""
    try:
        with closing(Northbound(ROUTER_TABLES, ANSWER_SECONDS)) as northbound:
            found = describe_networks(northbound.read())["routers"]
    except ResourceError:
        return None
    return {router: node or "" for router, node in found.items()}
