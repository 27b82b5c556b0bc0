# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A pool on an NFS share: a directory that all nodes have, and in which QEMU's locks hold across nodes.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Callable
from pathlib import PurePosixPath
from typing import Any

from ....base.command import wait
from ....base.resource import ResourceError, tell
from ..directory import files
from ..directory.pool import ANSWER_SECONDS, DirectoryPool
from ..pool import PoolSilent, VolumeBusy
from . import client
from .settings import MARKER, unit_of

# A server looks for leases that have ended only now and then.
LEASE_MARGIN_SECONDS = 60
LOCK_POLL_SECONDS = 1
# Pacemaker's monitor waits for it.
PROBE_SECONDS = 20


class NfsPool(DirectoryPool):
    """The module nfs_pool has written the unit that mounts it."""

    marker = MARKER

    def call(self, function: Callable[..., Any], *arguments: Any, seconds: float = ANSWER_SECONDS) -> Any:
        """Mount the share first, if its server was away when this node booted."""
        if not client.is_mounted(self.folder):
            try:
                self.run("systemctl", "start", unit_of(self.folder), seconds=min(seconds, ANSWER_SECONDS))
            except ResourceError as error:
                raise PoolSilent(
                    f"The pool {self.name} can't be mounted on this node; check its server, and see "
                    f"'systemctl status {self.folder}'."
                ) from error
        return super().call(function, *arguments, seconds=seconds)

    def acquire(self, name: str, *, incoming: bool = False) -> None:
        """Wait until the lock of a dead node has ended with its lease, because QEMU would fail on it at once."""
        if self.place(name) in client.open_files(self.folder):
            return
        self.status()
        # The server also lets an open() wait that long, if it has delegated the file to the dead node.
        seconds = client.lease_seconds(self.folder) + LEASE_MARGIN_SECONDS

        def is_free() -> bool:
            return not self.call(files.is_written, name, seconds=seconds)

        if is_free() or incoming:
            return
        tell(f"Waiting up to {seconds} s until the NFS server frees {self.name}/{name}")
        if not wait(is_free, seconds, pause=LOCK_POLL_SECONDS):
            raise VolumeBusy(
                f"Image {self.name}/{name}: another machine still has it open after {seconds} s; end the QEMU there."
            )

    def has_cut_off(self, process: int) -> bool:
        """Once the server has dropped this node's locks, Linux fails all I/O through the files that had them."""
        return any(
            self.call(files.is_cut_off, PurePosixPath(file).parent.name, process, number, seconds=PROBE_SECONDS)
            for number, file in client.files_of(process, self.folder).items()
        )
