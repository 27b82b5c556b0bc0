# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Removes the backups that `vm_backup_keep` no longer wants.

restic's own rules can only tell VMs apart by their names, or else by tags that older backups lack.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from datetime import datetime, timedelta
from itertools import chain

from ...base.resource import Object
from ...cluster.operations import identities
from ...cluster.operations.records import Record
from ...engines.store.interface import Store, Taken
from . import owners, records
from .restic import HOST, INDEX_SECONDS, UNDECLARED, Restic, to_point, to_points
from .schedule import HOURLY

# What an hourly VM keeps, unless its vm_backup_keep has a number of hours.
HOURS = 24
# A requested backup stays this long, and until there are backups of some later days, because a clock may jump.
REQUESTED_FOR, LATER_DAYS = timedelta(days=14), 3
CLUSTER_RULES = {"daily": 30, "monthly": 12}
# What the times in one period have in common.
PERIODS = {"hourly": "%F %H", "daily": "%F", "weekly": "%G %V", "monthly": "%Y %m", "yearly": "%Y"}


def rules(vm: Object) -> dict[str, int]:
    """Return for how many periods of each kind a VM keeps a backup."""
    keep = vm.get("keep") or {}
    if keep and vm["backup"] == HOURLY:
        keep = {"hourly": HOURS} | keep
    return {period: number for period, number in keep.items() if number}


def protected(points: list[Object], now: datetime) -> list[Object]:
    """Return the backups that stay whatever vm_backup_keep says: recently requested ones, and the newest."""

    def recent(position: int) -> bool:
        later = {one["at"][:10] for one in points[position:]} - {points[position]["at"][:10]}
        return now - datetime.fromisoformat(points[position]["at"]) < REQUESTED_FOR or len(later) < LATER_DAYS

    # The one with the latest time may be from a clock that was ahead.
    return [one for position, one in enumerate(points[:-1]) if one["requested"] and recent(position)] + points[-1:]


def expired(points: list[Object], keep: Mapping[str, int]) -> list[Object]:
    """Return the backups that some rules don't keep. As with restic, each keeps the newest of so many periods.

    They count periods with a backup, not days, so that a wrong clock can't make all backups too old. A rule that has
    periods left keeps the oldest backup, too.
    """
    times = sorted(((datetime.fromisoformat(one["at"]), one["id"]) for one in points), reverse=True)
    kept = {point for _at, point in times[:1]}
    for rule, count in keep.items():
        newest: dict[str, str] = {}
        for at, point in times:
            newest.setdefault(at.strftime(PERIODS[rule]), point)
        kept.update([*newest.values(), *(point for _at, point in times[-1:])][: count if count >= 0 else None])
    return [one for one in points if one["id"] not in kept]


def surplus(vm: Object, related: list[Object], record: Record, now: datetime) -> list[Object]:
    """Return the backups of a VM that can go. The rules that an undeclared one once had are unknown, so those stay."""
    own = [one for one in related if owners.is_certain(one, record) and (one[UNDECLARED] or not vm.get(UNDECLARED))]
    staying, keep = protected(own, now), rules(vm)
    return [one for one in expired(own, keep) if one not in staying] if keep else []


def expire(restic: Restic, store: Store) -> None:
    """Remove the old backups of all VMs that this cluster has backed up, and those of its configuration."""
    there, known, now = restic.by_name(), records.read_backups(store), records.current_time()
    catalogue, vms = owners.Catalogue(there), identities.known(store)
    wanted = restic.settings.vms
    names = [name for name in wanted if name in vms and len(known.get(name, {}).get("points", [])) > 1]
    old = {name: surplus(wanted[name], catalogue.related(name, vms[name]), vms[name], now) for name in names}
    incomplete = [one for name in names for one in there.get(name, ()) if to_point(one) is None]
    going = [*expired(to_points(there.get(HOST, ()), HOST), CLUSTER_RULES), *chain(*old.values())]
    going += [{"id": one["id"], "vm": one["hostname"]} for one in incomplete]
    sources = records.restore_sources(store)
    if gone := {one["id"] for one in going if one["vm"] not in sources}:
        restic.run("forget", *sorted(gone), seconds=INDEX_SECONDS)
    for name in filter(old.get, names):
        # A backup that holds the lock lists them again when it is next made.
        with suppress(Taken), store.lock(f"backup/{name}"):
            records.drop_points(store, name, gone)
