"""Adds the VMs that a run has brought from vCenter, ESXi or another cluster to the inventory, in one change."""

from __future__ import annotations

import logging
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from typing import TYPE_CHECKING

from cairn.errors import Conflict, Missing, Refused
from cairn.models import Role, Run
from cairn.server.declaration import BATCH, declaration, hosts_of
from cairn.words import count

if TYPE_CHECKING:
    from cairn.server.manager import Manager

log = logging.getLogger(__name__)
# The VMs of a batch that is older than either limit are added with the button on their pages.
NEWEST_RUNS_SEARCHED = 50
WAIT_FOR_UNREPORTED_VMS = timedelta(hours=1)


class Batches:
    """The housekeeper's work on them."""

    def __init__(self, parts: Manager) -> None:
        self.parts = parts
        self.done: set[str] = set()

    def look(self) -> None:
        """Look at each batch that has ended."""
        for run in self.parts.runs.list(limit=NEWEST_RUNS_SEARCHED):
            recent = run.ended is not None and run.ended + WAIT_FOR_UNREPORTED_VMS > datetime.now(UTC)
            if (run.verb == BATCH or run.handover) and recent and run.id not in self.done and self._adopt(run):
                self.done.add(run.id)

    def _adopt(self, run: Run) -> bool:
        """Declare its VMs, as its author. Return False if it is too early for some."""
        user, found, complete = self.parts.users.named(run.author), [], True
        if not user or not self.parts.users.may(user, Role.CHANGE):
            return True
        for name in hosts_of(run):
            try:
                with suppress(Conflict):  # The inventory has it.
                    found.append(declaration(self.parts, name))
            except Missing:
                complete = False
            except Refused as error:
                log.warning("%s is not added to the inventory: %s", name, error)
        # One with remarks may change, so somebody must look at it.
        if not (edits := [one.edit for one in found if not one.remarks]):
            return complete
        try:
            who = count(len(edits), "VM") if edits[1:] else edits[0].host
            change = self.parts.changes.propose(edits, user, f"{who}: added to the inventory")
            self.parts.changes.apply(change.id, user)
        except Refused as error:
            log.warning("The VMs of the run %s are not added to the inventory: %s", run.id, error)
            return True
        return complete
