"""The pages of the whole cluster."""

from __future__ import annotations

from typing import Any

from ansible_collections.cairn.hci.plugins.module_utils.cluster.health.vms import is_temporary
from fastapi import APIRouter
from fastapi.responses import RedirectResponse, Response

from cairn.models import Loss, NodeState, Role
from cairn.server.web import entries, overview, picture
from cairn.server.web.live import part
from cairn.server.web.view import Look, View
from cairn.words import natural

MOST = 8  # nodes whose loss is described, the worst first
router = APIRouter()


@router.get("/")
def home(view: Look, without: str = "") -> Response:
    """Show the cluster, or what it would be like without a node. Tenants begin with their VMs."""
    if not view.whole:
        return RedirectResponse("/vms", 303)
    return view.page("pages/cluster.html", without=without)


@part("clock")
def clock(view: View) -> dict[str, Any]:
    """Say of when the picture is."""
    return {"at": view.clock.at(view.state.at)}


@part("alarms")
def alarms(view: View) -> dict[str, Any]:
    """Say above each page which node is silent."""
    silent = [node for node in view.state.nodes if node.state == NodeState.SILENT]
    return {"silent": silent, "state": view.state}


@part("health")
def health(view: View) -> dict[str, Any]:
    """Say how the cluster is, and what else is wrong."""
    headline = overview.headline(view.state)
    places = {vm.name: f"/vms/{vm.name}" for vm in view.state.vms}
    return {
        "headline": headline,
        "problems": [one for one in view.state.problems if one != headline.problem],
        "places": places | {node.name: f"/nodes/{node.name}" for node in view.state.nodes},
    }


@router.post("/problems/{key:path}/acknowledge", status_code=204, response_model=None)
def acknowledge(view: Look, key: str, undo: bool = False) -> None:
    """Note that the user takes care of a problem, or that nobody does any more."""
    view.check(Role.OPERATE)
    view.parts.cluster.acknowledge(key, "" if undo else view.user.name)


def losses(view: View) -> list[Loss]:
    """Return what the loss of each node would mean."""
    gone = (NodeState.LOST, NodeState.ASLEEP)
    return [view.parts.cluster.without(node.name) for node in view.state.nodes if node.state not in gone]


@part("facts")
def facts(view: View) -> dict[str, Any]:
    """Sum up the cluster."""
    state = view.state
    declared = view.parts.inventory.declared().vms
    off = [vm.name for vm in state.vms if not picture.has_memory(vm)]
    ready = [node for node in state.nodes if node.state == NodeState.ONLINE]
    saved = [vm.backup for vm in state.vms if vm.backup]
    return {
        "state": state,
        "running": len(state.vms) - len(off),
        "off": off,
        "on_purpose": all(declared.get(name, {}).get("vm_power") == "stopped" for name in off),
        "promised": sum(vm.memory for vm in state.vms if picture.has_memory(vm)),
        "room": sum(node.room for node in ready),
        "away": [node for node in state.nodes if node not in ready],
        "voting": [node for node in state.nodes if node.state in (NodeState.ONLINE, NodeState.DRAINED)],
        "unsaved": [vm.name for vm in state.vms if not (vm.backup or is_temporary(vm.name))],
        "saved": len(saved),
        "oldest": min(saved, default=None),
        "last": entries.established(view),
    }


@part("nodes")
def nodes(view: View, without: str = "") -> dict[str, Any]:
    """Draw the cluster as it is, or as it would be without a node."""
    if not without:
        busy = {name: f"{entry.what(name)}, {entry.result}" for name, entry in entries.under_way(view).items()}
        return {"boxes": picture.now(view.state, view.clock, busy), "without": ""}
    loss = view.parts.cluster.without(view.node(without).name)
    return {"boxes": picture.without(view.state, loss, view.clock), "without": without}


@part("lost")
def lost(view: View) -> dict[str, Any]:
    """Say what the loss of each node would mean."""
    copies = min((pool.copies for pool in view.state.storage.pools), default=0)
    found = losses(view)
    if len(found) > MOST:
        found.sort(key=lambda loss: (-len(loss.off), natural(loss.node)))
    return {"losses": found[:MOST], "more": len(found) - MOST, "outlook": overview.outlook, "copies": copies}


@part("events")
def events(view: View) -> dict[str, Any]:
    """List the last things that happened."""
    return {"entries": view.history[:6]}
