# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""This node's copy of a mirrored volume: its logical volumes, its DRBD device, and who needs it.

The logical volumes have names that no guest's disk has. The path by which libvirt knows the disk is a link to the DRBD
device, which exists only while this node may write.

Private to the collection.
"""

from __future__ import annotations

import fcntl
import os
import time
from collections.abc import Callable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager, suppress
from pathlib import Path

from ..lvm import group as lvm
from ..lvm import names
from . import custody, drbd, rules, table
from .rules import Record, View
from .table import Entry

RUN = Path("/run/cairn/mirrored")
# Before the ID of a volume, in the names of a copy's logical volumes.
DATA, METADATA = names.OWN + "data.", names.OWN + "drbd."
# A VM has so long to open a volume that was acquired for it.
START_SECONDS = 300.0


def own_node() -> str:
    """Return the name of this node."""
    return os.uname().nodename


def awaited_file(volume: str) -> Path:
    """Return the file which says that a VM is about to open `pool/name`."""
    return RUN / "awaited" / volume


def openers() -> dict[Path, set[int]]:
    """Return the processes that have each DRBD device open, also for reading."""
    found: dict[Path, set[int]] = {}
    for process in filter(str.isdigit, os.listdir("/proc")):
        with suppress(OSError):
            for number in os.listdir(f"/proc/{process}/fd"):
                # Never follow the link: it may lead to a share that hangs.
                with suppress(OSError):
                    if (target := os.readlink(f"/proc/{process}/fd/{number}")).startswith(drbd.DEVICES):
                        found.setdefault(Path(target), set()).add(int(process))
    return found


class LocalCopy:
    """What custody.py works on."""

    def __init__(self, entry: Entry, peers: Mapping[str, str]) -> None:
        """Touch nothing yet. `peers` has the address of each node of the pool."""
        self.entry, self.peers, self.node, self.number = entry, peers, own_node(), entry.number
        self.device, self.place = drbd.device(entry.number), Path(names.device_of(entry.pool, entry.name))
        self.data, self.metadata = DATA + entry.identity, METADATA + entry.identity
        # Processes lock the first file while they need the device.
        self.needed, self.awaited = RUN / "needed" / str(entry.number), awaited_file(entry.path)

    def turn(self, seconds: float = lvm.CHANGE_SECONDS) -> AbstractContextManager[int]:
        """Keep this node's other processes from changing the device's role or the record."""
        return lvm.locked(drbd.resource(self.number), seconds)

    def change(self, rule: Callable[[Record], Record | None]) -> None:
        """Apply a rule to the record."""

        def edit(entry: Entry) -> Entry | None:
            record = rule(entry.record)
            return None if record is None else entry.with_record(record)

        self.entry = table.change(self.entry, edit)

    def view(self) -> View:
        """Ask DRBD. The link comes before the state, so that a new peer is never credited with that of the old one."""
        link = drbd.links(self.number).get(self.number) if drbd.state(self.number).connected else None
        state = drbd.state(self.number)
        if state.connected and link is None:
            return self.view()
        return self.view_of(state, link)

    def view_of(self, state: drbd.State, link: drbd.Link | None) -> View:
        """Return what the rules must know of a device."""
        nodes = {drbd.endpoint(address, self.number): node for node, address in self.peers.items()}
        peer = nodes.get(link.peer, link.peer) if link and state.connected else ""
        ahead = state.disk == rules.CONSISTENT and drbd.is_ahead(self.number)
        disks = state.disk, state.peer_disk
        return View(self.entry.path, self.node, peer, state.primary, state.peer_primary, *disks, ahead)

    def promote(self) -> None:
        """Make it primary; beside its peer only if the record says that its VM is migrating here."""
        if drbd.state(self.number).primary:
            return
        if self.entry.record.beside == self.node and (link := drbd.links(self.number).get(self.number)):
            drbd.allow_two_primaries(link, True)
        drbd.setup("primary", self.number)

    def demote(self) -> None:
        """Make it secondary."""
        drbd.setup("secondary", self.number)
        self.hide()

    def disconnect(self) -> None:
        """Drop the connection. The service makes a new one, with the peer that the record has then."""
        if link := drbd.links(self.number).get(self.number):
            drbd.disconnect(link)

    def show(self) -> None:
        """Make the link by which libvirt finds the device."""
        self.place.parent.mkdir(exist_ok=True)
        if os.path.realpath(self.place) != str(self.device):
            self.place.unlink(missing_ok=True)
            self.place.symlink_to(self.device)

    def hide(self) -> None:
        """Remove that link, whatever the volume was called then."""
        for path in self.place.parent.glob("*"):
            with suppress(OSError):
                if path.readlink() == self.device:
                    path.unlink()

    def keep(self) -> None:
        """Keep it primary until a VM has had the time to open it."""
        self.awaited.parent.mkdir(parents=True, exist_ok=True)
        self.awaited.touch()

    def drop(self) -> None:
        """Keep it primary no longer than something has it open."""
        self.awaited.unlink(missing_ok=True)

    def is_awaited(self) -> bool:
        """Whether a VM may be about to open it."""
        with suppress(FileNotFoundError):
            return time.time() - self.awaited.stat().st_mtime < START_SECONDS
        return False

    @contextmanager
    def kept(self) -> Iterator[None]:
        """Keep it primary for this process."""
        with open(lvm.lock_file(self.needed), "rb") as file:
            fcntl.flock(file, fcntl.LOCK_SH)
            yield

    def is_needed(self) -> bool:
        """Whether a VM or a process of this node has it open, or is about to open it."""
        with open(lvm.lock_file(self.needed), "rb") as file:
            if not lvm.try_lock(file.fileno()):
                return True
        return self.is_awaited() or self.device in openers()

    def give_up(self) -> None:
        """Make it secondary, unless it is needed. Call it in its `turn`."""
        if drbd.state(self.number).primary and not self.is_needed():
            custody.release(self)
