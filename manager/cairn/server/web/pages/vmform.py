"""The forms for a VM's settings, disks and networks."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from fastapi import APIRouter
from fastapi.responses import Response

from cairn.errors import Missing
from cairn.models import Edit, Role
from cairn.server.web.entries import change_of
from cairn.server.web.fields import Field, label, vm_fields
from cairn.server.web.pages.drawer import drawer
from cairn.server.web.proposals import Answers, changed, propose, read
from cairn.server.web.view import Look, View

# What the form of a disk or network shows first; the rest is one click away.
FIRST = {"vm_disks": ["size"], "vm_nics": ["network", "address", "vlan"]}
ITEMS = {"vm_disks": "disk", "vm_nics": "network"}
DISKS = Field("disks", "choice", "Its disks", default="keep", choices=["keep", "delete"])
KEEP = Field("keep", "choice", "State", default="attached", choices=["attached", "detached"])
router = APIRouter()


def check(view: View, name: str) -> dict[str, Any]:
    """Return the settings of a VM that the user may change."""
    view.check(Role.CHANGE, name)
    declared = view.parts.inventory.declared().vms
    if name not in declared:
        raise Missing(f"The inventory has no VM {name}.")
    return declared[name]


def fitted(view: View, fields: dict[str, Field]) -> dict[str, Field]:
    """Offer what there is: networks, images, nodes and pools."""
    declared, state = view.parts.inventory.declared(), view.state
    there = {
        "network": list(declared.networks),
        "image": list(declared.images),
        "vm_image": list(declared.images),
        "vm_node": [node.name for node in state.nodes],
        "pool": [pool.name for pool in state.storage.pools],
    }
    return {
        name: replace(field, type="choice", choices=there[name]) if there.get(name) else field
        for name, field in fields.items()
    }


@router.get("/vms/{name}/settings")
def index(view: Look, name: str) -> Response:
    """List all settings of a VM, and where each is set."""
    view.vm(name)
    found = view.parts.inventory.declared().settings(name)
    fields = vm_fields(view.parts.settings.collection)
    shown = [(fields[each.name], each) for each in found if each.name in fields]
    shown.sort(key=lambda pair: (pair[1].default, pair[0].label.lower()))
    return drawer(view, "settings", name, name=name, settings=shown)


def _fields(view: View, names: str) -> dict[str, Field]:
    known = vm_fields(view.parts.settings.collection)
    if unknown := [name for name in names.split(",") if name not in known]:
        raise Missing(f"{unknown[0]} is not a setting of a VM.")
    return fitted(view, {name: known[name] for name in names.split(",")})


def asked(view: View, again: str) -> dict[str, Any]:
    """Return what a change that was refused had asked for, to edit it and try again."""
    return change_of(view, again).edits[0].settings if again else {}


@router.get("/vms/{name}/settings/{names}")
def ask(view: Look, name: str, names: str, again: str = "") -> Response:
    """Ask for new values of some settings."""
    values, fields = check(view, name) | asked(view, again), _fields(view, names)
    context = {
        "at_once": bool(again),
        "title": f"{name}: {', '.join(label(each) for each in fields).lower() if len(fields) < 3 else 'nodes'}",
        "first": list(fields.values()),
        "values": values,
    }
    return drawer(view, "form", name, **context)


@router.post("/vms/{name}/settings/{names}")
def edit(view: Look, name: str, names: str, given: Answers) -> Response:
    """Propose new values."""
    before, fields = check(view, name), _fields(view, names)

    def make() -> list[Edit]:
        settings = changed(read(fields, given), before, fields)
        return [Edit(host=name, settings=settings)] if settings else []

    return propose(view, make, list(fields))


def _item(
    view: View, name: str, variable: str, place: str
) -> tuple[list[dict[str, Any]], dict[str, Any], dict[str, Field]]:
    """Return all disks or networks of a VM, the chosen one, and its fields."""
    items = list(check(view, name)[variable] or []) if variable in ITEMS else []
    if variable not in ITEMS or (place != "new" and not (place.isdecimal() and int(place) < len(items))):
        raise Missing(f"{name} has nothing of this kind.")
    fields = fitted(view, vm_fields(view.parts.settings.collection)[variable].options)
    return items, {} if place == "new" else items[int(place)], fields


@router.get("/vms/{name}/items/{variable}/{place}")
def ask_item(view: Look, name: str, variable: str, place: str) -> Response:
    """Ask for new values of a disk or network, or for a new one."""
    _other, item, fields = _item(view, name, variable, place)
    kind = ITEMS[variable]
    default = f"disk{place}" if kind == "disk" else item.get("network", kind)
    title = f"new {kind}" if place == "new" else item.get("name") or default
    first = FIRST[variable]
    more = [field for key, field in fields.items() if key not in first]
    context = {
        "title": f"{name}: {title}",
        "first": [fields[key] for key in first],
        "more": more if place == "new" else [*more, KEEP],
        "values": item,
    }
    return drawer(view, "form", name, **context)


@router.post("/vms/{name}/items/{variable}/{place}")
def edit_item(view: Look, name: str, variable: str, place: str, given: Answers) -> Response:
    """Propose a change of one disk or network."""
    items, item, fields = _item(view, name, variable, place)

    def make() -> list[Edit]:
        typed = changed(read(fields, given), item, fields)
        new = {key: value for key, value in (item | typed).items() if value is not None}
        kept = [] if given.get("keep") == "detached" else [new]
        at = len(items) if place == "new" else int(place)
        after = [*items[:at], *kept, *items[at + 1 :]]
        return [Edit(host=name, settings={variable: after})] if after != items else []

    return propose(view, make, list(fields))


@router.get("/vms/{name}/remove")
def ask_removal(view: Look, name: str) -> Response:
    """Show what the removal of a VM would mean."""
    check(view, name)
    return drawer(view, "form", name, title=f"{name}: remove", at_once=True, first=[DISKS], values={})


@router.post("/vms/{name}/remove")
def remove(view: Look, name: str, given: Answers) -> Response:
    """Propose to remove a VM."""
    check(view, name)
    settings = {"vm_delete_disks": True} if given.get("disks") == "delete" else {}
    return propose(view, lambda: [Edit(host=name, remove=True, settings=settings)], [], word="Remove")
