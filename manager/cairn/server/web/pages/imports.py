"""The import of a VM from a file: what was found, what it becomes, and what is not carried over."""

from __future__ import annotations

from typing import Any

from fastapi import APIRouter
from fastapi.responses import Response

from cairn.errors import Refused
from cairn.models import ImportChoices, ImportPreview, Problem, Role
from cairn.server.guests import imports
from cairn.server.web.fields import Field
from cairn.server.web.predicted import Answers, check_seal, leave_for, seal_of
from cairn.server.web.proposals import read
from cairn.server.web.view import Look, View
from cairn.words import name_from

OLD = {"": "As the old machine"}
NAME = Field("vm", "text", "Name", "Of the new VM. The guest keeps its own host name.")
HARDWARE = [
    Field("vcpus", "integer", "CPUs"),
    Field("memory", "size", "Memory"),
    Field("firmware", "choice", "Firmware", choices=["bios", "uefi"], titles=OLD | {"bios": "BIOS", "uefi": "UEFI"}),
    Field("bus", "choice", "Disk controller (bus)", choices=["virtio", "scsi", "sata"], titles={"": "Automatic"}),
]
router = APIRouter()


@router.get("/import")
def index(view: Look) -> Response:
    """Ask for the file."""
    view.check(Role.CHANGE)
    return view.page("pages/import.html")


def _networks(view: View, machine: dict[str, Any]) -> dict[str, Field]:
    """Return a field for each network of the old machine, by the old name."""
    known = list(view.parts.inventory.declared().networks)
    olds = imports.old_networks(machine)
    return {
        old: Field(
            f"network{number or ''}",
            "choice",
            f"Network in place of \u201c{old}\u201d" if old else "Network",
            default=old if old in known else known[0] if len(known) == len(olds) == 1 else None,
            choices=known,
            required=True,
        )
        for number, old in enumerate(olds)
    }


def _choices(networks: dict[str, Field], given: dict[str, str]) -> ImportChoices:
    """Return what the form asks for."""
    typed = read({field.name: field for field in (NAME, *networks.values(), *HARDWARE)}, given)
    wrong = [one for one in (*networks.values(), *HARDWARE) if one.choices and typed[one.name] not in one.choices]
    if missing := [one for one in wrong if one.required or typed[one.name]]:
        raise Refused(*(Problem(text=f"{one.label}: choose one.", field=one.name) for one in missing))
    mapped = {old: typed.pop(field.name) or "" for old, field in networks.items()}
    chosen = {name: value for name, value in typed.items() if value is not None}
    return ImportChoices.model_validate({"vm": "", "networks": mapped} | chosen)


def _dialogue(view: View, identity: str, given: dict[str, str] | None, *, start: bool) -> Response:
    upload, machine = imports.machine_of(view.parts, identity)
    networks = _networks(view, machine)
    if given is None:
        given = {field.name: field.default or "" for field in networks.values()}
        given["vm"] = name_from(machine.get("name") or upload.name)
    preview: ImportPreview | None = None
    problems: list[Problem] = []
    seal = ""
    try:
        choices = _choices(networks, given)
        found = imports.preview(view.parts, identity, choices)
        if start:
            check_seal(identity, choices.model_dump(), given)
            return leave_for(view, f"/runs/{imports.start(view.parts, identity, choices, view.user).id}")
        preview, seal = found, seal_of(identity, choices.model_dump())
    except Refused as error:
        if start and "hx-request" in view.request.headers:
            raise
        problems = error.problems
    fields = [NAME, *networks.values(), *HARDWARE]
    at = {field.name: " ".join(one.text for one in problems if one.field == field.name) for field in fields}
    context = {"preview": preview, "seal": seal, "problems": problems, "at": at, "machine": machine, "upload": upload}
    if view.request.headers.get("hx-request"):
        return view.page("parts/imports/outcome.html", swaps=True, **context)
    memory = given.get("memory", "")
    values = given | {"memory": memory + given.get("memory.unit", "") * memory[-1:].isdigit()}
    return view.page("pages/import-vm.html", first=fields[: -len(HARDWARE)], more=HARDWARE, values=values, **context)


@router.get("/import/{identity}")
def ask(view: Look, identity: str) -> Response:
    """Show what was found, and ask what it should become."""
    view.check(Role.CHANGE)
    return _dialogue(view, identity, None, start=False)


@router.post("/import/{identity}")
def answer(view: Look, identity: str, given: Answers, start: bool = False) -> Response:
    """Show what the answers would make of the machine, or import it."""
    view.check(Role.CHANGE)
    return _dialogue(view, identity, given, start=start)
