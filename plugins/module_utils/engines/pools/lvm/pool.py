# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the pools on LVM have in common: a volume is a raw logical volume, with its ID and its notes in tags.

Private to the collection.
"""

from __future__ import annotations

import os
import uuid
from abc import abstractmethod
from collections.abc import Iterable, Iterator, Mapping
from contextlib import AbstractContextManager, ExitStack, contextmanager, suppress
from pathlib import Path
from threading import Lock
from typing import Any

from ....base.resource import ResourceError
from ....base.units import MIB
from ..capabilities import Capabilities
from ..pool import Pool, QemuImage, Volume, VolumeBusy, VolumeMissing
from . import names
from .group import Group, Logical

# All sizes are rounded up to it. LVM counts extents in 32 bits, so smaller ones would limit the size of a pool.
EXTENT = MIB


def whole_extents(size: int) -> int:
    """Return the size of the smallest logical volume that holds `size` bytes."""
    return max(1, -(-size // EXTENT)) * EXTENT


def new_identity() -> str:
    """Return the tag of a new volume."""
    return names.ID_TAG + uuid.uuid4().hex


def each(option: str, values: Iterable[str]) -> list[str]:
    """Repeat an option for each value."""
    return [word for value in values for word in (option, value)]


def writers(device: Path) -> dict[int, str]:
    """Return the processes of this node that have a device open for writing, with their names."""
    target, found = os.path.realpath(device), {}
    for process in filter(str.isdigit, os.listdir("/proc") if device.exists() else ()):
        with suppress(OSError):
            for number in os.listdir(f"/proc/{process}/fd"):
                link = f"/proc/{process}/fd/{number}"
                # Never follow the link: it may lead to a share that hangs.
                with suppress(OSError):
                    if os.readlink(link) == target and os.lstat(link).st_mode & 0o200:
                        found[int(process)] = Path(f"/proc/{process}/comm").read_text(encoding="utf-8").strip()
    return found


class LvmPool(Pool):
    """A pool that is a volume group."""

    def __init__(self, name: str, can: Capabilities, group: Group) -> None:
        """Keep the group."""
        super().__init__(name, can)
        self.group = group

    @abstractmethod
    def metadata_lock(self) -> AbstractContextManager[int]:
        """Keep all others from changing the group; yield a file that holds the lock for as long as it is open."""

    @abstractmethod
    def attached(self, name: str, snapshot: str | None) -> AbstractContextManager[Path]:
        """Yield the device of a volume, or of its snapshot."""

    @abstractmethod
    def volume(self, name: str, snapshot: str | None, read_only: bool) -> LvmVolume:
        """Return a volume of this kind."""

    @contextmanager
    def changing(self) -> Iterator[Group]:
        """Yield the group, for changes of its metadata."""
        with self.metadata_lock() as lock:
            yield self.group.under(lock)

    def place(self, name: str) -> str:
        """Return the device of a volume."""
        return names.device_of(self.name, name)

    def logicals(self) -> dict[str, Logical]:
        """Return all logical volumes by their names."""
        return self.group.logicals()

    def listed(self) -> dict[str, Logical]:
        """Return the logical volume of each volume. What somebody else has made in the group is none."""
        # Of two for one volume, that with the plain name counts; see LocalVolume.roll_back().
        found = sorted(self.logicals().items(), reverse=True)
        return {names.volume_name(name): one for name, one in found if one.identity and name[0] != names.OWN}

    def find(self, name: str) -> Logical:
        """Return the logical volume of a volume."""
        if (found := self.listed().get(name)) is None:
            raise VolumeMissing(f"{self.name}/{name}: there is no such volume.")
        return found

    def check_free(self, name: str) -> None:
        """Raise ResourceError unless a new volume can have this name."""
        names.check_name(self.name, name)
        if name in self.listed():
            raise ResourceError(f"{self.name}/{name} already exists; choose another name, or remove it.")

    def users(self, name: str) -> list[str]:
        """Describe those who write to a volume."""
        found = writers(self.group.device(names.logical_name(name)))
        return [f"{program} (process {process}) on {os.uname().nodename}" for process, program in found.items()]

    def in_use(self, name: str) -> VolumeBusy:
        """Return the error for a volume that somebody has open."""
        who = ", ".join(self.users(name)) or f"a process on {os.uname().nodename}"
        return VolumeBusy(f"{self.name}/{name} is in use by {who}; stop its VM first.")

    def refuse_other_writers(self, name: str) -> None:
        """Raise ResourceError if another process writes to a volume. QEMU's lock isn't seen outside its namespace."""
        if writers(self.group.device(names.logical_name(name))).keys() - {os.getpid()}:
            raise self.in_use(name)

    def volumes(self) -> dict[str, str]:
        """Return the ID of each volume by name."""
        return {name: one.identity for name, one in self.listed().items()}

    def sizes(self) -> dict[str, int]:
        """Return the size of each volume by name."""
        return {name: one.size for name, one in self.listed().items()}

    def notes_of(self, volumes: Mapping[str, str], prefix: str) -> dict[str, dict[str, str]]:
        """Return the notes whose keys begin with `prefix`, from one listing."""
        listed = self.listed()
        found = {name: names.notes_in(listed[name].tags, f"{self.name}/{name}") for name in volumes if name in listed}
        return {name: {k: text for k, text in found.get(name, {}).items() if k.startswith(prefix)} for name in volumes}

    @contextmanager
    def open(
        self, name: str, *, snapshot: str | None = None, read_only: bool = False, domain: Any = None
    ) -> Iterator[Volume]:
        """Open a volume. Its device is only opened for its data."""
        volume = self.volume(name, snapshot, read_only or snapshot is not None)
        volume.logical()
        with volume.closing:
            yield volume

    @contextmanager
    def qemu_image(self, name: str, snapshot: str | None = None) -> Iterator[QemuImage]:
        """Yield the device."""
        with self.attached(name, snapshot) as device:
            if snapshot is None:
                self.refuse_other_writers(name)
            yield QemuImage(str(device))


class DeviceVolume(Volume):
    """A volume whose data is on a block device, which is only opened when that is needed. The pool ends `closing`."""

    def __init__(self, pool: Pool, name: str, read_only: bool) -> None:
        """Touch nothing yet."""
        super().__init__(pool, name)
        self.read_only = read_only
        self.closing = ExitStack()
        self._opening = Lock()
        self._handle: int | None = None

    @abstractmethod
    def device(self) -> AbstractContextManager[Path]:
        """Yield the device. Unless it is only read, raise VolumeBusy if somebody else writes to it."""

    def check_writable(self) -> None:
        """Raise ResourceError if it was opened for reading."""
        if self.read_only:
            raise ResourceError(f"{self.path} is open only for reading.")

    @contextmanager
    def data(self) -> Iterator[int]:
        """Yield the open device."""
        try:
            with self._opening:
                if self._handle is None:
                    device = self.closing.enter_context(self.device())
                    self._handle = os.open(device, os.O_RDONLY if self.read_only else os.O_RDWR)
                    self.closing.callback(self._close, self._handle)
                    # QEMU writes past this node's cache.
                    os.posix_fadvise(self._handle, 0, 0, os.POSIX_FADV_DONTNEED)
            yield self._handle
        except OSError as error:
            raise ResourceError(
                f"{self.path}: {error.strerror}; check the room and the devices of its pool."
            ) from error

    def _close(self, handle: int) -> None:
        # Closing alone would drop a failed write in silence.
        try:
            self.flush()
        finally:
            self._handle = None
            os.close(handle)

    def detach(self) -> None:
        """Close the device until its data is needed again."""
        self.closing.close()

    def read(self, at: int, length: int) -> bytes:
        """Return a part."""
        found = b""
        with self.data() as handle:
            while len(found) < length and (part := os.pread(handle, length - len(found), at + len(found))):
                found += part
            # A backup reads each part once, and should not push everything else out of the cache.
            os.posix_fadvise(handle, at, length, os.POSIX_FADV_DONTNEED)
        return found

    def write(self, at: int, data: bytes) -> None:
        """Write a part."""
        self.check_writable()
        with self.data() as handle:
            if at + len(data) > os.lseek(handle, 0, os.SEEK_END):
                raise ResourceError(f"{self.path}: a write would go beyond its end; grow it first.")
            rest = memoryview(data)
            while rest:
                rest = rest[os.pwrite(handle, rest, at + len(data) - len(rest)) :]

    def flush(self) -> None:
        """Wait until all that was written is on the disks."""
        if self._handle is not None and not self.read_only:
            with self.data() as handle:
                os.fsync(handle)


class LvmVolume(DeviceVolume):
    """A logical volume."""

    pool: LvmPool

    def __init__(self, pool: LvmPool, name: str, snapshot: str | None, read_only: bool) -> None:
        """Touch nothing yet."""
        super().__init__(pool, name, read_only)
        self.snapshot = snapshot

    def logical(self) -> Logical:
        """Return the logical volume that has the data."""
        return self.pool.find(self.name)

    @contextmanager
    def device(self) -> Iterator[Path]:
        """Yield the device of the volume, or of its snapshot."""
        with self.pool.attached(self.name, self.snapshot) as device:
            if not self.read_only:
                self.pool.refuse_other_writers(self.name)
            yield device

    def size(self) -> int:
        """Return its bytes."""
        return self.logical().size

    def extents(self) -> Iterable[tuple[int, int]]:
        """Return all of it."""
        return [(0, self.size())]

    def users(self) -> list[str]:
        """Describe those who write to it."""
        return self.pool.users(self.name)

    def notes(self) -> dict[str, str]:
        """Return all notes."""
        return names.notes_in(self.pool.find(self.name).tags, self.path)

    def set_note(self, key: str, text: str) -> None:
        """Write a note."""
        self._change_note(key, text)

    def remove_note(self, key: str) -> None:
        """Remove a note."""
        self._change_note(key, None)

    def _change_note(self, key: str, text: str | None) -> None:
        with self.pool.changing() as group:
            one = self.pool.find(self.name)
            notes = names.notes_in(one.tags, self.path) | {key: text}
            new = set(names.note_tags({name: value for name, value in notes.items() if value is not None}))
            old = {tag for tag in one.tags if tag.startswith(names.NOTE_TAG)}
            if new != old:
                group.run("lvchange", *each("--deltag", old - new), *each("--addtag", new - old), group.path(one.name))
