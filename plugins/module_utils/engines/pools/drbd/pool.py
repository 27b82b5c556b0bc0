# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A mirrored pool: each volume is on the disks of two nodes, and DRBD writes to both.

Names, sizes and notes are in the store (table.py), and the service of each node makes its copies follow (node.py). The
data is only reached on a node of the volume's pair, while that is DRBD's primary (custody.py).

Private to the collection.
"""

from __future__ import annotations

import os
import secrets
import time
import uuid
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

from ....base.command import LOOK, CommandFailed, wait
from ....base.resource import Object, ResourceError
from ...store.interface import StoreSilent
from ..capabilities import CAPABILITIES
from ..local import thin
from ..lvm import names
from ..lvm.pool import DeviceVolume, whole_extents, writers
from ..pool import Copies, Elsewhere, Pool, PoolSilent, QemuImage, Status, Trouble, Volume, VolumeBusy
from . import custody, drbd, pairing, rules, sides, table
from .copy import LocalCopy, awaited_file, own_node
from .disks import Disks
from .rules import OneCopy, StaleCopy
from .table import NEW, READY, REMOVED, Contents, Entry
from .verifying import is_calm

KIND = "mirrored"
# For so long, the services of both nodes may take to follow a change of the table.
FOLLOW_SECONDS = 120.0
# After a power cut, a VM may start before its copies have met, or while they catch up.
BOOT_SECONDS = 60.0
# A role can't change while the copies shake hands, or while udev has the device open.
TRANSIENT_SECONDS = 10.0
SERVICE = "see 'journalctl -u cairn-mirrored' there"


class MirroredPool(Pool):
    """The pool as this node sees it. It lists the volumes of which this node has a copy."""

    def __init__(self, name: str, settings: Object) -> None:
        """Take the `peers`: the address of each node that has the pool."""
        super().__init__(name, CAPABILITIES[KIND])
        self.peers: dict[str, str] = dict(settings["peers"])
        self.node, self.disks = own_node(), Disks(name)

    def contents(self) -> Contents:
        """Return the table. Without it, the pool doesn't know its volumes."""
        try:
            return table.read()
        except StoreSilent as error:
            raise PoolSilent(f"The pool {self.name} can't list its volumes: {error}") from error

    def listed(self) -> dict[str, Entry]:
        """Return the volumes that have a copy here."""
        return {name: one for name, one in self.contents().volumes(self.name).items() if self.node in one.record.pair}

    def find(self, name: str) -> Entry:
        """Return a volume, wherever its copies are."""
        return self.contents().find(self.name, name)

    def copy(self, name: str) -> LocalCopy:
        """Return this node's copy of a volume."""
        entry = self.find(name)
        if self.node not in entry.record.pair:
            raise Elsewhere(f"{entry.path} is on {' and '.join(entry.record.pair)}; run this on one of them.")
        return LocalCopy(entry, self.peers)

    @contextmanager
    def locked(self, name: str) -> Iterator[LocalCopy]:
        """Yield this node's copy of a volume, while no other process here changes its role or connects it."""
        with table.opened(), (copy := self.copy(name)).turn():
            yield copy

    def status(self) -> Status:
        """Return this node's room. Each copy counts with all of its size."""
        return self.disks.status()

    def volumes(self) -> dict[str, str]:
        """Return the ID of each volume by name."""
        return {name: one.identity for name, one in self.listed().items()}

    def sizes(self) -> dict[str, int]:
        """Return the size of each volume by name."""
        return {name: one.size for name, one in self.listed().items()}

    def notes_of(self, volumes: Mapping[str, str], prefix: str) -> dict[str, dict[str, str]]:
        """Return the notes whose keys begin with `prefix`, from one listing."""
        found = {name: one.notes for name, one in self.contents().volumes(self.name).items()}
        return {name: {k: text for k, text in found.get(name, {}).items() if k.startswith(prefix)} for name in volumes}

    def copies(self) -> dict[str, Copies]:
        """Return the nodes of each volume."""
        return {name: pairing.copies_of([one]) for name, one in self.contents().volumes(self.name).items()}

    def pairs(self) -> dict[str, Copies]:
        """Return the nodes of each VM."""
        return pairing.pairs(self.contents(), self.name)

    def troubles(self) -> list[Trouble]:
        """Return the volumes that don't have two equal copies."""
        return sides.troubles(self.listed().values(), self.node)

    def assign(self, vm: str, pair: Sequence[str]) -> None:
        """Choose the nodes of a new VM."""
        if len(pair) != 2 or len(self.peers.keys() & pair) != 2:
            raise ResourceError(f"{vm}: its pair must be two nodes with the pool {self.name}, not {', '.join(pair)}.")
        table.amend(lambda contents: pairing.assign(contents, self.name, vm, tuple(pair)))

    def unassign(self, vm: str) -> None:
        """Forget the nodes of a VM that has no volumes."""
        table.amend(lambda contents: contents.assigned.pop((self.name, vm), None))

    def follows(self, entry: Entry, done: Callable[[Entry | None], bool]) -> bool:
        """Wait until the nodes' services have done something to a volume. Return False if they take too long."""
        with table.opened():
            return wait(lambda: done(table.reread(entry)), FOLLOW_SECONDS)

    def create(self, name: str, size: int) -> None:
        """Create a volume on this node and its peer, which must both be up."""
        names.check_name(self.name, name)
        size, identity, secret = whole_extents(size), uuid.uuid4().hex, secrets.token_hex(24)

        def add(contents: Contents) -> Entry:
            pairing.check_free(contents, self.name, name)
            pair = pairing.choose(contents, self.name, name, self.node, self.peers)
            pairing.check_room(contents, self.name, pair, table.cost(size), f"{self.name}/{name}")
            pairing.check_sectors(contents, self.name, pair, f"{self.name}/{name}")
            record = rules.Record.first(*pair)
            own = pairing.free_number(contents), identity, self.name, name
            contents.put(entry := Entry(*own, size, size, secret, record, dict.fromkeys(pair, 0), verified=time.time()))
            return entry

        with table.opened():
            self.clear_new(name)
            # On a new cluster, the services have only just been started.
            wait(lambda: pairing.is_reported(table.read(), self.name, name, self.node, self.peers), BOOT_SECONDS)
            entry = table.amend(add)
            if not self.follows(entry, lambda now: now is None or now.stage != NEW):
                table.amend(lambda contents: pairing.discard_new(contents, self.name, name))
            now = table.reread(entry)
            if now is None or now.stage != READY:
                late = [node for node in entry.record.pair if not (now or entry).made.get(node)]
                why = f"{' and '.join(late)} made no copy" if late else "its copies could not connect to each other"
                raise ResourceError(f"{entry.path} was not created, because {why}; {SERVICE}.")
            table.amend(lambda contents: pairing.settle(contents, entry))

    def clear_new(self, name: str) -> None:
        """Remove what an interrupted `create` has left, and wait for its room."""
        for entry in table.amend(lambda contents: pairing.discard_new(contents, self.name, name)):
            self.follows(entry, lambda now: now is None or self.node not in now.made)

    def other_user(self, entry: Entry) -> str:
        """Return the other node that uses a volume, or may still do so; empty if there is none."""
        state, record = drbd.state(entry.number), entry.record
        if state.connected and self.node in record.pair:
            return record.other(self.node) if state.peer_primary else ""
        return record.owner if record.writing and record.owner != self.node else ""

    def users(self, entry: Entry) -> list[str]:
        """Describe the processes of this node that write to a volume, and the other node if it has it."""
        found = writers(drbd.device(entry.number)).items()
        other = [f"the node {node}"] if (node := self.other_user(entry)) else []
        return [*(f"{program} (process {process}) on {self.node}" for process, program in found), *other]

    def in_use(self, entry: Entry) -> VolumeBusy:
        """Return the error for a volume that somebody has open."""
        who = ", ".join(self.users(entry)) or f"a process on {self.node}"
        return VolumeBusy(f"{entry.path} is in use by {who}; stop its VM first.")

    def amend_unused(self, name: str, edit: Callable[[Contents, Entry], None]) -> Entry:
        """Change the entry of a volume that is primary on no node."""

        def checked(contents: Contents) -> Entry:
            entry = contents.find(self.name, name)
            if entry.identity != copy.entry.identity or drbd.state(entry.number).primary or self.other_user(entry):
                raise self.in_use(entry)
            edit(contents, entry)
            return entry

        with table.opened():
            copy = LocalCopy(self.find(name), self.peers)
            with copy.turn():
                copy.drop()
                copy.give_up()
                return table.amend(checked)

    def rename(self, name: str, to: str) -> None:
        """Rename a volume that nobody uses."""
        names.check_name(self.name, to)
        self.amend_unused(name, lambda contents, entry: pairing.rename(contents, entry, to))

    def remove(self, name: str) -> None:
        """Delete a volume, and wait for its room. A node that is away deletes its copy when it is back."""
        entry = self.find(name)
        near = set(entry.record.pair) if drbd.state(entry.number).connected else set()
        entry = self.amend_unused(name, lambda contents, entry: contents.put(replace(entry, stage=REMOVED)))
        self.follows(entry, lambda now: now is None or near.isdisjoint(now.made))

    def promote(self, copy: LocalCopy, *, incoming: bool = False, for_vm: bool = False) -> None:
        """Make a copy primary. Wait while what speaks against that may pass by itself."""
        began = time.monotonic()
        while True:
            try:
                with copy.turn():
                    if for_vm and not (drbd.state(copy.number).connected or drbd.state(copy.number).primary):
                        pairing.check_whole_vm(table.read(), copy.entry, self.node)
                    custody.acquire(copy, incoming=incoming, take_over=for_vm)
                    if for_vm:
                        copy.keep()
                    copy.show()
                    return
            except CommandFailed:
                if time.monotonic() > began + TRANSIENT_SECONDS:
                    raise
            except StaleCopy:
                current = self.node in (table.reread(copy.entry) or copy.entry).record.current
                if not (current or drbd.state(copy.number).connected) or time.monotonic() > began + BOOT_SECONDS:
                    raise
            time.sleep(2 * LOOK)

    def acquire(self, name: str, *, incoming: bool = False) -> None:
        """Make this node primary for a VM; if that is `incoming`, beside its peer. A stale copy raises StaleCopy."""
        with table.opened():
            self.promote(self.copy(name), incoming=incoming, for_vm=True)

    def is_acquired(self, name: str) -> bool:
        """Whether a volume is kept for a VM here, or open."""
        place = Path(names.device_of(self.name, name))
        return place.exists() and self.copy(name).is_needed()

    def release(self, name: str) -> None:
        """Give a volume up, unless it is open. If the store is silent, the service does that later."""
        awaited_file(f"{self.name}/{name}").unlink(missing_ok=True)
        if Path(names.device_of(self.name, name)).exists():
            with suppress(PoolSilent, StoreSilent), table.opened():
                self.give_up(self.copy(name))

    @staticmethod
    def give_up(copy: LocalCopy) -> None:
        """Make a copy secondary unless it is needed. What fails here, the service repeats."""

        def given_up() -> bool:
            with suppress(CommandFailed), copy.turn():
                copy.give_up()
                return True
            return False

        wait(given_up, TRANSIENT_SECONDS)

    def hand_over(self, volumes: Collection[str], node: str) -> bool:
        """Make the target of a migration the owner of all these volumes, or of none."""

        def give(contents: Contents) -> None:
            for entry in [contents.find(self.name, name) for name in volumes]:
                contents.put(entry.with_record(rules.handed_over(entry.record, entry.path, node) or entry.record))

        try:
            table.amend(give)
        except OneCopy:
            return False
        return True

    @contextmanager
    def attached(self, name: str) -> Iterator[LocalCopy]:
        """Yield this node's copy of a volume, which is primary meanwhile."""
        copy = self.copy(name)
        try:
            with copy.kept():
                with copy.turn():
                    # It may be a VM's, and in the middle of a migration.
                    ready = drbd.state(copy.number).primary and copy.place.exists()
                if not ready:
                    self.promote(copy)
                yield copy
        finally:
            self.give_up(copy)

    def refuse_other_writers(self, copy: LocalCopy) -> None:
        """Raise VolumeBusy if another process writes to a volume."""
        if writers(copy.device).keys() - {os.getpid()} or drbd.state(copy.number).peer_primary:
            raise self.in_use(copy.entry)

    @contextmanager
    def open(
        self, name: str, *, snapshot: str | None = None, read_only: bool = False, domain: Any = None
    ) -> Iterator[Volume]:
        """Open a volume. Only its data needs a node of its pair."""
        self.refuse_snapshot(name, snapshot)
        self.find(name)
        volume = MirroredVolume(self, name, read_only)
        with volume.closing:
            yield volume

    @contextmanager
    def qemu_image(self, name: str, snapshot: str | None = None) -> Iterator[QemuImage]:
        """Yield the device."""
        self.refuse_snapshot(name, snapshot)
        with self.attached(name) as copy:
            self.refuse_other_writers(copy)
            yield QemuImage(str(copy.device))

    def refuse_snapshot(self, name: str, snapshot: str | None) -> None:
        """Raise Unsupported if a snapshot is asked for."""
        if snapshot is not None:
            raise self.unsupported(f"have the snapshot {snapshot} of {name}")


