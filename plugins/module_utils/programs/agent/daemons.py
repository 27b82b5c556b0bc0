# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Find out whether the OSDs and the monitor of this node work. Slow is not dead: any progress at all counts.

A daemon is frozen if it doesn't greet a new connection, which its network threads do without a lock or a disk.
A disk hangs if something waits for it, and neither it nor its OSD finishes anything.
"""

from __future__ import annotations

import json
import os
import socket
import threading
from collections.abc import Callable
from functools import partial
from pathlib import Path

from .admin_socket import ask_own
from .elections import ADMIN_SOCKETS

OSDS, DEVICES = Path("/var/lib/ceph/osd"), Path("/sys/dev/block")
# Seconds between two looks, and after which a connection is tried again.
LOOK, CONNECTION = 0.5, 10.0
# The fields of a device's file `stat` that count finished reads, writes, discards and flushes, and waiting requests.
FINISHED, IN_FLIGHT = (0, 4, 11, 15), 8


def devices(osd: int) -> list[Path]:
    """The folders of an OSD's block devices in sysfs; none if it runs in a storage VM."""
    numbers = [link.stat().st_rdev for link in sorted(OSDS.glob(f"ceph-{osd}/block*")) if link.is_block_device()]
    return [DEVICES / f"{os.major(number)}:{os.minor(number)}" for number in numbers]


def disks(device: Path) -> list[str]:
    """The disks below a logical or encrypted volume."""
    below = [name for slave in sorted(device.glob("slaves/*")) for name in disks(slave)]
    return below or [f"/dev/{device.resolve().name}"]


def work(osd: int) -> tuple[list[int], list[str]]:
    """Counters of all that an OSD and its devices have finished, and the disks for which something waits."""
    stats = {device: [int(word) for word in (device / "stat").read_text("ascii").split()] for device in devices(osd)}
    if not stats:
        return [], []
    store = json.loads(ask_own(ADMIN_SOCKETS / f"ceph-osd.{osd}.asok", "perf dump", logger="bluestore"))["bluestore"]
    begun, done = (store[f"state_{state}_lat"]["avgcount"] for state in ("prepare", "kv_done"))
    busy = [device for device, stat in stats.items() if stat[IN_FLIGHT]] or (list(stats) if begun > done else [])
    finished = [stat[field] for stat in stats.values() for field in FINISHED]
    return [done, *finished], sorted({name for device in busy for name in disks(device)})


class Daemon:
    """Watch a daemon in the background, until `ended` is set."""

    def __init__(self, address: tuple[str, int], osd: int | None, clock: Callable[[], float]) -> None:
        """`osd` is None for a monitor. `clock` stands still while this process is held up."""
        self.address, self.osd, self._clock = address, osd, clock
        self.runs = True
        self.ended = threading.Event()
        # Since when an answer is awaited.
        self._asked: float | None = None
        self.all_disks: list[str] = []
        # The disks that have made no progress, and for how long.
        self.disks: list[str] = []
        self.stuck = 0.0
        self._finished: list[int] = []
        self._moved = clock()

    def silent(self) -> float:
        """For how long it has not answered."""
        asked = self._asked
        return 0.0 if asked is None else self._clock() - asked

    def watch(self) -> None:
        """Start to look again and again. In two threads, because a frozen OSD holds up the look at its disks."""
        looks: list[Callable[[], None]] = [self.greet]
        if self.osd is not None:
            looks.append(partial(self.look_at_disks, self.osd))
        for look in looks:
            threading.Thread(target=self._repeat, args=(look,), daemon=True).start()

    def _repeat(self, look: Callable[[], None]) -> None:
        while not self.ended.wait(LOOK):
            look()

    def greet(self) -> None:
        """Wait for its greeting."""
        if self._asked is None:
            self._asked = self._clock()
        try:
            with socket.create_connection(self.address, CONNECTION) as connection:
                connection.recv(64)
            self.runs = True
        except TimeoutError:
            return
        except OSError:
            self.runs = False
        self._asked = None

    def look_at_disks(self, osd: int) -> None:
        """Compare the counters with those of the last look. An OSD that starts or ends has none."""
        before = self._clock()
        try:
            self.all_disks = self.all_disks or sorted({name for device in devices(osd) for name in disks(device)})
            finished, waiting = work(osd)
        except (OSError, ValueError, KeyError):
            finished, waiting = [], []
        if finished != self._finished or not waiting or not self.disks:
            self._finished, self._moved = finished, self._clock()
        self.disks, self.stuck = waiting, max(0.0, before - self._moved)
