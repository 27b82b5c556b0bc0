# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How a copy is steered: its streams, the pause that it may cause, and when it is given up. Pure.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Mapping

from ...base.resource import Object

# The pause in milliseconds: at first, and up to where a step doubles it, which is QEMU's own limit. Then the factor.
FIRST_PAUSE, SHORT_PAUSE, STEP = 20, 300, 1.25
# Passes with the longest pause that may gain nothing. QEMU needs about 20 to slow a guest down as far as it can.
FUTILE = 40
# Seconds without any progress. TCP needs about 13 to recover from 8 s of silence.
STALL = 20.0
# Seconds until the first byte: for the start of the target's QEMU unless the inventory says otherwise, for connecting
# to it, and for each GiB, because it may have to allocate all memory first.
START, SETUP, SETUP_PER_GIB = 120.0, 30.0, 1.0
# Mbit/s that one core encrypts, and the most streams.
PER_STREAM, MOST_STREAMS = 8_000, 8
# Before this version, a parallel migration with TLS that fails can crash the QEMU of the source.
PARALLEL_SINCE = 9_000_000
# GiB that a plain copy may send. After 2**24 records, two for each page, GnuTLS changes its keys, which crashes the
# QEMU of the source because a second thread reads that connection (QEMU's issue 1937). Parallel ones are only written.
MOST_PLAIN = 28
# GiB from which a guest may need more than that, so that its copy is never plain: since PARALLEL_SINCE, and before.
LARGE, VERY_LARGE = 4, 16


def streams(wanted: int, link_speed: int, processors: int, qemu: int, gibibytes: float) -> int:
    """Return the number of parallel connections beside the main one; 0 for a plain copy, which only has that.

    They fill the link (Mbit/s), unless the inventory `wanted` a number.
    """
    if qemu < PARALLEL_SINCE:
        return int(gibibytes >= VERY_LARGE)
    number = wanted or min(-(-link_speed // PER_STREAM), processors // 2, MOST_STREAMS)
    return number if number > 1 else int(gibibytes >= LARGE)


class Pace:
    """Follows libvirt's statistics of a copy.

    Each pass sends what the guest has changed during the one before, until the rest fits into the pause. A pass that is
    not the shortest so far raises the pause by one step.
    """

    def __init__(
        self, longest_pause: int, gibibytes: float, now: float, *, plain: bool = False, start: float = START
    ) -> None:
        """`now` is a monotonic time, and `start` the seconds in which a node must start a QEMU."""
        self.plain = plain
        self.limit, self.pause = longest_pause, min(FIRST_PAUSE, longest_pause)
        self.deadline = now + start + SETUP + SETUP_PER_GIB * gibibytes
        self.progress: Object = {}
        self.futile = 0
        self._counters, self._disks = (0, 0), 0
        self._shortest = float("inf")

    def see(self, stats: Mapping[str, int], now: float) -> None:
        """Take the next statistics."""
        if not stats.get("data_total"):
            return
        counters, passes = (stats["data_processed"], stats["data_remaining"]), stats.get("memory_iteration", 1)
        # They have a connection of their own.
        self._disks = stats.get("disk_processed", 0)
        if counters != self._counters:
            self._counters, self.deadline = counters, now + STALL + self.pause / 1000
        if passes > max(self.progress.get("passes", 1), 1):
            self._begin_pass(stats["data_remaining"])
        self.progress = {
            "total": stats["data_total"],
            "remaining": stats["data_remaining"],
            "rate": stats.get("memory_bps", 0),
            "passes": passes,
            "throttle": stats.get("auto_converge_throttle", 0),
            "pause_ms": self.pause,
        }

    def _begin_pass(self, size: int) -> None:
        if size < self._shortest:
            self._shortest, self.futile = size, 0
        elif self.pause < self.limit:
            self.pause = min(max(min(2 * self.pause, SHORT_PAUSE), round(self.pause * STEP)), self.limit)
        else:
            self.futile += 1

    def hopeless(self, now: float) -> str:
        """Return why the copy will not end; empty while it may."""
        if self.futile > FUTILE:
            return (
                f"the guest changes its memory faster than it is copied, even slowed down and with a pause of "
                f"{self.limit} ms; raise ha_migration_pause_ms, or try again when it is less busy"
            )
        if self.plain and self._counters[0] - self._disks > MOST_PLAIN * 2**30:
            return (
                f"the guest has changed so much memory that {MOST_PLAIN} GiB were sent, and more could crash its QEMU; "
                "try again when it is less busy"
            )
        if now <= self.deadline:
            return ""
        if self.progress:
            return f"the copy has made no progress for {STALL:g} s"
        return "the copy has not begun in time; if the target is just slow, raise ha_start_timeout"
