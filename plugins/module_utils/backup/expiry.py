# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Removes the backups that `vm_backup_keep` no longer wants.

Each run of restic opens all snapshots of all VMs. So it runs once for each set of rules, not for each VM.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
from contextlib import suppress
from datetime import datetime, timedelta

from ansible_collections.cairn.hci.plugins.module_utils.backup import records
from ansible_collections.cairn.hci.plugins.module_utils.backup.restic import (
    HOST,
    INDEX_SECONDS,
    Restic,
    to_point,
    to_points,
)
from ansible_collections.cairn.hci.plugins.module_utils.backup.schedule import HOURLY
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object
from ansible_collections.cairn.hci.plugins.module_utils.store.interface import Store, Taken

# What an hourly VM keeps, unless its vm_backup_keep has a number of hours.
HOURS = 24
# A requested backup stays this long, and until there are backups of some later days, because a clock may jump.
REQUESTED_FOR, LATER_DAYS = timedelta(days=14), 3
CLUSTER_RULES = ("--keep-daily", "30", "--keep-monthly", "12")


def keep_options(vm: Object) -> list[str]:
    """Return restic's options. They count backups, not days, so that a wrong clock can't make all of them too old."""
    keep = vm.get("keep") or {}
    if keep and vm["backup"] == HOURLY:
        keep = {"hourly": HOURS} | keep
    return [word for period, number in keep.items() if number for word in (f"--keep-{period}", str(number))]


def protected(points: list[Object], now: datetime) -> list[Object]:
    """Return the backups that stay whatever vm_backup_keep says: recently requested ones, and the newest."""

    def recent(position: int) -> bool:
        later = {one["at"][:10] for one in points[position:]} - {points[position]["at"][:10]}
        return now - datetime.fromisoformat(points[position]["at"]) < REQUESTED_FOR or len(later) < LATER_DAYS

    # What restic itself takes for the newest may be from a clock that was ahead.
    return [one for position, one in enumerate(points[:-1]) if one["requested"] and recent(position)] + points[-1:]


def expired(restic: Restic, tag: str, *options: str) -> list[Object]:
    """Return the snapshots with a tag that restic would remove by some rules."""
    # By host alone: another path would be a group of its own, and be kept for ever.
    words = ("forget", "--dry-run", "--no-lock", "--json", "--tag", tag, "--group-by", "host", "--keep-last", "1")
    groups = json.loads(restic.run(*words, *options, seconds=INDEX_SECONDS) or "[]") or []
    return [one for group in groups for one in group["remove"] or []]


def remove(restic: Restic, store: Store, snapshots: list[Object]) -> set[str]:
    """Remove snapshots, except those of VMs from whose backups disks are being restored. Return their short IDs."""
    sources = records.restore_sources(store)
    going = [one for one in snapshots if one["hostname"] not in sources]
    if going:
        restic.run("forget", *(one["id"] for one in going), seconds=INDEX_SECONDS)
    return {one["short_id"] for one in going}


def expire(restic: Restic, store: Store) -> None:
    """Remove the old backups of all VMs that this cluster has backed up, and those of its configuration."""
    there, known, now = restic.by_name(), records.read_backups(store), records.current_time()
    by_rules: dict[tuple[str, ...], list[str]] = {}
    for name, vm in restic.settings.vms.items():
        if (options := keep_options(vm)) and name in there and len(known.get(name, {}).get("points", [])) > 1:
            by_rules.setdefault(tuple(options), []).append(name)
    points = {name: to_points(there[name]) for names in by_rules.values() for name in names}
    # They would count.
    remove(restic, store, [one for name in points for one in there[name] if to_point(one) is None])
    # Those that have come since the list are not judged.
    free = {one["id"] for own in points.values() for one in own}
    free -= {one["id"] for own in points.values() for one in protected(own, now)}
    old = expired(restic, HOST, *CLUSTER_RULES)
    for rules, names in by_rules.items():
        hosts = (f"--host={name}" for name in names)
        old += [one for one in expired(restic, "vm", *rules, *hosts) if one["short_id"] in free]
    gone = remove(restic, store, old)
    for name in points.keys() & {one["hostname"] for one in old}:
        # A backup that holds the lock lists them again when it is next made.
        with suppress(Taken), store.lock(f"backup/{name}"):
            records.drop_points(store, name, gone)
