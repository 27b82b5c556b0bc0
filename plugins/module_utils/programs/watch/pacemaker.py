# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What Pacemaker knows: its CIB, and whom it has fenced."""

from __future__ import annotations

import re
import resource
import threading
import time
from pathlib import Path

from ...base.basics import answer, pacemaker_status
from ...cluster.pacemaker import cli
from .watcher import Watcher, pause

# Pacemaker writes a line for each change of the CIB, so the log's size tells when to ask.
LOG = Path("/var/log/pacemaker/pacemaker.log")
# Seconds between questions without the log, and at most.
OFTEN, SELDOM = 1.0, 15.0
# Of a core, for these questions; and the CPU time that can be saved up, so that a few in a row need not wait.
SHARE, SAVED = 0.02, 0.3
# What the CIB says about who is in the cluster. A fencing changes it.
MEMBERSHIP = re.compile(r' (?:in_ccm|crmd|join|expected|node_fenced)="[^"]*"')
MEMBERS_CHANGED = threading.Event()
# Seconds to wait after such a change: others follow, and Pacemaker has VMs to start.
SETTLE = 5


def pacemaker(watcher: Watcher, bell: threading.Event) -> None:
    """Report the CIB whenever it has changed."""
    size, asked, known, left = -1, 0.0, None, SAVED
    while True:
        if not watcher.cluster:
            known = None
            pause(bell, 3600)
            continue
        now = LOG.stat().st_size if LOG.exists() else -1
        if size != now or time.monotonic() > asked + (SELDOM if now >= 0 else OFTEN):
            left = min(left + (time.monotonic() - asked) * SHARE, SAVED)
            size, asked, before = now, time.monotonic(), children()
            cib = answer("cibadmin", "--query", seconds=30)
            if cib != known:
                if MEMBERSHIP.findall(cib) != MEMBERSHIP.findall(known or ""):
                    MEMBERS_CHANGED.set()
                known = cib
                watcher.say(cib=cib or None)
            left -= children() - before
            rested = time.monotonic() - left / SHARE
            while time.monotonic() < rested:
                pause(bell, rested - time.monotonic())
        pause(bell, 0.2)


def fencings(watcher: Watcher, _bell: threading.Event) -> None:
    """Report the fencings that Pacemaker remembers, which the CIB lacks, whenever the members have changed."""
    while MEMBERS_CHANGED.wait():
        time.sleep(SETTLE)
        MEMBERS_CHANGED.clear()
        watcher.say(fencings=cli.fencings(pacemaker_status(60)))


def children() -> float:
    """Return the CPU time of all programs that have been run."""
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime
