"""Observe where each guest runs. This works because the nodes are containers, so their processes are visible here.

A guest runs where its virtual CPUs use CPU time. This excludes a QEMU that waits for an incoming migration, or whose
guest has already migrated. /proc/PID/task/TID/schedstat has the CPU time in nanoseconds.
"""

from __future__ import annotations

import os
import re
import threading
import time
from collections import Counter, defaultdict
from contextlib import suppress
from dataclasses import dataclass, field
from itertools import groupby
from pathlib import Path
from typing import NamedTuple

PERIOD_SECONDS = 0.05
# CPU time per period: microseconds for a paused guest, milliseconds for one that writes records.
RAN_NANOSECONDS = 500_000
# A virtual CPU needs 2 ms to start, before a migration has handed it the guest, and the other QEMU still runs it then.
START_NANOSECONDS = 10_000_000
# A process that hasn't become a QEMU (by execve) after so many looks never will.
# Seconds won't do, because they can pass without a look on a busy machine.
YOUNG_LOOKS = 40
# Samples in which a migration shows the old process beside the new: one at the hand-over, and on a busy machine two
# more, because the old process's virtual CPU works for another 15 ms when the process ends.
HAND_OVER = 3
# How long a guest may have processes on two nodes, because of a migration.
LEFT_SECONDS = 60.0


@dataclass
class Qemu:
    """A QEMU process."""

    pid: int
    guest: str
    node: str
    clocks: list[Path] = field(default_factory=list)
    nanoseconds: int = 0
    # When a virtual CPU was first busy, which is shortly before the guest runs.
    began: float = 0.0

    def ran(self) -> bool:
        """Whether its guest has run since the last call."""
        if not self.clocks:
            for task in Path(f"/proc/{self.pid}/task").iterdir():
                if re.match(r"(ALL )?CPU", (task / "comm").read_text()):
                    self.clocks.append(task / "schedstat")
        before, self.nanoseconds = self.nanoseconds, sum(int(clock.read_text().split()[0]) for clock in self.clocks)
        busy = bool(before) and self.nanoseconds - before > RAN_NANOSECONDS
        if busy and not self.began:
            self.began = time.monotonic()
        return busy and self.nanoseconds > START_NANOSECONDS


class Sighting(NamedTuple):
    """The nodes with processes of a guest, and those on which it runs, from `time` on for a number of samples."""

    time: float
    nodes: frozenset[str]
    running: frozenset[str]
    samples: int = 1


