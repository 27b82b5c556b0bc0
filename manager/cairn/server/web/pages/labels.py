"""The forms for the tags and groups of one VM or of several."""

from __future__ import annotations

from fastapi import APIRouter
from fastapi.responses import Response

from cairn.errors import Missing
from cairn.models import Edit, Role
from cairn.models.changes import retagged
from cairn.server.inventory.files.groups import groups_of_vms
from cairn.server.web.fields import Field
from cairn.server.web.pages.drawer import drawer
from cairn.server.web.pages.vmform import check
from cairn.server.web.predicted import Answers
from cairn.server.web.proposals import propose, read
from cairn.server.web.view import Look, View
from cairn.words import names

TAGS = {
    "add": Field("add", "names", "Add tags", "Separate them by spaces."),
    "remove": Field("remove", "names", "Remove tags"),
}
NEW_GROUP = Field("group", "text", "Join a new group", "Letters, digits and underscores.")
router = APIRouter()


def _tags(view: View, name: str) -> dict[str, list[str]]:
    """Return the tags of each of the VMs that an address names."""
    return {vm: check(view, vm)["vm_tags"] or [] for vm in name.split(",")}


@router.get("/vms/{name}/tags")
def ask_tags(view: Look, name: str) -> Response:
    """Ask which tags to add and to remove."""
    had = _tags(view, name)
    tags = sorted({tag for own in had.values() for tag in own})
    context = {"first": list(TAGS.values()), "values": {}, "remarks": [f"Tags so far: {names(tags, 20) or 'none'}."]}
    return drawer(view, "form", *had, title=f"{names(list(had))}: tags", **context)


@router.post("/vms/{name}/tags")
def retag(view: Look, name: str, given: Answers) -> Response:
    """Propose other tags."""
    had, wanted = _tags(view, name), read(TAGS, given)
    edits = retagged(had, wanted["add"] or (), wanted["remove"] or ())
    return propose(view, given, lambda: edits, list(TAGS), places={"add": ["vm_tags"]})


def _groups(view: View, name: str) -> tuple[list[str], dict[str, Field]]:
    """Return the VMs that an address names, and the fields for their groups."""
    vms, declared = list(_tags(view, name)), view.declared
    inside = {group: [group in declared.order[vm] for vm in vms] for group in groups_of_vms(declared)}
    choices = {
        "join": [group for group, each in inside.items() if not all(each)],
        "leave": [group for group, each in inside.items() if any(each)],
    }
    fields = {
        field: Field(field, "choice", field.capitalize(), choices=groups, titles={"": "None"})
        for field, groups in choices.items()
        if groups
    }
    return vms, fields | {"group": NEW_GROUP}


@router.get("/vms/{name}/groups")
def ask_groups(view: Look, name: str) -> Response:
    """Ask which group to join, to leave or to create."""
    vms, fields = _groups(view, name)
    context = {"first": list(fields.values()), "values": {}, "remarks": ["A VM gets the settings of its groups."]}
    return drawer(view, "form", *vms, title=f"{names(vms)}: groups", **context)


@router.post("/vms/{name}/groups")
def regroup(view: Look, name: str, given: Answers) -> Response:
    """Propose other groups."""
    vms, fields = _groups(view, name)
    wanted, order = read(fields, given), view.declared.order
    join, leave = ([wanted[key] for key in keys if wanted.get(key)] for keys in (("join", "group"), ("leave",)))
    edits = [
        Edit(
            host=vm,
            join=[one for one in join if one not in order[vm]],
            leave=[one for one in leave if one in order[vm]],
        )
        for vm in vms
    ]
    created = [Edit(host=wanted["group"], whole_group=True, new=True)] if wanted["group"] else []
    return propose(view, given, lambda: [*created, *(edit for edit in edits if edit.regroups)], list(fields))


def _removal(view: View, group: str) -> list[Edit]:
    view.check(Role.CHANGE)
    if group not in view.declared.groups:
        raise Missing(f"The inventory has no group {group}.")
    return [Edit(host=group, whole_group=True, remove=True)]


@router.get("/groups/{group}/remove")
def ask_removal(view: Look, group: str) -> Response:
    """Show what the removal of an empty group would mean."""
    _removal(view, group)
    return drawer(view, "form", title=f"Group {group}: remove", at_once=True, first=[], values={})


@router.post("/groups/{group}/remove")
def remove(view: Look, group: str, given: Answers) -> Response:
    """Propose to remove an empty group."""
    edits = _removal(view, group)
    return propose(view, given, lambda: edits, [], word="Remove")
