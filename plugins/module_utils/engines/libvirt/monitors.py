# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Ask the QEMU processes of a node without hanging on one that stands still, and find those.

libvirt waits for ever for QEMU's monitor, and lets all who come later wait for 30 s, even for the domain's XML. So the
first question is left behind in its thread, and libvirt then tells for how long it has been waiting.

Private to the collection.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Sequence
from contextlib import closing, suppress
from multiprocessing.pool import ThreadPool
from typing import Any, TypeVar

from ...base.basics import libvirt
from ...base.command import wait

# Without an answer for so long, a QEMU is no longer waited for, and then counts as standing still.
SLOW_SECONDS = 2.0
STANDS_STILL_SECONDS = 20.0
POLL_SECONDS = 0.5
# Each question that hangs takes one of the five that libvirtd allows a connection (max_client_requests).
MOST_HANGING = 4

T = TypeVar("T")


class Monitors:
    """Knows since when each QEMU owes libvirt an answer."""

    def __init__(self) -> None:
        """Unlike those of concurrent.futures, these threads don't keep the program from ending."""
        self.threads = ThreadPool(MOST_HANGING + 1)
        self.since: dict[str, float] = {}

    def close(self) -> None:
        """Leave the questions behind that still hang."""
        self.threads.terminate()

    def owing(self, seconds: float) -> set[str]:
        """Return the domains that had owed an answer for at least some seconds, as far as `look` has seen."""
        return {name for name, since in self.since.items() if time.monotonic() - since >= seconds}

    def look(self, domains: Iterable[Any]) -> None:
        """Ask libvirt what it is waiting for."""
        now, found = time.monotonic(), {}
        for domain in domains:
            # It may be off, or gone.
            with suppress(libvirt.libvirtError):
                state, _details, milliseconds = domain.controlInfo()
                if state == libvirt.VIR_DOMAIN_CONTROL_OCCUPIED:
                    found[domain.name()] = now - milliseconds / 1000
                elif state == libvirt.VIR_DOMAIN_CONTROL_JOB:
                    # During a backup or migration, the time is that of the whole job.
                    found[domain.name()] = self.since.get(domain.name(), now)
        self.since = found

    def ask(self, domains: Sequence[Any], question: Callable[[list[Any]], list[T]]) -> tuple[list[T], list[Any]]:
        """Return the answers to a question about the domains that give one, and the domains that were left out."""
        self.look(domains)
        while True:
            slow = self.owing(SLOW_SECONDS)
            asked = [one for one in domains if one.name() not in slow and len(slow) < MOST_HANGING]
            names = {one.name() for one in asked}
            if not asked:
                return [], list(domains)
            answer = self.threads.apply_async(question, (asked,))
            answer.wait(POLL_SECONDS)
            while not answer.ready() and names.isdisjoint(self.owing(SLOW_SECONDS)):
                answer.wait(POLL_SECONDS)
                self.look(domains)
            if answer.ready():
                return answer.get(), [one for one in domains if one.name() not in names]

    def standing_still(self, domains: Iterable[Any]) -> set[str]:
        """Return the guests that have not answered for long. A large one may take minutes to start."""
        late, found = self.owing(STANDS_STILL_SECONDS), set()
        for domain in (one for one in domains if one.name() in late):
            with suppress(libvirt.libvirtError):
                if domain.state() != [libvirt.VIR_DOMAIN_PAUSED, libvirt.VIR_DOMAIN_PAUSED_STARTING_UP]:
                    found.add(domain.name())
        return found


def standing_still(connection: Any) -> set[str]:
    """Return the guests of a node that stand still. That only takes time if one has just stopped answering."""
    domains = connection.listAllDomains(libvirt.VIR_CONNECT_LIST_DOMAINS_ACTIVE)

    def ping(asked: list[Any]) -> list[Any]:
        # Every QEMU is asked for its I/O threads, and answers without its storage.
        flags = libvirt.VIR_CONNECT_GET_ALL_DOMAINS_STATS_NOWAIT
        return list(connection.domainListGetStats(asked, libvirt.VIR_DOMAIN_STATS_IOTHREAD, flags))

    with closing(Monitors()) as monitors:
        monitors.ask(domains, ping)

        def is_decided() -> bool:
            monitors.look(one for one in domains if one.name() in monitors.since)
            return monitors.since.keys() <= monitors.owing(STANDS_STILL_SECONDS)

        wait(is_decided, STANDS_STILL_SECONDS, pause=POLL_SECONDS)
        return monitors.standing_still(domains)
