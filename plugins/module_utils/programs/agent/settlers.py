# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What finishes or undoes each job after an interruption. Each can be interrupted itself, and then runs again."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import closing

from ...cluster.ha.state import is_managed
from ...cluster.operations.work import Job, Note
from ...cluster.vms import registry
from ...cluster.volumes import creation, disposal
from ...engines.node.members import members
from ...engines.pools.pool import Elsewhere
from ...engines.pools.storage import Storage
from ...engines.store.opener import home_pool, options_here
from ...verbs.backup import job as backup
from ...verbs.move_disk import definition
from ...verbs.restore import replacement
from ...verbs.snapshot import clone, image, rename, rollback, take
from ...verbs.snapshot.find import VmFinder

TIMEOUT_SECONDS = 30


def settle_removal(finder: VmFinder, note: Note) -> None:
    """Remove the definition of a VM that the cluster has forgotten. Any other is whole, and may be off."""
    if not is_managed(note.vm):
        registry.write_definitions(finder.store, {}, [note.vm])


SETTLERS: dict[str, Callable[[VmFinder, Note], None]] = {
    Job.SNAPSHOT: take.settle,
    Job.BACKUP: backup.settle,
    Job.ROLLBACK: rollback.settle,
    Job.RESTORE: lambda finder, note: replacement.settle(finder.storage, finder.store, note),
    Job.RENAME: rename.settle,
    Job.MOVE: definition.settle,
    Job.CLONE: clone.settle,
    Job.IMAGE: image.settle,
    Job.IMPORT: lambda finder, note: creation.settle(finder.storage, note),
    Job.REMOVE: settle_removal,
    Job.TRASH: lambda finder, note: disposal.settle(finder.storage, note),
}


def settle(note: Note) -> bool:
    """Settle the work on a claimed VM. Return False if only another node can."""
    with (
        closing(Storage(options_here(TIMEOUT_SECONDS)).open(cache=False)) as storage,
        VmFinder(storage, home_pool(), members().nodes) as finder,
    ):
        try:
            SETTLERS[note.job](finder, note)
        except Elsewhere:
            return False
    return True
