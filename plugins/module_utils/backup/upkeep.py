# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Removes old backups, and checks the repository.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import json
from contextlib import suppress
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.backup import records
from ansible_collections.cairn.hci.plugins.module_utils.backup.restic import Restic, to_point
from ansible_collections.cairn.hci.plugins.module_utils.backup.settings import Settings
from ansible_collections.cairn.hci.plugins.module_utils.ceph.connection import read_omap
from ansible_collections.cairn.hci.plugins.module_utils.ceph.lock import Taken, exclusive
from ansible_collections.cairn.hci.plugins.module_utils.resource import Object

# Nights in which all data is read once.
SHARES = 30
DAY = 86400


def keep_options(keep: dict[str, int]) -> list[str]:
    """Return restic's options. They count backups, not days, so that a wrong clock can't make all of them too old."""
    return [word for period, number in keep.items() if number for word in (f"--keep-{period}", str(number))]


def forget(restic: Restic, settings: Settings, ioctx: Any) -> None:
    """Remove the old backups of all VMs, except those from which disks are just being restored."""
    for name, record in records.read_backups(ioctx).items():
        options = keep_options(settings.vms.get(name, {}).get("keep") or {})
        if not options or len(record.get("points", [])) < 2:
            continue
        # Asked for each VM, because a restore may have begun since the last one.
        if name in {json.loads(text).get("vm") for text in read_omap(ioctx, records.FETCHED).values()}:
            continue
        with suppress(Taken), exclusive(ioctx, f"backup/{name}"):
            # They would count.
            if incomplete := [one["id"] for one in restic.snapshots(name) if to_point(one) is None]:
                restic.run("forget", *incomplete)
            # What restic itself takes for the newest may be from a clock that was ahead.
            newest = restic.points(name)[-1:]
            options += [word for one in newest for word in ("--keep-tag", f"snapshot={one['snapshot']}")]
            # By host alone: another path would be a group of its own, and be kept for ever.
            restic.run("forget", "--host", name, "--tag", "vm", "--group-by", "host", "--keep-last", "1", *options)
            now = records.read_backups(ioctx)[name]
            points = records.merge_points(now["points"], restic.points(name))
            records.write_backup(ioctx, name, now | {"points": points})


def look_after(restic: Restic, settings: Settings, ioctx: Any, record: Object) -> Object:
    """Remove old backups and the data that only they needed, and check the repository with a share of its data.

    The share only advances when its check passes, so that damage is reported until it is repaired.
    """
    if not settings.append_only:
        forget(restic, settings, ioctx)
        restic.run("forget", "--tag", "cluster", "--group-by", "host", "--keep-daily", "30", "--keep-monthly", "12")
        restic.run("prune", seconds=DAY)
    share = record.get("share", 0) % SHARES + 1
    restic.run("check", f"--read-data-subset={share}/{SHARES}", seconds=DAY)
    return {"share": share}
