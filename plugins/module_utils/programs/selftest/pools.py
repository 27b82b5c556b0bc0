# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a node does in its pools outside Ceph: write and read back, and make and remove the disks of guests.

Private to the collection.
"""

from __future__ import annotations

import os
import time
from collections.abc import Iterable, Mapping

from ...base.command import wait
from ...base.resource import Object, ResourceError
from ...base.units import MIB, human
from ...engines.pools import copying
from ...engines.pools.names import HELD, UNFINISHED
from ...engines.pools.pool import Pool, PoolSilent, QemuImage, VolumeBusy
from ...engines.pools.storage import Storage
from ...engines.tiny import mark
from ...verbs.migrate import disks
from .disks import Disk
from .results import Fault, from_error, held

REMEDY = "See playbooks/status.yml and docs/handbook/setup/local-nas-san.md."
# A node that has just lost a guest may take that long to give its disk up.
BUSY_SECONDS = 60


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


def make_disks(image: str, guests: Mapping[str, Disk]) -> dict[str, str]:
    """Copy the image for each guest. Return why that has failed for a guest; empty if it hasn't."""
    errors = dict.fromkeys(guests, "")
    for guest, disk in guests.items():
        try:
            pool = Storage()[disk["pool"]]
            if disk["pair"]:
                pool.assign(guest, disk["pair"])
            copying.fill(pool, mark.volume_of(guest), QemuImage(image, "qcow2"), {})
        except ResourceError as error:
            errors[guest] = str(error)
    return errors


def remove_from(pool: Pool) -> bool:
    """Remove the disks of all runs' guests from a pool, and return whether there were any."""

    def ours() -> list[str]:
        return [name for name in pool.volumes() if mark.is_volume(name.removesuffix(UNFINISHED).removesuffix(HELD))]

    def are_gone() -> bool:
        for name in ours():
            try:
                pool.remove(name)
            except ResourceError as error:
                # All nodes do this at once.
                if not isinstance(error, VolumeBusy) and name in ours():
                    raise
        return not ours()

    pool.status()
    if found := bool(ours()):
        wait(are_gone, BUSY_SECONDS, f"A guest's disk in {pool.name} is still in use", pause=2)
    # The pair of a guest whose disk was never finished.
    for guest in filter(mark.GUEST.fullmatch, pool.pairs()):
        pool.unassign(guest)
    return found


def remove_disks() -> bool:
    """Do that in all pools of this node. One that fails doesn't keep the others from it."""
    storage, errors, found = Storage(), [], False
    for name in storage.declared:
        try:
            found |= remove_from(storage[name])
        except ResourceError as error:
            errors.append(str(error))
    if found:
        # The store may still list the copy that a migration has left.
        disks.sweep()
    if errors:
        raise ResourceError(" ".join(errors))
    return found
