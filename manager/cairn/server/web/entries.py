"""The lines of the history that pages ask for."""

from __future__ import annotations

from contextlib import suppress
from typing import TYPE_CHECKING

from cairn.errors import Missing
from cairn.models import UNDER_WAY, Change, RunState
from cairn.server.access import change_for, run_for
from cairn.server.web.entry import Entry

if TYPE_CHECKING:
    from cairn.server.web.view import View


def find(view: View, identity: str) -> Entry:
    """Return a line by its ID."""
    runs, user = view.parts.runs, view.user
    with suppress(Missing):
        change = change_of(view, identity)
        return Entry(change, run_for(user, runs.get(change.run)) if change.run else None)
    run = runs.get(identity)
    if run.change:
        with suppress(Missing):
            return find(view, run.change)
    elif seen := run_for(user, run):
        return Entry(None, seen)
    raise Missing(f"There is no run {identity}; see the history.")


def change_of(view: View, identity: str) -> Change:
    """Return a change that the user may see."""
    if seen := change_for(view.user, view.parts.changes.get(identity)):
        return seen
    raise Missing(f"There is no change {identity}; see the history.")


def established(view: View) -> Entry | None:
    """Return the last run that made the cluster what the inventory says, or compared them."""
    for entry in view.history:
        if entry.run and entry.run.verb == "site" and not entry.open and entry.state != RunState.REFUSED:
            return entry
    return None


def under_way(view: View) -> dict[str, Entry]:
    """Return what is being done to each VM and node: what runs, or else the last task that waits."""
    busy = [entry for entry in view.history if entry.run and entry.run.state in UNDER_WAY and not entry.run.check]
    busy.sort(key=lambda entry: entry.state == RunState.QUEUED)
    return {name: entry for entry in reversed(busy) for name in entry.about}


def halfway(view: View, vm: str) -> list[Entry]:
    """Return the changes of a VM that have stopped halfway, however long ago, as far as the user may see them."""
    changes = view.parts.changes
    seen = (change_for(view.user, changes.get(one.id)) for one in changes.leftovers.failed(vm))
    return [find(view, change.id) for change in seen if change]
