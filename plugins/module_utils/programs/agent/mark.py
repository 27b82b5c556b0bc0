# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The fence's mark: the cluster's word that a node must not run guests any more.

Fencing always begins with the mark, so a node without quorum can ask whether the others may run its guests. Only the
node itself lifts its mark. A node is named by its address on the storage network.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import Protocol

from ...engines import etcd
from .ceph_mark import Blocklist, load
from .etcd_mark import Keys


class Marks(Protocol):
    """A connection to those who keep the marks, for a `with` statement.

    Each call raises OSError if it fails, and TimeoutError if they don't answer.
    """

    def __enter__(self) -> Marks:
        """Connect."""

    def __exit__(self, *_error: object) -> None:
        """Disconnect."""

    def connect(self) -> None:
        """Connect."""

    def close(self) -> None:
        """Disconnect. That may hang."""

    def keepers(self) -> int:
        """Return how many keep the marks. A majority of them must run."""

    def marked(self, address: str, *, often: bool = False) -> bool:
        """Whether a node is marked. `often` says that all nodes keep asking, so the question must be cheap."""

    def mark(self, address: str, daemons: Collection[str]) -> None:
        """Mark a node, and give up the storage's daemons at the addresses `daemons`."""

    def lift(self, address: str) -> None:
        """Remove the mark of a node."""

    def give_up(self, daemons: Collection[str]) -> None:
        """Have the storage go on without its daemons at these addresses. Those that still run return by themselves."""


def marks(seconds: int, *, persistent: bool = False) -> Marks:
    """Return a connection that is not open yet. A `persistent` one doesn't slow down while nobody answers."""
    return Keys(seconds) if etcd.in_use() else Blocklist(seconds, persistent=persistent)


def prepare() -> None:
    """Load the code that the first connection needs."""
    if etcd.in_use():
        etcd.https()
    else:
        load()