class Sampler:
    """Observe all guests of a lab in a thread; `seen` has an entry for each change."""

    def __init__(self, lab_id: str) -> None:
        """Start to observe."""
        self.seen: dict[str, list[Sighting]] = defaultdict(list)
        self.late = 0.0
        self.qemus: dict[int, Qemu] = {}
        self._place = re.compile(rf"/cairn-lab/{lab_id}/([^/\n]+)/")
        self._looks: dict[int, int] = {}
        self._closed = threading.Event()
        threading.Thread(target=self._look, daemon=True).start()

    def _look(self) -> None:
        before = time.monotonic()
        while not self._closed.wait(PERIOD_SECONDS):
            self._sample(time.monotonic())
            now = time.monotonic()
            self.late = max(self.late, now - before)
            before = now

    def close(self) -> None:
        """Stop observing."""
        self._closed.set()

    def _sample(self, now: float) -> None:
        self._find()
        nodes: dict[str, set[str]] = {guest: set() for guest in self.seen}
        running: dict[str, set[str]] = {guest: set() for guest in self.seen}
        # Check the youngest process first. Otherwise, if a migration completes between the two checks, the old process
        # would seem to run in the next sample, too.
        for pid, qemu in reversed(list(self.qemus.items())):
            try:
                ran = qemu.ran()
            except OSError:
                del self.qemus[pid]
                continue
            nodes.setdefault(qemu.guest, set()).add(qemu.node)
            if ran:
                running.setdefault(qemu.guest, set()).add(qemu.node)
        for guest, where in nodes.items():
            sighting = Sighting(now, frozenset(where), frozenset(running.get(guest, ())))
            last = self.seen[guest][-1] if self.seen[guest] else None
            if last and last[1:3] == sighting[1:3]:
                self.seen[guest][-1] = last._replace(samples=last.samples + 1)
            else:
                self.seen[guest].append(sighting)

    def _find(self) -> None:
        """Find new QEMU processes."""
        alive = {int(name) for name in os.listdir("/proc") if name.isdigit()}
        for pid in alive - self.qemus.keys():
            self._looks[pid] = self._looks.get(pid, 0) + 1
            if self._looks[pid] > YOUNG_LOOKS:
                continue
            with suppress(OSError):
                line = Path(f"/proc/{pid}/cmdline").read_bytes()
                if b"libvirtd" in line.partition(b"\0")[0]:
                    # Its child becomes QEMU only when all is prepared, which takes many seconds on a busy machine.
                    self._looks[pid] = 0
                guest = re.search(rb"qemu-system-.*?\0-name\0guest=([^,\0]+)", line, re.DOTALL)
                node = self._place.search(Path(f"/proc/{pid}/cgroup").read_text())
                if guest and node:
                    self.qemus[pid] = Qemu(pid, guest[1].decode(), node[1])
        self._looks = {pid: looks for pid, looks in self._looks.items() if pid in alive}

    def nodes(self, guest: str) -> frozenset[str]:
        """Return the nodes on which a guest has a process."""
        return self.seen[guest][-1].nodes if self.seen[guest] else frozenset()

    def began(self, guest: str, since: float) -> float | None:
        """Return when a process that is younger than `since` first had a busy virtual CPU."""
        found = [qemu.began for qemu in list(self.qemus.values()) if qemu.guest == guest and qemu.began > since]
        return min(found, default=None)

    def pids(self, guest: str) -> list[int]:
        """Return the process IDs of a guest."""
        return [qemu.pid for qemu in list(self.qemus.values()) if qemu.guest == guest]


def first_elsewhere(seen: list[Sighting], start: float, old: frozenset[str]) -> float | None:
    """Return when, since `start`, a guest first ran on a node that is not in `old`."""
    return next((sighting.time for sighting in seen if sighting.time >= start and sighting.running - old), None)


def overlaps(seen: list[Sighting], start: float) -> list[str]:
    """Return a sentence for each time that two nodes kept running a guest, after both had begun.

    A guest that sleeps between two records runs only in some samples, and two copies of it seldom in the same one.
    A few samples are no beginning: the virtual CPU of an incoming migration may work long before it gets the guest.
    """
    wrong = []
    for _nodes, stretch in groupby(seen, lambda sighting: sighting.nodes):
        total, beside = Counter[str](), Counter[str]()
        for sighting in stretch:
            samples = dict.fromkeys(sighting.running, sighting.samples)
            total.update(samples)
            begun = sighting.running | {node for node, count in total.items() if count > HAND_OVER}
            if len(begun) > 1 and sighting.time >= start:
                beside.update(samples)
            if len(both := sorted(node for node, count in beside.items() if count > HAND_OVER)) > 1:
                wrong.append(f"ran on {' and '.join(both)} at once after {sighting.time - start:.2f} s")
                break
    return wrong


def ran_twice(seen: list[Sighting], start: float) -> list[str]:
    """Return a sentence for each time that a guest ran on two nodes, or left a process behind after a migration.

    An overlap up to HAND_OVER can't be told from a migration. The owners of the RBD locks (locks.py) show it, too.
    """
    wrong = overlaps(seen, start)
    since: float | None = None
    for sighting in seen:
        if since is not None and sighting.time - since > LEFT_SECONDS:
            wrong.append(f"had processes on two nodes for more than {LEFT_SECONDS:.0f} s")
        if sighting.time < start or len(sighting.nodes) < 2:
            since = None
        elif since is None:
            since = sighting.time
    return list(dict.fromkeys(wrong))[:3]
