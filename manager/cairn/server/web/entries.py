"""The history: what people and programs have done, as far as a user may see it."""

from __future__ import annotations

from datetime import datetime
from typing import TYPE_CHECKING
from urllib.parse import urlencode

from pydantic import BaseModel

from cairn.errors import Missing
from cairn.models import UNDER_WAY, Change, ChangeState, RunState
from cairn.server.access import change_for, run_for
from cairn.server.web.entry import FILTERS, UNDECIDED, Entry
from cairn.words import matches

if TYPE_CHECKING:
    from collections.abc import Iterator

    from cairn.server.web.view import View


class Search(BaseModel):
    """What to find in the history."""

    text: str = ""
    who: str = ""
    result: str = ""
    before: datetime | None = None

    def address(self, **more: object) -> str:
        """Return it as the end of an address."""
        given = self.model_copy(update=more).model_dump(mode="json", exclude_defaults=True)
        return f"?{urlencode(given)}" if given else ""


EVERYTHING = Search()
LATEST, ALL = 100, 10000  # changes and runs to look at


def find(view: View, identity: str) -> Entry:
    """Return a line by its ID."""
    runs = view.parts.runs
    try:
        change = view.parts.changes.get(identity)
        entry = Entry(change, runs.get(change.run) if change.run else None)
    except Missing:
        run = runs.get(identity)
        if run.change:
            return find(view, run.change)
        entry = Entry(None, run)
    seen = limited(view, entry)
    if not seen:
        raise Missing(f"There is no change or run {identity}.")
    return seen


def change_of(view: View, identity: str) -> Change:
    """Return a change that the user may see."""
    if seen := change_for(view.user, view.parts.changes.get(identity)):
        return seen
    raise Missing(f"There is no change {identity}.")


def limited(view: View, entry: Entry) -> Entry | None:
    """Return a line as the user may see it, or None."""
    change = change_for(view.user, entry.change) if entry.change else None
    run = run_for(view.user, entry.run) if entry.run else None
    return Entry(change, run) if change or run else None


def entries(view: View, search: Search = EVERYTHING) -> Iterator[Entry]:
    """Yield the lines of the history, the last one first."""
    most = LATEST if search == EVERYTHING else ALL
    runs = view.parts.runs.list(text=search.text, who=search.who, limit=most)
    by_id = {run.id: run for run in runs}
    found = [Entry(None, run) for run in runs if not run.change]
    found += [
        Entry(change, by_id.get(change.run))
        for change in view.parts.changes.list(limit=most)
        if change.state != ChangeState.DISCARDED and search.who in ("", change.author)
        if matches(search.text, change.title, change.commit)
    ]
    states = FILTERS.get(search.result)
    for entry in sorted(found, key=lambda one: one.at, reverse=True):
        seen = limited(view, entry)
        if not seen or (search.before and seen.at >= search.before):
            continue
        if seen.state in states if states else seen.state not in UNDECIDED:
            yield seen


def established(view: View) -> Entry | None:
    """Return the last run that made the cluster what the inventory says, or compared them."""
    for entry in view.history:
        if entry.run and entry.run.verb == "site" and not entry.open and entry.state != RunState.REFUSED:
            return entry
    return None


def under_way(view: View) -> dict[str, Entry]:
    """Return what is being done to each VM and node."""
    busy = [entry for entry in view.history if entry.run and entry.run.state in UNDER_WAY and not entry.run.check]
    return {name: entry for entry in reversed(busy) for name in entry.about}
