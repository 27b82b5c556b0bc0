"""The drawer of a change or run: look at it, apply it, watch it, take it back."""

from __future__ import annotations

from contextlib import suppress
from statistics import median
from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.base.resource import ResourceError
from ansible_collections.cairn.hci.plugins.module_utils.base.units import parse_size
from fastapi import APIRouter
from fastapi.responses import HTMLResponse, PlainTextResponse, RedirectResponse, Response
from markupsafe import escape

from cairn.errors import Conflict, Missing
from cairn.models import Effect, Restart, Role, Run, RunState, VmState
from cairn.server.access import check_cancel, check_change
from cairn.server.access.rights import may_cancel, may_change
from cairn.server.declaration import hosts_of
from cairn.server.web.entries import change_of, find
from cairn.server.web.entry import Entry
from cairn.server.web.live import part
from cairn.server.web.pages import vm, vmlist
from cairn.server.web.predicted import PROPOSAL, Answers, check_seal, fields_in, leave_for
from cairn.server.web.view import Look, View

# Their time depends on the size of their VMs.
COPYING = {"backup", "export", "migrate", "restore", "restore_over", "rollback"}
router = APIRouter()


def drawer(view: View, template: str, *about: str, **context: Any) -> Response:
    """Answer with a drawer: alone if a page asks for it, else over the page of its VM, the list, or the cluster."""
    there = view.declared.vms.keys() | {one.name for one in view.state.vms} if about else set()
    several = len(about) > 1 and there.issuperset(about)
    if not several and (name := next((one for one in about if one in there), "")):
        back, page, beneath = f"/vms/{name}", "vm", vm.about(view, name)
    elif view.whole and not several:
        back, page, beneath = "/", "cluster", {"without": ""}
    else:
        back, page, beneath = "/vms", "vms", vmlist.UNFILTERED
    if view.request.headers.get("hx-request"):
        return view.page(f"drawers/{template}.html", back=back, **context)
    return view.page(f"pages/{page}.html", back=back, drawer=f"drawers/{template}.html", **beneath | context)


def drawer_over(view: View, page: str, template: str, **context: Any) -> Response:
    """Answer with a drawer: alone if a page asks for it, else over a page that needs no values."""
    if view.request.headers.get("hx-request"):
        return view.page(f"drawers/{template}.html", back=f"/{page}", **context)
    return view.page(f"pages/{page}.html", back=f"/{page}", drawer=f"drawers/{template}.html", **context)


@router.get("/changes/{identity}")
@router.get("/runs/{identity}")
def show(view: Look, identity: str, said: str = "") -> Response:
    """Show a change or a run, however far it is."""
    entry = find(view, identity)
    if entry.change and entry.change.pushed and may_change(view.parts.users, view.user, entry.change):
        view.parts.changes.foresee(entry.id, view.user)
        entry = find(view, identity)
    edits = entry.change.edits if entry.change and not entry.open else []
    gone = {edit.host for edit in edits if edit.remove} - view.declared.vms.keys()
    return drawer(view, "entry", *(name for name in entry.about if name not in gone), entry=entry, said=said)


@part("change")
def body(view: View, identity: str) -> dict[str, Any]:
    """Show what a change will do, does or did."""
    entry = find(view, identity)
    running = {one.name for one in view.state.vms if one.state == VmState.RUNNING}
    effects = entry.change.effects if entry.change and entry.open else []
    return {
        "entry": entry,
        "usual": usual(view, entry.run),
        "nodes": len(view.state.nodes),
        "shrinking": [one.about for one in effects if shrinks(one) and one.about in running],
    }


def shrinks(effect: Effect) -> bool:
    """Whether a guest is asked to give memory back, which no check can know that it does."""
    with suppress(ResourceError):
        live = (effect.field, effect.restart) == ("memory", Restart.NO)
        return live and parse_size(effect.after) < parse_size(effect.before)
    return False


@part("buttons")
def buttons(view: View, identity: str, word: str = "") -> dict[str, Any]:
    """Offer what can be done with a change now. A form, which can still be edited, has a word for it."""
    entry = find(view, identity)
    made = hosts_of(entry.run) if entry.run and view.whole and view.may(Role.CHANGE) else {}
    return {
        "entry": entry,
        "usual": usual(view, entry.run),
        "word": word,
        "allowed": allowed(view, entry),
        "undeclared": [one.name for one in view.state.vms if one.name in made and not one.declared],
    }


