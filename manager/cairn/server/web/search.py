"""The history: what people and programs have done, as far as a user may see it."""

from __future__ import annotations

from datetime import datetime
from heapq import merge
from typing import TYPE_CHECKING
from urllib.parse import urlencode

from pydantic import BaseModel

from cairn.models import ChangeState
from cairn.server.access import changes_for, runs_for
from cairn.server.access.scope import incidents_for
from cairn.server.web.entry import FILTERS, UNDECIDED, Entry
from cairn.server.web.happening import AUTHOR, FILTER, Happening
from cairn.server.web.shell_entry import SHELLS, ShellEntry
from cairn.words import is_by, matches

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from cairn.models import User
    from cairn.server.manager import Manager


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


def entries(parts: Manager, user: User, search: Search = EVERYTHING) -> Iterator[Entry]:
    """Return the lines of the history, the last one first."""
    done: Iterable[Entry] = () if search.result in (FILTER, SHELLS) else deeds(parts, user, search)
    others = happenings(parts, user, search), shells(parts, user, search)
    return iter(merge(done, *others, key=lambda one: one.at, reverse=True))


def happenings(parts: Manager, user: User, search: Search) -> Iterator[Entry]:
    """Yield what has happened by itself, the last one first."""
    if search.who not in ("", AUTHOR) or search.result in (*FILTERS, SHELLS):
        return
    for incident in incidents_for(user, parts.cluster.incidents())[: LATEST if search == EVERYTHING else ALL]:
        entry = Happening(None, None, incident)
        early = not search.before or entry.at < search.before
        if early and matches(search.text, entry.title, entry.result, *entry.about):
            yield entry


def shells(parts: Manager, user: User, search: Search) -> Iterator[Entry]:
    """Yield the shells on nodes, the last one first. A tenant sees none."""
    if user.vms is not None or search.result in (*FILTERS, FILTER):
        return
    for shell in parts.shells.all[: LATEST if search == EVERYTHING else ALL]:
        entry = ShellEntry(None, None, shell)
        early = not search.before or entry.at < search.before
        if early and is_by(entry.author, search.who) and matches(search.text, entry.title, entry.result):
            yield entry


def deeds(parts: Manager, user: User, search: Search) -> Iterator[Entry]:
    """Yield the changes and runs, the last one first."""
    most = LATEST if search == EVERYTHING else ALL
    runs = runs_for(user, parts, text=search.text, who=search.who, limit=most)
    by_id = {run.id: run for run in runs}
    found = [Entry(None, run) for run in runs if not run.change]
    found += [
        Entry(change, by_id.get(change.run))
        for change in changes_for(user, parts, limit=most)
        if change.state != ChangeState.DISCARDED and is_by(change.author, search.who)
        if matches(search.text, change.title, change.commit)
    ]
    states = FILTERS.get(search.result)
    for seen in sorted(found, key=lambda one: one.at, reverse=True):
        if search.before and seen.at >= search.before:
            continue
        # A form proposes while somebody types, so a refused proposal is a typo, and nothing that happened.
        typo = bool(seen.change and not seen.change.pushed and seen.change.state == ChangeState.REFUSED)
        if seen.state in states if states else seen.state not in UNDECIDED and not typo:
            yield seen
