# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The disks of a VM at one moment, if a pool of it can't tell what has changed. QEMU serves all of them by NBD.

That of a running VM also knows the changes since the last backup; see engines/libvirt/pull.py. A stopped VM is read as
a whole, and must stay off meanwhile. So that backup gives way to whoever wants the VM.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import os
import tempfile
import time
from abc import ABC, abstractmethod
from collections.abc import Iterable, Iterator
from contextlib import AbstractContextManager, ExitStack, closing, contextmanager, suppress
from dataclasses import replace
from pathlib import Path
from threading import Event, Thread
from xml.etree import ElementTree as ET

from ...base.resource import Object, ResourceError
from ...cluster.ha.state import read_state
from ...cluster.operations.claims import Busy, under_way
from ...cluster.operations.conflicts import Operation, blocks
from ...engines.image import nbd
from ...engines.libvirt import pull
from ...engines.libvirt.connection import binding, explained
from ...engines.pools import chunks
from ...engines.pools.names import split
from ...engines.pools.places import volume_of
from ...engines.pools.storage import Storage
from ..snapshot.find import FoundVm, VmFinder
from ..snapshot.still import Stillness
from ..snapshot.take import utc_time

# The share of the scratch files' file system that must stay free. If it were full, the guest's writes would fail.
SCRATCH_RESERVE = 0.1
SCRATCH_LOOK_SECONDS = 0.25
STOPPED_LOOK_SECONDS = 5
# The variables of UEFI and the state of a TPM are copied until two copies are alike.
STATE_ATTEMPTS = 5
# They have keys, so their copies are in memory.
MEMORY = "/run"


def is_served(storage: Storage, vm: FoundVm) -> bool:
    """Whether a VM is backed up this way."""
    return not all(storage.can(split(path)[0]).changed_blocks for path in vm.images)


def connected(source: Object) -> AbstractContextManager[nbd.Export]:
    """Connect to a disk. Its source has the `socket` and `export` of a QEMU, or the `arguments` of qemu-nbd."""
    if "socket" in source:
        return closing(nbd.Export(nbd.dial(source["socket"]), source["export"]))
    return nbd.served("--read-only", *source["arguments"])


def marked(size: int, parts: Iterable[tuple[int, int]], number: int) -> chunks.Numbers:
    """Return numbers in which the chunks that these parts touch have `number`, and all others 0. Pure."""
    numbers = chunks.from_runs([], size)
    for at, length in parts:
        chunks.mark_changed(numbers, size, (at, length, True), number)
    return numbers


def allocated(export: nbd.Export) -> Iterator[tuple[int, int]]:
    """Yield the parts of a disk that may have data, some of them twice.

    QEMU asks the scratch file and then the disk, and the guest may discard a part in between. The second round then
    finds that in the scratch file.
    """
    for _round in range(2):
        yield from ((at, length) for at, length, flags in export.extents() if not flags & nbd.ZERO)


class ServedDisks(ABC):
    """`record` is like that of a snapshot. `sources` says how to reach each volume, by its path."""

    def __init__(self, finder: VmFinder, vm: FoundVm, name: str) -> None:
        """Nothing happens yet. `name` stands where a snapshot's would."""
        self.finder, self.vm = finder, vm
        self.record: Object = {"vm": vm.name, "name": name, "id": 0, "disks": list(vm.images)}
        self.record |= {"at": utc_time(), "clean": True, "why": ""}
        self.sources: dict[str, Object] = {}
        # The parts that have data, of the volumes whose pools know that better than QEMU.
        self.mapped: dict[str, list[tuple[int, int]]] = {}

    @abstractmethod
    def frozen(self) -> AbstractContextManager[None]:
        """Serve the disks as they are now. Leave it without an error only if the backup is in the repository."""

    @abstractmethod
    def check(self, *, now: bool = False) -> None:
        """Raise ResourceError if the backup must end. Call it often, and with `now` after the last read."""

    def bitmap(self, path: str) -> str | None:
        """Return the bitmap that records the changes of a volume from now on."""
        return None

    def changed_since(self, path: str, bitmap: str | None, number: int) -> chunks.Numbers | None:
        """Return the chunks that have changed since a bitmap began; None if that is unknown."""
        return None

    def map_volume(self, path: str) -> None:
        """Ask a pool where a thin device has data. To QEMU, all of it has."""
        can = self.finder.storage.can(split(path)[0])
        if can.thin and can.disk_type == "block":
            with self.finder.storage.volume(path, read_only=True) as volume:
                self.mapped[path] = list(volume.extents())

    def with_data(self, path: str, number: int) -> tuple[int, chunks.Numbers]:
        """Return the size of a volume, and the chunks that may have data."""
        with connected(self.sources[path]) as export:
            size, bitmap = export.size, self.bitmap(path)
            # The pool was asked before the moment of the backup, but after the bitmap began.
            later = self.changed_since(path, bitmap, number) if path in self.mapped else None
            if path not in self.mapped or (bitmap and later is None):
                return size, marked(size, allocated(export), number)
        written = chunks.areas(later, range(number, number + 1)) if later else []
        return size, marked(size, [*self.mapped[path], *written], number)

    def changed_chunks(self, disk: Object, _snapshot: str, old: Object | None, number: int) -> Object:
        """Return a disk's entry in the manifest, as a pool does. Its `id` is the bitmap that began with this backup."""
        path = disk["image"]
        size, numbers = self.with_data(path, number)
        changed = None if old is None else self.changed_since(path, old.get("id"), number)
        if old is not None and changed is not None:
            known = chunks.from_runs(old["chunks"], size)
            for chunk, (there, new) in enumerate(zip(numbers, changed, strict=True)):
                numbers[chunk] = there and (new or known[chunk] or number)
        found = {"id": self.bitmap(path), "snapshot": 0, "size": size, "chunks": chunks.to_runs(numbers)}
        return disk | found | {"full": disk["full"] or changed is None}


