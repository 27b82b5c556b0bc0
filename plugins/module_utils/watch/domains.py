# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The VMs that a node's libvirt has."""

from __future__ import annotations

import os
import threading
import time
from collections.abc import Iterator
from contextlib import suppress
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.basics import libvirt
from ansible_collections.cairn.hci.plugins.module_utils.libvirt.connection import prepare
from ansible_collections.cairn.hci.plugins.module_utils.libvirt.stats import domain_stats
from ansible_collections.cairn.hci.plugins.module_utils.watch.watcher import Watcher, pause

FIGURES = ("state.state", "state.reason", "cpu.time", "balloon.current", "balloon.available", "balloon.usable")
DEVICE_FIGURES = (".name", ".rx.bytes", ".tx.bytes", ".rd.bytes", ".wr.bytes", ".capacity")
# Seconds after which definitions are read even without an event.
REREAD = 20


def domains(watcher: Watcher, bell: threading.Event) -> None:
    """Report the VMs at once when something happens to one, and now and then."""
    prepare(libvirt)
    while True:
        with suppress(libvirt.libvirtError):
            Connection(watcher, bell).watch()
        watcher.say(domains=None)
        pause(bell, 2)


class Connection:
    """A connection to libvirt."""

    def __init__(self, watcher: Watcher, bell: threading.Event) -> None:
        self.watcher, self.bell = watcher, bell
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
            news: dict[str, Any] = {"domains": dict(self.figures())}
            if time.monotonic() >= due:
                due = time.monotonic() + REREAD
                news["definitions"] = self.changed()
            self.watcher.say(**news)
            if pause(self.bell, self.watcher.every):
                due = 0
                # Events come in groups.
                time.sleep(0.05)

    def figures(self) -> Iterator[tuple[str, Any]]:
        """Yield the state and the counters of each domain."""
        wanted = libvirt.VIR_DOMAIN_STATS_STATE | libvirt.VIR_DOMAIN_STATS_CPU_TOTAL | libvirt.VIR_DOMAIN_STATS_BALLOON
        wanted |= libvirt.VIR_DOMAIN_STATS_INTERFACE | libvirt.VIR_DOMAIN_STATS_BLOCK
        for domain, found in domain_stats(self.connection, wanted):
            name = domain.name()
            kept = {key: value for key, value in found.items() if key in FIGURES or key.endswith(DEVICE_FIGURES)}
            with suppress(OSError):
                kept["since"] = int(os.stat(f"/run/libvirt/qemu/{name}.pid").st_mtime)
            yield name, kept

    def changed(self) -> dict[str, Any]:
        """Return the definitions that are new since the last time: of the running domain, and that on this node."""
        texts = {}
        for domain in self.connection.listAllDomains():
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
