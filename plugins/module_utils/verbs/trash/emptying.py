# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Delete many volumes in the trash for good: those of some VMs, the old ones, or all.

Each deletion stands by itself, so an interruption needs no note: the rest is still in the trash.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta

from ...base.resource import ResourceError
from ...cluster.operations.claims import claim, confirm
from ...cluster.operations.conflicts import Operation
from ...engines.pools.names import path_of
from ...engines.pools.storage import Storage
from ...engines.pools.trash import Trashed
from .contents import vm_of

# Longer than any trash has existed, and short enough for a date.
MOST_DAYS = 36500


@dataclass
class Emptied:
    """What was deleted, why other volumes have to stay, and what has failed."""

    deleted: list[Trashed] = field(default_factory=list)
    kept: list[str] = field(default_factory=list)
    errors: list[str] = field(default_factory=list)


def latest(days: int, up_to: str) -> datetime:
    """Return the last moment at which a volume may have gone to the trash, to be deleted now."""
    limit = datetime.now(UTC) - timedelta(days=min(days, MOST_DAYS))
    try:
        given = datetime.fromisoformat(up_to) if up_to else limit
    except ValueError:
        raise ResourceError(f"up_to is {up_to!r}; give a time such as 2026-12-24T18:00:00.", code="refused") from None
    return min(limit, given if given.tzinfo else given.replace(tzinfo=UTC))


def chosen(entries: Iterable[Trashed], vms: Collection[str], limit: datetime) -> list[Trashed]:
    """Return the volumes of these VMs, or of anybody, that were in the trash at a time. Pure."""
    own = (one for one in entries if not vms or vm_of(one["name"]) in vms)
    return [one for one in own if datetime.fromisoformat(one["at"]) <= limit]


def why_kept(storage: Storage, entry: Trashed, gone: Collection[str]) -> str:
    """Return why a volume can't be deleted once the volumes with the IDs `gone` are; empty if it can."""
    trash = storage[entry["pool"]].bin
    if entry["kept_until"] > datetime.now(UTC).isoformat(timespec="seconds"):
        return f"it is kept until {entry['kept_until']}"
    if users := trash.needs(entry["id"]).users:
        return f"it is in use by {', '.join(users)}"
    clones = [one.path for one in trash.clones(entry["id"]) if one.identity not in gone]
    return f"its clones need it: {', '.join(clones)}" if clones else ""


def purge(storage: Storage, entry: Trashed, by: str) -> bool:
    """Delete a volume. Return False if somebody has restored or deleted it since it was listed."""
    pool, vm = storage[entry["pool"]], vm_of(entry["name"])
    with claim({vm: Operation.PURGE} if vm else {}, by=by):
        if not pool.bin.has(entry["id"]):
            return False
        confirm(vm)
        pool.bin.purge(entry["id"])
    return True


def empty(storage: Storage, vms: Collection[str], limit: datetime, *, by: str, check: bool) -> Emptied:
    """Delete what is chosen in the pools of this node, clones before their origins. One failure stops no other."""
    left = chosen((one for pool, _names in storage.homes() for one in storage[pool].bin.entries()), vms, limit)
    done, gone = Emptied(errors=list(storage.silent.values())), set[str]()
    while left:
        waiting, done.kept = [], []
        for entry in left:
            try:
                if reason := why_kept(storage, entry, gone):
                    waiting.append(entry)
                    done.kept.append(f"{path_of(dict(entry))} stays in the trash, because {reason}.")
                    continue
                if check or purge(storage, entry, by):
                    done.deleted.append(entry)
                    gone.add(entry["id"])
            except ResourceError as error:
                # Another node may have been first.
                if storage[entry["pool"]].bin.has(entry["id"]):
                    done.errors.append(str(error))
        left = waiting if len(waiting) < len(left) else []
    return done
