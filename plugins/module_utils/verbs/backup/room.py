# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a node has room for restic: for its cache on a disk, and for its index in memory.

Both grow with the repository. The nightly check measures them, and notes them in its record as `cache` and `memory`.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import resource
import shutil
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from ...base.resource import Object
from ...base.units import MIB, human
from .restic import Restic

# What the index and the folders of a year take for each pack of 16 MiB.
CACHE_PER_PACK = 12 << 10
# The cache leaves this share of its file system free, twice that at which a monitor stops. A small one always fits.
FREE, SMALL_CACHE = 0.1, 256 * MIB
# What restic may take of the memory that the node keeps for itself anyway.
SMALL_MEMORY = 1024 * MIB
ID = "[0-9a-f]" * 64


def cached_files(cache: Path) -> Iterator[Path]:
    """Yield restic's copies of the repository's files, and nothing else that the folder may have."""
    for folder in ("data", "index", "snapshots"):
        yield from cache.glob(f"{ID}/{folder}/??/{ID}")


def cache_size(cache: Path) -> int:
    """Return the bytes in the cache."""
    size = 0
    for file in cached_files(cache):
        with suppress(FileNotFoundError):
            size += file.stat().st_size
    return size


def empty_cache(cache: Path) -> None:
    """Remove the files of the cache. Its folders stay, because a restic that runs wouldn't create them again."""
    for file in cached_files(cache):
        file.unlink(missing_ok=True)


def cache_fits(cache: Path, need: int) -> bool:
    """Whether the cache may grow to `need` bytes."""
    if need <= SMALL_CACHE:
        return True
    disk = shutil.disk_usage(next(folder for folder in (cache, *cache.parents) if folder.exists()))
    return disk.free + cache_size(cache) - need >= FREE * disk.total


def fitting(restic: Restic, need: int) -> Restic:
    """Return a restic that has a cache of `need` bytes only if there is room for it. Without one, it is only slower."""
    fits = cache_fits(restic.cache, need)
    if not fits:
        empty_cache(restic.cache)
    return Restic(replace(restic.settings, cached=fits))


def peak_memory() -> int:
    """Return the most memory that one of the programs has taken which this process has run, in bytes."""
    return resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss << 10


def shortages(restic: Restic, check: Object) -> list[str]:
    """Return what this node lacks according to the record of the check, as parts of a sentence."""
    found, reserved = [], restic.settings.memory
    if not restic.settings.cached:
        found.append(
            f"restic works without a cache, which is slow, because {restic.cache} has no room for "
            f"{human(check['cache'])}; free some space, or set backup_cache"
        )
    if check.get("memory", 0) > reserved + SMALL_MEMORY:
        found.append(
            f"restic takes {human(check['memory'])} of memory, but {human(reserved)} are reserved for it; "
            "set backup_memory"
        )
    return found
