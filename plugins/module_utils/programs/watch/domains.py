# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The VMs that a node's libvirt has."""

from __future__ import annotations

import os
import threading
import time
from collections.abc import Iterator
from contextlib import closing, suppress
from typing import Any

from ...base.basics import libvirt
from ...engines.libvirt.connection import prepare
from ...engines.libvirt.monitors import SLOW_SECONDS, Monitors
from ...engines.libvirt.stats import domain_stats
from .watcher import Watcher, pause

FIGURES = ("state.state", "state.reason", "cpu.time", "balloon.current", "balloon.available", "balloon.usable")
DEVICE_FIGURES = (".name", ".rx.bytes", ".tx.bytes", ".rd.bytes", ".wr.bytes", ".capacity")
# Seconds after which definitions are read even without an event.
REREAD = 20


def domains(watcher: Watcher, bell: threading.Event) -> None:
    """Report the VMs at once when something happens to one, and now and then."""
    prepare(libvirt)
    while True:
        with suppress(libvirt.libvirtError), closing(Monitors()) as monitors:
            Connection(watcher, bell, monitors).watch()
        watcher.say(domains=None)
        pause(bell, 2)


class Connection:
    """A connection to libvirt."""

    def __init__(self, watcher: Watcher, bell: threading.Event, monitors: Monitors) -> None:
        self.watcher, self.bell, self.monitors = watcher, bell, monitors
        self.connection = libvirt.open("qemu:///system")
        self.connection.setKeepAlive(5, 3)
        for kind in ("LIFECYCLE", "DEVICE_ADDED", "DEVICE_REMOVED"):
            event = getattr(libvirt, f"VIR_DOMAIN_EVENT_ID_{kind}")
            self.connection.domainEventRegisterAny(None, event, lambda *_other: bell.set(), None)
        self.texts: dict[str, Any] = {}

    def watch(self) -> None:
        """Report until the connection ends, which raises an error."""
        due = 0.0
        while True:
            there = self.connection.listAllDomains()
            news: dict[str, Any] = {"domains": dict(self.figures(there))}
            if time.monotonic() >= due:
                due = time.monotonic() + REREAD
                news["definitions"] = self.changed(there)
            self.watcher.say(**news)
            if pause(self.bell, SLOW_SECONDS if self.monitors.since else self.watcher.every):
                due = 0
                # Events come in groups.
                time.sleep(0.05)

    def figures(self, there: list[Any]) -> Iterator[tuple[str, Any]]:
        """Yield the state and the counters of each domain."""
        wanted = libvirt.VIR_DOMAIN_STATS_STATE | libvirt.VIR_DOMAIN_STATS_CPU_TOTAL | libvirt.VIR_DOMAIN_STATS_BALLOON
        wanted |= libvirt.VIR_DOMAIN_STATS_INTERFACE | libvirt.VIR_DOMAIN_STATS_BLOCK
        stats = domain_stats(self.connection, there, wanted, self.monitors)
        still = self.monitors.standing_still(there)
        for domain, found in stats:
            name = domain.name()
            kept = {key: value for key, value in found.items() if key in FIGURES or key.endswith(DEVICE_FIGURES)}
            with suppress(OSError):
                kept["since"] = int(os.stat(f"/run/libvirt/qemu/{name}.pid").st_mtime)
            yield name, kept | ({"stands_still": True} if name in still else {})

    def changed(self, there: list[Any]) -> dict[str, Any]:
        """Return the definitions that are new since the last time: of the running domain, and that on this node."""
        slow = self.monitors.owing(SLOW_SECONDS)
        texts = {name: text for name, text in self.texts.items() if name in slow}
        for domain in (one for one in there if one.name() not in slow):
            # It may have gone meanwhile.
            with suppress(libvirt.libvirtError):
                live = domain.XMLDesc() if domain.isActive() else None
                stored = domain.XMLDesc(libvirt.VIR_DOMAIN_XML_INACTIVE) if domain.isPersistent() else None
                texts[domain.name()] = {"live": live, "stored": stored}
                if live and "<memballoon model='virtio'" in live and "<stats period=" not in live:
                    # Otherwise, the guest says only once how much memory it uses.
                    domain.setMemoryStatsPeriod(10, libvirt.VIR_DOMAIN_AFFECT_LIVE)
        found = {name: text for name, text in texts.items() if self.texts.get(name) != text}
        self.texts = texts
        return found
