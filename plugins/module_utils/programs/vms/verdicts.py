# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes into the table what Pacemaker has decided about a node. Each function returns why it has failed, if it has."""

from __future__ import annotations

import time
from concurrent.futures import ThreadPoolExecutor

from ...base.resource import ResourceError
from ...cluster.ha import bell, rules, stored
from ...cluster.ha.members import read_members
from ...cluster.ha.settling import settle
from ...cluster.ha.table import Table
from ..agent import roster

STORE_SECONDS = 5


def admit(node: str) -> str:
    """Let this node start the VMs that the table gives to it from now on."""
    try:
        with stored.opened(STORE_SECONDS) as store:
            term = stored.amend(store, lambda table: rules.came_up(table, node))
    except ResourceError as error:
        return str(error)
    roster.write(roster.PERMIT, str(term))
    bell.ring([node])
    return ""


def replace(node: str) -> str:
    """Take the VMs from a node that is harmless, and give them to the others, in one write."""

    def change(table: Table) -> None:
        rules.went_down(table, node)
        settle(table, members.result(), time.time())

    try:
        with ThreadPoolExecutor(1) as pool:
            members = pool.submit(read_members)
            with stored.opened(STORE_SECONDS) as store:
                stored.amend(store, change)
    except ResourceError as error:
        return str(error)
    return ""