class RunningDisks(ServedDisks):
    """Those of a VM that runs on this node."""

    def __init__(self, finder: VmFinder, vm: FoundVm, name: str) -> None:
        """Nothing happens yet."""
        super().__init__(finder, vm, name)
        self.targets: dict[str, str] = {}
        self.backup: pull.PullBackup
        self.out_of_room = False

    @contextmanager
    def frozen(self) -> Iterator[None]:
        """Begin libvirt's backup while the guest's file systems are frozen."""
        domain = self.vm.domain
        with explained(f"domain {self.vm.name}"), ExitStack() as stack:
            folder = pull.folder_of(domain)
            try:
                stack.enter_context(pull.locked(folder))
            except BlockingIOError:
                raise Busy(f"{self.vm.name} is still being read.", "the end of an earlier backup") from None
            if not has_room(folder):
                raise self.no_room()
            for disk in ET.fromstring(domain.XMLDesc()).iterfind("devices/disk"):
                for source, target in zip(disk.iterfind("source"), disk.iterfind("target"), strict=False):
                    if (path := volume_of(source)) in self.vm.images:
                        self.targets[str(path)] = target.get("dev", "")
            self.backup = pull.PullBackup(domain, self.targets.values(), chunks.CHUNK)
            # After a failure, the older bitmaps still belong to the last backup.
            keep = {name for target in self.targets.values() for name in self.backup.our_bitmaps(target)}
            stack.callback(self.end, keep)
            self.begin(Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="cairn-", dir=MEMORY))))
            try:
                with self.guarded(folder):
                    yield
            except (ResourceError, binding().libvirtError):
                self.explain_end()
                raise
            keep.clear()
            keep.update(self.backup.bitmaps.values())

    def begin(self, folder: Path) -> None:
        """Take the moment. The volumes that are no disks are small, and are copied to a folder."""
        self.backup.record()
        for path, target in self.targets.items():
            if self.backup.is_direct(target):
                self.map_volume(path)
        # QEMU takes all disks at once, so a VM without an agent needs no pause.
        with Stillness(self.finder, replace(self.vm, images=self.vm.images[:1])) as stillness:
            self.record["at"] = utc_time()
            self.backup.begin()
        self.record |= {"clean": stillness.clean, "why": stillness.why}
        for position, path in enumerate(self.vm.images):
            if path in self.targets:
                self.sources[path] = {"socket": self.backup.socket, "export": self.targets[path]}
            else:
                (folder / str(position)).write_bytes(self.read_state(path))
                self.sources[path] = {"arguments": ["-f", "raw", str(folder / str(position))]}

    def read_state(self, path: str) -> bytes:
        """Return a small volume that the VM may be writing to."""
        last = None
        for _attempt in range(STATE_ATTEMPTS):
            with self.finder.storage.volume(path, read_only=True) as volume:
                data = volume.read(0, volume.size())
            if data == last:
                return data
            last = data
        raise ResourceError(f"{path} keeps changing, so it can't be copied")

    def end(self, keep: set[str]) -> None:
        """End libvirt's backup. If the VM has stopped or left, that has happened already."""
        with suppress(binding().libvirtError, ResourceError):
            self.backup.end(keep)

    def no_room(self) -> ResourceError:
        """Return the error for scratch files that may not grow any more."""
        return ResourceError(
            f"less than {SCRATCH_RESERVE:.0%} of the file system of {pull.DOMAINS} on {self.finder.own} is free, where "
            "QEMU keeps what the VM overwrites during its backup; make room there, or back it up when it writes less"
        )

    @contextmanager
    def guarded(self, folder: Path) -> Iterator[None]:
        """End libvirt's backup before its scratch files fill the node's disk. All reads then fail."""
        done = Event()

        def guard() -> None:
            with suppress(FileNotFoundError):
                while not done.wait(SCRATCH_LOOK_SECONDS):
                    if self.out_of_room or not has_room(folder):
                        self.out_of_room = True
                        with suppress(binding().libvirtError, ResourceError):
                            pull.end_backup(self.vm.domain)

        thread = Thread(target=guard, daemon=True)
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join(pull.END_SECONDS)

    def explain_end(self) -> None:
        """After an error, raise a better one if libvirt's backup has been ended."""
        if self.out_of_room:
            raise self.no_room()
        with suppress(binding().libvirtError):
            if pull.is_backed_up(self.vm.domain):
                return
        reason = f"the end of a migration, shutdown, snapshot or change of {self.vm.name}"
        raise Busy(f"The backup of {self.vm.name} gave way; try again after {reason}.", reason)

    def check(self, *, now: bool = False) -> None:
        """Nothing to do: whatever QEMU returns is of the one moment."""

    def bitmap(self, path: str) -> str | None:
        """Return the new bitmap of a disk."""
        return self.backup.bitmaps[self.targets[path]] if path in self.targets else None

    def changed_since(self, path: str, bitmap: str | None, number: int) -> chunks.Numbers | None:
        """Read a bitmap, if this very disk has it."""
        name = self.backup.serve_changes(self.targets[path], bitmap) if bitmap and path in self.targets else None
        if name is None:
            return None
        with closing(nbd.Export(nbd.dial(self.backup.socket), name, nbd.BITMAP + name)) as export:
            dirty = ((at, length) for at, length, flags in export.extents() if flags & nbd.DIRTY)
            return marked(export.size, dirty, number)


