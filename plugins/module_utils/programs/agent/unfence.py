# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Wait for the storage before Pacemaker starts. If this node was fenced there, end its old guests and lift the fence.

A node that can't reach the storage waits here, because it could not run any guests anyway.
"""

from __future__ import annotations

import contextlib
import os
import signal
import socket
import time

from ...base.basics import execute, say, settings
from ...engines import etcd
from . import roster
from .ceph_disks import probe
from .mark import marks
from .processes import guests

# Seconds that the storage has to answer.
PATIENCE = 10


def end_guests() -> None:
    """Kill the guests, and wait until they are gone."""
    told: set[int] = set()
    while running := guests():
        for process in running:
            if process not in told:
                say(f"Ending guest process {process}: this node was fenced while it ran.")
                told.add(process)
            with contextlib.suppress(ProcessLookupError):
                os.kill(process, signal.SIGKILL)
        time.sleep(0.2)


def lift(address: str) -> bool:
    """Lift the fence of this node, if any. Return whether the storage answered."""
    try:
        with marks(PATIENCE) as fences:
            if fences.marked(address, often=True):
                end_guests()
                fences.lift(address)
                say(f"{address} is no longer fenced at the storage.")
                # Restart the guests outside Pacemaker, which were ended, too.
                execute("systemctl", "--no-block", "restart", "cairn-guests.service")
    except OSError as error:
        say(f"The storage does not answer yet: {error}")
        return False
    return True


def serves(pool: str) -> bool:
    """Whether the home serves requests. After a power cut, the OSDs have to start first; without Ceph, most of etcd."""
    try:
        if etcd.in_use():
            with marks(PATIENCE) as fences:
                fences.connect()
        else:
            probe(pool, PATIENCE)
    except OSError as error:
        say(f"The storage does not serve {pool} yet: {error}")
        return False
    return True


def main() -> int:
    """Entry point."""
    # The resource of this node may have run elsewhere meanwhile.
    roster.revoke_permit()
    given = settings()
    own = given["nodes"][socket.gethostname()]
    # No systemd unit shows when OSDs on logical volumes or in storage VMs have started. The other nodes may fence this
    # one in the meantime, so lift the fence each time.
    while not (lift(own["storage"]) and serves(given["pool"])):
        time.sleep(1)
    return 0
