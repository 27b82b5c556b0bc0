"""Takes images out of their pool after a change has taken them out of the inventory."""

from __future__ import annotations

from contextlib import suppress
from datetime import UTC, datetime, timedelta
from typing import TYPE_CHECKING

from cairn.errors import Missing
from cairn.models import UNDER_WAY, RunState
from cairn.server.guests import images

if TYPE_CHECKING:
    from cairn.server.inventory.history import Record
    from cairn.server.manager import Manager

VERB = "move_to_trash"
# What was removed before that stays: an earlier release has promised so, or somebody may have restored it.
RECENT = timedelta(minutes=15)


class RemovedImages:
    """Starts a run for each, in the name of the change's author."""

    def __init__(self, parts: Manager) -> None:
        self.parts = parts
        self._over: set[str] = set()  # the runs of changes that need nothing more

    def look(self) -> None:
        """Look at the changes of images that were applied since the last time."""
        for record in self.parts.inventory.history.list():
            if record.run and record.run not in self._over and self._is_over(record):
                self._over.add(record.run)

    def _is_over(self, record: Record) -> bool:
        if not any("vm_images" in edit.settings for edit in record.edits):
            return True
        with suppress(Missing):
            run = self.parts.runs.get(record.run)
            is_recent = run.state == RunState.DONE and (run.ended or run.queued) + RECENT > datetime.now(UTC)
            if run.state in UNDER_WAY or (is_recent and self.parts.cluster.stored() is None):
                return False
            if is_recent:
                self._move(record, run.queued)
        return True

    def _move(self, record: Record, since: datetime) -> None:
        parts, user = self.parts, self.parts.users.named(record.author)
        before = {name for own in images.written(parts.inventory.declared(record.base)).values() for name in own}
        after = {name for own in images.written(parts.inventory.declared(record.commit)).values() for name in own}
        # The manager may have restarted.
        tried = {run.answers.get("image") for run in parts.runs.list() if run.verb == VERB and run.queued >= since}
        for name in sorted(before - after - images.entries(parts).keys()):
            for one in images.versions(parts, name):
                if user and not one.needed_by and one.name not in tried:
                    parts.runs.start(VERB, {"pool": one.pool, "image": one.name, "id": one.id}, user)
