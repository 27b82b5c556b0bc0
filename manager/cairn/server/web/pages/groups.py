"""The form for settings that all VMs or nodes of a group have, such as the images and the networks."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from fastapi import APIRouter
from fastapi.responses import Response

from cairn.errors import Missing
from cairn.models import Edit, Role
from cairn.server.web.fields import Field, field_of, label, vm_fields
from cairn.server.web.pages.drawer import drawer
from cairn.server.web.pages.vmform import asked, fitted
from cairn.server.web.predicted import Answers
from cairn.server.web.proposals import changed, propose, read
from cairn.server.web.quotas import with_quotas
from cairn.server.web.view import Look, View

router = APIRouter()


def _known(view: View, group: str, name: str) -> tuple[dict[str, Any], dict[str, Field]]:
    """Return what the group sets itself, and the field of one setting."""
    view.check(Role.CHANGE, group)
    declared = view.declared
    if group not in declared.groups or name not in declared.specs:
        raise Missing(f"The inventory has no group {group} with a setting {name}.")
    known, spec = vm_fields(view.parts.settings.collection), declared.specs[name]
    values = {key: declared.lean(key, value) for key, value in (declared.find(group) or {}).items()}
    field = fitted(view, {name: known.get(name) or field_of(name, spec)})[name]
    # Without a value of its own, the group has that of another group, which need not be the default.
    return values, {name: field if name in values else replace(field, default=None)}


@router.get("/groups/{group}/settings/{name}")
def ask(view: Look, group: str, name: str, again: str = "") -> Response:
    """Ask for a new value for all of a group."""
    values, fields = _known(view, group, name)
    context = {
        "at_once": bool(again),
        "title": f"All of {group}: {label(name).lower()}",
        "first": list(with_quotas(view, group, fields).values()),
        "values": values | asked(view, again),
    }
    return drawer(view, "form", **context)


@router.post("/groups/{group}/settings/{name}")
def edit(view: Look, group: str, name: str, given: Answers) -> Response:
    """Propose a new value."""
    before, fields = _known(view, group, name)

    def make() -> list[Edit]:
        settings = changed(read(fields, given), before, fields)
        return [Edit(host=group, whole_group=True, settings=settings)] if settings else []

    return propose(view, given, make, list(fields))
