# Copyright (c) 2026 The cairn.hci authors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Take and remove snapshots, and roll back to one.

Private to the collection. It runs on the nodes without Ansible.
"""

from __future__ import annotations

import time
from typing import Annotated

from ..base.applying import apply
from ..base.resource import Object
from ..cluster.operations.conflicts import Operation
from ..engines.libvirt.spec import SHUTDOWN_TIMEOUT
from .snapshot.resource import VmSnapshots
from .verb import Answer, Context, answer_of, verb

# For each state, what is said of a snapshot that changes, and of one that doesn't.
WORDS = {
    "present": ("taken", "exists already"),
    "absent": ("removed", "does not exist"),
    "rolled_back": ("rolled back to", "was not rolled back to"),
}
SHUTDOWN_HELP = f"For a VM that is not highly available; by default {SHUTDOWN_TIMEOUT}."


def _change(context: Context, state: str, items: list[Object], shutdown_timeout: int = SHUTDOWN_TIMEOUT) -> Answer:
    wanted = [{"reason": None, "memory": None, "state": state} | one for one in items]
    applied = apply(VmSnapshots, context.options(shutdown_timeout=shutdown_timeout), wanted, check=context.check)
    done, undone = WORDS[state]
    words = [f"{'would be ' if context.check else ''}{done}" if one["changed"] else undone for one in applied.objects]
    lines = [f"{one['vm']}: snapshot {one['name']} {word}" for one, word in zip(items, words, strict=True)]
    return answer_of(applied, "vm_snapshot", lines)


@verb("Take the snapshots", Operation.SNAPSHOT)
def snapshot(
    context: Context,
    vms: Annotated[list[str], "Separate several names by commas."],
    snapshot: Annotated[str, "The default is the present time."] = "",
    reason: Annotated[str, "For whoever finds the snapshot later."] = "",
    with_memory: Annotated[bool, "Also save the memory. Each VM is paused meanwhile."] = False,
) -> Answer:
    """Take a snapshot of all disks at one moment. The VMs keep running."""
    name = snapshot or time.strftime("manual-%Y-%m-%d-%H%M%S", time.gmtime())
    own = {"name": name, "reason": reason or None, "memory": with_memory}
    return _change(context, "present", [{"vm": vm} | own for vm in vms])


@verb("Remove the snapshots", Operation.SNAPSHOT, consent="Remove {snapshot} of {vm}?")
def remove_snapshot(context: Context, vm: str, snapshot: list[str]) -> Answer:
    """Remove snapshots of a VM."""
    return _change(context, "absent", [{"vm": vm, "name": name} for name in snapshot])


@verb("Roll all disks back", Operation.ROLLBACK, consent="Shut {vm} down, and return its disks to {snapshot}?")
def rollback(
    context: Context,
    vm: str,
    snapshot: str,
    with_memory: Annotated[bool, "Go on from the snapshot's memory, if it has any; that is the default."] = True,
    shutdown_timeout: Annotated[int, SHUTDOWN_HELP] = SHUTDOWN_TIMEOUT,
) -> Answer:
    """Shut a VM down, return its disks to a snapshot, and start it again. A new snapshot keeps the present state."""
    return _change(context, "rolled_back", [{"vm": vm, "name": snapshot, "memory": with_memory}], shutdown_timeout)
