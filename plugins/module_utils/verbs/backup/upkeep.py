# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the repository, and removes old backups if it is sound.

The check takes hours, so it takes no lock: backups and restores go on beside it. Only the removal needs the repository
alone, and is postponed while others use it.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from datetime import datetime

from ...base.command import say
from ...base.hours import opened_at
from ...base.resource import Object
from ...base.units import MIB
from ...cluster.health.backups import is_damaged
from ...engines.store.interface import Store
from . import expiry, records, room
from .restic import DAMAGED, LOCKED, RepositoryFault, Restic

# Up to this many packs, all are read every night.
FEW_PACKS, PACK = 256, 16 * MIB
DAY = 86400
# Bytes per second that even a slow link delivers.
SLOWEST = MIB
# Python can't wait longer for a program: poll() counts milliseconds in 31 bits.
LONGEST = 24 * DAY


def limit(restic: Restic) -> list[str]:
    """Return the option that keeps restic's downloads within backup_rate."""
    return [f"--limit-download={max(1, restic.settings.rate >> 10)}"] if restic.settings.rate else []


def patience(restic: Restic, packs: int) -> float:
    """Return the seconds that restic may take for a job in which it reads so many packs."""
    return min(LONGEST, DAY + packs * PACK / min(SLOWEST, restic.settings.rate or SLOWEST))


def data_option(days: int, share: int, packs: int) -> tuple[str, int]:
    """Return the option with which a check reads its share of the data, and about how many packs that is."""
    if not days:
        return "--read-data=false", 0
    return ("--read-data", packs) if packs <= FEW_PACKS else (f"--read-data-subset={share}/{days}", packs // days)


def listed(restic: Restic, *kinds: str) -> set[str]:
    """Return the IDs of the repository's files of some kinds."""
    return {one for kind in kinds for one in restic.run("list", kind, "--no-lock", seconds=DAY).split()}


def check(restic: Restic, record: Object) -> None:
    """Check the repository with a share of its data. Note in the record that it has passed, or that there is damage.

    A check that finds damage is repeated, with the same data, until it passes.
    """
    days, packs = restic.settings.check_days, len(listed(restic, "packs"))
    started = records.iso_time(records.current_time())
    share = record.get("share", 0) % max(days, 1) + 1
    option, reading = (record["damaged"], packs) if record.get("damaged") else data_option(days, share, packs)
    # Otherwise, the next problem would overwrite all that a record of 1.0.0 knows about the damage.
    record["damaged"] = option if is_damaged(record) else None
    record["cache"] = max(record.get("cache", 0), packs * room.CACHE_PER_PACK)
    restic = room.fitting(restic, record["cache"])
    try:
        read_back(restic, option, patience(restic, reading))
    except RepositoryFault as error:
        say(error.output, problem=True)
        if error.reason == DAMAGED:
            record["damaged"] = option
        raise
    record |= {"damaged": None, "problem": "", "share": share, "packs": packs, "checked": started}
    if restic.settings.cached:
        record["cache"] = room.cache_size(restic.cache)


def read_back(restic: Restic, option: str, seconds: float) -> None:
    """Run restic's check. Raise RepositoryFault if it fails."""
    before = listed(restic, "index", "snapshots")
    # A check must see the repository, not old copies. By itself, restic would fill a second cache for that.
    room.empty_cache(restic.cache)
    cache = ["--with-cache"] if restic.settings.cached else []
    try:
        restic.run("check", "--no-lock", option, *cache, *limit(restic), seconds=seconds)
    except RepositoryFault as error:
        room.empty_cache(restic.cache)
        # Neither is damage: a server that has gone, for which this raises, and a forget or prune by somebody else.
        if error.reason == DAMAGED and before - listed(restic, "index", "snapshots"):
            raise RepositoryFault(restic.repository, LOCKED, "data was removed meanwhile", error.output) from error
        raise


def is_checked(record: Object, window: str) -> bool:
    """Whether the check of this night has passed."""
    now = records.current_time().astimezone()
    return bool(record.get("checked")) and opened_at(window, now) <= datetime.fromisoformat(record["checked"]) <= now


def look_after(restic: Restic, store: Store, record: Object) -> None:
    """Check the repository. Only if that passes, remove old backups and the data that only they needed.

    New backups share damaged data, so the old ones may be the only ones that can be read. The record gets the results.
    """
    try:
        if is_damaged(record) or not is_checked(record, restic.settings.window):
            check(restic, record)
            record["memory"] = 0
        if not restic.settings.append_only:
            restic = room.fitting(restic, record["cache"])
            expiry.expire(restic, store)
            # restic repacks little more than the twentieth of the data that it leaves unused.
            restic.run("prune", *limit(restic), seconds=patience(restic, record["packs"] // 20))
    finally:
        # It matters most if the kernel has killed restic.
        record["memory"] = max(record.get("memory", 0), room.peak_memory())
