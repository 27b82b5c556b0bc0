"""The history: what was done, by whom, and how it ended."""

from __future__ import annotations

from itertools import groupby, islice
from typing import Annotated, Any

from fastapi import APIRouter, Query
from fastapi.responses import Response

from cairn.models import RunState, Task
from cairn.server.access.rights import may_cancel
from cairn.server.access.scope import incidents_for
from cairn.server.tasklist import tasks_for
from cairn.server.web.entries import find
from cairn.server.web.entry import FILTERS, Entry
from cairn.server.web.happening import FILTER, Happening
from cairn.server.web.live import part
from cairn.server.web.search import EVERYTHING, Search, entries
from cairn.server.web.shell_entry import SHELLS, ShellEntry
from cairn.server.web.view import Look, View

PAGE = 40  # lines
LAST_OF_VM = 5  # tasks that have ended
router = APIRouter()


Searched = Annotated[Search, Query()]


@router.get("/history")
def index(view: Look, search: Searched) -> Response:
    """Show the latest lines."""
    return _page(view, search, None)


@router.get("/history/{identity}")
def one(view: Look, identity: str, search: Searched) -> Response:
    """Show a line beside the others."""
    return _page(view, search, line(view, identity))


def line(view: View, identity: str) -> Entry:
    """Return a shell, an incident, a change or a run by its ID."""
    if view.whole and (shell := next((one for one in view.parts.shells.all if one.id == identity), None)):
        return ShellEntry(None, None, shell)
    found = [one for one in incidents_for(view.user, view.parts.cluster.incidents()) if one.id == identity]
    return Happening(None, None, found[0]) if found else find(view, identity)


def _page(view: View, search: Search, entry: Entry | None) -> Response:
    entry = entry or next(entries(view.parts, view.user, search), None)
    context = {
        "entry": entry,
        "search": search,
        "address": f"jobs/{entry.id if entry else '-'}{search.address()}",
        "people": sorted({each.author for each in view.history}),
        "results": [*FILTERS, FILTER, *([SHELLS] if view.whole else [])],
    }
    return view.page("pages/history.html", **context)


@part("jobs")
def jobs(view: View, chosen: str, **query: str) -> dict[str, Any]:
    """Fill in what is under way, and then the other lines, by day."""
    search = Search.model_validate(query)
    now = tasks_for(view.user, view.parts, ended=0) if search == EVERYTHING else []
    above = {task.change or task.run for task in now}
    found = list(islice((one for one in entries(view.parts, view.user, search) if one.id not in above), PAGE + 1))
    shown = found[:PAGE]
    return {
        **_listed(view, now),
        "days": [(day, list(lines)) for day, lines in groupby(shown, key=lambda entry: view.clock.day(entry.at))],
        "chosen": chosen,
        "query": search.address(),
        "older": search.address(before=shown[-1].at) if len(found) > PAGE else "",
    }


@part("tasks")
def tasks(view: View, name: str) -> dict[str, Any]:
    """List what is being done to a VM, and what was done last."""
    return {"name": name, **_listed(view, tasks_for(view.user, view.parts, ended=LAST_OF_VM, vm=name))}


def _listed(view: View, found: list[Task]) -> dict[str, Any]:
    """Return tasks, and the waiting runs that the user may cancel."""
    waiting = (view.parts.runs.get(task.run) for task in found if task.run and task.state == RunState.QUEUED)
    return {"tasks": found, "cancels": {run.id for run in waiting if may_cancel(view.parts, view.user, run)}}


@part("job")
def job(view: View, identity: str) -> dict[str, Any]:
    """Show one line with all that is known about it."""
    return {"entry": line(view, identity)}
