"""From what somebody types to a proposed change. Each edit of a form replaces the proposal before."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping
from contextlib import suppress
from threading import Lock
from typing import Any
from urllib.parse import urlencode

from fastapi.responses import RedirectResponse, Response

from cairn.errors import Refused
from cairn.models import Change, ChangeState, Edit, Problem, Run
from cairn.server.access import check_edits
from cairn.server.web.entries import change_of, find
from cairn.server.web.entry import OPEN
from cairn.server.web.fields import Field
from cairn.server.web.live import part
from cairn.server.web.predicted import PROPOSAL, fields_in, seal_of
from cairn.server.web.view import View

PROPOSING = Lock()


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


def propose(
    view: View, given: Mapping[str, str], make: Callable[[], list[Edit]], fields: list[str], **more: Any
) -> Response:
    """Propose what a form asks for, and show what it would do.

    `word` is the button's, and `notes` belong to fields. `places` has the variables of the fields that aren't named so.
    """
    change: Change | None = None
    problems: list[Problem] = []
    try:
        with PROPOSING:
            _forget(view, given.get(PROPOSAL, ""))
            if edits := make():
                check_edits(view.parts.users, view.user, edits)
                change = change_of(view, view.parts.changes.propose(edits, view.user).id)
                problems = change.problems
    except Refused as error:
        problems = view.refusal(error)
    if change and not view.request.headers.get("hx-request"):
        return RedirectResponse(f"/changes/{change.id}", 303)
    edited = [name for edit in (change.edits if change else []) for name in edit.settings]
    places = more.pop("places", None) or {name: [name] for name in fields if name in edited}
    known = {name: [name, *places.get(name, [])] for name in fields}
    at_fields = {name: [problem.text for problem in problems if problem.field in own] for name, own in known.items()}
    # What only the nodes can tell comes with the check.
    more["checked"] = {
        name: f"mistakes/{change.id}?{urlencode({'names': ','.join(known[name]), 'first': '' if number else 'yes'})}"
        for number, name in enumerate(places)
        if change and change.run
    }
    context = {"word": "Apply", "notes": {}, "seal": seal_of(change.id, fields_in(given)) if change else "", **more}
    return view.page("outcome.html", change=change, problems=problems, at_fields=at_fields, **context)


def mistakes(change: Change, run: Run | None, variables: Collection[str], *, first: bool) -> list[str]:
    """Return what is wrong with some variables. The `first` field also gets that the change as a whole doesn't fit."""
    whole = first and run is not None and run.check and run.direct
    return [one.text for one in change.problems if one.field in variables or (whole and not one.field)]


@part("mistakes")
def at_field(view: View, identity: str, names: str = "", first: str = "") -> dict[str, Any]:
    """Show at a field what the check of a change has found."""
    entry = find(view, identity)
    return {"texts": mistakes(entry.change, entry.run, names.split(","), first=bool(first)) if entry.change else []}


def _forget(view: View, identity: str) -> None:
    """Discard what the same form has proposed before, and stop checking it."""
    with suppress(Refused):
        change = change_of(view, identity)
        if change.author == view.user.name and change.state in {*OPEN, ChangeState.REFUSED}:
            view.parts.changes.discard(change.id)
            view.parts.runs.cancel(change.run, now=True)
