"""The import from vCenter or ESXi: list, check, import. Each is a run, and only the open page keeps the password."""

from __future__ import annotations

import json
from typing import Any, Literal

from ansible_collections.cairn.hci.plugins.plugin_utils.vm.foreign import from_json
from fastapi import APIRouter
from fastapi.responses import Response

from cairn.errors import Missing, Refused
from cairn.models import UNDER_WAY, Problem, Role, Run, RunState
from cairn.server.access import check_run
from cairn.server.declaration import BATCH
from cairn.server.texts import hide_logins, rewritten
from cairn.server.web.fields import Field
from cairn.server.web.pages.verbs import question_field
from cairn.server.web.predicted import Answers, leave_for
from cairn.server.web.view import Look, View

LIST = "list_vmware"
SECRET = "url_password"
# Begins the name of the field for an old network.
NETWORK = "network."
router = APIRouter()


def _page(view: View, given: dict[str, str], problems: list[Problem]) -> Response:
    questions = [one for one in view.parts.catalogue.verb(BATCH).questions if one.name != "networks"]
    first, more = ([question_field(view, one) for one in questions if one.advanced is rare] for rare in (False, True))
    values = {one.name: given.get(one.name, one.default) for one in questions} | {SECRET: ""}
    return view.page("pages/vmware.html", first=first, more=more, values=values, run=None, problems=problems)


def _outcome(view: View, run: Run) -> Response:
    """Show a run, with a field for each old network that it was told or has asked for."""
    chosen = from_json(run.answers.get("networks"))
    values: dict[str, Any] = {one.about: "" for one in run.problems if one.field == "networks"}
    values |= chosen if isinstance(chosen, dict) else {}
    known = list(view.parts.inventory.declared().networks)
    titles = {name: name for name in known} | {f"{name}:0": f"{name}, without the old VLAN" for name in known}
    networks = [
        (Field(NETWORK + old, "choice", f"In place of \u201c{old}\u201d", choices=list(titles), titles=titles), new)
        for old, new in values.items()
    ]
    state = {"waits": run.state in UNDER_WAY, "ready": run.check and run.state == RunState.DONE}
    problems = [one for one in run.problems if one.field != "networks"]
    return view.page("parts/imports/vmware.html", run=run, networks=networks, problems=problems, **state)


def _answers(view: View, verb: str, given: dict[str, str]) -> dict[str, Any]:
    """Return the variables of a run. Raise Refused."""
    networks = {name.removeprefix(NETWORK): new for name, new in given.items() if name.startswith(NETWORK) and new}
    given = given | {"networks": json.dumps(networks, sort_keys=True) if networks else ""}
    found = view.parts.catalogue.verb(verb)
    answers = view.parts.catalogue.answers(verb, {one.name: given.get(one.name, "") for one in found.questions})
    check_run(view.parts, view.user, found, answers)
    return answers


def _is_checked(answers: dict[str, Any], check: Run) -> bool:
    """Whether a run has had these answers. It keeps neither the password, nor the user in the address."""
    return bool(check.answers | {SECRET: ""} == rewritten(answers, hide_logins) | {SECRET: ""})


@router.get("/vmware")
def ask(view: Look) -> Response:
    """Ask for the server and its VMs."""
    view.check(Role.CHANGE)
    return _page(view, {}, [])


@router.get("/vmware/{identity}")
def follow(view: Look, identity: str) -> Response:
    """Show what a list or a check has found until now."""
    view.check(Role.CHANGE)
    if (run := view.parts.runs.get(identity)).verb not in (LIST, BATCH):
        raise Missing("This run is not about vCenter or ESXi.")
    return _outcome(view, run)


@router.post("/vmware")
def start(view: Look, given: Answers, do: Literal["list", "check", "import"] = "list", checked: str = "") -> Response:
    """Start a run. An import needs the answers with which the run `checked` has shown what it would do."""
    view.check(Role.CHANGE)
    verb, inside = LIST if do == "list" else BATCH, view.request.headers.get("hx-request")
    try:
        answers = _answers(view, verb, given)
        if do == "import" and not _is_checked(answers, view.parts.runs.get(checked)):
            raise Refused("The answers are not those that were checked; check again.")
        run = view.parts.runs.start(verb, answers, view.user, check=do == "check")
    except Refused as error:
        if inside and do == "import":  # The outcome stays, with the networks that were chosen in it.
            raise
        problems = view.refusal(error)
        return (
            view.page("parts/imports/vmware.html", run=None, problems=problems)
            if inside
            else _page(view, given, problems)
        )
    return _outcome(view, run) if inside and do != "import" else leave_for(view, f"/runs/{run.id}")
