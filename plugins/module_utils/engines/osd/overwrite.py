# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Overwrites the data of a former OSD with zeros.

Its label stays, so that an interrupted run finds the disk again, and nobody takes a failing disk for a new one.

Private to the collection.
"""

from __future__ import annotations

import os
from contextlib import suppress

from ...base.command import CommandFailed, run
from ...base.resource import Object
from ..disk import lvm

LABEL_BYTES = 4096
SLOWEST_BYTES_PER_SECOND = 10 << 20
LEAST_SECONDS = 600


def _receipt(part: Object) -> bytes:
    """Return what follows the label once all data is gone."""
    return f"cairn.hci has erased the OSD {part['uuid']}\n".encode()


def is_done(part: Object) -> bool:
    """Whether a part of an OSD, as `daemon.pieces` returns it, has been overwritten."""
    with suppress(OSError), open(part["disk"], "rb", buffering=0) as disk:
        offset = (part["volume"]["start"] if part["volume"] else 0) + LABEL_BYTES
        # A write to a volume doesn't reach the cache of its disk.
        os.posix_fadvise(disk.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        return os.pread(disk.fileno(), LABEL_BYTES, offset).startswith(_receipt(part))
    return False


def overwrite(part: Object) -> None:
    """Overwrite a part. Raise OSError or ResourceError if its disk fails."""
    path = f"/dev/{lvm.reopen(part['volume'])}" if part["volume"] else part["disk"]
    # O_EXCL: refused while something uses it. The tools need the device for themselves.
    with open(os.open(path, os.O_RDONLY | os.O_EXCL), "rb", buffering=0) as device:
        size = device.seek(0, os.SEEK_END)
    span = (f"--offset={LABEL_BYTES}", f"--length={size - LABEL_BYTES}", path)
    seconds = LEAST_SECONDS + size / SLOWEST_BYTES_PER_SECOND
    try:
        # Unlike a discard, this guarantees zeros. It takes seconds, but only some disks can do it.
        run("fallocate", "--punch-hole", *span, seconds=seconds)
    except CommandFailed:
        run("blkdiscard", "--force", "--zeroout", *span, seconds=seconds)
    with open(path, "r+b", buffering=0) as device:
        os.pwrite(device.fileno(), _receipt(part), LABEL_BYTES)
        os.fsync(device.fileno())
    if part["volume"]:
        lvm.deactivate(part["volume"])
