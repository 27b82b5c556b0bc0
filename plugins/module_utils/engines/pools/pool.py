# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A pool of volumes, whatever its kind. contract.py among its unit tests says what each must do.

A kind implements the abstract methods, and those that its capabilities promise. Every error is a ResourceError, and no
call waits for ever.

Private to the collection.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Collection, Iterable, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass
from enum import StrEnum
from typing import Any

from ...base.command import wait
from ...base.resource import Object, ResourceError
from ...base.units import human
from ..image.source import Source
from .capabilities import Capabilities
from .changes import Changes
from .filling import Filling
from .image_plan import shows_users
from .names import ORIGIN, UNFINISHED, path_of, trash_name
from .parallel import each
from .trash import Trash

# Stands for the domain of a VM that runs on a node whose libvirt does not answer.
UNREACHABLE = object()
# From so much of a pool's metadata, it takes no snapshots. The writes after them can take the rest, but not more.
SCARCE_METADATA = 0.75


class Unsupported(ResourceError):
    """This kind of pool can't do that."""

    code = "pool_unsupported"


class PoolSilent(ResourceError):
    """The pool does not answer, or is not there. That says nothing about its volumes."""

    code = "pool_silent"


class Elsewhere(ResourceError):
    """Only another node can do that, because it has the volume or runs its VM."""

    code = "pool_elsewhere"


class VolumeMissing(ResourceError):
    """There is no such volume."""


class VolumeBusy(ResourceError):
    """Somebody still uses the volume."""


@dataclass(frozen=True)
class Status:
    """The bytes that a pool holds when it is full, and those that it can still take."""

    size: int
    free: int
    degraded: str = ""  # what it lacks although it works, such as a path
    metadata: float = 0  # the part of its metadata that is in use, if that can fill up before its room does


@dataclass(frozen=True)
class Copies:
    """The two nodes that have a volume, the one that had it last, and those whose copies have all writes."""

    pair: tuple[str, ...]
    owner: str
    current: tuple[str, ...]


class Condition(StrEnum):
    """What can be wrong with a volume that should have two copies, the worst first."""

    LOST = "lost"  # no copy is known to be current
    SPLIT = "split"  # both have been written without the other
    RESYNC = "resync"  # one is catching up
    SINGLE = "single"  # one is missing, and is not catching up
    STRANDED = "stranded"  # the same as a node says it that must not use its own; the other node knows better
    DIFFERENT = "different"  # a comparison has found blocks that differ


@dataclass(frozen=True)
class Trouble:
    """A volume of a VM that doesn't have two equal copies."""

    vm: str
    condition: Condition
    behind: str  # the node whose copy is missing or catching up
    unsynced: int = 0  # the bytes that are still to be copied, or that differ


@dataclass(frozen=True)
class QemuImage:
    """A volume for QEMU's tools: `qemu-img convert -f FORMAT OPTIONS FILE ...`."""

    file: str
    format: str = "raw"
    options: tuple[str, ...] = ()


