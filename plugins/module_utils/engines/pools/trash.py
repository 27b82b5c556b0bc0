# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The trash of a pool. Unless its kind has one, a volume is in the trash if its name says so.

Private to the collection.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import UTC, datetime
from typing import TYPE_CHECKING, TypedDict

from .names import HELD, TRASHED

if TYPE_CHECKING:
    from .pool import Pool

# Has the ID of a volume that was restored. Clones inherit the note, but have other IDs.
CAME_BACK = "cairn.restored"


class Trashed(TypedDict):
    """A volume in the trash. The times are in ISO format."""

    pool: str
    name: str
    id: str
    size: int
    at: str
    kept_until: str  # before that, Ceph refuses to delete it; empty if it never did


@dataclass(frozen=True)
class Needs:
    """What keeps a volume from going."""

    users: list[str] = field(default_factory=list)
    clones: list[str] = field(default_factory=list)
    is_copy: bool = False  # of a second cluster's volume


@dataclass(frozen=True)
class Clone:
    """A linked clone, which may be in the trash."""

    path: str
    identity: str


class Trash:
    """It knows volumes by their IDs, whether they are in the trash or not."""

    def __init__(self, pool: Pool) -> None:
        """Use this pool."""
        self.pool = pool

    def _name(self, identity: str) -> str:
        return next((name for name, one in self.pool.volumes().items() if one == identity), identity)

    def entries(self) -> list[Trashed]:
        """Return what is in the trash, the newest first."""
        found = []
        for full, identity in self.pool.volumes().items():
            name, mark, seconds = full.rpartition(TRASHED)
            if mark and seconds.isdecimal():
                at = datetime.fromtimestamp(int(seconds), UTC).isoformat(timespec="seconds")
                with self.pool.open(full, read_only=True) as volume:
                    name, size = name.removesuffix(HELD), volume.size()
                found.append(Trashed(pool=self.pool.name, name=name, id=identity, size=size, at=at, kept_until=""))
        return sorted(found, key=lambda one: (one["at"], one["id"]), reverse=True)

    def has(self, identity: str) -> bool:
        """Whether a volume is in the trash."""
        return TRASHED in self._name(identity)

    def clones(self, identity: str) -> list[Clone]:
        """Return the linked clones of all snapshots of a volume."""
        return []

    def shared(self, identity: str) -> int:
        """Return the bytes that a linked clone may take in addition when it is flattened; 0 for any other volume."""
        return 0

    def flatten(self, identity: str) -> None:
        """Flatten a linked clone."""
        with self.pool.open(self._name(identity)) as volume:
            volume.flatten()

    def size(self, identity: str) -> int:
        """Return the size of a volume."""
        with self.pool.open(self._name(identity), read_only=True) as volume:
            return volume.size()

    def came_back(self, identity: str) -> bool:
        """Whether a volume was in the trash before."""
        return self.notes(identity, CAME_BACK).get(CAME_BACK) == identity

    def notes(self, identity: str, prefix: str) -> dict[str, str]:
        """Return the notes of a volume whose keys begin with `prefix`."""
        return self.pool.notes(self._name(identity), identity, prefix)

    def needs(self, identity: str) -> Needs:
        """Return what needs a volume."""
        with self.pool.open(self._name(identity), read_only=True) as volume:
            return Needs(volume.users())

    def restore(self, identity: str, name: str) -> None:
        """Take a volume out of the trash."""
        with self.pool.open(self._name(identity)) as volume:
            volume.set_note(CAME_BACK, identity)
        self.pool.rename(self._name(identity), name)

    def purge(self, identity: str) -> None:
        """Delete a volume that is in the trash."""
        self.pool.remove(self._name(identity))
