# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The store: what all nodes must agree on. It has tables of records, blobs, locks and secrets.

Whoever reads gets all that was written before. No call waits longer than the timeout of its connection, and each raises
StoreSilent if the store fails.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
from abc import ABC, abstractmethod
from collections.abc import Collection, Iterator, Mapping
from contextlib import AbstractContextManager

from ...base.resource import Object, ResourceError

# The revision of a table that does not exist.
NO_REVISION = 0


class StoreSilent(ResourceError):
    """The store does not answer."""

    code = "store_silent"


class Taken(ResourceError):
    """Somebody else holds the lock."""


class Outdated(ResourceError):
    """Somebody else has written to the table since it had the expected revision."""


class Store(ABC):
    """The records and locks of one home. A table that does not exist is empty."""

    @abstractmethod
    def get(self, table: str, keys: Collection[str]) -> dict[str, str]:
        """Return the records that exist among `keys`."""

    @abstractmethod
    def entries(self, table: str, prefix: str = "") -> dict[str, str]:
        """Return the records whose keys begin with `prefix`."""

    @abstractmethod
    def revision(self, table: str) -> int:
        """Return a number that changes with each write to a table. Ask for it before reading the records."""

    @abstractmethod
    def put(
        self, table: str, records: Mapping[str, str], remove: Collection[str] = (), *, if_revision: int | None = None
    ) -> None:
        """Write and remove records at once. Raise Outdated, and change nothing, unless the table has `if_revision`."""

    @abstractmethod
    def drop(self, name: str) -> None:
        """Remove a table or blob, if it exists."""

    @abstractmethod
    def read_blob(self, name: str) -> bytes | None:
        """Return a value that is too large for a record; None if there is none."""

    @abstractmethod
    def write_blob(self, name: str, content: bytes) -> None:
        """Replace a blob."""

    @abstractmethod
    def attribute(self, table: str, name: str, default: str) -> str:
        """Return a value that belongs to a table as a whole. At the first use, `default` is stored."""

    @abstractmethod
    def lock(self, name: str, seconds: float = 0) -> AbstractContextManager[None]:
        """Hold a lock, such as `backup/web1`. Raise Taken if it is not free within `seconds`.

        The lock of a dead process or node is free after a minute.
        """

    @abstractmethod
    def forget_locks(self, words: Collection[str]) -> None:
        """Remove all traces of the locks that have one of `words` in their names."""

    def read(self, table: str, keys: Collection[str] | None = None) -> dict[str, Object]:
        """Return the records of a table of JSON values that exist among `keys`; None: all."""
        found = self.entries(table) if keys is None else self.get(table, keys)
        return {key: json.loads(text) for key, text in found.items()}

    def write(self, table: str, put: Mapping[str, Object], remove: Collection[str] = ()) -> None:
        """Write and remove records of a table of JSON values at once."""
        self.put(table, {key: json.dumps(value) for key, value in put.items()}, remove)


class Connection(ABC):
    """A connection to the cluster's stores. Use it as a context manager, or call `open` and `close`."""

    def __enter__(self) -> Connection:
        """Connect."""
        self.open()
        return self

    def __exit__(self, *_error: object) -> None:
        """Disconnect."""
        self.close()

    @abstractmethod
    def open(self) -> None:
        """Connect. Raise NotInstalled on a machine that is in no cluster, and ResourceError if that fails."""

    @abstractmethod
    def close(self) -> None:
        """Disconnect; harmless when not connected."""

    @abstractmethod
    def cluster_id(self) -> str:
        """Return the UUID of the cluster."""

    @abstractmethod
    def homes(self) -> list[str]:
        """Return the names of all homes that may have our records."""

    @abstractmethod
    def store(self, home: str) -> AbstractContextManager[Store]:
        """Open the store of a home, which is named after the pool of the VMs."""

    @abstractmethod
    def secrets(self, prefix: str) -> dict[str, Object]:
        """Return the secrets whose names begin with `prefix`, by the rest of their names. Guests can't read them."""

    def dump(self) -> dict[str, str]:
        """Return all that is stored, as files for the backup of the cluster, unless the pools have it anyway."""
        return {}

    @abstractmethod
    def save_secret(self, name: str, value: Object | None) -> None:
        """Store a secret; None removes it."""

    # -- A node's absence. Call these on a connection that is not open; they connect if they must.

    @abstractmethod
    def blockers(self, down: set[str]) -> Iterator[str]:
        """Yield a sentence if the store can't do without these nodes."""

    def set_away(self, node: str, *, away: bool) -> None:
        """Tell a store that would copy a node's data to others whether to wait for it, however long it is off."""
        return

    def await_daemons(self, node: str) -> None:
        """Wait until a node that is back serves its data."""
        return