class Volume(ABC):
    """An open volume, or one of its snapshots. Its notes are texts that follow it through renames, and go with it."""

    def __init__(self, pool: Pool, name: str) -> None:
        """Only :meth:`Pool.open` makes one."""
        self.pool, self.name, self.path = pool, name, f"{pool.name}/{name}"

    @abstractmethod
    def size(self) -> int:
        """Return the bytes that a guest sees."""

    @abstractmethod
    def grow(self, size: int) -> None:
        """Make it at least this large; the new part reads as zeros. Never shrink it."""

    @abstractmethod
    def read(self, at: int, length: int) -> bytes:
        """Return a part. Several threads may read and write at once."""

    @abstractmethod
    def write(self, at: int, data: bytes) -> None:
        """Write a part."""

    @abstractmethod
    def flush(self) -> None:
        """Wait until all that was written would survive a power cut."""

    @abstractmethod
    def extents(self) -> Iterable[tuple[int, int]]:
        """Return place and length of the parts that may have data. All others read as zeros."""

    @abstractmethod
    def users(self) -> list[str]:
        """Describe those who have it open for writing, for a message. Ask a volume that was opened `read_only`."""

    @abstractmethod
    def notes(self) -> dict[str, str]:
        """Return all notes."""

    @abstractmethod
    def set_note(self, key: str, text: str) -> None:
        """Write a text, entirely or not at all. It isn't empty; with snapshots, it may be as long as a definition."""

    @abstractmethod
    def remove_note(self, key: str) -> None:
        """Remove a note, if it exists."""

    def note(self, key: str) -> str | None:
        """Return one note."""
        return self.notes().get(key)

    def set_notes(self, notes: Mapping[str, str]) -> None:
        """Write several notes, one after the other."""
        for key, text in notes.items():
            self.set_note(key, text)

    def is_used_by_others(self) -> bool:
        """Whether anybody but the caller may write to it, on any node."""
        return bool(self.users())

    def shows_holes(self) -> bool:
        """Whether QEMU can tell which parts are empty without reading them."""
        return self.pool.can.disk_type != "block"

    def await_owner(self) -> None:
        """After an outage, give the VM time to come back, if a change of the volume would cut it off otherwise."""
        return

    def lock(self) -> None:
        """Until it is closed, keep a VM that starts from writing to it, if the pool can."""
        return

    def origin(self) -> str | None:
        """Return the snapshot of which it is a clone, as `pool/name@snapshot`."""
        return self.note(ORIGIN)

    def is_mirrored(self) -> bool:
        """Whether it has a copy in another cluster, or is one."""
        return False

    # -- with the capability `snapshots`

    def snapshots(self) -> dict[str, int]:
        """Return the ID of each snapshot by name. A newer one has a higher ID."""
        return {}

    def take_snapshot(self, name: str) -> None:
        """Take a snapshot."""
        raise self.pool.unsupported(f"take the snapshot {name} of {self.name}")

    def remove_snapshot(self, name: str) -> None:
        """Remove a snapshot that exists, and has no clones."""
        raise self.pool.unsupported(f"remove the snapshot {name} of {self.name}")

    def roll_back(self, name: str) -> None:
        """Give a volume that nobody uses the data and size of a snapshot. Notes and all snapshots stay."""
        raise self.pool.unsupported(f"roll {self.name} back to {name}")

    def held(self) -> dict[str, int]:
        """Return the bytes that each snapshot holds and the next newer one doesn't share, as far as that is known."""
        return {}

    def clones(self, snapshot: str) -> list[str]:
        """Return the paths of the linked clones that need a snapshot."""
        return []

    # -- with the capability `linked_clones`

    def protect(self, snapshot: str, *, on: bool = True) -> None:
        """Allow clones of a snapshot, or no longer."""
        raise self.pool.unsupported(f"protect the snapshot {snapshot} of {self.name}")

    def flatten(self) -> None:
        """Copy the data that a clone still shares with its origin."""
        raise self.pool.unsupported(f"flatten {self.name}")

    def set_features(self, names: Collection[str], *, on: bool) -> None:
        """Enable or disable features of the module rbd_image."""
        raise self.pool.unsupported(f"change the features of {self.name}")


