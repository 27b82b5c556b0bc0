"""Start, stop, pause and restart a VM, with one look before."""

from __future__ import annotations

from typing import Annotated

from fastapi import APIRouter, Form
from fastapi.responses import RedirectResponse, Response

from cairn.errors import Missing
from cairn.models import Edit, Role
from cairn.server.access import check_run, diff_for
from cairn.server.web.pages.drawer import drawer
from cairn.server.web.view import Look, View

# What is asked for -> the button, and what it does.
WORDS = {
    "running": ("Start", "{vm} starts, or goes on if it was paused."),
    "stopped": ("Stop", "{vm} shuts down, and stays off until somebody starts it."),
    "paused": ("Pause", "{vm} stands still and keeps its memory."),
    "restarted": ("Restart", "{vm} shuts down and starts again."),
}
router = APIRouter()


def _check(view: View, name: str, power: str) -> None:
    view.vm(name)
    view.check(Role.OPERATE, name)
    if power not in WORDS:
        raise Missing(f"A VM can't be {power}.")


@router.get("/vms/{name}/power/{power}")
def ask(view: Look, name: str, power: str) -> Response:
    """Show what the button does."""
    _check(view, name, power)
    edits = [Edit(host=name, settings={"vm_power": power})]
    written = power != "restarted" and name in view.parts.inventory.declared().vms
    diff, problems = view.parts.inventory.preview(edits) if written else ("", [])
    word, text = WORDS[power]
    context = {
        "name": name,
        "word": word,
        "effect": text.format(vm=name),
        "waits": view.vm(name).waits if power == "restarted" else [],
        "diff": diff_for(view.user, diff),
        "problems": [problem for problem in problems if problem.about == name],
        "action": f"/vms/{name}/power/{power}",
    }
    return drawer(view, "power", name, **context)


@router.post("/vms/{name}/power/{power}")
def do(view: Look, name: str, power: str, why: Annotated[str, Form()] = "") -> Response:
    """Do it. The inventory stays as it is for a restart, for what it says already, and for a VM that it lacks."""
    _check(view, name, power)
    declared = view.parts.inventory.declared().vms.get(name, {})
    if power == "restarted" or declared.get("vm_power", power) == power:
        answers = {"vms": [name], "power": power}
        check_run(view.parts, view.user, view.parts.catalogue.verb("power"), answers)
        run = view.parts.runs.start("power", answers, view.user)
        return RedirectResponse(f"/runs/{run.id}", 303)
    change = view.parts.changes.propose([Edit(host=name, settings={"vm_power": power})], view.user)
    view.parts.changes.apply(change.id, view.user, why.strip())
    return RedirectResponse(f"/changes/{change.id}", 303)
