# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Make the elections of Ceph's monitors fast when a node is lost, and patient when the monitors are slow.

When a node is lost, the others have the monitors elect a new leader at once. They would notice the loss only after
twice their lease, which is long enough for differing clocks and slow disks, and can't fence the node until then. The
election takes a second, in which Pacemaker prepares the fencing.

Monitors that need longer than that second, because their disks or processors are overloaded, would elect for ever. So
a monitor whose elections keep failing gets longer timeouts for a while. The election without a lost node always begins
with the short one.
"""

from __future__ import annotations

import contextlib
import json
import time
from collections import deque
from collections.abc import Collection
from pathlib import Path
from typing import Any

from ...base.basics import say
from .admin_socket import ask_own
from .ceph_mark import entry
from .membership import configured

ADMIN_SOCKETS, MONITOR = Path("/run/ceph"), "ceph-mon.*.asok"
# How long a monitor waits for the others. Not mon_lease itself: a leader with a longer one than the others would renew
# it too late for them.
PATIENT = {"mon_election_timeout": "10", "mon_lease_ack_timeout_factor": "10", "mon_accept_timeout_factor": "10"}
# Touched whenever the monitor gets these. It loses them when this file is so many seconds old.
SINCE, PATIENT_SECONDS = Path("/run/cairn/patient"), 900.0
# Seconds between two looks, the number of looks that count, and the elections in them that are too many.
LOOK, LOOKS, ELECTIONS = 2.0, 15, 5


def addresses(members: Collection[int]) -> set[str]:
    """Return all addresses that Corosync has for these nodes, by their IDs."""
    lost = [block for block in configured() if int(block.get("nodeid", 0)) in members]
    return {value for block in lost for key, value in block.items() if key.startswith("ring")}


def voters_at(status: dict[str, Any], lost: Collection[str]) -> bool:
    """Whether the quorum has a monitor at one of these addresses. During an election, there is no quorum."""
    hosts = {entry(address).rpartition(":")[0] for address in lost}
    ranks = {mon["rank"] for mon in status["monmap"]["mons"] if mon["public_addr"].rpartition(":")[0] in hosts}
    return bool(ranks & set(status["quorum"]))


def elect_without(lost: Collection[int]) -> None:
    """Trigger an election without some members of Corosync."""
    elect_away_from(addresses(lost))


def elect_away_from(lost: Collection[str]) -> None:
    """Trigger an election through this node's monitor, as long as a monitor at these addresses still votes."""
    for admin_socket in ADMIN_SOCKETS.glob(MONITOR):
        try:
            status = json.loads(ask_own(admin_socket, "mon_status"))
            if voters_at(status, lost) or (SINCE.exists() and status["state"] == "electing"):
                if SINCE.exists():
                    # A monitor that has restarted since would give up on this one's candidacy, again and again.
                    ask_own(admin_socket, "config unset", var="mon_election_timeout")
                ask_own(admin_socket, "quorum enter")
        except (OSError, ValueError, KeyError) as error:
            say(f"{admin_socket}: {error}; the monitors will hold the election themselves")


def endless(seen: Collection[int]) -> bool:
    """Whether a monitor spends most of its time in one election after another; `seen` has their epochs, or else 0.

    One that is cut off stays in the same election, and monitors that restart one by one have a quorum most of the time.
    """
    epochs = [epoch for epoch in seen if epoch]
    return len(set(epochs)) >= ELECTIONS and len(epochs) > len(seen) / 2


def election(admin_socket: Path, seen: deque[int], counted: dict[str, int]) -> int:
    """The epoch of the monitor's current election, or 0. Its status is audited, so its counter is asked first."""
    count = json.loads(ask_own(admin_socket, "perf dump", logger="mon", counter="num_elections"))["mon"]
    if count == counted and not (seen and seen[-1]):
        return 0
    status = json.loads(ask_own(admin_socket, "mon_status"))
    counted |= count
    return int(status["election_epoch"]) if status["state"] == "electing" else 0


def look(admin_socket: Path, seen: deque[int], counted: dict[str, int]) -> None:
    """Check a monitor once, and change its timeouts if need be. They last until it restarts."""
    seen.append(election(admin_socket, seen, counted))
    # After the short timeout for a lost node, a monitor that was slow before gets its time back sooner.
    if endless(seen) or (SINCE.exists() and len(set(list(seen)[-2:]) - {0}) > 1):
        SINCE.touch()
        for name, value in PATIENT.items():
            ask_own(admin_socket, "config set", var=name, val=[value])
        seen.clear()
        say("The monitors elect again and again, so this one gets more time.")
    elif SINCE.exists() and time.time() - SINCE.stat().st_mtime > PATIENT_SECONDS:
        for name in PATIENT:
            ask_own(admin_socket, "config unset", var=name)
        SINCE.unlink()
        say("The monitor has its usual timeouts again.")


def watch() -> None:
    """Look after this node's monitor for ever, whenever it has one."""
    seen, counted = deque[int](maxlen=LOOKS), dict[str, int]()
    while True:
        for admin_socket in ADMIN_SOCKETS.glob(MONITOR):
            # One that is slow, starts or stops may not answer, or with an error.
            with contextlib.suppress(OSError, ValueError, KeyError):
                look(admin_socket, seen, counted)
        time.sleep(LOOK)
