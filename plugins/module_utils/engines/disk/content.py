# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Identify the present content of a disk by one word, so that consent to erase it never covers later content.

The word is the disk's name and a digest of the places where partition tables, volume groups, file systems and OSDs
keep their identifiers, times and counters: `nvme-Samsung_S4X2@3f2a91c07d5e`. UUIDs are not enough: copies share them.

Private to the collection.
"""

from __future__ import annotations

import hashlib
import os
from collections.abc import Collection, Iterable
from pathlib import Path

# Enough for the superblocks of ext4, XFS, Btrfs and ZFS, for LUKS, and for the label of an OSD with that of its BlueFS.
HEAD = 256 << 10
SAMPLES, BLOCK = 256, 4096


def content_digest(device: Path, starts: Iterable[int] = ()) -> str | None:
    """Return a digest of a device whose partitions and volumes begin at `starts`; None if it can't be read."""
    found = hashlib.sha256()
    try:
        with device.open("rb", buffering=0) as file:
            for start in sorted({0, *starts}):
                file.seek(start)
                found.update(file.read(HEAD))
    except OSError:
        return None
    return found.hexdigest()[:12]


def partitions(entry: Path) -> list[int]:
    """Return where the partitions of a device begin, from its directory in sysfs."""
    return [int(file.read_text(encoding="ascii")) * 512 for file in entry.glob(f"{entry.name}*/start")]


def word(names: Collection[str], content: str | None) -> str:
    """Return the word for ceph_osd_wipe that identifies a device and its content, with a stable name if it has one."""
    lasting = [name for start in ("by-id/", "by-path/") for name in names if f"/{start}" in name]
    best = next((name for name in lasting if "/lvm-pv-uuid-" not in name), min(names, key=len))
    return f"{Path(best).name}@{content}"


def consented(names: Iterable[str], content: str | None, wipe: Collection[str]) -> bool:
    """Whether ceph_osd_wipe names a device with this content."""
    return content is not None and any(f"{Path(name).name}@{content}" in wipe for name in names)


def looks_empty(device: Path) -> bool:
    """Whether a device has only zeros at its ends and in blocks all over it. Not all data has a signature."""
    try:
        with device.open("rb", buffering=0) as file:
            size = file.seek(0, os.SEEK_END)
            # An odd step doesn't keep hitting the gaps of a regular layout.
            step = (size // BLOCK // SAMPLES | 1) * BLOCK
            places = [(0, 16 << 20), (max(0, size - (1 << 20)), 1 << 20)]
            places += [(start, BLOCK) for start in range(step, size, step)]
            return not any(os.pread(file.fileno(), length, start).strip(b"\0") for start, length in places)
    except OSError:
        return False
