# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps the VMs of mirrored pools on the nodes that have a current copy.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

from contextlib import suppress

from ...base.resource import ResourceError
from ...engines.pools.storage import Storage, recorded_copies
from ...engines.store.opener import open_store
from ..pacemaker import cli, moves
from ..pacemaker.balance import where_running
from ..pacemaker.pairs import following

# Whoever has the lock longer is left to it; the next round tries again.
LOCK_SECONDS = 5


def allowed_nodes() -> dict[str, set[str]]:
    """Return the nodes of each VM that can't run on all."""
    with suppress(ResourceError):
        return moves.limits(cli.query(), "nodes")
    return {}


def follow_copies() -> None:
    """Bring the constraints of all VMs up to date. Any node may call it at any time; usually it only reads."""
    storage, cib = Storage(), cli.query()
    if not cli.is_ready(cib) or following(cib, recorded_copies(storage), {}) is cib:
        return
    with open_store() as store:
        if store is None:
            return
        # The records are read again under the lock, so that older ones never replace what newer ones have led to.
        with store.lock("constraints", LOCK_SECONDS):
            cli.amend(lambda now: following(now, recorded_copies(storage), where_running(cli.monitor())))
