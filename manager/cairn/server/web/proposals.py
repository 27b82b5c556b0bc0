"""From what somebody types to a proposed change. Each edit of a form replaces the proposal before."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from threading import Lock
from typing import Annotated, Any

from fastapi import Depends, Request
from fastapi.responses import RedirectResponse, Response

from cairn.errors import Refused
from cairn.models import Change, Edit, Problem
from cairn.server.access import check_edits
from cairn.server.web.entry import OPEN
from cairn.server.web.fields import Field
from cairn.server.web.view import View

PROPOSING = Lock()
RECENT = 20  # changes among which a proposal's predecessor is


async def _answers(request: Request) -> dict[str, str]:
    return {name: value for name, value in (await request.form()).items() if isinstance(value, str)}


Answers = Annotated[dict[str, str], Depends(_answers)]


def read(fields: dict[str, Field], given: dict[str, str]) -> dict[str, Any]:
    """Return the values of what was typed. Raise Refused with all that is wrong."""
    values, problems = {}, []
    for name, field in fields.items():
        try:
            values[name] = field.answer(given)
        except Refused as error:
            problems += error.problems
    if problems:
        raise Refused(*problems)
    return values


def changed(values: dict[str, Any], before: dict[str, Any], fields: dict[str, Field]) -> dict[str, Any]:
    """Return only the values that differ from those before; None means the default."""
    return {
        name: value
        for name, value in values.items()
        if (fields[name].default if value is None else value) != before.get(name)
        if not fields[name].shows(before.get(name), value)
    }


def propose(view: View, make: Callable[[], list[Edit]], fields: list[str], **more: Any) -> Response:
    """Propose what a form asks for, and show what it would do. `word` is the button's, `notes` belong to fields."""
    change: Change | None = None
    problems: list[Problem] = []
    try:
        # One after the other: the browser does not wait for an answer when somebody types on.
        with PROPOSING:
            if edits := make():
                check_edits(view.parts.users, view.user, edits)
                change = view.parts.changes.propose(edits, view.user)
                problems = change.problems
                forget_others(view, change)
    except Refused as error:
        problems = error.problems
    if change and not view.request.headers.get("hx-request"):
        return RedirectResponse(f"/changes/{change.id}", 303)
    at_fields = {name: [problem.text for problem in problems if problem.field == name] for name in fields}
    context = {"word": "Apply", "notes": {}, **more}
    return view.page("outcome.html", change=change, problems=problems, at_fields=at_fields, **context)


def forget_others(view: View, new: Change) -> None:
    """Discard what the user has proposed for the same hosts before, and stop checking it."""
    hosts = [edit.host for edit in new.edits]
    for change in view.parts.changes.list(limit=RECENT):
        same = change.author == new.author and [edit.host for edit in change.edits] == hosts
        if same and change.id != new.id and change.state in OPEN:
            with suppress(Refused):
                view.parts.changes.discard(change.id)
                view.parts.runs.cancel(change.run, now=True)