class MirroredVolume(DeviceVolume):
    """A DRBD device."""

    pool: MirroredPool

    @contextmanager
    def device(self) -> Iterator[Path]:
        """Yield the device."""
        with self.pool.attached(self.name) as copy:
            if not self.read_only:
                self.pool.refuse_other_writers(copy)
            yield copy.device

    def size(self) -> int:
        """Return its bytes."""
        return self.pool.find(self.name).size

    def grow(self, size: int) -> None:
        """Reserve the room on both nodes, wait for their logical volumes, and then tell DRBD."""
        self.check_writable()
        size, pool = whole_extents(size), self.pool
        if size <= self.size():
            return

        def reserve(contents: Contents) -> Entry:
            entry = contents.find(pool.name, self.name)
            if not is_calm(replace(entry, reserved=entry.size), drbd.state(copy.number)):
                raise OneCopy(f"{self.path} can only grow while both copies are current and connected; try again then.")
            more = table.cost(size) - table.cost(entry.reserved)
            pairing.check_room(contents, pool.name, entry.record.pair, more, f"Growing {self.path}")
            contents.put(entry := replace(entry, reserved=max(size, entry.reserved)))
            return entry

        def is_quiet() -> bool:
            return drbd.state(copy.number).connection == drbd.CONNECTED

        def is_large(entry: Entry | None) -> bool:
            return entry is None or all(entry.made.get(node, 0) >= size for node in entry.record.pair)

        with table.opened(), pool.attached(self.name) as copy:
            entry = table.amend(reserve)
            # DRBD may have to finish a part of a verification first.
            if pool.follows(entry, is_large) and wait(is_quiet, FOLLOW_SECONDS):
                # The new part reads as zeros on both nodes. The peer only looks at its size when it is told to.
                drbd.setup("resize", copy.number, "--assume-clean=yes")
                wait(lambda: drbd.size(copy.number) >= size, TRANSIENT_SECONDS)
            if drbd.size(copy.number) < size:
                raise ResourceError(f"{self.path} has not grown on {' and '.join(entry.record.pair)}; {SERVICE}.")
            table.change(entry, lambda now: replace(now, size=max(size, now.size)))

    def extents(self) -> Iterable[tuple[int, int]]:
        """Return the parts for which this node's thin pool has data, if its copy is current."""
        self.flush()
        with self.pool.attached(self.name) as copy:
            if drbd.state(copy.number).disk == rules.UP_TO_DATE:
                with self.pool.disks.changing() as group:
                    found = thin.extents(group, copy.data, copy.entry.size)
                if drbd.state(copy.number).disk == rules.UP_TO_DATE:
                    return found
            return [(0, copy.entry.size)]

    def users(self) -> list[str]:
        """Describe those who write to it."""
        return self.pool.users(self.pool.find(self.name))

    def notes(self) -> dict[str, str]:
        """Return all notes."""
        return self.pool.find(self.name).notes

    def set_note(self, key: str, text: str) -> None:
        """Write a note."""
        table.change(self.pool.find(self.name), lambda now: replace(now, notes=now.notes | {key: text}))

    def remove_note(self, key: str) -> None:
        """Remove a note."""

        def without(now: Entry) -> Entry | None:
            rest = {name: text for name, text in now.notes.items() if name != key}
            return None if rest == now.notes else replace(now, notes=rest)

        table.change(self.pool.find(self.name), without)