def allowed(view: View, entry: Entry) -> bool:
    """Whether the user may do with a change or run what its buttons say."""
    if entry.run and entry.kind == "running":
        return may_cancel(view.parts, view.user, entry.run)
    if entry.change:
        return may_change(view.parts.users, view.user, entry.change)
    role = view.parts.catalogue.verb(entry.run.verb).role if entry.run else Role.CHANGE
    return all(view.may(role, name) for name in ([None] if view.whole else entry.about))


def usual(view: View, run: Run | None) -> float | None:
    """Return how many seconds such a run takes, from the last ones."""
    if not run:
        return None
    direct = _is_direct(view, run)
    alike = [
        entry.seconds
        for entry in view.history
        if entry.run and entry.run.state == RunState.DONE and not entry.run.check and entry.run.verb == run.verb
        if bool(entry.change) == bool(run.change) and direct in (None, entry.run.direct)
        if run.verb not in COPYING or entry.run.about == run.about
    ]
    return median([seconds for seconds in alike if seconds is not None][:9] or [0]) or None


def _is_direct(view: View, run: Run) -> bool | None:
    """Whether the prediction of a run's change has needed no playbook; None if there is none."""
    with suppress(Missing):
        if run.change and (check := view.parts.changes.history.get(run.change).check):
            return view.parts.runs.get(check).direct
    return None


@router.post("/changes/{identity}/apply")
def apply(view: Look, identity: str, given: Answers) -> Response:
    """Apply a change: from its own drawer, or from a form whose fields still say what was predicted."""
    change, from_form = change_of(view, identity), bool(fields_in(given)) or PROPOSAL in given
    check_change(view.parts.users, view.user, change)
    if from_form:
        check_seal(identity, fields_in(given), given)
    try:
        view.parts.changes.apply(identity, view.user, given.get("why", "").strip())
    except Conflict as error:  # Somebody was faster: the drawer shows the change as it is now.
        if from_form:  # It follows the change by itself, and keeps its fields.
            raise
        return show(view, identity, " ".join(one.text for one in view.refusal(error)))
    if any(edit.new or edit.remove or edit.new_name for edit in change.edits):  # The page beneath is out of date.
        return leave_for(view, f"/changes/{identity}")
    return RedirectResponse(f"/changes/{identity}", 303)


@router.post("/changes/{identity}/revert")
def revert(view: Look, identity: str, empty_disks: bool = False) -> Response:
    """Propose the way back."""
    check_change(view.parts.users, view.user, change_of(view, identity))
    back = view.parts.changes.revert(identity, view.user, empty_disks=empty_disks)
    return RedirectResponse(f"/changes/{back.id}", 303)


@router.post("/changes/{identity}/discard")
def discard(view: Look, identity: str) -> Response:
    """Forget a change that was not applied."""
    check_change(view.parts.users, view.user, change_of(view, identity))
    view.parts.changes.discard(identity)
    return RedirectResponse("/history", 303)


@router.post("/runs/{identity}/stop")
def stop(view: Look, identity: str) -> Response:
    """Cancel a run that waits, or stop one after its current step."""
    entry = find(view, identity)
    if entry.run:
        check_cancel(view.parts, view.user, entry.run)
        view.parts.runs.cancel(entry.run.id)
    return RedirectResponse(f"/changes/{identity}", 303)


@router.get("/runs/{identity}/output")
def output(view: Look, identity: str) -> Response:
    """Return what Ansible has printed."""
    text = view.parts.runs.output(identity)
    # A page puts the answer into itself as HTML. What tenants and guests write is in it, too.
    return HTMLResponse(escape(text)) if view.request.headers.get("hx-request") else PlainTextResponse(text)


@router.get("/runs/{identity}/page")
def page(view: Look, identity: str) -> Response:
    """Return the page that a run has written, as a file to save: it is no page of the console."""
    text, run = view.parts.runs.page(identity), view.parts.runs.get(identity)
    return HTMLResponse(text, headers={"Content-Disposition": f'attachment; filename="{run.verb}-{run.id}.html"'})
