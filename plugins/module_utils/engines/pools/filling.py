# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a pool with the capability `instant_restore` does for restores and imports.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Protocol


@dataclass(frozen=True)
class Filled:
    """A volume, and the URL from which it is still being filled; empty once it is complete."""

    size: int
    notes: dict[str, str]
    url: str


class Filling(Protocol):
    """Volumes that are usable at once and complete later. What a guest reads meanwhile is fetched from their source."""

    def begin(self, name: str, url: str, notes: Mapping[str, str]) -> None:
        """Make a volume from a qcow2 file that each node serves by HTTP under the same URL."""

    def describe(self, name: str) -> Filled | None:
        """Describe a volume, also while its source doesn't answer; None if there is none."""

    def address(self) -> str:
        """Return this node's address in the network where all nodes reach the pool."""

    def discard_half(self, name: str) -> None:
        """Remove a volume whose `begin` was interrupted. Nobody can have used it."""

    def percent(self, name: str) -> int:
        """Return how much of a volume is copied."""

    def finish(self, name: str) -> None:
        """Copy what is still missing, if anything is. Any node can, and continues where another one has stopped."""

    def free_zeros(self, name: str) -> None:
        """Free the room of the zeros in a complete volume, also while a VM runs on it."""

    def abandon(self, name: str) -> None:
        """Delete a volume without snapshots, whether it is complete or not."""
