"""Takes the VMs that have moved to another cluster out of the inventory."""

from __future__ import annotations

import logging
from datetime import UTC, datetime
from typing import TYPE_CHECKING

from ansible_collections.cairn.hci.plugins.module_utils.cluster.operations.custody import Stage

from cairn.errors import Refused
from cairn.models import Role, Run, VmState
from cairn.server.guests.batches import NEWEST_RUNS_SEARCHED, WAIT_FOR_UNREPORTED_VMS

if TYPE_CHECKING:
    from cairn.server.manager import Manager

log = logging.getLogger(__name__)


class Departures:
    """The housekeeper's work on them."""

    def __init__(self, parts: Manager) -> None:
        self.parts = parts
        self.done: set[str] = set()

    def look(self) -> None:
        """Look at each run that has finished a move."""
        for run in self.parts.runs.list(limit=NEWEST_RUNS_SEARCHED):
            recent = run.ended is not None and run.ended + WAIT_FOR_UNREPORTED_VMS > datetime.now(UTC)
            left = run.handover if recent and not run.check and run.id not in self.done else None
            if left and left.stage == Stage.LEFT and self._let_go(run, left.vm):
                self.done.add(run.id)

    def _let_go(self, run: Run, name: str) -> bool:
        """Remove a VM's lines, as the run's author, unless it has come back. Return False if that is not known yet."""
        parts, user = self.parts, self.parts.users.named(run.author)
        if name not in parts.inventory.declared().vms or not user or not parts.users.may(user, Role.CHANGE):
            return True
        if any(change.at > run.queued for change in parts.inventory.log(name, limit=1)):
            return True
        state = parts.cluster.state(watching=False)
        there = (vm.available or vm.disks or vm.state != VmState.STOPPED for vm in state.vms if vm.name == name)
        if not state.quorum or any(there):
            return False
        try:
            parts.changes.let_go(name, user)
        except Refused as error:
            log.warning("%s has moved to another cluster, but stays in the inventory: %s", name, error)
        return True
