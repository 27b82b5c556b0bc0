# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A volume whose data QEMU reads and writes, for each kind of pool that has no library of its own.

Private to the collection.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack
from threading import Lock

from ..image.nbd import ZERO, Export, served
from .pool import Pool, Volume


class QemuVolume(Volume):
    """Starts qemu-nbd on the pool's `qemu_image` when data is first needed. The pool closes it after use."""

    def __init__(self, pool: Pool, name: str, *, snapshot: str | None = None, read_only: bool = False) -> None:
        """Nothing is started yet."""
        super().__init__(pool, name)
        self.snapshot, self.read_only = snapshot, read_only or snapshot is not None
        self._stack, self._starting = ExitStack(), Lock()
        self._export: Export | None = None

    def export(self) -> Export:
        """Return the connection to qemu-nbd."""
        with self._starting:
            if self._export is None:
                image = self._stack.enter_context(self.pool.qemu_image(self.name, self.snapshot))
                # Another node may be the next to read it, or may have been the last to write.
                mode = ("--cache=none", *(["--read-only"] if self.read_only else []))
                self._export = self._stack.enter_context(served(*mode, "-f", image.format, *image.options, image.file))
            return self._export

    def close(self) -> None:
        """End qemu-nbd. Also call it before another tool changes the volume; it starts again when it is needed."""
        self._export = None
        self._stack.close()

    def read(self, at: int, length: int) -> bytes:
        """Return a part."""
        return self.export().read(at, length)

    def write(self, at: int, data: bytes) -> None:
        """Write a part."""
        self.export().write(at, data)

    def flush(self) -> None:
        """Have QEMU flush, if anything was written."""
        if self._export is not None:
            self._export.flush()

    def extents(self) -> Iterator[tuple[int, int]]:
        """Yield the parts that QEMU doesn't know to be zeros."""
        return ((at, length) for at, length, flags in self.export().extents() if not flags & ZERO)