def has_room(folder: Path) -> bool:
    """Whether the scratch files in a folder may still grow."""
    room = os.statvfs(folder)
    return room.f_bavail >= SCRATCH_RESERVE * room.f_blocks


class StoppedDisks(ServedDisks):
    """Those of a VM that is off. The caller holds a claim that keeps it so."""

    def __init__(self, finder: VmFinder, vm: FoundVm, name: str) -> None:
        """Nothing happens yet."""
        super().__init__(finder, vm, name)
        self.next_look = 0.0

    @contextmanager
    def frozen(self) -> Iterator[None]:
        """Have the pools show the volumes to QEMU's tools."""
        self.check(now=True)
        with ExitStack() as stack:
            for path in self.vm.images:
                pool, name = split(path)
                image = stack.enter_context(self.finder.storage[pool].qemu_image(name))
                self.map_volume(path)
                # The page cache may have what was there before the VM last ran, on another node.
                self.sources[path] = {"arguments": ["--cache=none", "-f", image.format, *image.options, image.file]}
            yield

    def check(self, *, now: bool = False) -> None:
        """Raise Busy if the VM runs or is about to, as in a failover, or if an operation waits for it."""
        if not now and time.monotonic() < self.next_look:
            return
        name, self.next_look = self.vm.name, time.monotonic() + STOPPED_LOOK_SECONDS
        reason = f"the start of {name}" if self.is_wanted() or self.finder.get(name).node else ""
        # After the last read, those who wait only have a moment left.
        for entry in () if now else under_way(self.finder.store):
            if entry.waits and name in entry.vms and not blocks(Operation.BACKUP, entry.vms[name]):
                reason = entry.describe(name)
        if reason:
            raise Busy(f"The backup of {name} gave way to {reason}; try again after that.", reason)

    def is_wanted(self) -> bool:
        """Whether the cluster would start the VM if it could."""
        vm = read_state().vms.get(self.vm.name) if self.vm.managed else None
        return vm is not None and vm.is_wanted


def served_disks(finder: VmFinder, vm: FoundVm, name: str) -> ServedDisks:
    """Return the disks of a VM. Raise Busy if only another node can read them."""
    if vm.local:
        raise ResourceError(f"its disk {vm.local[0]} is in no pool; move it to one")
    if not is_readable(finder, vm):
        reason = "the node that has its disks"
        raise Busy(f"{vm.name} can only be backed up by {reason}.", reason)
    if vm.node is not None and vm.domain is None:
        raise ResourceError(finder.silent.get(vm.node, f"libvirt on {vm.node} does not answer"))
    # QEMU would hang with a silent pool, while the guest is frozen.
    for pool in {split(path)[0] for path in vm.images}:
        finder.storage[pool].status()
    return (StoppedDisks if vm.node is None else RunningDisks)(finder, vm, name)


def is_readable(finder: VmFinder, vm: FoundVm) -> bool:
    """Whether this node can back up a VM."""
    if not is_served(finder.storage, vm):
        return True
    if vm.node is not None:
        return vm.node == finder.own
    return finder.is_here(vm)
