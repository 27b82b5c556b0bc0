# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Migrate VMs, and cancel that.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

from dataclasses import replace

from ..base.resource import Object
from ..cluster.ha import migration
from ..cluster.operations.conflicts import Operation
from .verb import Answer, Context, answer_of, verb

# How long to wait while nothing is copied.
WAIT_SECONDS = 3600


@verb("Migrate the VMs", Operation.MIGRATE, below_run=False)
def migrate(context: Context, vms: list[str], to: str = "", migrate_timeout: int = WAIT_SECONDS) -> Answer:
    """Move VMs to another node. They keep running. Ctrl-C cancels that."""
    done = migration.migrate(dict.fromkeys(vms, to), migrate_timeout, context.by, check=context.check)
    lines = [f"{one['name']}: on {one['node']}" for one in done.vms if one["node"]]
    return Answer(done.vms, lines, done.problems, changed=done.changed, notes=done.lines)


def _fate(request: Object) -> str:
    return "migration cancelled" if request["changed"] else "no migration is under way"


@verb("Cancel the live migrations", below_run=False)
def cancel_migration(context: Context, vms: list[str]) -> Answer:
    """Cancel the migration of VMs. They keep running where they are."""
    done = migration.cancel(vms, context.timeout, check=context.check)
    answer = answer_of(done, "migration", [f"{one['name']}: {_fate(one)}" for one in done.objects])
    idle = ", ".join(one["name"] for one in done.objects if not one["changed"])
    return replace(answer, notes=[f"No migration is under way for {idle}."] if idle else [])
