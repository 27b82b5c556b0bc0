"""The inventory only keeps what was carried out or is under way."""

from __future__ import annotations

import logging
import threading
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING

from cairn.errors import Refused
from cairn.models import UNDER_WAY, Problem, Run, RunState
from cairn.server.changes import progress
from cairn.server.changes.commits import ATTEMPTS
from cairn.server.changes.reach import overlap
from cairn.server.inventory.git import GitError
from cairn.server.inventory.history import OWN, Record, hosts_of
from cairn.server.inventory.inventory import Overtaken
from cairn.server.inventory.withdrawal import MANAGER, TABLES, taken_out

if TYPE_CHECKING:
    from cairn.server.inventory.inventory import Inventory

log = logging.getLogger(__name__)


def builds_on(later: Record, record: Record) -> bool:
    """Whether a change was written with the values of an earlier one, or for a VM that only that one names so."""
    if later.reverts == record.id:
        return True
    pairs = ((one, edit) for one in later.edits for edit in record.edits if one.host in edit.hosts)
    return any(
        edit.new
        or edit.remove
        or edit.new_name
        or one.new_name
        or one.settings.keys() & (edit.settings.keys() - TABLES)
        for one, edit in pairs
    )


class Withdrawals:
    """Takes the changes out of the main branch whose runs have ended before their first step."""

    def __init__(self, inventory: Inventory, run: Callable[[str], Run | None], latest: Callable[[], list[Run]]) -> None:
        """`run` returns a run, and `latest` the latest ones."""
        self.inventory, self.history = inventory, inventory.history
        self._run, self._latest = run, latest
        # The runs call `settle` with their own lock, so whoever has this one must not ask them anything.
        self._lock = threading.Lock()

    def settle(self) -> None:
        """Withdraw or keep each change whose run has ended. It all follows from the runs, also after a crash."""
        for record in [one for one in self.history.list() if one.tentative and one.merged and one.run]:
            run = self._run(record.run)
            if run and run.state in UNDER_WAY:
                continue
            undone = run is not None and progress.is_untouched(run)
            self._decide(record, {one.id: one for one in self._latest()} if undone else None)

    def withdraw(self, record: Record) -> None:
        """Withdraw a change whose run could not even be queued."""
        self._decide(record, {one.id: one for one in self._latest()})

    def _decide(self, record: Record, runs: Mapping[str, Run] | None) -> None:
        """Withdraw a change, unless others have carried it out. Without the latest `runs`, keep it."""
        with self._lock:
            now = self.history.get(record.id)
            if not now.tentative or now.run != record.run:
                return
            if runs is None or self._is_carried_out(now, list(runs.values())) or not self._take_out(now, runs):
                self.history.save(now.model_copy(update={"tentative": False}))

    def _is_carried_out(self, record: Record, runs: Sequence[Run]) -> bool:
        """Whether a run that was asked for later has done the work of a change, or is doing it."""
        verb, answers, _about = progress.how(record)
        later = [one for one in runs if not (one.check or one.upkeep) and one.queued > (record.since or record.at)]
        for run in (one for one in later if one.change != record.id and not progress.is_untouched(one)):
            if run.verb == "power":
                same = progress.lasting(run.answers["power"]) == answers.get("power")
                does = same and not run.change and not set(run.about).isdisjoint(answers["vms"])
            elif run.change:
                does = (
                    bool(run.started)
                    and verb != "power"
                    and overlap(self.inventory, self.history.get(run.change), record)
                )
            else:
                does = bool(run.started) and run.verb == "site"
            if does:
                return True
        return False

    def _take_out(self, record: Record, runs: Mapping[str, Run]) -> bool:
        """Commit the way back from a change, and from those that wait and build on it. Return whether that worked."""
        later = [one for one in self.history.list() if one.tentative and one.merged and one.since and one is not record]
        gone = [record]
        for one in sorted(later, key=lambda one: one.since or one.at):
            waits = one.run in runs and runs[one.run].state == RunState.QUEUED and not runs[one.run].touched
            if waits and (one.since or one.at) > (record.since or record.at) and any(builds_on(one, it) for it in gone):
                gone.append(one)
        try:
            self._commit(gone)
        except (Refused, GitError, OSError) as error:
            log.warning("%s stays in the inventory: %s", record.title, error)
            return False
        text = f'This was made on top of "{record.title}", which was withdrawn. Make it again.'
        for one in gone:
            problems = [] if one is record else [Problem(text=text, about=", ".join(hosts_of(one)))]
            marks = {"merged": False, "tentative": False, "withdrawn": True, "problems": problems}
            self.history.save(one.model_copy(update=marks))
        return True

    def _commit(self, records: Sequence[Record]) -> None:
        """Move the main branch to commits that take changes out, the last one first."""
        for _attempt in range(ATTEMPTS):
            commit = head = self.inventory.head()
            for record in reversed(records):
                commit = taken_out(self.inventory, record, commit)
            with suppress(Overtaken):
                if commit != head:
                    self.inventory.advance(commit, head, f"{OWN}{records[0].id} withdrawn", MANAGER)
                return
        raise Overtaken("Others keep changing the inventory.")
