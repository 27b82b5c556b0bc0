"""From a server that has booted the installer to a node: compare its host key, then confirm its disks."""

from __future__ import annotations

from dataclasses import replace
from typing import Annotated, Any

from fastapi import APIRouter, Form
from fastapi.responses import RedirectResponse, Response

from cairn.errors import Refused
from cairn.models import Edit, Problem, Role
from cairn.server.inventory.files.rules import is_of_nodes
from cairn.server.web.entries import under_way
from cairn.server.web.fields import Field, field_of
from cairn.server.web.live import part
from cairn.server.web.pages.drawer import drawer
from cairn.server.web.predicted import Answers
from cairn.server.web.proposals import propose, read
from cairn.server.web.view import Look, View

NAME = Field("name", "text", "Name", "With the name of a lost node, it replaces that node's server.")
FIRST = {
    "installer_disks": ("Disks for Debian", "One, or two for a mirror."),
    "ceph_osd_devices": ("Disks for Ceph", "Empty ones are erased."),
}
# Without a value, the node has that of its group.
MORE = (
    *("installer_wipe", "ceph_osd_wipe", "ceph_osd_db_devices"),
    *("network_bridges", "network_bonds", "network_vlans", "network_storage", "network_cluster"),
)
router = APIRouter()


@part("newcomers")
def waiting(view: View) -> dict[str, Any]:
    """List the servers that wait, but not those that are being installed."""
    return {"newcomers": [one for one in view.parts.newcomers.waiting() if one.node not in under_way(view)]}


@router.get("/newcomers/{address}")
def compare(view: Look, address: str) -> Response:
    """Ask whether the server has the host key that was reported."""
    view.check(Role.CHANGE)
    newcomer = view.parts.newcomers.get(address)
    return drawer(view, "newcomer", newcomer=newcomer)


@router.post("/newcomers/{address}")
def accept(view: Look, address: str, host_key: Annotated[str, Form()]) -> Response:
    """Trust the host key, and look at the server."""
    view.check(Role.CHANGE)
    view.parts.newcomers.accept(address, host_key, view.user)
    return RedirectResponse(f"/newcomers/{address}/node", 303)


def _fields(view: View) -> dict[str, Field]:
    """Return the fields for the node's variables."""
    declared = view.parts.inventory.declared()
    names = filter(declared.store.takes, (*FIRST, *MORE))
    fields = {name: field_of(name, declared.specs[name]) for name in names}
    first = {name: words for name, words in FIRST.items() if name in fields}
    return fields | {name: replace(fields[name], label=label, help=text) for name, (label, text) in first.items()}


@router.get("/newcomers/{address}/node")
def ask(view: Look, address: str) -> Response:
    """Show what the server would become."""
    view.check(Role.CHANGE)
    offer, fields = view.parts.newcomers.offer(address), _fields(view)
    declared = view.parts.inventory.declared()
    groups = [name for name in declared.groups if is_of_nodes(name, declared)]
    group = Field("group", "choice", "Group", "A new node has the settings of its group.", "nodes", groups)
    context = {
        "title": f"The server at {address}",
        "remarks": offer.remarks,
        "at_once": True,
        "first": [NAME, *(fields[name] for name in FIRST if name in fields)],
        "more": [group, *(fields[name] for name in MORE if name in fields)],
        "values": {"name": offer.edit.host, **offer.edit.settings},
    }
    return drawer(view, "form", **context)


@router.post("/newcomers/{address}/node")
def add(view: Look, address: str, given: Answers) -> Response:
    """Propose the new node, or the new server for a lost one."""
    view.check(Role.CHANGE)
    name, fields, newcomers = given.get("name", "").strip(), _fields(view), view.parts.newcomers

    def make() -> list[Edit]:
        if not name:
            raise Refused(Problem(text="The node needs a name.", field="name"))
        # An empty field for disks means none. What was left as it was follows the name.
        shown, typed = newcomers.offer(address).edit.settings, read(fields, given)
        own = {key: value or [] for key, value in typed.items() if (value or []) != shown.get(key, [])}
        return [newcomers.offer(address, name, own).edit.model_copy(update={"group": given.get("group", "nodes")})]

    word = "Replace" if name in view.parts.inventory.declared().nodes else "Add"
    return propose(view, given, make, ["name", *fields], word=f"{word} {name}")
