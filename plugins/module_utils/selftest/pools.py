# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets a node write to its pools outside Ceph, and read that back.

Private to the collection.
"""

from __future__ import annotations

import os
import time
from collections.abc import Iterable

from ansible_collections.cairn.hci.plugins.module_utils.pools.pool import Pool, PoolSilent
from ansible_collections.cairn.hci.plugins.module_utils.pools.storage import Storage
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object, ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.selftest.results import Fault, from_error, held
from ansible_collections.cairn.hci.plugins.module_utils.tiny import mark
from ansible_collections.cairn.hci.plugins.module_utils.units import MIB, human

REMEDY = "See playbooks/status.yml and docs/handbook/setup/local-nas-san.md."


def try_pool(pool: Pool, name: str) -> str:
    """Create a volume, write it, read it with another connection, and remove it. Return the figures."""
    free, data, begin = pool.status().free, os.urandom(4 * MIB), time.monotonic()
    if name in pool.volumes():
        pool.remove(name)
    pool.create(name, len(data))
    try:
        with pool.open(name) as volume:
            volume.write(0, data)
            volume.flush()
        with pool.open(name, read_only=True) as volume:
            if volume.read(0, len(data)) != data:
                raise Fault("pool_corrupts", "It returns other data than was written.", "Put no disks there; check it.")
    finally:
        pool.remove(name)
    return f"{time.monotonic() - begin:.0f} s, {human(free)} free"


def probe_pools(names: Iterable[str]) -> list[Object]:
    """Return the result of each pool. The volume has the node's name, so a run removes that of an interrupted one."""
    node, found = os.uname().nodename.partition(".")[0], []
    for name in names:
        subject = f"{name} on {node}"
        try:
            found.append(held("pools", subject, try_pool(Storage()[name], f"cairn-{mark.PREFIX}{node}")))
        except PoolSilent as error:
            found.append(from_error("pools", subject, Fault(error.code, str(error), REMEDY)))
        except ResourceError as error:
            found.append(from_error("pools", subject, error, REMEDY))
    return found