class Pool(ABC):
    """A pool, as this node sees it. Creating the object touches nothing."""

    def __init__(self, name: str, can: Capabilities) -> None:
        """Keep name and capabilities."""
        self.name, self.can = name, can

    @abstractmethod
    def status(self) -> Status:
        """Return its room. Raise PoolSilent within seconds if it does not answer."""

    @abstractmethod
    def volumes(self) -> dict[str, str]:
        """Return the ID of each volume by name. A rename keeps the ID; a new volume of an old name has another one."""

    @abstractmethod
    def create(self, name: str, size: int) -> None:
        """Create a volume of at least this size that reads as zeros. Raise ResourceError if the name is taken."""

    @abstractmethod
    def open(
        self, name: str, *, snapshot: str | None = None, read_only: bool = False, domain: Any = None
    ) -> AbstractContextManager[Volume]:
        """Open a volume or its snapshot, also while a VM runs on it; it is then not read or written.

        `domain` is libvirt's of that VM, or UNREACHABLE. Where only QEMU may change its open volume, it is asked to.
        """

    @abstractmethod
    def rename(self, name: str, to: str) -> None:
        """Rename a volume with its notes and snapshots. Raise ResourceError if the new name is taken."""

    @abstractmethod
    def remove(self, name: str) -> None:
        """Delete a volume with its notes and snapshots. Raise VolumeBusy or VolumeMissing."""

    @abstractmethod
    def qemu_image(self, name: str, snapshot: str | None = None) -> AbstractContextManager[QemuImage]:
        """Let QEMU's tools on this node write a volume that nobody uses, or read that or a snapshot."""

    def acquire(self, name: str, *, incoming: bool = False) -> None:
        """Make a volume ready for its VM on this node. With `incoming`, the node that the VM leaves still has it."""
        return

    def is_acquired(self, name: str) -> bool:
        """Whether a VM on this node has a volume, or can open it now."""
        return True

    def release(self, name: str) -> None:
        """Give a volume up after its VM has ended here. Both can be repeated."""
        return

    def has_cut_off(self, process: int) -> bool:
        """Whether a process of this node can never use its volume again, although the pool works."""
        return False

    def hand_over(self, volumes: Collection[str], node: str) -> bool:
        """Give volumes to the node on which a migration is about to resume their VM. Return False if it can't have all.

        Any node can call it, also again.
        """
        return True

    def assign(self, vm: str, pair: Sequence[str]) -> None:
        """With the capability `paired`: choose the nodes for the volumes of a VM that has none yet, its owner first."""
        raise self.unsupported(f"give {vm} a pair of nodes")

    def unassign(self, vm: str) -> None:
        """Forget that choice for a VM that will get no volumes."""
        return

    def pairs(self) -> dict[str, Copies]:
        """With that capability: the nodes of each VM. Those that are `current` have all writes to all its volumes."""
        return {}

    def copies(self) -> dict[str, Copies]:
        """With that capability: the nodes of each volume, in the whole cluster."""
        return {}

    def troubles(self) -> list[Trouble]:
        """With that capability: what is wrong with the volumes of which this node has a copy."""
        return []

    def notes(self, name: str, identity: str, prefix: str) -> dict[str, str]:
        """Return the notes whose keys begin with `prefix`. A kind may do that without opening the volume."""
        with self.open(name, read_only=True) as volume:
            return {key: text for key, text in volume.notes().items() if key.startswith(prefix)}

    def notes_of(self, volumes: Mapping[str, str], prefix: str) -> dict[str, dict[str, str]]:
        """Return the same for several volumes, whose IDs are given by name."""
        return {name: self.notes(name, identity, prefix) for name, identity in volumes.items()}

    def describe(self, items: list[Object], volumes: Mapping[str, str]) -> dict[str, Object]:
        """Return the `items` of the module rbd_image that exist, by path. `volumes` is a listing of the pool."""

        def look(item: Object) -> Object:
            with self.open(item["name"], read_only=True) as volume:
                own = {"size": volume.size(), "snapshots": sorted(volume.snapshots()), "metadata": volume.notes()}
                users = {"users": volume.users()} if shows_users(item) else {}
            plain: Object = {"parent": None, "features": [], "data_pool": None, "protected": [], "watchers": []}
            return {"pool": item["pool"], "name": item["name"], **plain, **own, **users}

        return {path_of(found): found for found in each(look, [item for item in items if item["name"] in volumes])}

    def sizes(self) -> dict[str, int]:
        """Return the size of each volume by name. Preflight asks every node, so a kind should be quicker."""
        found = {}
        for name in self.volumes():
            with self.open(name, read_only=True) as volume:
                found[name] = volume.size()
        return found

    def occupied(self) -> dict[str, int]:
        """Return the bytes that each volume takes in the pool, as far as that is known."""
        return {} if self.can.thin else self.sizes()

    def trash(self, name: str) -> None:
        """Move a volume without `users` to the trash. Raise VolumeBusy or VolumeMissing."""
        self.rename(name, trash_name(name))

    def trash_for(self, name: str, seconds: int) -> None:
        """The same, and refuse to delete it for some time."""
        raise self.unsupported(f"keep {name} in the trash for {seconds} s")

    @property
    def bin(self) -> Trash:
        """Its trash."""
        return Trash(self)

    def clone(self, name: str, origin: str, size: int) -> None:
        """Make a linked clone of at least this size from `pool/name@snapshot`. It may inherit the notes."""
        raise self.unsupported(f"make {name} a linked clone of {origin}")

    def link(self, name: str, origin: str) -> None:
        """The same from a snapshot that is protected already, with its size and without a note of the origin."""
        raise self.unsupported(f"make {name} a linked clone of {origin}")

    def describe_origin(self, name: str, snapshot: str) -> Object | None:
        """Return `size` and `protected` of a snapshot; None if there is none that could have linked clones."""
        return None

    def with_layout(self, features: list[str] | None, data_pool: str | None) -> Pool:
        """Return this pool such that its new volumes get these options of the module rbd_image, if it has them."""
        return self

    def load(self, name: str, source: Source) -> None:
        """With the capability `own_library`: copy a file into an empty volume."""
        raise self.unsupported(f"load {name} without QEMU")

    def copy_from(self, source: Volume, name: str) -> None:
        """Make a copy of an open volume that nobody uses, with its notes and snapshots."""
        raise self.unsupported(f"copy {source.path} with its snapshots")

    def clear_unfinished(self, name: str, seconds: int) -> bool:
        """Remove what an import has left, or wait for one that is under way. Return whether it was completed."""

        def settled() -> bool:
            try:
                if name + UNFINISHED in self.volumes():
                    self.remove(name + UNFINISHED)
            except (VolumeBusy, VolumeMissing):
                return False
            return True

        wait(settled, seconds, f"Another import of {self.name}/{name} did not end")
        return name in self.volumes()

    def is_filling(self, name: str) -> bool:
        """Whether a volume can be used, but is still being copied from a backup or from another system."""
        return False

    @property
    def changes(self) -> Changes:
        """What it does with the capability `changed_blocks`."""
        raise self.unsupported("tell what has changed between two snapshots")

    @property
    def filling(self) -> Filling:
        """What it does with the capability `instant_restore`."""
        raise self.unsupported("start a VM before its disk is copied")

    def refuse_overfill(self, need: int, what: str) -> None:
        """Raise ResourceError if `need` more bytes don't fit. `what` needs them, such as "Restoring web1"."""
        if need > (free := self.status().free):
            raise ResourceError(
                f"{what} takes {human(need)}, but the pool {self.name} can take only {human(free)} more; delete data "
                "or snapshots, or give it more room."
            )

    def unsupported(self, what: str) -> Unsupported:
        """Return the error for what this kind can't do."""
        return Unsupported(f"{self.name} is {self.can.title}, which can't {what}; move the disk to another pool.")
