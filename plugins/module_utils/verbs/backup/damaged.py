# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lists the backups that need data which the index of the repository doesn't have: `cairn-backup damaged`.

Private to the collection. Programs on the nodes use it without Ansible.
"""

from __future__ import annotations

import re

from ...base.command import say
from ...base.resource import Object
from .restic import INDEX_SECONDS, RepositoryFault, Restic
from .settings import read_settings

# What restic says of a missing piece of a file, and of a missing folder.
LACKS = re.compile(r"blob \S+ not found|id \S+ not found in (the )?(repository|index)")


def lacking(restic: Restic, snapshots: list[Object]) -> list[Object]:
    """Return those of the snapshots that lack data. It asks for halves, because each question loads the whole index."""
    if not snapshots:
        return []
    try:
        restic.run("stats", "--mode=raw-data", *(one["id"] for one in snapshots), seconds=INDEX_SECONDS)
    except RepositoryFault as error:
        if not LACKS.search(error.output):
            raise
        half = len(snapshots) // 2
        return lacking(restic, snapshots[:half]) + lacking(restic, snapshots[half:]) if half else snapshots
    return []


def main(_arguments: list[str]) -> int:
    """Print name, ID and time of each."""
    restic = Restic(read_settings())
    found = lacking(restic, [one for _name, own in sorted(restic.by_name().items()) for one in own])
    for one in found:
        say(f"{one['hostname']} {one['short_id']} {one['time'][:16]}")
    if not found:
        say("No backup lacks data.", problem=True)
    return 0
