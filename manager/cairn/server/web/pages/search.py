"""Find a VM, a node, a page or a change."""

from __future__ import annotations

from itertools import islice

from fastapi import APIRouter
from fastapi.responses import RedirectResponse, Response

from cairn.server.web.entries import under_way
from cairn.server.web.pages.setup import subjects
from cairn.server.web.pages.vmlist import is_found, known, status
from cairn.server.web.search import Search, entries
from cairn.server.web.view import Look
from cairn.words import matches

MOST = 20  # of each kind
router = APIRouter()


@router.get("/search")
def search(view: Look, text: str = "") -> Response:
    """Show what matches, or go there at once if somebody typed a whole name."""
    name = text.strip()
    vms, nodes = known(view), view.state.nodes
    if name and name in {vm.name for vm in vms}:
        return RedirectResponse(f"/vms/{name}", 303)
    if name and name in {node.name for node in nodes}:
        return RedirectResponse(f"/nodes/{name}", 303)
    others = view.overview.other_vms(text) if name else []
    if len(same := [vm for vm in others if vm.name == name]) == 1:
        return RedirectResponse(view.within(same[0].cluster, f"/vms/{name}"), 303)
    busy = under_way(view)
    found = [vm for vm in vms if name and is_found(vm, text)]
    context = {
        "text": text,
        "subjects": [one for one in subjects(view) if name and matches(text, one.title, one.text)],
        "vms": [(vm, *status(view, vm, busy)) for vm in found[:MOST]],
        "more": len(found) - MOST,
        "others": others[:MOST],
        "more_others": len(others) - MOST,
        "nodes": [node for node in nodes if name and matches(text, node.name, node.address)],
        "entries": list(islice(entries(view.parts, view.user, Search(text=text)), MOST)) if name else [],
    }
    return view.page("pages/search.html", **context)
