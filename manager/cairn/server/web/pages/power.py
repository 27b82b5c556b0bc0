"""All ways to start and stop a VM, or several, with one look before."""

from __future__ import annotations

from typing import Annotated, NamedTuple

from fastapi import APIRouter, Form
from fastapi.responses import RedirectResponse, Response

from cairn.errors import Missing, Refused
from cairn.models import Role, Vm, VmState
from cairn.server.access import check_power, diff_for, problems_for
from cairn.server.access.rights import VITAL
from cairn.server.inventory.declared import first_cd
from cairn.server.runs.catalogue import words
from cairn.server.web.pages.drawer import drawer
from cairn.server.web.pages.vm import why_not
from cairn.server.web.view import Look, View
from cairn.words import names


class Way(NamedTuple):
    """A button, and what it does to one VM and to several."""

    word: str
    one: str
    many: str


WAYS = {
    "running": Way("Start", "starts, or goes on if it was paused", "start, or go on if they were paused"),
    "stopped": Way(
        "Stop",
        "shuts down, and stays off until somebody starts it",
        "shut down, and stay off until somebody starts them",
    ),
    "paused": Way("Pause", "stands still and keeps its memory", "stand still and keep their memory"),
    "restarted": Way("Restart", "shuts down and starts again", "shut down and start again"),
    "from_cd": Way("Start from CD", "starts from its CD, this time only", "start from their CDs, this time only"),
    "powered_off": Way(
        "Power off",
        "loses its power at once, and stays off until somebody starts it",
        "lose their power at once, and stay off until somebody starts them",
    ),
    "reset": Way("Reset", "starts again at once, without a shutdown", "start again at once, without a shutdown"),
}
router = APIRouter()


def _chosen(view: View, name: str, power: str) -> list[Vm]:
    """Return the VMs of an address, which has commas between several."""
    vms = [view.vm(one) for one in words(name) or [name]]
    view.check(Role.OPERATE, *(vm.name for vm in vms))
    if power not in WAYS:
        raise Missing(f"A VM can't be {power}.")
    return vms


def _warnings(view: View, vms: list[Vm], power: str) -> list[str]:
    """Return what is lost."""
    found = ["What was not written to the disks yet is lost."] if power in ("powered_off", "reset") else []
    managers = view.parts.inventory.declared().groups.get("manager", [])
    if power != "running":
        text = "is the manager, so this console ends with it, and can't start it again."
        found += [f"{vm.name} {text}" for vm in vms if vm.name in managers]
    return found


def _left_out(view: View, vm: Vm, power: str) -> str:
    """Return why one of several VMs stays as it is. "All" must not end the console itself."""
    groups = view.parts.inventory.declared().groups
    if power != "running" and any(vm.name in groups.get(group, []) for group in VITAL):
        return "The cluster itself needs it"
    return why_not(view, vm, power)


def _notes(view: View, vms: list[Vm], power: str) -> list[str]:
    """Return what else happens to VMs that start from their CDs."""
    if power != "from_cd":
        return []
    declared = view.parts.inventory.declared().vms
    cds = [f"{vm.name} has the CD {cd}." for vm in vms if (cd := first_cd(declared.get(vm.name, {})))]
    return cds + [f"{vm.name} shuts down first." for vm in vms if vm.state != VmState.STOPPED]


@router.get("/vms/{name}/power/{power}")
def ask(view: Look, name: str, power: str) -> Response:
    """Show what the button does. Of several VMs, those are left out for which it means nothing."""
    chosen = _chosen(view, name, power)
    left = {vm.name: why for vm in chosen if len(chosen) > 1 and (why := _left_out(view, vm, power))}
    vms = [vm for vm in chosen if vm.name not in left]
    if not vms:
        raise Refused(*(f"{vm}: {why}." for vm, why in left.items()))
    way, called = WAYS[power], [vm.name for vm in vms]
    edits = view.parts.changes.power_edits(called, power)
    diff, problems = view.parts.inventory.preview(edits) if edits else ("", [])
    own = [one for one in problems if one.about in called]
    context = {
        "title": f"{names(called)}: {way.word[0].lower()}{way.word[1:]}",
        "word": way.word,
        "effects": [f"{names(called, len(called))} {way.many if vms[1:] else way.one}.", *_notes(view, vms, power)],
        "waits": sorted({one for vm in vms for one in vm.waits}) if power in ("restarted", "from_cd") else [],
        "left": left,
        "diff": diff_for(view.user, diff),
        "warnings": [*_warnings(view, vms, power), *(one.text for one in problems_for(view.user, own))],
        "action": f"/vms/{','.join(called)}/power/{power}",
    }
    return drawer(view, "power", *(vm.name for vm in chosen), **context)


@router.post("/vms/{name}/power/{power}")
def do(view: Look, name: str, power: str, why: Annotated[str, Form()] = "") -> Response:
    """Do it."""
    vms = [vm.name for vm in _chosen(view, name, power)]
    check_power(view.parts, view.user, vms, power)
    run, *_others = view.parts.changes.power(vms, power, view.user, why.strip())
    return RedirectResponse(f"/changes/{run.change}" if run.change else f"/runs/{run.id}", 303)
