"""The pages of a node. What it must be asked for comes after the page, and doesn't follow the cluster by itself."""

from __future__ import annotations

from typing import Annotated, Any, Literal
from urllib.parse import urlencode

from fastapi import APIRouter, Query
from fastapi.responses import Response

from cairn import hardware
from cairn.errors import Unavailable
from cairn.models import JournalSearch, NodeState, Role
from cairn.server.access import check_shell, verbs_for
from cairn.server.web.live import part
from cairn.server.web.pages.vm import drawn
from cairn.server.web.view import Look, View

# The verbs' own titles say "a node".
BUTTONS = {
    "drain": "Drain",
    "undrain": "Return to service",
    "reboot": "Reboot",
    "wake": "Wake",
    "replace_node": "Replace server",
    "remove_node": "Remove",
}
# What makes no sense in a state.
HIDDEN = {
    NodeState.ONLINE: ("undrain",),
    NodeState.DRAINED: ("drain",),
    NodeState.ASLEEP: ("undrain", "reboot"),
    NodeState.LOST: ("reboot",),
    NodeState.SILENT: ("reboot",),
}
SOURCES = {"all": "Everything", "kernel": "Kernel", "cluster": "Cluster", "storage": "Storage", "vms": "libvirt"}
PRIORITIES = {7: "All lines", 4: "Warnings and errors", 3: "Errors"}
router = APIRouter()


@router.get("/nodes/{name}")
def node(view: Look, name: str, hours: str = "3") -> Response:
    """Show a node."""
    return view.page("pages/node.html", node=view.node(name), hours=hours)


@part("node")
def lead(view: View, name: str) -> dict[str, Any]:
    """Say what a node does, with what can be done about it."""
    found = view.node(name)
    asleep = found.state == NodeState.ASLEEP
    verbs = [
        verb for verb in verbs_for(view.user, view.parts) if verb.about == "node" or (asleep and verb.name == "wake")
    ]
    return {
        "node": found,
        "verbs": {
            one.name: BUTTONS.get(one.name, one.title) for one in verbs if one.name not in HIDDEN.get(found.state, ())
        },
        "shell": view.parts.settings.shell and view.may(Role.CHANGE),
        "vms": [vm for vm in view.state.vms if vm.node == name],
        "problems": [one for one in view.state.problems if one.about == name],
    }


@part("node-load", every=15, template="vm/load")
def node_load(view: View, name: str, hours: str = "3") -> dict[str, Any]:
    """Draw how busy a node was."""
    return {"page": f"/nodes/{name}", "part": f"node-load/{name}"} | drawn(view, name, hours, view.node(name).memory)


@part("node-links", template="node/links")
def links(view: View, name: str) -> dict[str, Any]:
    """Show a node's BMC, and how busy its networks are."""
    return {"node": view.node(name)}


@part("node-events", every=3, template="cluster/events")
def events(view: View, name: str) -> dict[str, Any]:
    """List the last things that happened to a node."""
    view.node(name)
    return {"entries": [entry for entry in view.history if name in entry.about][:6]}


@router.get("/nodes/{name}/journal")
def journal(view: Look, name: str, search: Annotated[JournalSearch, Query()]) -> Response:
    """Show the newest lines of a node's journal."""
    context: dict[str, Any] = {"node": view.node(name), "search": search, "sources": SOURCES, "priorities": PRIORITIES}
    view.check(Role.CHANGE)
    try:
        found = view.parts.cluster.journal(name, search)
    except Unavailable as error:
        return view.page("pages/journal.html", found=None, problems=error.problems, **context)
    older = ""
    if found.lines and (len(found.lines) == search.lines or not found.complete):
        older = urlencode(search.model_dump(exclude_defaults=True) | {"before": found.lines[-1].at.timestamp()})
    return view.page("pages/journal.html", found=found, older=older, **context)


@router.get("/nodes/{name}/shell")
def shell(view: Look, name: str) -> Response:
    """Show a terminal with a root shell."""
    check_shell(view.parts, view.user)
    return view.page("pages/shell.html", node=view.node(name))


@router.get("/nodes/{name}/{topic}")
def examined(view: Look, name: str, topic: Literal["hardware", "server", "updates"]) -> Response:
    """Show what a node answers: as a piece of its page, or else as a page of its own."""
    cluster, piece = view.parts.cluster, bool(view.request.headers.get("hx-request"))
    context: dict[str, Any] = {"node": view.node(name), "topic": topic, "piece": piece, "hardware": hardware}
    context["verbs"] = {verb.name for verb in verbs_for(view.user, view.parts)}
    try:
        context["found"] = cluster.waiting_updates(name) if topic == "updates" else cluster.hardware(name)
    except Unavailable as error:
        context |= {"found": None, "problems": error.problems}
    return view.page(f"parts/node/{topic}.html" if piece else "pages/examined.html", **context)
