# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the repository, and removes old backups if it is sound.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

from contextlib import suppress
from datetime import datetime, timedelta
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.backup import records
from ansible_collections.cairn.hci.plugins.module_utils.backup.restic import DAMAGED, RepositoryFault, Restic, to_point
from ansible_collections.cairn.hci.plugins.module_utils.backup.schedule import HOURLY
from ansible_collections.cairn.hci.plugins.module_utils.backup.settings import Settings
from ansible_collections.cairn.hci.plugins.module_utils.ceph.lock import Taken, exclusive
from ansible_collections.cairn.hci.plugins.module_utils.command import say
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object

# Nights in which all data is read once. Up to this many packs, of about 16 MiB each, all are read every night.
SHARES, FEW_PACKS = 30, 256
DAY = 86400
# What an hourly VM keeps, unless its vm_backup_keep has a number of hours.
HOURS = 24
# A requested backup stays this long, and until there are backups of some later days, because a clock may jump.
REQUESTED_FOR, LATER_DAYS = timedelta(days=14), 3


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


def forget(restic: Restic, settings: Settings, ioctx: Any) -> None:
    """Remove the old backups of all VMs, except those from which disks are just being restored."""
    for name, record in records.read_backups(ioctx).items():
        options = keep_options(settings.vms.get(name, {}))
        # Asked for each VM, because a restore may have begun since the last one.
        if not options or len(record.get("points", [])) < 2 or name in records.restore_sources(ioctx):
            continue
        with suppress(Taken), exclusive(ioctx, f"backup/{name}"):
            # They would count.
            if incomplete := [one["id"] for one in restic.snapshots(name) if to_point(one) is None]:
                restic.run("forget", *incomplete)
            staying = protected(restic.points(name), records.current_time())
            options += [word for one in staying for word in ("--keep-tag", f"snapshot={one['snapshot']}")]
            # By host alone: another path would be a group of its own, and be kept for ever.
            restic.run("forget", "--host", name, "--tag", "vm", "--group-by", "host", "--keep-last", "1", *options)
            records.note_points(ioctx, name, restic.points(name))


def check(restic: Restic, record: Object) -> int:
    """Check the repository with a share of its data, and return that share. Note in the record if there is damage.

    A check that fails is repeated, with the same data, until it passes.
    """
    share: int = record.get("share", 0) % SHARES + 1
    option = record.get("damaged")
    if not option:
        few = len(restic.run("list", "packs", seconds=DAY).split()) <= FEW_PACKS
        option = "--read-data" if few else f"--read-data-subset={share}/{SHARES}"
    # Otherwise, the next problem would overwrite all that a record of 1.0.0 knows about the damage.
    record["damaged"] = option if records.is_damaged(record) else None
    try:
        restic.run("check", option, seconds=DAY)
    except RepositoryFault as error:
        say(error.output, problem=True)
        if error.reason == DAMAGED:
            record["damaged"] = option
        raise
    record["damaged"] = None
    return share


def look_after(restic: Restic, settings: Settings, ioctx: Any, record: Object) -> Object:
    """Check the repository. Only if that passes, remove old backups and the data that only they needed.

    New backups share damaged data, so the old ones may be the only ones that can be read.
    """
    share = check(restic, record)
    if not settings.append_only:
        forget(restic, settings, ioctx)
        restic.run("forget", "--tag", "cluster", "--group-by", "host", "--keep-daily", "30", "--keep-monthly", "12")
        restic.run("prune", seconds=DAY)
    return {"share": share}
