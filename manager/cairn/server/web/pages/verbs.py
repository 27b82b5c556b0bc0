"""Everything else that an operator does, as forms made from the catalogue of verbs."""

from __future__ import annotations

import re
from contextlib import suppress
from dataclasses import replace
from typing import Any

from fastapi import APIRouter
from fastapi.responses import RedirectResponse, Response

from cairn.errors import Refused
from cairn.models import Problem, Question, Verb
from cairn.server.access import check_run, verbs_for
from cairn.server.references import check_image, check_nodes, check_pools, check_vms, present_node
from cairn.server.runs.catalogue import words
from cairn.server.web.fields import Field
from cairn.server.web.pages.drawer import drawer
from cairn.server.web.predicted import Answers
from cairn.server.web.view import Look, View
from cairn.words import names

SUBJECTS = {"node": "One node", "disk": "Disks", "cluster": "The whole cluster", "vm": "VMs"}
KINDS = {"bool": "bool", "integer": "integer", "choice": "choice", "node": "choice", "vm": "choice", "secret": "secret"}
# A VM's page has buttons for power and name. Clones and restored VMs are new VMs, which belong into the inventory.
# The page of the storage has the trash, and that of imports leads to vCenter.
BETTER = (
    *("power", "clone", "restore", "rename", "trash", "move_to_trash", "restore_from_trash", "delete_from_trash"),
    *("empty_trash", "list_vmware", "import_vmware"),
    "delete_backups",  # The page of the backups lists their IDs.
)
ANY_VM = re.compile(r"( of)? (a VM|VMs)")  # in a title, which names the VM instead
EMPTYING = ("drain", "reboot", "remove_node")  # They move all VMs of a node to the others.
router = APIRouter()


def question_field(view: View, question: Question, vm: str = "") -> Field:
    """Return the field of a question. Snapshots and backups are those of a VM."""
    there = {"node": [node.name for node in view.state.nodes], "vm": [vm.name for vm in view.state.vms]}
    titles = points(view, question.type, vm) if vm and view.sees(vm) else {}
    return Field(
        name=question.name,
        type="choice" if titles else KINDS.get(question.type, "text"),
        label=question.title,
        help=question.help,
        default=question.default,
        choices=question.choices or list(titles) or there.get(question.type, []),
        titles=titles,
        required=question.required,
    )


def points(view: View, kind: str, vm: str) -> dict[str, str]:
    """Return the snapshots or backups of a VM, the newest first, each with its time."""
    saved, moment = view.parts.cluster.saved(vm), view.clock.moment
    if kind == "snapshot":
        return {one.name: f"{one.name}, {moment(one.at)}" for one in reversed(saved.snapshots)}
    return {one.id: moment(one.at) for one in reversed(saved.backups)} if kind == "point" else {}


@router.get("/do")
def index(view: Look) -> Response:
    """List what can be done."""
    verbs = [verb for verb in verbs_for(view.user, view.parts) if verb.name not in BETTER]
    groups = [(title, [verb for verb in verbs if verb.about == about]) for about, title in SUBJECTS.items()]
    return view.page("pages/verbs.html", groups=[group for group in groups if group[1]])


@router.get("/do/{name}")
def ask(view: Look, name: str) -> Response:
    """Ask a verb's questions; the address may have answers."""
    return _form(view, view.parts.catalogue.verb(name), dict(view.request.query_params), [])


@router.post("/do/{name}")
def do(view: Look, name: str, given: Answers, check: bool = False, typing: bool = False) -> Response:
    """Start a run, or say what is wrong with the answers; only that while somebody is `typing`."""
    verb = view.parts.catalogue.verb(name)
    answers = {question.name: given.get(question.name, "") for question in verb.questions}
    if typing:
        return _typed(view, verb, answers, given.get("shown_vm", ""))
    try:
        _check(view, verb, answers)
        run = view.parts.runs.start(name, answers, view.user, check=check)
    except Refused as error:
        return _form(view, verb, answers, view.refusal(error))
    return RedirectResponse(f"/runs/{run.id}", 303)


def _check(view: View, verb: Verb, given: dict[str, str]) -> None:
    """Refuse all that can be known to be wrong before a run."""
    answers = view.parts.catalogue.answers(verb.name, given)
    check_run(view.parts, view.user, verb, answers)
    check_nodes(view.parts, verb, answers)
    check_vms(view.parts, view.user, verb, answers)
    check_image(view.parts, verb, answers)
    check_pools(view.parts, verb, answers)


def _about(verb: Verb, given: dict[str, Any]) -> list[str]:
    """Return the VMs that the answers name."""
    return words([given.get(question.name, "") for question in verb.questions if question.type in ("vm", "vms")])


def _heading(view: View, verb: Verb, given: dict[str, Any]) -> dict[str, str]:
    """Return what a form says about its answers: its title, the VM whose snapshots it offers, and a warning."""
    about = _about(verb, given)
    deed = ANY_VM.sub("", verb.title[:1].lower() + verb.title[1:])
    title = f"{names(about)}: {deed}" if about else verb.title
    leaves = verb.name in EMPTYING and view.whole and given.get("node") in {node.name for node in view.state.nodes}
    off: list[str] = []
    with suppress(Refused):
        off = view.parts.cluster.without(given["node"]).off if leaves else []
    warning = f"Without {given['node']}, the other nodes have no place for {names(off)}." if off else ""
    return {"title": title, "shown_vm": about[0] if about else "", "warning": warning}


def _typed(view: View, verb: Verb, given: dict[str, str], shown_vm: str) -> Response:
    """Say at each field what is wrong with it; one that is still empty isn't. Another VM has other snapshots."""
    heading = _heading(view, verb, given)
    stale = [one for one in verb.questions if one.type in ("snapshot", "point") and heading["shown_vm"] != shown_vm]
    given = given | {one.name: "" for one in stale}
    problems: list[Problem] = []
    try:
        _check(view, verb, given)
    except Refused as error:
        problems = view.refusal(error)
    at = {name: [one.text for one in problems if one.field == name and text.strip()] for name, text in given.items()}
    renewed = [question_field(view, one, heading["shown_vm"]) for one in stale]
    return view.page("verb_typed.html", at_fields=at, checked={}, renewed=renewed, **heading)


def _form(view: View, verb: Verb, given: dict[str, Any], problems: list[Problem]) -> Response:
    about = _about(verb, given)
    fields = {question.name: question_field(view, question, *about[:1]) for question in verb.questions}
    if node := present_node(view.parts, verb, about):
        fields["to"] = replace(fields["to"], choices=[one for one in fields["to"].choices if one != node])
    context = {
        "verb": verb,
        "first": [fields[question.name] for question in verb.questions if not question.advanced],
        "more": [fields[question.name] for question in verb.questions if question.advanced],
        "values": {name: given.get(name, field.default) for name, field in fields.items()},
        "problems": problems,
        "at": {problem.field: problem.text for problem in problems if problem.field in fields},
    }
    return drawer(view, "verb", *about, **context, **_heading(view, verb, given))
